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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.agrona.CloseHelper;

/**
 * Samples the clusters of a section in turns. Each cluster is started and warmed once, and runs until its last section.
 * One that fails leaves the rotation for the rest of the section.
 */
final class ClusterRounds implements AutoCloseable {
    /** Lets a cluster finish deleting its topic before the next one is measured. */
    private static final Duration PAUSE = Duration.ofMillis(250);

    private static final Duration SAMPLE_TIME = Duration.ofSeconds(3);
    private static final Duration SUSTAINED_TIME = Duration.ofSeconds(30);

    private final Map<ClusterType, ClusterProcess> processes = new LinkedHashMap<>();
    private final Effort effort;
    private final Path target;

    ClusterRounds(Effort effort, Path target) {
        this.effort = effort;
        this.target = target;
    }

    /** Measures the sources of one section. {@code later} are those of the following sections. */
    void run(List<Source.Cluster> sources, List<Source.Cluster> later, Samples samples) throws InterruptedException {
        for (ClusterType type :
                sources.stream().map(Source.Cluster::type).distinct().toList()) {
            try {
                if (!processes.containsKey(type)) {
                    start(type, Stream.concat(sources.stream(), later.stream()).toList());
                }
            } catch (IOException e) {
                fail(type, e, sources, samples);
            }
        }
        List<Source.Cluster> turns = new ArrayList<>(sources);
        for (int round = 0; round < effort.rounds; round++) {
            for (Source.Cluster source : turns) {
                try {
                    sample(source, samples);
                } catch (IOException e) {
                    fail(source.type(), e, sources, samples);
                }
            }
            Collections.reverse(turns);
        }
        for (ClusterType type : List.copyOf(processes.keySet())) {
            if (sourcesOf(type, later).findAny().isEmpty()) {
                CloseHelper.close(processes.remove(type));
            }
        }
    }

    private void start(ClusterType type, List<Source.Cluster> sources) throws IOException {
        List<Load> loads = new ArrayList<>(
                sourcesOf(type, sources).map(Source.Cluster::load).distinct().toList());
        // Large batches alone make too few requests for the JIT to compile the request path.
        Load requests = new Load(Load.Pace.ONE_IN_FLIGHT, 100, 1, Load.Option.NONE);
        loads.remove(requests);
        loads.add(0, requests);
        Duration warmup = warmup(type);
        System.err.println("compare: starting " + type + " and warming it for " + warmup.toSeconds() + " s");
        // At least two passes, since a new kind of load discards compiled code. Short samples bound disk use.
        long count = Math.max(2, warmup.toSeconds() / (4L * loads.size())) * loads.size();
        ClusterProcess process = new ClusterProcess(type, target);
        processes.put(type, process);
        for (int i = 0; i < count; i++) {
            Load load = loads.get(i % loads.size());
            System.err.println("compare:   " + load + " " + rounded(process.sample(load, warmup.dividedBy(count))));
        }
    }

    private static String rounded(Map<String, Double> metrics) {
        return metrics.entrySet().stream()
                .map(metric -> metric.getKey() + "=" + Result.number(metric.getValue()))
                .sorted()
                .collect(Collectors.joining(" "));
    }

    private static Duration warmup(ClusterType type) {
        return Duration.ofSeconds(
                switch (type) {
                    case KAFKA -> 72;
                    case TIDEMARK_TCP, TIDEMARK_LISTENER, TIDEMARK_ONE_JVM, JRAFT -> 40;
                    case TIDEMARK_TLS, TIDEMARK_YIELDING -> 24;
                    case AERON -> 12;
                });
    }

    private void sample(Source.Cluster source, Samples samples) throws IOException, InterruptedException {
        ClusterProcess process = processes.get(source.type());
        if (process == null) {
            return;
        }
        Thread.sleep(PAUSE.toMillis());
        Load load = source.load();
        Map<String, Double> metrics = process.sample(load, load.isSustained() ? SUSTAINED_TIME : SAMPLE_TIME);
        System.err.println("compare:   " + source.type() + " " + load + " " + rounded(metrics));
        samples.add(source, metrics);
    }

    private void fail(ClusterType type, IOException cause, List<Source.Cluster> sources, Samples samples) {
        System.err.println("compare: " + type + " failed: " + cause);
        sourcesOf(type, sources).forEach(source -> samples.fail(source, cause.toString()));
        CloseHelper.close(processes.remove(type));
    }

    private static Stream<Source.Cluster> sourcesOf(ClusterType type, List<Source.Cluster> sources) {
        return sources.stream().filter(source -> source.type() == type);
    }

    @Override
    public void close() {
        processes.values().forEach(ClusterProcess::close);
    }
}
