package io.tidemark.tools.admin;

import io.tidemark.client.Client;
import io.tidemark.client.PartitionMove;
import io.tidemark.tools.cli.ClientCommand;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic reassign plan}. */
@Command(
        name = "plan",
        description = "Prints a JSON plan for 'start' that spreads topics evenly over the given brokers, with "
                + "the fewest copies. Changes nothing.")
final class ReassignPlanCommand extends ClientCommand implements Runnable {

    @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "The topics.")
    private List<String> topics = List.of();

    @Option(
            names = "--to",
            paramLabel = "ID",
            split = ",",
            required = true,
            description = "The target brokers, such as 4,5,6.")
    private List<Integer> brokers = List.of();

    @Override
    public void run() {
        try (Client client = cluster.connect()) {
            List<PartitionMove> moves = client.admin().planReassignment(topics, brokers);
            ReassignPrinter.plan(out(), moves);
        }
    }
}
