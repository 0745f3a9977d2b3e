package io.tidemark.tools.admin;

import io.tidemark.client.Client;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.TopicUsage;
import io.tidemark.client.internal.admin.ClientAdmin;
import io.tidemark.metadata.SlowestGroup;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.tools.cli.ClientCommand;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic describe}. */
@Command(
        name = "describe",
        description =
                "Shows leader, ISR and replicas of each partition of a topic; with --long, also its offsets and size.")
final class TopicDescribeCommand extends ClientCommand implements Runnable {

    @Parameters(paramLabel = "NAME", description = "The name of the topic.")
    private String name = "";

    @Option(
            names = {"-l", "--long"},
            description =
                    "Also show each partition's start offset, end offset and size, and the age of its latest record."
                            + " With retention.consumed.ms, also the group that holds the most records.")
    private boolean isLong;

    @Option(names = "--json", description = "Print a JSON object.")
    private boolean json;

    @Override
    public void run() {
        try (Client client = cluster.connect()) {
            TopicUsage usage = isLong ? client.admin().topicUsage(List.of(name)).get(0) : null;
            TopicDescription topic =
                    usage != null ? usage.topic() : client.admin().describeTopic(name);
            boolean showsGroup = isLong && TopicConfig.deletesConsumed(topic.settings());
            SlowestGroup slowest = showsGroup ? ((ClientAdmin) client.admin()).slowestGroup(topic) : null;
            if (json) {
                TopicPrinter.json(out(), topic, usage, slowest);
                return;
            }
            TopicPrinter.table(out(), topic);
            if (usage != null) {
                out().println();
                UsagePrinter.partitions(usage).print(out(), err());
            }
            if (showsGroup) {
                out().println();
                out().println(UsagePrinter.slowestGroup(topic.name(), slowest));
            }
        }
    }
}
