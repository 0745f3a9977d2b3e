package io.tidemark.tools.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.BrokerDescription;
import io.tidemark.client.Client;
import io.tidemark.client.DrainState;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.admin.ClusterHealth;
import io.tidemark.client.internal.admin.ClusterReport;
import io.tidemark.tools.cli.ClientCommand;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark cluster describe}. */
@Command(
        name = "describe",
        description = "Shows brokers and their releases, the controller, the members of an embedded ZooKeeper,"
                + " and the partitions that need attention: offline, below their"
                + " minimum of in-sync replicas, under-replicated, or being reassigned.")
final class ClusterDescribeCommand extends ClientCommand implements Callable<Integer> {
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(5);

    @Option(names = "--json", description = "Print a JSON object.")
    private boolean json;

    @Option(names = "--check", description = "Exit with 1 if the cluster is unhealthy.")
    private boolean check;

    @Override
    public Integer call() {
        try (Client client = cluster.connect(REPLY_TIMEOUT)) {
            Admin admin = client.admin();
            ClusterReport report = ClusterReport.of(admin.describeCluster(), ClusterReport.allTopics(admin));
            Map<Integer, Map<String, Long>> counters = counters(admin, report);
            EnsembleReport ensemble = EnsembleReport.ask(admin, counters.keySet(), err());
            ClusterHealth health = ClusterHealth.of(report, counters, ensemble.members());
            ReleaseReport releases = ReleaseReport.ask(admin, report.brokers(), counters.keySet(), err());
            Map<Integer, DrainState> drained = drained(admin, report, health);
            if (json) {
                ClusterPrinter.json(out(), report, health, releases, drained);
            } else {
                ClusterPrinter.table(out(), report, releases);
                ensemble.table(out());
                releases.lines(out());
                drained.forEach((broker, state) -> out().println(ClusterPrinter.name(state) + ": broker=" + broker));
                ClusterPrinter.problems(out(), health);
            }
            return check && !health.isHealthy() ? 1 : 0;
        }
    }

    /** Only the controller knows them. */
    private Map<Integer, DrainState> drained(Admin admin, ClusterReport report, ClusterHealth health) {
        try {
            return report.cluster().controller() >= 0 && health.coordination().equals("available")
                    ? admin.drainedBrokers()
                    : Map.of();
        } catch (TidemarkException e) {
            err().println(e.getMessage());
            return Map.of();
        }
    }

    private Map<Integer, Map<String, Long>> counters(Admin admin, ClusterReport report) {
        Map<Integer, Map<String, Long>> counters = new HashMap<>();
        for (BrokerDescription broker : report.cluster().brokers()) {
            try {
                counters.put(broker.id(), admin.brokerCounters(broker.id()));
            } catch (TidemarkException e) {
                err().println(e.getMessage());
            }
        }
        return counters;
    }
}
