package io.tidemark.tools.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.MoveProgress;
import io.tidemark.client.TidemarkException;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.tools.cli.ClientCommand;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark cluster drain}. */
@Command(
        name = "drain",
        description = "Moves all replicas off brokers, which may be down, and retires them. Waits until they can be"
                + " stopped permanently. Repeat it to resume.")
final class ClusterDrainCommand extends ClientCommand implements Runnable {
    @Parameters(paramLabel = "ID", arity = "1..*", split = ",", description = "The brokers.")
    private List<Integer> brokers = List.of();

    @Mixin
    private MoveFlags move = new MoveFlags();

    @Option(names = "--cancel", description = "Put draining or retired brokers back in service.")
    private boolean cancel;

    @Option(names = "--json", description = "Print a JSON object.")
    private boolean json;

    @Override
    public void run() {
        if (cancel && (move.isAnySet() || json)) {
            throw usageError("--cancel cannot be combined with --dry-run, --throttle, --timeout or --json");
        }
        try (Client client = cluster.connect()) {
            if (cancel) {
                brokers.forEach(client.admin()::cancelDrain);
                out().println("in service brokers=" + TopicPrinter.brokers(brokers));
            } else {
                MoveProgress result = client.admin().drainBrokers(brokers, move.options(err()));
                move.print(out(), "retired brokers=" + TopicPrinter.brokers(brokers), result, json);
                printMembers(client.admin());
            }
        }
    }

    /** The drain has logged the details at its start, which can be hours ago. */
    private void printMembers(Admin admin) {
        try {
            int controller = admin.describeCluster().controller();
            for (EnsembleMember member :
                    controller < 0 ? List.<EnsembleMember>of() : admin.ensembleMembers(controller)) {
                if (brokers.contains(member.id())) {
                    err().println("warning: broker " + member.id() + " is still a member of the embedded ZooKeeper;"
                            + " see 'tidemark coordination members --help'");
                }
            }
        } catch (TidemarkException e) {
            err().println(e.getMessage());
        }
    }
}
