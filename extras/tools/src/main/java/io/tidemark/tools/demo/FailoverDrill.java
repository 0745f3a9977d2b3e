package io.tidemark.tools.demo;

import io.tidemark.client.Client;
import io.tidemark.client.ClusterDescription;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.partition.PartitionState;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.Terminal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Repeatedly kills a leader's process and measures the time until all its partitions have a new leader in the
 * coordination service. Every second kill targets the controller. The session TTL is long, so a fast failover must come
 * from failure detection and not from session expiry.
 */
final class FailoverDrill {
    private static final String TOPIC = "drill";
    private static final Duration WAIT = Duration.ofMinutes(3);
    /** Pause before each kill, so that JIT compilation in a restarted broker does not distort the measurement. */
    private static final long PAUSE_NS = TimeUnit.SECONDS.toNanos(2);

    /** Allowance for requests that do not depend on the partition count, such as elections and registrations. */
    private static final int CALLS_FREE = 20;

    private static final int WATCHES_MAX = 8;
    private static final String COST_TEXT =
            "2 reads and 2 writes for each partition and " + WATCHES_MAX + " watches for each kill";

    private final Options options;
    private final Class<?> mainClass;
    private final Terminal terminal;
    private final ProgressPrinter printer;

    /**
     * The options of {@link DrillCommand}.
     *
     * @param limit the maximum p95 failover time
     */
    record Options(Ensemble.Backend backend, int partitions, int kills, Duration sessionTtl, Duration limit) {}

    private record Sample(boolean isController, int partitions, long lastNs, CoordinationCost cost) {}

    FailoverDrill(Options options, Terminal terminal, Class<?> mainClass) {
        this.mainClass = mainClass;
        this.options = options;
        this.terminal = terminal;
        this.printer = new ProgressPrinter(terminal);
    }

    /** Returns true if the p95 failover time and the coordination request counts are within their limits. */
    boolean run() {
        RunDirectory directory = RunDirectory.temporary();
        long ttlMs = options.sessionTtl().toMillis();
        Cluster cluster = new ProcessCluster(
                Launcher.of(directory.path(), mainClass),
                Ports.forBrokers(3),
                CoordinationService.managed(options.backend(), printer),
                printer,
                List.of(
                        "broker",
                        "--set=session.ttl.ms=" + ttlMs,
                        "--set=replica.lag.max.ms=" + Math.max(ttlMs, 10_000)));
        return directory.runAndCleanUp(cluster, printer, () -> drill(cluster));
    }

    private boolean drill(Cluster cluster) {
        cluster.start();
        try (var coordination = cluster.openCoordination();
                ClusterWatch watch = ClusterWatch.open(coordination, TOPIC);
                Client client = Client.connect(cluster.addresses())) {
            Machine.await(
                    "all brokers to register and elect a controller",
                    WAIT,
                    () -> {
                        ClusterDescription description = client.admin().describeCluster();
                        return description.brokers().size() == 3 && description.controller() >= 0;
                    },
                    watch::describe);
            client.admin().createTopic(TOPIC, options.partitions(), 3, 2);
            List<Sample> samples = new ArrayList<>();
            for (int i = 0; i < options.kills(); i++) {
                awaitFullIsr(watch);
                awaitPreferred(client, watch);
                Machine.park(PAUSE_NS);
                samples.add(kill(cluster, client, watch, i % 2 == 1));
            }
            return report(samples);
        }
    }

    private void awaitFullIsr(ClusterWatch watch) {
        Machine.await(
                "all replicas to be in sync",
                WAIT,
                () -> watch.isFullyInSync(options.partitions()) && watch.registered() == 3 && watch.controller() >= 0,
                () -> "partitions=" + options.partitions());
    }

    /** Ensures that every broker leads a partition before the next kill. */
    private static void awaitPreferred(Client client, ClusterWatch watch) {
        Machine.await(
                "the preferred leaders to lead",
                WAIT,
                () -> {
                    boolean isThere = watch.states().values().stream()
                            .allMatch(state -> state.leader().broker()
                                    == state.assignment().get(0));
                    if (!isThere) {
                        var unused = client.admin().electPreferred(List.of(TOPIC));
                    }
                    return isThere;
                },
                watch::describe);
    }

