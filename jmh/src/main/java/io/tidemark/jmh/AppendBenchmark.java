package io.tidemark.jmh;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.UnsafeBuffer;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * What does one append to a log cost its caller, beside Kafka's own log, a queue of Chronicle, and the bare copy of the
 * same bytes into memory?
 *
 * <p>Expected: the copy plus a checksum (10 ns for 100 B, 27 ns for 1 KiB) plus some ten nanoseconds of checks. Bursts
 * of {@value #BURST} appends are timed. Between them, untimed, each side prepares the memory that comes next, which is
 * what a maintenance thread does beside the writer; {@link SustainedAppendBenchmark} shows what both can do together.
 * Chronicle has no batches: it appends the records one by one, and without a checksum. No fsync; one writer. Files are
 * deleted before the disk has to write them: Kafka's and Chronicle's after each iteration, ours by retention, so that
 * this is a log that has reached its size. What garbage is made says {@link GarbageBenchmark}.
 */
@BenchmarkMode(Mode.SampleTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 4, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 5, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@OperationsPerInvocation(AppendBenchmark.BURST)
@State(Scope.Thread)
public class AppendBenchmark extends PeerBenchmark {
    /** Appends that are timed together. */
    public static final int BURST = 256;

    private static final int MEMORY_BYTES = 128 << 20;

    /** Bytes of a record's value. */
    @Param({"100", "1024"})
    public int valueBytes;

    /** Records in a batch. */
    @Param({"1", "100"})
    public int batchRecords;

    /** Creates the benchmark's state. */
    public AppendBenchmark() {}

    /** A batch, and a log that takes it. */
    @State(Scope.Thread)
    public static class Ours {
        private static final int SEGMENT_BYTES = 256 << 20;
        private static final Duration RETENTION_INTERVAL = Duration.ofMillis(100);

        private BenchmarkDirectory directory;
        private LogStore store;
        private Log log;
        private BatchBuilder batch;

        /** Creates the state. */
        public Ours() {}

        /**
         * Fills a batch, opens a log and appends until old segments are deleted.
         *
         * @param benchmark that says what a batch holds
         * @throws IOException if there is no place for temporary files
         */
        @Setup(Level.Trial)
        public void open(AppendBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            store = LogStore.open(
                    directory.path(),
                    LogStoreConfig.builder()
                            .retentionInterval(RETENTION_INTERVAL)
                            .build());
            final LogConfig config = LogConfig.builder()
                    .segmentBytes(SEGMENT_BYTES)
                    .retentionBytes(SEGMENT_BYTES)
                    .extentBytes(64 << 20)
                    .build();
            log = store.openLog(new TopicPartition("bench", 0), new UUID(1, 1), config);
            batch = FilledLogs.batch(benchmark.batchRecords, benchmark.valueBytes);
            while (log.logStartOffset() == 0) {
                prepare();
                for (int i = 0; i < BURST; i++) {
                    log.append(batch.buffer(), 0, batch.length(), 1);
                }
            }
        }

        /** Lets maintenance get ahead of the writer. */
        @Setup(Level.Invocation)
        public void prepare() {
            int work;
            do {
                work = store.maintain();
            } while (work > 0);
        }

        /**
         * Closes the log and removes its folder.
         *
         * @throws IOException if the folder cannot be removed
         */
        @TearDown(Level.Trial)
        public void close() throws IOException {
            store.close();
            directory.delete();
        }
    }

    /**
     * Appends batches as a leader does.
     *
     * @param ours log and batch
     * @return the last base offset
     */
    @Benchmark
    public long tidemark(Ours ours) {
        long offset = 0;
        for (int i = 0; i < BURST; i++) {
            offset = ours.log.append(ours.batch.buffer(), 0, ours.batch.length(), 1);
        }
        return offset;
    }

    /** Kafka's log, in a folder of its own. */
    @State(Scope.Thread)
    public static class Kafkas {
        private BenchmarkDirectory directory;
        private KafkaLog log;
        private MemoryRecords records;
        private ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES);

        /** Creates the state. */
        public Kafkas() {}

        /**
         * Opens the log.
         *
         * @param benchmark that says what a batch holds
         * @throws IOException if there is no place for temporary files
         */
        @Setup(Level.Iteration)
        public void open(AppendBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            log = new KafkaLog(directory.path().resolve("bench-0"), 1 << 30, true);
            records = KafkaLog.batch(benchmark.batchRecords, benchmark.valueBytes);
            bytes = records.buffer();
        }

        /**
         * Closes the log and removes its folder.
         *
         * @throws IOException if the folder cannot be removed
         */
        @TearDown(Level.Iteration)
        public void close() throws IOException {
            log.close();
            directory.delete();
        }
    }

    /**
     * Kafka's own log appends the same batches as a leader does.
     *
     * @param kafkas log and batch
     * @return the last base offset
     * @throws IOException if one cannot be appended
     */
    @Benchmark
    public long kafka(Kafkas kafkas) throws IOException {
        long offset = 0;
        for (int i = 0; i < BURST; i++) {
            // An append writes the offset into the batch, and the next one wants 0 there.
            kafkas.bytes.putLong(0, 0);
            offset = kafkas.log.log().appendAsLeader(kafkas.records, 1).firstOffset();
        }
        return offset;
    }

    /** A queue of Chronicle. */
    @State(Scope.Thread)
    public static class Chronicles {
        private BenchmarkDirectory directory;
        private ChronicleLog log;

        /** Creates the state. */
        public Chronicles() {}

        /**
         * Opens the queue.
         *
         * @param benchmark that says what a batch holds
         * @throws IOException if there is no place for temporary files
         */
        @Setup(Level.Iteration)
        public void open(AppendBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            log = new ChronicleLog(directory.path(), benchmark.valueBytes);
        }

        /**
         * Closes the queue and removes its folder.
         *
         * @throws IOException if the folder cannot be removed
         */
        @TearDown(Level.Iteration)
        public void close() throws IOException {
            log.close();
            directory.delete();
        }
    }

    /**
     * Chronicle appends as many records with the same values.
     *
     * @param chronicles the queue
     */
    @Benchmark
    public void chronicle(Chronicles chronicles) {
        for (int i = 0; i < BURST; i++) {
            chronicles.log.append(batchRecords);
        }
    }

    /** Memory of the process, and a batch. */
    @State(Scope.Thread)
    public static class Memory {
        private final UnsafeBuffer memory = new UnsafeBuffer(new byte[MEMORY_BYTES]);
        private BatchBuilder batch;
        private int position;

        /** Creates the state. */
        public Memory() {}

        /**
         * Fills a batch.
         *
         * @param benchmark that says what a batch holds
         */
        @Setup(Level.Trial)
        public void fill(AppendBenchmark benchmark) {
            batch = FilledLogs.batch(benchmark.batchRecords, benchmark.valueBytes);
        }
    }

    /**
     * The floor: the same bytes copied round and round in memory.
     *
     * @param copy where to and what
     * @return the position
     */
    @Benchmark
    public int copyOnly(Memory copy) {
        for (int i = 0; i < BURST; i++) {
            int next = copy.position + copy.batch.length() > MEMORY_BYTES ? 0 : copy.position;
            copy.memory.putBytes(next, copy.batch.buffer(), 0, copy.batch.length());
            copy.position = next + copy.batch.length();
        }
        return copy.position;
    }
}
