package io.tidemark.tools.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.TopicDescription;
import io.tidemark.tools.cli.ClientCommand;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic add-partitions}. */
@Command(
        name = "add-partitions",
        description = "Adds partitions to a topic. Keys are then routed by the new count, so a compacted topic "
                + "must be empty, and the groups of another topic must have read all its records.")
final class TopicAddPartitionsCommand extends ClientCommand implements Runnable {

    @Parameters(paramLabel = "NAME", description = "The name of the topic.")
    private String name = "";

    @Option(
            names = {"--partitions", "--total"},
            paramLabel = "N",
            required = true,
            description = "The new total number of partitions, which cannot decrease.")
    private int total;

    @Option(
            names = "--assignment",
            paramLabel = "B:B,B:B",
            converter = Assignment.Converter.class,
            description = "The brokers of each new partition, the preferred leader first, such as 1:2,2:3.")
    private @Nullable Assignment assignment;

    @Option(
            names = "--allow-reordering",
            description = "Add them although a group has unread records, which a key's new records may overtake.")
    private boolean allowsReordering;

    @Option(names = "--json", description = "Print the topic as JSON.")
    private boolean json;

    @Override
    public void run() {
        try (Client client = cluster.connect()) {
            Admin admin = client.admin();
            List<List<Integer>> brokers = assignment == null ? List.of() : assignment.brokers();
            if (allowsReordering) {
                admin.addPartitionsAllowingReordering(name, total, brokers);
            } else {
                admin.addPartitions(name, total, brokers);
            }
            if (json) {
                TopicDescription topic = admin.describeTopic(name);
                TopicPrinter.json(out(), topic, null);
            } else {
                out().println("changed topic=" + name + " partitions=" + total);
            }
        }
    }
}
