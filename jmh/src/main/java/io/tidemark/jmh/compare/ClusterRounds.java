package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.ClusterType;
import io.tidemark.jmh.cluster.Load;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures one load after another: it warms each cluster with the load, and then samples them in turns. A cluster runs
 * from its first load to its last, but some loads get new clusters. So does any load whose clusters have not all run
 * the same loads before, because one of them would be warmer. A section that the README repeats gets new clusters for
 * each round, because the JVMs of one system differ more than the samples of one JVM.
 */
final class ClusterRounds implements AutoCloseable {
    /** The duration of a cluster's first failover, which runs code that no JVM of the cluster has run before. */
    static final String FIRST_FAILOVER = "first-ms";

    /** Lets a cluster finish deleting its topic before the next one is measured. */
    private static final Duration PAUSE = Duration.ofMillis(250);

    /** Large batches alone make too few requests for the JIT to compile the request path. */
    private static final Load REQUESTS = new Load(Load.Pace.ONE_IN_FLIGHT, 100, 1, Load.Option.NONE);

    /** Tidemark's own clients warm neither its Kafka port nor Kafka's clients. */
    private static final Load KAFKA_REQUESTS = new Load(Load.Pace.ONE_IN_FLIGHT, 100, 1, Load.Option.KAFKA_CLIENT);

    /** With new clusters for each round, the round's sample is the median of so many. */
    private static final int SAMPLES_PER_CLUSTER = 3;

    private static final Duration SHORT_FIRST_WARMUP_MAX = Duration.ofSeconds(10);

    private record Cluster(Build build, ClusterType type) {
        static Cluster of(Source.Cluster source) {
            return new Cluster(source.build(), source.type());
        }

        @Override
        public String toString() {
            return type + build.suffix();
        }
    }

    /** A running cluster. {@code loads} are those that were measured on it, and {@code requests} its first warm-ups. */
    private record Running(ClusterProcess process, List<Load> loads, Set<Load> requests) {}

    private interface Step {
        void take(Source.Cluster source) throws IOException, InterruptedException;
    }

    private interface Measurement {
        void take(Load load, List<Source.Cluster> turns) throws InterruptedException;
    }

    private final Map<Cluster, Running> running = new LinkedHashMap<>();
    private final Effort effort;
    private final Path target;

    /** After this time a load is measured anyway, and the page marks its figure. */
    private final long warmupMaxNs;

    ClusterRounds(Effort effort, Duration warmupMax, Path target) {
        this.effort = effort;
        this.warmupMaxNs = warmupMax.toNanos();
        this.target = target;
    }

    /**
     * Measures the sources of one section.
     *
     * @param inReadme those whose rows the README repeats
     * @param later those of the following sections
     */
    void run(List<Source.Cluster> sources, List<Source.Cluster> inReadme, List<Source.Cluster> later, Samples samples)
            throws InterruptedException {
        if (effort == Effort.SHORT
                || inReadme.stream().allMatch(source -> source.load().pace() == Load.Pace.FAILOVER)) {
            forEachLoad(sources, later, (load, turns) -> measure(load, turns, inReadme, samples));
            return;
        }
        for (int round = 0; round < effort.readmeRounds(); round++) {
            boolean isReversed = round % 2 == 1;
            close();
            forEachLoad(sources, later, (load, turns) -> {
                if (isReversed) {
                    Collections.reverse(turns);
                }
                measureRound(turns, samples);
            });
        }
    }

    private void forEachLoad(List<Source.Cluster> sources, List<Source.Cluster> later, Measurement measurement)
            throws InterruptedException {
        List<Source.Cluster> left = new ArrayList<>(sources);
        while (!left.isEmpty()) {
            Load load = withoutVariant(left.get(0).load());
            List<Source.Cluster> turns = left.stream()
                    .filter(source -> withoutVariant(source.load()).equals(load))
                    .toList();
            left.removeAll(turns);
            List<Cluster> clusters = turns.stream().map(Cluster::of).distinct().toList();
            if (needsNewCluster(load)) {
                close();
            } else if (clusters.stream().map(this::loadsOf).distinct().count() > 1) {
                clusters.forEach(this::stop);
            }
            measurement.take(load, new ArrayList<>(turns));
            clusters.forEach(cluster -> loadsOf(cluster).add(load));
            List<Cluster> needed = Stream.concat(left.stream(), later.stream())
                    .filter(source -> !needsNewCluster(source.load()))
                    .map(Cluster::of)
                    .toList();
            for (Cluster cluster : List.copyOf(running.keySet())) {
                if (!needed.contains(cluster) || needsNewCluster(load)) {
                    stop(cluster);
                }
            }
        }
    }

    private List<Load> loadsOf(Cluster cluster) {
        Running state = running.get(cluster);
        return state == null ? new ArrayList<>() : state.loads();
    }

    /** Loads that differ only in their durability or in a peer's setting take turns. */
    private static Load withoutVariant(Load load) {
        return switch (load.option()) {
            case REPLICATED, FLUSH_EACH, YIELD, CONSUMER_PROTOCOL -> load.with(Load.Option.NONE);
            default -> load;
        };
    }

    private static boolean needsNewCluster(Load load) {
        return switch (load.pace()) {
            case FAILOVER, FIRST_FAILOVER, JOIN, ROLL, QUIET -> true;
            default -> false;
        };
    }

