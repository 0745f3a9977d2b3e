package io.tidemark.jmh;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.agrona.MutableDirectBuffer;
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
 * Measures append latency against Kafka's log, Chronicle Queue and a plain memory copy, with one writer and no fsync.
 *
 * <p>The expected cost is the copy, a checksum (10 ns for 100 B, 27 ns for 1 KiB) and tens of nanoseconds of
 * validation. Bursts of {@value #BURST} appends are timed. Maintenance, normally done by a background thread, runs
 * untimed between bursts; {@link SustainedAppendBenchmark} includes it. Chronicle appends single records without a
 * checksum. Files are deleted before writeback: Kafka's and Chronicle's after each iteration, Tidemark's by retention.
 * See {@link GarbageBenchmark} for allocation.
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

    public AppendBenchmark() {}

    /** A Tidemark log and a batch to append. */
    @State(Scope.Thread)
    public static class TidemarkState {
        private static final int SEGMENT_BYTES = 256 << 20;
        private static final Duration RETENTION_INTERVAL = Duration.ofMillis(100);

        private BenchmarkDirectory directory;
        private LogStore store;
        private Log log;
        private BatchBuilder batch;

        public TidemarkState() {}

        /**
         * Fills a batch, opens a log and appends until old segments are deleted.
         *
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
            final LogConfig config = FilledLogs.pageCache()
                    .segmentBytes(SEGMENT_BYTES)
                    .retentionBytes(SEGMENT_BYTES)
                    .extentBytes(64 << 20)
                    .build();
            log = store.openLog(new TopicPartition("bench", 0), new UUID(1, 1), config);
            batch = FilledLogs.batch(benchmark.batchRecords, benchmark.valueBytes);
            while (log.logStartOffset() == 0) {
                prepare();
                for (int i = 0; i < BURST; i++) {
                    log.replica().append(batch.buffer(), 0, batch.length(), 1);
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

        @TearDown(Level.Trial)
        public void close() throws IOException {
            store.close();
            directory.delete();
        }
    }

    /** Appends batches as a leader does. */
    @Benchmark
    public long tidemark(TidemarkState state) {
        long offset = 0;
        for (int i = 0; i < BURST; i++) {
            offset = state.log.replica().append(state.batch.buffer(), 0, state.batch.length(), 1);
        }
        return offset;
    }

    /** A Kafka log and a batch to append. */
    @State(Scope.Thread)
    public static class KafkaState {
        private BenchmarkDirectory directory;
        private KafkaLog log;
        private MemoryRecords records;
        private ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES);

        public KafkaState() {}

        @Setup(Level.Iteration)
        public void open(AppendBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            log = new KafkaLog(directory.path().resolve("bench-0"), 1 << 30, true);
            records = KafkaLog.batch(benchmark.batchRecords, benchmark.valueBytes);
            bytes = records.buffer();
        }

        @TearDown(Level.Iteration)
        public void close() throws IOException {
            log.close();
            directory.delete();
        }
    }

    /** Appends the same batches to Kafka's log as a leader. */
    @Benchmark
    public long kafka(KafkaState state) throws IOException {
        long offset = 0;
        for (int i = 0; i < BURST; i++) {
            // An append assigns the base offset in place, and the next append requires 0.
            state.bytes.putLong(0, 0);
            offset = state.log.log().appendAsLeader(state.records, 1).firstOffset();
        }
        return offset;
    }

    /** A Chronicle queue. */
    @State(Scope.Thread)
    public static class ChronicleState {
        private BenchmarkDirectory directory;
        private ChronicleLog log;

        public ChronicleState() {}

        @Setup(Level.Iteration)
        public void open(AppendBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            log = new ChronicleLog(directory.path(), benchmark.valueBytes);
        }

        @TearDown(Level.Iteration)
        public void close() throws IOException {
            log.close();
            directory.delete();
        }
    }

    /** Appends the same number of records to Chronicle. */
    @Benchmark
    public void chronicle(ChronicleState state) {
        for (int i = 0; i < BURST; i++) {
            state.log.append(batchRecords);
        }
    }

    /** A heap buffer and a batch to copy. */
    @State(Scope.Thread)
    public static class Memory {
        private final MutableDirectBuffer memory = Buffers.wrap(new byte[MEMORY_BYTES]);
        private BatchBuilder batch;
        private int position;

        public Memory() {}

        @Setup(Level.Trial)
        public void fill(AppendBenchmark benchmark) {
            batch = FilledLogs.batch(benchmark.batchRecords, benchmark.valueBytes);
        }
    }

    /** Baseline: copies the same bytes into a circular buffer. */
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
