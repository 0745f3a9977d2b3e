package io.tidemark.tools.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.TopicUsage;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.cli.JsonText;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark topic list}. */
@Command(
        name = "list",
        description = "Lists all topics; with --long, also their sizes, retention and latest records' times.")
final class TopicListCommand extends ClientCommand implements Runnable {

    @Option(
            names = {"-l", "--long"},
            description = "Show each topic's partitions, replication factor, the size of one replica, its retention,"
                    + " and the age of its latest record.")
    private boolean isLong;

    @Option(names = "--json", description = "Print a JSON array, of objects with --long.")
    private boolean json;

    @Override
    public void run() {
        try (Client client = cluster.connect()) {
            Admin admin = client.admin();
            if (isLong && json) {
                List<TopicUsage> topics = admin.topicUsage(List.of());
                JsonText.print(out(), out -> UsagePrinter.writeTopics(out, topics));
            } else if (isLong) {
                UsagePrinter.topics(admin.topicUsage(List.of())).print(out(), err());
            } else if (json) {
                TopicPrinter.json(out(), admin.listTopics());
            } else {
                admin.listTopics().forEach(out()::println);
            }
        }
    }
}