    private Sample kill(Cluster cluster, Client client, ClusterWatch watch, boolean isController) {
        int controller = watch.controller();
        int victim = isController
                ? controller
                : cluster.brokers().stream()
                        .filter(broker -> broker != controller)
                        .findFirst()
                        .orElseThrow();
        Map<Integer, Integer> epochs = new TreeMap<>();
        for (Map.Entry<Integer, PartitionState> entry : watch.states().entrySet()) {
            if (entry.getValue().leader().broker() == victim) {
                epochs.put(entry.getKey(), entry.getValue().leaderEpoch());
            }
        }
        if (epochs.isEmpty()) {
            throw new CommandFailure(
                    "the broker to kill leads no partitions: broker=" + victim + ", " + watch.describe());
        }
        List<Integer> others =
                cluster.brokers().stream().filter(broker -> broker != victim).toList();
        CoordinationCost before = CoordinationCost.of(client, others);
        long beganNs = Machine.nanoTime();
        cluster.kill(victim);
        Machine.await(
                "a new leader for every partition of broker " + victim,
                WAIT,
                () -> epochs.entrySet().stream()
                        .allMatch(entry -> watch.firstSeenAfterEpoch(entry.getKey(), entry.getValue())
                                .isPresent()),
                cluster::diagnostics);
        long lastNs = epochs.entrySet().stream()
                .mapToLong(entry -> watch.firstSeenAfterEpoch(entry.getKey(), entry.getValue())
                                .orElseThrow()
                        - beganNs)
                .max()
                .orElseThrow();
        CoordinationCost cost = CoordinationCost.of(client, others).since(before);
        printer.step(
                "killed",
                "broker %d%s: %d partitions have a new leader after %d ms; coordination: %s",
                victim,
                isController ? " (controller)" : "",
                epochs.size(),
                TimeUnit.NANOSECONDS.toMillis(lastNs),
                cost);
        cluster.restart(victim);
        return new Sample(isController, epochs.size(), lastNs, cost);
    }

    private boolean report(List<Sample> samples) {
        List<Sample> controllers = samples.stream().filter(Sample::isController).toList();
        List<Sample> others =
                samples.stream().filter(sample -> !sample.isController()).toList();
        line("all", samples);
        line("leader", others);
        line("leader=controller", controllers);
        boolean isCheap = samples.stream().allMatch(this::isCheap);
        boolean isGood = isCheap && percentile(samples, 95) <= options.limit().toNanos();
        terminal.out()
                .println(
                        (isGood ? "ok" : "FAILED") + " limit=" + options.limit().toMillis() + "ms at p95, sessionTtl="
                                + options.sessionTtl().toSeconds() + "s, coordination="
                                + (isCheap ? "within " : "MORE than ") + COST_TEXT);
        return isGood;
    }

    /**
     * Every partition has a replica on the killed broker. Allows one write per partition, and one more for a conflict
     * between its leader and the controller. The number of watches must be constant.
     */
    private boolean isCheap(Sample sample) {
        long bound = 2L * options.partitions() + CALLS_FREE;
        return sample.cost().writes() <= bound
                && sample.cost().reads() <= bound
                && sample.cost().watches() <= WATCHES_MAX;
    }

    private void line(String who, List<Sample> samples) {
        if (!samples.isEmpty()) {
            terminal.out()
                    .println(who + " kills=" + samples.size() + " partitionsMax="
                            + samples.stream()
                                    .mapToInt(Sample::partitions)
                                    .max()
                                    .orElse(0) + " p50="
                            + TimeUnit.NANOSECONDS.toMillis(percentile(samples, 50)) + "ms p95="
                            + TimeUnit.NANOSECONDS.toMillis(percentile(samples, 95)) + "ms max="
                            + TimeUnit.NANOSECONDS.toMillis(percentile(samples, 100)) + "ms");
        }
    }

    /** Returns the nearest-rank percentile in nanoseconds. */
    private static long percentile(List<Sample> samples, int percent) {
        long[] sorted = samples.stream().mapToLong(Sample::lastNs).sorted().toArray();
        int index = (int) Math.ceil(sorted.length * percent / 100.0) - 1;
        return sorted[Math.max(0, index)];
    }
}
