package io.tidemark.jmh.cluster;

import io.tidemark.jmh.cluster.RunningCluster.Reader;
import io.tidemark.jmh.cluster.RunningCluster.TopicSender;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;
import org.HdrHistogram.Histogram;

/**
 * Sends 100 records per second to random partitions, all of which one consumer reads. The metrics are the brokers'
 * {@code cpu} without their compilers as a percentage of a core, and the {@code p50} from a send to the consumer in µs.
 * All samples of a load use one topic.
 */
final class QuietPartitions {
    private static final long INTERVAL_NS = 10_000_000;
    private static final long SPREAD_INTERVAL_MIN_NS = 1_000_000;

    /** Twice the time for which a consumer's read waits. */
    private static final long SPREAD_MIN_NS = 1_000_000_000;

    private final Site site;
    private final RunningCluster cluster;
    private final Map<Load, TopicSender> topics = new HashMap<>();
    private final SplittableRandom random = new SplittableRandom(1);

    QuietPartitions(Site site, RunningCluster cluster) {
        this.site = site;
        this.cluster = cluster;
    }

    Map<String, Double> sample(Load load, Duration duration) throws Exception {
        TopicSender topic = topics.get(load);
        if (topic == null) {
            topic = (TopicSender) cluster.open(load, () -> {});
            topics.put(load, topic);
        }
        int partitions = load.partitions();
        try (Reader reader = topic.openReader()) {
            // A new consumer's reads all expire together. Those of one that has seen hours of light traffic do not.
            long spreadIntervalNs = Math.max(SPREAD_INTERVAL_MIN_NS, SPREAD_MIN_NS / partitions);
            deliver(load, topic, reader, partitions, spreadIntervalNs, record -> record);

            int records = Math.toIntExact(duration.toNanos() / INTERVAL_NS);
            CompilerShare compilers = new CompilerShare();
            CompilerShare brokers = site.measureBrokers();
            long startNs = System.nanoTime();
            Histogram latencies =
                    deliver(load, topic, reader, records, INTERVAL_NS, record -> random.nextInt(partitions));
            double seconds = (System.nanoTime() - startNs) / 1e9;
            return Map.of(
                    "cpu",
                    100 * brokers.otherSeconds() / seconds,
                    "p50",
                    latencies.getValueAtPercentile(50) / 1e3,
                    CompilerShare.METRIC,
                    compilers.percent());
        }
    }

    /** Sends records on a schedule, and returns their latencies when the consumer has all of them. */
    private static Histogram deliver(
            Load load, TopicSender topic, Reader reader, int records, long intervalNs, IntUnaryOperator partitionOf)
            throws Exception {
        FutureTask<Histogram> receiving = new FutureTask<>(() -> receive(reader, records));
        new Thread(receiving, "reader").start();
        long startNs = System.nanoTime();
        for (int record = 0; record < records; record++) {
            byte[] value = load.newValue();
            Startup.parkUntil(startNs + (record + 1) * intervalNs);
            ByteBuffer.wrap(value).putLong(System.nanoTime());
            topic.send(partitionOf.applyAsInt(record), value);
        }
        return receiving.get(2, TimeUnit.MINUTES);
    }

    private static Histogram receive(Reader reader, int records) {
        Histogram latencies = new Histogram(3);
        while (latencies.getTotalCount() < records) {
            for (byte[] value : reader.pollValues()) {
                latencies.recordValue(System.nanoTime() - ByteBuffer.wrap(value).getLong());
            }
        }
        return latencies;
    }
}
