package io.tidemark.jmh;

import io.tidemark.backup.Backup;
import io.tidemark.backup.Restore;
import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.agrona.collections.LongArrayList;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Fills a topic, backs it up to a directory and restores it, with three brokers in this JVM and a client over TCP. A
 * neighbour sends 1,000 records per second to a topic of its own, alone, while every core only spins, and during
 * the backup. Read the figures of each iteration, because JMH's summary has their sums.
 */
@Fork(1)
@Warmup(iterations = 1)
@Measurement(iterations = 3)
@BenchmarkMode(Mode.SingleShotTime)
@State(Scope.Thread)
public class BackupBenchmark {
    private static final int MEGABYTES = 500;
    private static final int PARTITIONS = 3;
    private static final long SEND_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long ALONE_NS = TimeUnit.SECONDS.toNanos(4);

    /** The size of a record's value. */
    @Param({"100", "1024"})
    public int valueBytes;

    private BenchmarkDirectory directory;
    private BenchmarkCluster cluster;

    /** The rates count the bytes of the values. A latency runs from the time at which its record was due. */
    @AuxCounters(AuxCounters.Type.EVENTS)
    @State(Scope.Thread)
    public static class Figures {
        public double produceMbPerSecond;
        public double backupMbPerSecond;
        public double restoreMbPerSecond;
        public double p99AloneMs;
        public double p99BesideBusyCoresMs;
        public double p99DuringBackupMs;
    }

    /** Starts an empty cluster. */
    @Setup(Level.Iteration)
    public void start() throws IOException {
        directory = new BenchmarkDirectory();
        cluster = new BenchmarkCluster(directory, 3, false);
        cluster.client().admin().createTopic("orders", PARTITIONS, 3);
        cluster.createTopic("neighbour");
    }

    /** Takes each figure once. */
    @Benchmark
    public void roundTrip(Figures figures) throws InterruptedException, IOException {
        Client client = cluster.client();
        String location =
                Files.createDirectories(directory.path().resolve("backup")).toString();
        long records = MEGABYTES * 1_000_000L / valueBytes;

        long startNs = System.nanoTime();
        produce(client, records);
        figures.produceMbPerSecond = rateSince(startNs);

        try (Client neighbour = cluster.connect()) {
            // The first round lets the brokers flush the topic.
            for (int round = 0; round < 2; round++) {
                long endNs = System.nanoTime() + ALONE_NS;
                figures.p99AloneMs = p99Ms(neighbour, () -> System.nanoTime() - endNs > 0);
            }
            long busyUntilNs = System.nanoTime() + ALONE_NS;
            CompletableFuture<Double> p99 =
                    CompletableFuture.supplyAsync(() -> p99Ms(neighbour, () -> System.nanoTime() - busyUntilNs > 0));
            spinOnAllCores(busyUntilNs);
            figures.p99BesideBusyCoresMs = p99.join();
            CompletableFuture<Boolean> copied = new CompletableFuture<>();
            p99 = CompletableFuture.supplyAsync(() -> p99Ms(neighbour, copied::isDone));
            startNs = System.nanoTime();
            try {
                Backup.builder(location).workDirectory(directory.path()).runOnce(client);
            } finally {
                copied.complete(true);
            }
            figures.backupMbPerSecond = rateSince(startNs);
            figures.p99DuringBackupMs = p99.join();
        }

        startNs = System.nanoTime();
        long restored = Restore.builder(location)
                .topic("orders", "copy")
                .plan(client)
                .run()
                .records();
        figures.restoreMbPerSecond = rateSince(startNs);
        if (restored != records) {
            throw new IllegalStateException("records are missing: produced=" + records + ", restored=" + restored);
        }
    }

    private void produce(Client client, long records) {
        byte[] value = new byte[valueBytes];
        new SplittableRandom(1).nextBytes(value);
        try (Producer producer = client.producer()) {
            for (long i = 0; i < records; i++) {
                var unused = producer.send(new ProducerRecord("orders", (int) (i % PARTITIONS), null, value));
            }
        }
    }

    private static void spinOnAllCores(long untilNs) throws InterruptedException {
        Runnable spin = () -> {
            while (System.nanoTime() - untilNs < 0) {
                Thread.onSpinWait();
            }
        };
        List<Thread> threads = Stream.generate(() -> new Thread(spin))
                .limit(Runtime.getRuntime().availableProcessors())
                .toList();
        threads.forEach(Thread::start);
        for (Thread thread : threads) {
            thread.join();
        }
    }

    private static double rateSince(long startNs) {
        return MEGABYTES / ((System.nanoTime() - startNs) / 1e9);
    }

    private static double p99Ms(Client client, BooleanSupplier isDone) {
        LongArrayList latencies = new LongArrayList();
        try (Producer producer = client.producer()) {
            producer.send("neighbour", null, new byte[100]).join();
            for (long nextNs = System.nanoTime(); !isDone.getAsBoolean(); nextNs += SEND_INTERVAL_NS) {
                long dueNs = nextNs;
                while (System.nanoTime() - dueNs < 0) {
                    LockSupport.parkNanos(dueNs - System.nanoTime());
                }
                var unused = producer.send("neighbour", null, new byte[100]).thenRun(() -> {
                    synchronized (latencies) {
                        latencies.addLong(System.nanoTime() - dueNs);
                    }
                });
            }
        }
        synchronized (latencies) {
            long[] sorted = latencies.longStream().sorted().toArray();
            return sorted[sorted.length * 99 / 100] / 1e6;
        }
    }

    /** Deletes the cluster and its backup. */
    @TearDown(Level.Iteration)
    public void stop() throws IOException {
        cluster.close();
    }
}
