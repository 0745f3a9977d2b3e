package io.tidemark.jmh.cluster;

import io.tidemark.jmh.cluster.Load.Option;
import io.tidemark.jmh.cluster.RunningCluster.Reader;
import io.tidemark.jmh.cluster.RunningCluster.Sender;
import io.tidemark.jmh.cluster.RunningCluster.TopicSender;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;

/**
 * Takes one sample. Its metrics are {@code rate} in records per second, {@code p50} and {@code p99} in µs, or all
 * three, and the {@link CompilerShare}. A load with a probe adds {@code probe-p50} and {@code probe-p99}.
 */
final class LoadGenerator {
    private static final int RECORDS_PER_CLOCK_READ = 256;
    private static final long CONSUMED_BYTES = 128 << 20;
    private static final long CAUGHT_UP_BYTES = 512 << 20;

    private final Histogram latencies = new Histogram(TimeUnit.MINUTES.toNanos(10), 3);
    private final AtomicLong scheduledCommits = new AtomicLong();
    private final Semaphore freeRecords = new Semaphore(Load.CONCURRENT_RECORDS);
    private final Load load;
    private final long durationNs;
    private final Sender sender;
    private volatile long startNs;
    private long sent;

    private interface RoundTrip {
        void run() throws Exception;
    }

    private LoadGenerator(RunningCluster cluster, Load load, Duration duration) throws Exception {
        this.load = load;
        durationNs = duration.toNanos();
        sender = cluster.open(load, commitListener());
    }

    private Runnable commitListener() {
        if (load.pace() == Load.Pace.CONCURRENT) {
            return freeRecords::release;
        }
        return load.isScheduled() ? this::onScheduledCommit : () -> {};
    }

    static Map<String, Double> sample(RunningCluster cluster, Load load, Duration duration) throws Exception {
        LoadGenerator main = new LoadGenerator(cluster, load, duration);
        Map<String, Double> metrics = new HashMap<>();
        if (load.option() == Option.RETENTION) {
            LoadGenerator probe = new LoadGenerator(cluster, Load.probe(), duration);
            FutureTask<Map<String, Double>> probing = new FutureTask<>(probe::send);
            new Thread(probing, "probe").start();
            metrics.putAll(main.send());
            probing.get().forEach((name, value) -> metrics.put("probe-" + name, value));
            probe.finish();
        } else {
            metrics.putAll(main.send());
        }
        main.finish();
        return metrics;
    }

    private Map<String, Double> send() throws Exception {
        return switch (load.pace()) {
            case THROUGHPUT, BULK -> measure(this::throughput);
            case CONCURRENT -> measure(this::concurrent);
            case ONE_IN_FLIGHT -> measure(() -> oneInFlight(sender::sendAndWait));
            case FIXED_RATE, STEADY -> measure(this::scheduled);
            case END_TO_END -> endToEnd((TopicSender) sender);
            case FAN_OUT -> fanOut((TopicSender) sender);
            case CONSUME -> consume((TopicSender) sender);
            case CATCH_UP -> catchUp((TopicSender) sender);
            case FAILOVER, FIRST_FAILOVER, RESTART, JOIN, ROLL, QUIET, TOOLS ->
                throw new IllegalArgumentException("another class samples this load: load=" + load);
        };
    }

    private Map<String, Double> measure(Callable<Map<String, Double>> work) throws Exception {
        CompilerShare compilers = new CompilerShare();
        startNs = System.nanoTime();
        Map<String, Double> metrics = new HashMap<>(work.call());
        metrics.put(CompilerShare.METRIC, compilers.percent());
        return metrics;
    }

    private Map<String, Double> endToEnd(TopicSender topic) throws Exception {
        try (Reader reader = topic.openReader()) {
            Map<String, Double> metrics = measure(() -> oneInFlight(() -> {
                sender.send();
                receive(reader, 1);
            }));
            sender.flush();
            return metrics;
        }
    }

    private Map<String, Double> fanOut(TopicSender topic) throws Exception {
        sent = durationNs / FanOut.INTERVAL_NS;
        return new FanOut(topic, Math.toIntExact(sent)).sample();
    }

