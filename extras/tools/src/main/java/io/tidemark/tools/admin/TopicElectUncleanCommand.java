package io.tidemark.tools.admin;

import io.tidemark.client.Client;
import io.tidemark.tools.cli.ClientCommand;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic elect-unclean}. */
@Command(
        name = "elect-unclean",
        description = "Elects any live replica for each partition of a topic that has no eligible leader. "
                + "Committed records missing from that replica are lost.")
final class TopicElectUncleanCommand extends ClientCommand implements Callable<Integer> {

    @Parameters(paramLabel = "TOPIC", description = "The topic.")
    private String topic = "";

    @Option(names = "--accept-loss", description = "Accept the possible loss of committed records; required.")
    private boolean isLossAccepted;

    @Override
    public Integer call() {
        if (!isLossAccepted) {
            throw usageError("committed records may be lost permanently, also those of a broker that is only stopped;"
                    + " start the brokers that 'tidemark topic describe' names, or pass --accept-loss to confirm");
        }
        try (Client client = cluster.connect()) {
            return ReassignPrinter.outcomes(
                    terminal(), "elected", client.admin().electUnclean(topic));
        }
    }
}
