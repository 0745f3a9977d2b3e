package io.tidemark.jmh.cluster;

import io.tidemark.jmh.cluster.RunningCluster.Reader;
import io.tidemark.jmh.cluster.RunningCluster.TopicSender;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.agrona.CloseHelper;

/**
 * Sends records to 1,000 clients in this JVM, each with a consumer and a thread that polls it. The metrics are the
 * {@code p50} of the delivery in µs, and the {@code KiB} of live heap and direct memory that a client holds afterwards.
 */
final class FanOut {
    static final long INTERVAL_NS = 200_000_000;
    private static final int CLIENTS = 1000;

    private final Histogram latencies = new ConcurrentHistogram(3);
    private final CountDownLatch polling = new CountDownLatch(CLIENTS);
    private final TopicSender topic;
    private final int records;
    private volatile long startNs;

    FanOut(TopicSender topic, int records) {
        this.topic = topic;
        this.records = records;
    }

    Map<String, Double> sample() throws Exception {
        long bytesBefore = liveBytes();
        List<Reader> readers = Stream.generate(topic::openReader).limit(CLIENTS).toList();
        List<FutureTask<?>> deliveries = new ArrayList<>();
        for (Reader reader : readers) {
            FutureTask<?> delivery = new FutureTask<>(() -> receive(reader), reader);
            deliveries.add(delivery);
            new Thread(delivery, "reader").start();
        }
        topic.sendAndWait();
        polling.await();

        CompilerShare compilers = new CompilerShare();
        startNs = System.nanoTime();
        for (int record = 1; record < records; record++) {
            Startup.parkUntil(startNs + record * INTERVAL_NS);
            topic.send();
        }
        topic.flush();
        for (FutureTask<?> delivery : deliveries) {
            delivery.get();
        }
        Map<String, Double> metrics = Map.of(
                CompilerShare.METRIC,
                compilers.percent(),
                "p50",
                latencies.getValueAtPercentile(50) / 1e3,
                "KiB",
                (liveBytes() - bytesBefore) / 1024.0 / CLIENTS);
        CloseHelper.closeAll(readers);
        return metrics;
    }

    /** The first record only shows that the consumer is connected. */
    private void receive(Reader reader) {
        for (int record = 0; record < records; ) {
            for (int end = record + reader.poll(); record < end; record++) {
                if (record == 0) {
                    polling.countDown();
                } else {
                    latencies.recordValue(System.nanoTime() - startNs - record * INTERVAL_NS);
                }
            }
        }
    }

    private static long liveBytes() {
        // Another thread frees the direct buffers that the first collection finds.
        System.gc();
        Startup.parkUntil(System.nanoTime() + INTERVAL_NS);
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed()
                + ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                        .mapToLong(BufferPoolMXBean::getMemoryUsed)
                        .sum();
    }
}
