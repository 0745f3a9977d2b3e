package io.tidemark.tools.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.BrokerUsage;
import io.tidemark.client.Client;
import io.tidemark.client.DrainState;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.admin.ClientAdmin;
import io.tidemark.client.internal.admin.ClusterHealth;
import io.tidemark.client.internal.admin.ClusterHealth.Severity;
import io.tidemark.client.internal.admin.ClusterReport;
import io.tidemark.client.internal.admin.DescribeBrokerCall.Reply;
import io.tidemark.tools.cli.ClientCommand;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark cluster describe}. */
@Command(
        name = "describe",
        description = "Shows brokers and their releases, the controller, the members of an embedded ZooKeeper,"
                + " and the partitions that need attention: offline, below their"
                + " minimum of in-sync replicas, under-replicated, or being reassigned."
                + " Names the topics that are not fsynced."
                + " With --long, also each broker's disk space.")
final class ClusterDescribeCommand extends ClientCommand implements Callable<Integer> {
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(5);

    @Option(
            names = {"-l", "--long"},
            description = "Also show each broker's used and free disk space and its Kafka address, and the brokers that"
                    + " are down and still have replicas.")
    private boolean isLong;

    @Option(names = "--json", description = "Print a JSON object.")
    private boolean json;

    @Option(names = "--check", description = "Exit with 1 if the cluster is unhealthy.")
    private boolean check;

    @Option(
            names = "--ignore-corruption",
            description = "Let --check pass despite corrupt logs, which need an operator. Use it in scripts that wait"
                    + " for a restarted broker.")
    private boolean ignoresCorruption;

    @Override
    public Integer call() {
        try (Client client = cluster.connect(REPLY_TIMEOUT)) {
            Admin admin = client.admin();
            ClusterReport report = ClusterReport.of(admin.describeCluster(), ClusterReport.allTopics(admin));
            // Beside the other requests, so that a silent broker is not waited for twice.
            CompletableFuture<List<BrokerUsage>> usage = isLong
                    ? CompletableFuture.supplyAsync(admin::brokerUsage)
                    : CompletableFuture.completedFuture(List.of());
            Map<Integer, Reply> replies = askBrokers((ClientAdmin) admin, report);
            EnsembleReport ensemble = EnsembleReport.of(each(replies, Reply::ensemble));
            ClusterHealth health = ClusterHealth.of(report, each(replies, Reply::counters), ensemble.members());
            ReleaseReport releases = new ReleaseReport(report.brokers(), each(replies, reply -> reply.release()));
            Map<Integer, DrainState> drained = drained(admin, report, health);
            List<BrokerUsage> storage = isLong ? result(usage) : null;
            if (json) {
                ClusterPrinter.json(out(), report, health, releases, drained, storage);
            } else {
                ClusterPrinter.table(out(), report, releases);
                ensemble.table(out());
                releases.lines(out());
                drained.forEach((broker, state) -> out().println(ClusterPrinter.name(state) + ": broker=" + broker));
                ClusterPrinter.notFsynced(out(), report.notFsynced());
                ClusterPrinter.problems(out(), health);
                if (storage != null) {
                    out().println();
                    UsagePrinter.brokers(storage, releases).print(out(), err());
                }
            }
            return check && !health.isAtWorst(ignoresCorruption ? Severity.CORRUPTION : Severity.WARNING) ? 1 : 0;
        }
    }

    private static List<BrokerUsage> result(CompletableFuture<List<BrokerUsage>> usage) {
        try {
            return usage.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof TidemarkException cause ? cause : e;
        }
    }

    /** Only the controller knows them. */
    private Map<Integer, DrainState> drained(Admin admin, ClusterReport report, ClusterHealth health) {
        try {
            return report.shares().containsKey(report.cluster().controller())
                            && health.coordination().equals("available")
                    ? admin.drainedBrokers()
                    : Map.of();
        } catch (TidemarkException e) {
            err().println(e.getMessage());
            return Map.of();
        }
    }

    private Map<Integer, Reply> askBrokers(ClientAdmin admin, ClusterReport report) {
        Set<Integer> brokers = new TreeSet<>(report.shares().keySet());
        brokers.addAll(admin.connectedBrokers());
        Map<Integer, Reply> replies = new TreeMap<>();
        for (int broker : brokers) {
            try {
                replies.put(broker, admin.describeBroker(broker));
            } catch (TidemarkException e) {
                err().println(e.getMessage());
            }
        }
        return replies;
    }

    private static <T> Map<Integer, T> each(Map<Integer, Reply> replies, Function<Reply, T> part) {
        Map<Integer, T> parts = new TreeMap<>();
        replies.forEach((broker, reply) -> parts.put(broker, part.apply(reply)));
        return parts;
    }
}