    private Map<String, Double> consume(TopicSender topic) throws Exception {
        try (Reader reader = topic.openReader()) {
            fill(CONSUMED_BYTES);
            receive(reader, sent);
            // Opening the sender has sent a record to each partition.
            long stored = sent + load.partitions();
            return measure(() -> {
                long received = 0;
                do {
                    reader.rewind();
                    receive(reader, stored);
                    received += stored;
                } while (System.nanoTime() - startNs < durationNs);
                return rate(received);
            });
        }
    }

    private static void receive(Reader reader, long records) {
        long left = records;
        while (left > 0) {
            left -= reader.poll();
        }
        if (left < 0) {
            throw new IllegalStateException("wrong record count: sent=" + records + ", received=" + (records - left));
        }
    }

    private Map<String, Double> catchUp(TopicSender topic) throws Exception {
        fill(CAUGHT_UP_BYTES);
        syncFileSystem();
        return measure(() -> {
            topic.addReplica();
            Startup.await("a full ISR", topic::hasFullIsr);
            return rate(sent);
        });
    }

    /** Leaves neither system anything to write back, whether it flushes in the background or not. */
    private static void syncFileSystem() throws IOException, InterruptedException {
        int status = new ProcessBuilder("sync", "-f", System.getProperty("java.io.tmpdir"))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start()
                .waitFor();
        if (status != 0) {
            throw new IOException("sync failed: status=" + status);
        }
    }

    private void fill(long bytes) throws Exception {
        while (sent * load.valueBytes() < bytes) {
            sendBurst();
        }
        sender.flush();
    }

    private void finish() throws Exception {
        long committed = sender.finish();
        if (committed != sent) {
            throw new IllegalStateException("wrong record count: sent=" + sent + ", committed=" + committed);
        }
    }

    private Map<String, Double> throughput() throws Exception {
        do {
            sendBurst();
        } while (System.nanoTime() - startNs < durationNs);
        sender.flush();
        Map<String, Double> metrics = new HashMap<>(rate(sent));
        metrics.putAll(sender.latencyUnderLoad());
        return metrics;
    }

    private void sendBurst() throws Exception {
        for (int i = 0; i < RECORDS_PER_CLOCK_READ; i++) {
            sender.send();
        }
        sent += RECORDS_PER_CLOCK_READ;
    }

    private Map<String, Double> concurrent() throws Exception {
        do {
            freeRecords.acquire();
            sender.send();
            sent++;
        } while (System.nanoTime() - startNs < durationNs);
        sender.flush();
        return rate(sent);
    }

    private Map<String, Double> oneInFlight(RoundTrip trip) throws Exception {
        do {
            long sentNs = System.nanoTime();
            trip.run();
            latencies.recordValue(System.nanoTime() - sentNs);
            sent++;
        } while (System.nanoTime() - startNs < durationNs);
        Map<String, Double> metrics = new HashMap<>(rate(sent));
        metrics.putAll(percentiles());
        return metrics;
    }

    private Map<String, Double> scheduled() throws Exception {
        for (; sent * load.intervalNs() < durationNs; sent++) {
            long dueNs = startNs + sent * load.intervalNs();
            sender.poll(dueNs);
            Startup.parkUntil(dueNs);
            sender.send();
        }
        sender.flush();
        Startup.await("all acknowledgements", () -> scheduledCommits.get() == sent);
        return percentiles();
    }

    /** Measures from the time at which the record was due, so a stall counts for every record that it delays. */
    private void onScheduledCommit() {
        latencies.recordValue(System.nanoTime() - startNs - scheduledCommits.get() * load.intervalNs());
        scheduledCommits.incrementAndGet();
    }

    private Map<String, Double> rate(long records) {
        return Map.of("rate", records * 1e9 / (System.nanoTime() - startNs));
    }

    private Map<String, Double> percentiles() {
        return Map.of("p50", latencies.getValueAtPercentile(50) / 1e3, "p99", latencies.getValueAtPercentile(99) / 1e3);
    }
}
