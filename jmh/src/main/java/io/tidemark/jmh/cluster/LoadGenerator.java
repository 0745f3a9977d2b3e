package io.tidemark.jmh.cluster;

import io.tidemark.jmh.cluster.RunningCluster.Sender;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;

/** Takes one sample. Its metrics are {@code rate} in records per second, or {@code p50} and {@code p99} in µs. */
final class LoadGenerator {
    private static final long FIXED_INTERVAL_NS = 500_000;
    private static final int RECORDS_PER_CLOCK_READ = 256;

    private final Histogram latencies = new Histogram(TimeUnit.MINUTES.toNanos(10), 3);
    private final AtomicLong scheduledCommits = new AtomicLong();
    private volatile long startNs;
    private long sent;

    private LoadGenerator() {}

    static Map<String, Double> sample(RunningCluster cluster, Load load, Duration duration) throws Exception {
        return new LoadGenerator().run(cluster, load, duration.toNanos());
    }

    private Map<String, Double> run(RunningCluster cluster, Load load, long durationNs) throws Exception {
        Sender sender = cluster.open(load, load.pace() == Load.Pace.FIXED_RATE ? this::onScheduledCommit : () -> {});
        startNs = System.nanoTime();
        Map<String, Double> metrics = switch (load.pace()) {
            case THROUGHPUT -> throughput(sender, durationNs);
            case ONE_IN_FLIGHT -> oneInFlight(sender, durationNs);
            case FIXED_RATE -> fixedRate(sender, durationNs);
        };
        long committed = sender.finish();
        if (committed != sent) {
            throw new IllegalStateException("wrong record count: sent=" + sent + ", committed=" + committed);
        }
        return metrics;
    }

    private Map<String, Double> throughput(Sender sender, long durationNs) throws Exception {
        do {
            sendBurst(sender);
        } while (System.nanoTime() - startNs < durationNs);
        sender.flush();
        Map<String, Double> metrics = new HashMap<>(Map.of("rate", sent * 1e9 / (System.nanoTime() - startNs)));
        metrics.putAll(sender.latencyUnderLoad());
        return metrics;
    }

    private void sendBurst(Sender sender) throws Exception {
        for (int i = 0; i < RECORDS_PER_CLOCK_READ; i++) {
            sender.send();
        }
        sent += RECORDS_PER_CLOCK_READ;
    }

    private Map<String, Double> oneInFlight(Sender sender, long durationNs) throws Exception {
        do {
            long sentNs = System.nanoTime();
            sender.sendAndWait();
            latencies.recordValue(System.nanoTime() - sentNs);
            sent++;
        } while (System.nanoTime() - startNs < durationNs);
        return percentiles();
    }

    private Map<String, Double> fixedRate(Sender sender, long durationNs) throws Exception {
        for (; sent * FIXED_INTERVAL_NS < durationNs; sent++) {
            long dueNs = startNs + sent * FIXED_INTERVAL_NS;
            sender.poll(dueNs);
            while (dueNs - System.nanoTime() > 0) {
                LockSupport.parkNanos(dueNs - System.nanoTime());
            }
            sender.send();
        }
        sender.flush();
        Startup.await("all acknowledgements", () -> scheduledCommits.get() == sent);
        return percentiles();
    }

    /** Measures from the time at which the record was due, so a stall counts for every record that it delays. */
    private void onScheduledCommit() {
        latencies.recordValue(System.nanoTime() - startNs - scheduledCommits.get() * FIXED_INTERVAL_NS);
        scheduledCommits.incrementAndGet();
    }

    private Map<String, Double> percentiles() {
        return Map.of("p50", latencies.getValueAtPercentile(50) / 1e3, "p99", latencies.getValueAtPercentile(99) / 1e3);
    }
}
