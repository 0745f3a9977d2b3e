package io.tidemark.tools.admin;

import io.tidemark.client.Client;
import io.tidemark.tools.cli.ClientCommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic delete-records}. */
@Command(name = "delete-records", description = "Permanently deletes the records of a partition below an offset.")
final class TopicDeleteRecordsCommand extends ClientCommand implements Runnable {

    @Parameters(paramLabel = "NAME", description = "The name of the topic.")
    private String name = "";

    @Option(names = "--partition", paramLabel = "N", required = true, description = "The partition number.")
    private int partition;

    @Option(
            names = "--before",
            paramLabel = "OFFSET",
            required = true,
            description = "The first offset to keep, or -1 to delete all committed records.")
    private long before;

    @Override
    public void run() {
        try (Client client = cluster.connect()) {
            long start = client.admin().deleteRecords(name, partition, before);
            out().println("deleted records topic=" + name + " partition=" + partition + " logStartOffset=" + start);
            if (start > 0
                    && client.admin()
                            .describeTopic(name)
                            .partitions()
                            .get(partition)
                            .isBelowMinIsr()) {
                err().println("the partition is below min ISR, so records that were deleted meanwhile can return;"
                        + " repeat the deletion when the missing brokers are in sync");
            }
        }
    }
}