    /** Before the rounds comes the warm-up, or the first failover or join. Restarts and rolls have neither. */
    private void measure(Load load, List<Source.Cluster> turns, List<Source.Cluster> inReadme, Samples samples)
            throws InterruptedException {
        switch (load.pace()) {
            case FAILOVER, FIRST_FAILOVER -> firstFailovers(turns, inReadme, samples);
            case JOIN -> takeTurns(turns, samples, source -> sample(Cluster.of(source), source.load(), "first"));
            case RESTART, ROLL -> {}
            default -> warmAll(turns, samples);
        }
        if (load.pace() == Load.Pace.FIRST_FAILOVER) {
            return;
        }
        long startNs = System.nanoTime();
        for (int round = 0; effort.needsRound(round, System.nanoTime() - startNs); round++) {
            takeTurns(turns, samples, source -> samples.add(source, sampleAfterPause(source)));
        }
    }

    /** Adds one sample for each source, whose cluster is new in this round. */
    private void measureRound(List<Source.Cluster> turns, Samples samples) throws InterruptedException {
        warmAll(turns, samples);
        Samples round = new Samples();
        for (int count = 0; count < SAMPLES_PER_CLUSTER; count++) {
            takeTurns(turns, samples, source -> round.add(source, sampleAfterPause(source)));
        }
        turns.forEach(source -> samples.add(source, round.medians(source)));
    }

    private Map<String, Double> sampleAfterPause(Source.Cluster source) throws IOException, InterruptedException {
        Thread.sleep(PAUSE.toMillis());
        return sample(Cluster.of(source), source.load(), "sample");
    }

    private void warmAll(List<Source.Cluster> turns, Samples samples) throws InterruptedException {
        List<Cluster> clusters = turns.stream().map(Cluster::of).toList();
        // A cluster that has two turns must not get twice the time.
        takeTurns(
                turns,
                samples,
                source -> warm(source, warmupMaxNs / Collections.frequency(clusters, Cluster.of(source))));
    }

    /** A cluster has only one first failover, so each round starts new ones. Those of the last round keep running. */
    private void firstFailovers(List<Source.Cluster> turns, List<Source.Cluster> inReadme, Samples samples)
            throws InterruptedException {
        Step first = source -> {
            Map<String, Double> metrics = new HashMap<>(sample(Cluster.of(source), source.load(), "first"));
            metrics.put(FIRST_FAILOVER, Objects.requireNonNull(metrics.remove("ms")));
            samples.add(source, metrics);
        };
        List<Source.Cluster> repeated = new ArrayList<>(turns);
        repeated.retainAll(inReadme);
        for (int round = 1; round < effort.readmeRounds(); round++) {
            takeTurns(repeated, samples, source -> {
                first.take(source);
                stop(Cluster.of(source));
            });
        }
        takeTurns(turns, samples, first);
    }

    /** Takes the step for each source that has not failed, and then reverses their order. */
    private void takeTurns(List<Source.Cluster> turns, Samples samples, Step step) throws InterruptedException {
        turns.removeIf(samples::hasFailed);
        for (Source.Cluster source : turns) {
            try {
                step.take(source);
            } catch (IOException e) {
                System.err.println("compare: " + Cluster.of(source) + " failed: " + e);
                samples.fail(source, e.toString());
                stop(Cluster.of(source));
            }
        }
        Collections.reverse(turns);
    }

    private void warm(Source.Cluster source, long limitNs) throws IOException {
        Cluster cluster = Cluster.of(source);
        Load load = source.load();
        // These two loads do too little work to become warm, so they get only one sample for it.
        boolean staysCold = load.pace() == Load.Pace.QUIET || load.pace() == Load.Pace.TOOLS;
        Load requests =
                cluster.type() == ClusterType.TIDEMARK_TCP && load.usesKafkaClients() ? KAFKA_REQUESTS : REQUESTS;
        if (!running.containsKey(cluster)) {
            // This sample waits for the start, which takes longer for some systems and must not shorten their warm-up.
            sample(cluster, requests, "start");
        }
        if (start(cluster).requests().add(requests) && !withoutVariant(load).equals(requests)) {
            boolean isShort = staysCold && effort != Effort.FULL;
            warm(cluster, requests, isShort ? SHORT_FIRST_WARMUP_MAX.toNanos() : warmupMaxNs / 2);
        }
        warm(cluster, load, staysCold ? 0 : limitNs);
    }

    private void warm(Cluster cluster, Load load, long limitNs) throws IOException {
        long startNs = System.nanoTime();
        WarmUp warmUp = new WarmUp();
        do {
            warmUp.add(sample(cluster, load, "warm-up"));
        } while (!warmUp.isSteady() && System.nanoTime() - startNs < limitNs);
        System.err.println(
                "compare: " + cluster + " " + load + (warmUp.isSteady() ? " is" : " is not") + " steady after "
                        + Duration.ofNanos(System.nanoTime() - startNs).toSeconds() + " s");
    }

    private Running start(Cluster cluster) throws IOException {
        Running state = running.get(cluster);
        if (state == null) {
            ClusterProcess process = new ClusterProcess(cluster.build(), cluster.type(), target);
            state = new Running(process, new ArrayList<>(), new HashSet<>());
            running.put(cluster, state);
        }
        return state;
    }

    private void stop(Cluster cluster) {
        Running state = running.remove(cluster);
        if (state != null) {
            state.process().close();
        }
    }

    private Map<String, Double> sample(Cluster cluster, Load load, String purpose) throws IOException {
        Map<String, Double> metrics = start(cluster).process().sample(load, duration(load));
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
                    case BULK -> load.option() == Load.Option.RETENTION ? 20_000 : 2_000;
                    case CONCURRENT -> 2_000;
                    case STEADY, FIXED_RATE, FAN_OUT -> 5_000;
                    case QUIET -> 4_000;
                    case ONE_IN_FLIGHT, END_TO_END, CONSUME -> 1_500;
                    case CATCH_UP, FAILOVER, FIRST_FAILOVER, RESTART, JOIN, ROLL, TOOLS -> 0;
                });
    }

    @Override
    public void close() {
        List.copyOf(running.keySet()).forEach(this::stop);
    }
}
