package io.tidemark.tools.admin;

import io.tidemark.client.Client;
import io.tidemark.tools.cli.ClientCommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark cluster rebalance}. */
@Command(
        name = "rebalance",
        description = "Spreads replicas and leaders evenly over brokers and racks, with the fewest copies, and waits"
                + " until they have moved. Repeat it to resume.")
final class ClusterRebalanceCommand extends ClientCommand implements Runnable {
    @Mixin
    private MoveFlags move = new MoveFlags();

    @Option(names = "--json", description = "Print a JSON object.")
    private boolean json;

    @Override
    public void run() {
        try (Client client = cluster.connect()) {
            move.print(out(), "rebalanced", client.admin().rebalance(move.options(err())), json);
        }
    }
}
