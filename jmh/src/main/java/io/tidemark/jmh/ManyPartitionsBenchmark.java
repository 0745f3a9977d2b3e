package io.tidemark.jmh;

import io.tidemark.client.Producer;
import io.tidemark.client.SendCallback;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The cost of many partitions, with a replica of each on every broker. The results are the counters in {@link Costs}.
 * JMH adds up counters over iterations and forks, so measure one of each or read the raw data.
 *
 * <p>The brokers share this process's limit on open files. For 10,000 partitions, use {@code -p brokers=1} unless
 * {@code ulimit -n} is above 41,000. Creating and deleting that many logs on a disk takes minutes;
 * {@code -Dtidemark.jmh.memoryDirectory=/dev/shm} puts them in tmpfs.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 1, time = 15)
@Measurement(iterations = 1, time = 10)
@Fork(
        value = 1,
        jvmArgsAppend = {ProcessCpu.JVM_FLAG})
@SuppressWarnings("NullAway.Init")
public class ManyPartitionsBenchmark {
    private static final int TOPIC_PARTITIONS = 250;
    private static final int BURST_RECORDS = 500;

    /** Partitions on each broker. */
    @Param({"1000", "2000"})
    public int partitions;

    /** Number of brokers, and the replication factor. */
    @Param("3")
    public int brokers;

    private final byte[] value = new byte[100];
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final SendCallback callback = (position, error) -> failure.compareAndSet(null, error);
    private BenchmarkCluster cluster;
    private Producer producer;
    private String[] topics;
    private int next;
    private double heapBytes;

    /** Creates the benchmark's state. */
    public ManyPartitionsBenchmark() {}

    /** Costs of the whole process in one iteration, with the client and the collector but not the JIT compiler. */
    @State(Scope.Thread)
    @AuxCounters(AuxCounters.Type.EVENTS)
    public static class Costs {

        private ManyPartitionsBenchmark benchmark;
        private long startNs;
        private long startCpuNs;
        private long elapsedNs;
        private long cpuNs;
        private long records;

        /** Creates the counters. */
        public Costs() {}

        /** Starts counting. */
        @Setup(Level.Iteration)
        public void start(ManyPartitionsBenchmark measured) {
            benchmark = measured;
            records = 0;
            startNs = System.nanoTime();
            startCpuNs = ProcessCpu.withoutCompilerNs();
        }

        /** Stops counting. JMH reads the last iteration's counters only after the cluster has shut down. */
        @TearDown(Level.Iteration)
        public void stop() {
            elapsedNs = System.nanoTime() - startNs;
            cpuNs = ProcessCpu.withoutCompilerNs() - startCpuNs;
        }

        /** Returns the CPU time per acknowledged record, or 0 if none was sent. */
        public double cpuMicrosPerRecord() {
            return records == 0 ? 0 : cpuNs / 1e3 / records;
        }

        /** Returns each broker's use of one core. */
        public double cpuPercentPerBroker() {
            return 100.0 * cpuNs / elapsedNs / benchmark.brokers;
        }

        /** Returns the live heap per partition and broker, after one record was written to each. */
        public double heapBytesPerPartition() {
            return benchmark.heapBytes;
        }
    }

    /** Creates the partitions and writes a record to each. */
    @Setup
    public void setUp() throws IOException, InterruptedException {
        cluster = new BenchmarkCluster(BenchmarkDirectory.preferringMemory(), brokers, /* isEmbedded= */ false);
        long emptyBytes = liveHeapBytes();
        topics = new String[(partitions - 1) / TOPIC_PARTITIONS + 1];
        for (int i = 0; i < topics.length; i++) {
            topics[i] = "topic-" + i;
            int count = Math.min(TOPIC_PARTITIONS, partitions - i * TOPIC_PARTITIONS);
            cluster.client().admin().createTopic(topics[i], count, brokers, brokers);
        }
        // A producer that retries while the logs are created would slow their creation, and could time out.
        awaitInEveryLog("00000000000000000000.log");
        try (Producer first = cluster.client().producer()) {
            send(first, partitions);
        }
        awaitInEveryLog("tidemark.replica");

        heapBytes = (double) (liveHeapBytes() - emptyBytes) / partitions / brokers;
        producer = cluster.client().producer();
    }

    /** Writes 100 B records to the partitions in turn with acks ALL. Each record is a batch of its own. */
    @Benchmark
    public void active(Costs costs) {
        int count = Math.min(BURST_RECORDS, partitions);
        send(producer, count);
        costs.records += count;
    }

    /** Leaves the cluster idle. */
    @Benchmark
    public void idle(Costs costs) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(200);
    }

    /** Stops the cluster and deletes its data. */
    @TearDown
    public void tearDown() throws IOException {
        cluster.close();
    }

    private void send(Producer target, int count) {
        for (int i = 0; i < count; i++) {
            target.send(topics[next / TOPIC_PARTITIONS], next % TOPIC_PARTITIONS, null, value, callback);
            next = (next + 1) % partitions;
        }
        target.flush();
        if (failure.get() != null) {
            throw new IllegalStateException("a record was not acknowledged", failure.get());
        }
    }

    /** Waits for a file that the brokers write and fsync in the background. */
    private void awaitInEveryLog(String file) throws InterruptedException {
        long startNs = System.nanoTime();
        for (int broker = 1; broker <= brokers; broker++) {
            for (int i = 0; i < partitions; i++) {
                Path log = cluster.dataDirectory(broker)
                        .resolve(topics[i / TOPIC_PARTITIONS] + "-" + i % TOPIC_PARTITIONS);
                while (!Files.exists(log.resolve(file))) {
                    if (System.nanoTime() - startNs > TimeUnit.MINUTES.toNanos(10)) {
                        throw new IllegalStateException("timed out waiting for a file: file=" + log.resolve(file));
                    }
                    TimeUnit.MILLISECONDS.sleep(50);
                }
            }
        }
    }

    /** Takes the lower of two readings, since the brokers keep allocating and the JVM may skip a collection. */
    private static long liveHeapBytes() {
        long lowest = Long.MAX_VALUE;
        for (int i = 0; i < 2; i++) {
            ManagementFactory.getMemoryMXBean().gc();
            lowest = Math.min(
                    lowest,
                    ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
        }
        return lowest;
    }
}
