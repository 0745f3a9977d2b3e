package io.tidemark.tools.admin;

import io.tidemark.client.Client;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.admin.ClusterReport;
import io.tidemark.tools.cli.ClientCommand;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic reassign status}. */
@Command(name = "status", description = "Shows reassignments in progress and which target replicas are in sync.")
final class ReassignStatusCommand extends ClientCommand implements Runnable {

    @Parameters(paramLabel = "TOPIC", arity = "0..*", description = "The topics (default: all).")
    private List<String> topics = List.of();

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Override
    public void run() {
        try (Client client = cluster.connect()) {
            List<TopicDescription> found = topics.isEmpty()
                    ? ClusterReport.allTopics(client.admin())
                    : topics.stream().map(client.admin()::describeTopic).toList();
            ReassignPrinter.status(out(), found, json);
        }
    }
}
