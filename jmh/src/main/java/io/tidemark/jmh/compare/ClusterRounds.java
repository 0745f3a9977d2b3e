package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.ClusterType;
import io.tidemark.jmh.cluster.Load;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.agrona.CloseHelper;

/**
 * Measures one load after another: it warms each cluster with the load, and then samples them in turns. A cluster runs
 * from its first load to its last, except that failovers and joins get new clusters. One that fails is started again
 * for the next load.
 */
final class ClusterRounds implements AutoCloseable {
    /** The duration of a cluster's first failover, which runs code that no JVM of the cluster has run before. */
    static final String FIRST_FAILOVER = "first-ms";

    /** Lets a cluster finish deleting its topic before the next one is measured. */
    private static final Duration PAUSE = Duration.ofMillis(250);

    /** Large batches alone make too few requests for the JIT to compile the request path. */
    private static final Load REQUESTS = new Load(Load.Pace.ONE_IN_FLIGHT, 100, 1, Load.Option.NONE);

    /** The loads of a run share this time, because each also warms the cluster for the next. */
    private static final Duration WARMUP_OF_RUN = Duration.ofMinutes(2);

    private static final Duration WARMUP_SHARE_MIN = Duration.ofSeconds(20);

    /** The first warm-up compiles most of a cluster's code, and Kafka has much more of it. */
    private static final Duration FIRST_WARMUP_MAX = Duration.ofSeconds(45);

    private static final int KAFKA_WARMUP_FACTOR = 3;

    private record Cluster(Build build, ClusterType type) {
        static Cluster of(Source.Cluster source) {
            return new Cluster(source.build(), source.type());
        }

        @Override
        public String toString() {
            return type + build.suffix();
        }
    }

    private final Map<Cluster, ClusterProcess> processes = new LinkedHashMap<>();
    private final Effort effort;
    private final Path target;

    /** After this time a load is measured anyway, and the page marks its figure. */
    private final long warmupMaxNs;

    ClusterRounds(Effort effort, Path target, List<Source.Cluster> all) {
        long loads = all.stream().map(Source.Cluster::load).distinct().count();
        long shareNs = Math.max(WARMUP_SHARE_MIN.toNanos(), WARMUP_OF_RUN.toNanos() / Math.max(1, loads));
        warmupMaxNs = effort == Effort.BRIEF ? shareNs / 2 : shareNs;
        this.effort = effort;
        this.target = target;
    }

    /** Measures the sources of one section. {@code later} are those of the following sections. */
    void run(List<Source.Cluster> sources, List<Source.Cluster> later, Samples samples) throws InterruptedException {
        List<Source.Cluster> left = new ArrayList<>(sources);
        while (!left.isEmpty()) {
            Load load = withoutPeerOption(left.get(0).load());
            List<Source.Cluster> turns = left.stream()
                    .filter(source -> withoutPeerOption(source.load()).equals(load))
                    .toList();
            left.removeAll(turns);
            measure(new ArrayList<>(turns), samples);
            List<Cluster> needed = Stream.concat(left.stream(), later.stream())
                    .filter(source -> !needsNewCluster(source.load()))
                    .map(Cluster::of)
                    .toList();
            for (Cluster cluster : List.copyOf(processes.keySet())) {
                if (!needed.contains(cluster) || needsNewCluster(load)) {
                    CloseHelper.close(processes.remove(cluster));
                }
            }
        }
    }

    /** Loads that differ only in a peer's setting take turns. */
    private static Load withoutPeerOption(Load load) {
        return load.option() == Load.Option.YIELD || load.option() == Load.Option.CONSUMER_PROTOCOL
                ? new Load(load.pace(), load.valueBytes(), load.partitions(), Load.Option.NONE)
                : load;
    }

    private static boolean needsNewCluster(Load load) {
        return load.pace() == Load.Pace.FAILOVER
                || load.pace() == Load.Pace.FIRST_FAILOVER
                || load.pace() == Load.Pace.JOIN;
    }

    /** The round before the first is the warm-up, or the first failover or join. Restarts and rolls have none. */
    private void measure(List<Source.Cluster> turns, Samples samples) throws InterruptedException {
        long startNs = System.nanoTime();
        for (int round = -1; effort.needsRound(round, System.nanoTime() - startNs); round++) {
            for (Source.Cluster source : turns) {
                Cluster cluster = Cluster.of(source);
                try {
                    if (round >= 0) {
                        Thread.sleep(PAUSE.toMillis());
                        samples.add(source, sample(cluster, source.load(), "sample"));
                    } else if (needsNewCluster(source.load())) {
                        Double ms = sample(cluster, source.load(), "first").get("ms");
                        samples.add(source, Map.of(FIRST_FAILOVER, Objects.requireNonNull(ms)));
                    } else if (source.load().pace() != Load.Pace.RESTART
                            && source.load().pace() != Load.Pace.ROLL) {
                        warm(cluster, source.load(), warmupMaxNs);
                        startNs = System.nanoTime();
                    }
                } catch (IOException e) {
                    System.err.println("compare: " + cluster + " failed: " + e);
                    samples.fail(source, e.toString());
                    CloseHelper.close(processes.remove(cluster));
                }
            }
            turns.removeIf(source -> samples.hasFailed(source) || source.load().pace() == Load.Pace.FIRST_FAILOVER);
            Collections.reverse(turns);
        }
    }

    private void warm(Cluster cluster, Load load, long limitNs) throws IOException {
        if (!processes.containsKey(cluster) && !load.equals(REQUESTS)) {
            int factor = cluster.type() == ClusterType.KAFKA ? KAFKA_WARMUP_FACTOR : 1;
            warm(cluster, REQUESTS, factor * FIRST_WARMUP_MAX.toNanos());
        }
        long startNs = System.nanoTime();
        boolean isWarm;
        do {
            isWarm = Samples.isWarm(sample(cluster, load, "warm-up"));
        } while (!isWarm && System.nanoTime() - startNs < limitNs);
    }

    private Map<String, Double> sample(Cluster cluster, Load load, String purpose) throws IOException {
        ClusterProcess process = processes.get(cluster);
        if (process == null) {
            process = new ClusterProcess(cluster.build(), cluster.type(), target);
            processes.put(cluster, process);
        }
        Map<String, Double> metrics = process.sample(load, duration(load));
        System.err.println(metrics.entrySet().stream()
                .map(metric -> metric.getKey() + "=" + Result.number(metric.getValue()))
                .sorted()
                .collect(Collectors.joining(" ", "compare:   " + purpose + " " + cluster + " " + load + " ", "")));
        return metrics;
    }

    private static Duration duration(Load load) {
        return Duration.ofMillis(
                switch (load.pace()) {
                    case THROUGHPUT -> load.option() == Load.Option.RETENTION ? 8_000 : 2_000;
                    case STEADY, FIXED_RATE, FAN_OUT -> 5_000;
                    case QUIET -> 4_000;
                    case ONE_IN_FLIGHT, END_TO_END, CONSUME -> 1_500;
                    case CATCH_UP, FAILOVER, FIRST_FAILOVER, RESTART, JOIN, ROLL, TOOLS -> 0;
                });
    }

    @Override
    public void close() {
        processes.values().forEach(ClusterProcess::close);
    }
}
