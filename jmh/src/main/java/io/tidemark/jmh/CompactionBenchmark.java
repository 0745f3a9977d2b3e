package io.tidemark.jmh;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.Compression;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.BitSet;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.Cleaner;
import org.apache.kafka.storage.internals.log.LogToClean;
import org.apache.kafka.storage.internals.log.SkimpyOffsetMap;
import org.apache.kafka.storage.internals.utils.Throttler;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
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
 * Measures one compaction of a flushed, cached log, including fsync. Both cleaners get the same batches and 128 MiB for
 * keys. There are four records per key on average, with random 16-byte keys and 100-byte values, in batches of 100.
 */
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 3)
@Measurement(iterations = 5)
public class CompactionBenchmark extends PeerBenchmark {
    private static final int SEGMENT_BYTES = 64 << 20;
    private static final int MAP_BYTES = 128 << 20;
    private static final int RECORDS_PER_KEY = 4;
    private static final int BATCH_RECORDS = 100;

    public CompactionBenchmark() {}

    /** Appends a batch to the log under test. */
    @FunctionalInterface
    interface Sink {
        void append(byte[] batch) throws IOException;
    }

    /** The records to compact. */
    @State(Scope.Thread)
    public abstract static class Input {
        @Param({"100000", "1000000"})
        public int keys;

        @Param("NONE")
        public Compression compression = Compression.NONE;

        private final BitSet written = new BitSet();

        Input() {}

        void fill(Sink sink) throws IOException {
            SplittableRandom random = new SplittableRandom(1);
            BatchBuilder builder = new BatchBuilder(1 << 16).compression(compression);
            ByteBuffer key = ByteBuffer.allocate(16);
            ByteBuffer value = ByteBuffer.allocate(100);
            for (long done = 0; done < (long) keys * RECORDS_PER_KEY; done += BATCH_RECORDS) {
                builder.reset();
                for (int i = 0; i < BATCH_RECORDS; i++) {
                    int number = random.nextInt(keys);
                    written.set(number);
                    builder.append(
                            done,
                            key.putInt(12, number).array(),
                            value.putLong(0, random.nextLong()).array());
                }
                byte[] batch = new byte[builder.build(-1, (short) -1, -1)];
                builder.buffer().getBytes(0, batch);
                sink.append(batch);
            }
        }

        void requireOnePerKey(long records) {
            if (records != written.cardinality()) {
                throw new IllegalStateException("wrong result: records=" + records + ", keys=" + written.cardinality());
            }
        }
    }

    /** A new Tidemark log for each iteration. */
    public static class Tidemark extends Input {
        private BenchmarkDirectory directory;
        private LogStore store;
        private Log log;

        public Tidemark() {}

        @Setup(Level.Iteration)
        public void create() throws IOException {
            directory = new BenchmarkDirectory();
            store = LogStore.open(
                    directory.path(),
                    LogStoreConfig.builder().cleanerMemoryBytes(MAP_BYTES).build());
            LogConfig config = FilledLogs.pageCache()
                    .cleanupPolicy(CleanupPolicy.COMPACT)
                    .segmentBytes(SEGMENT_BYTES)
                    .build();
            log = store.openLog(new TopicPartition("table", 0), new UUID(1, 1), config);
            fill(batch -> log.replica().append(Buffers.wrap(batch), 0, batch.length, 0));
            log.flush();
            log.releaseOwnership();
        }

        @TearDown(Level.Iteration)
        public void delete() throws IOException {
            long[] records = {0};
            log.forEachBatch(0, Long.MAX_VALUE, batch -> records[0] += batch.recordCount());
            store.close();
            directory.delete();
            requireOnePerKey(records[0]);
        }
    }

    /** A new Kafka log for each iteration, and an unthrottled cleaner with the broker's default buffers. */
    public static class Kafka extends Input {
        private BenchmarkDirectory directory;
        private KafkaLog log;
        private Cleaner cleaner;

        public Kafka() {}

        @Setup(Level.Iteration)
        public void create() throws IOException, GeneralSecurityException {
            directory = new BenchmarkDirectory();
            log = new KafkaLog(directory.path().resolve("table-0"), SEGMENT_BYTES, false);
            fill(batch -> log.log().appendAsLeader(MemoryRecords.readableRecords(ByteBuffer.wrap(batch)), 0));
            log.log().roll();
            log.log().updateHighWatermark(log.log().logEndOffset());
            log.log().flush(true);
            Throttler unlimited = new Throttler(Double.MAX_VALUE, 300, "cleaner-io", "bytes", Time.SYSTEM);
            cleaner = new Cleaner(
                    0,
                    new SkimpyOffsetMap(MAP_BYTES),
                    256 << 10,
                    1 << 20,
                    0.9,
                    unlimited,
                    Time.SYSTEM,
                    partition -> {});
        }

        @TearDown(Level.Iteration)
        public void delete() throws IOException {
            long[] records = {0};
            log.log()
                    .logSegments()
                    .forEach(segment -> segment.log().batches().forEach(batch -> records[0] += batch.countOrNull()));
            log.close();
            directory.delete();
            requireOnePerKey(records[0]);
        }
    }

    @Benchmark
    public long tidemark(Tidemark state) {
        return state.log.compact();
    }

    @Benchmark
    public long kafka(Kafka state) throws IOException, GeneralSecurityException {
        long end = state.log.log().logEndOffset();
        long cleaned = 0;
        while (cleaned < end) {
            cleaned = state.cleaner
                    .clean(new LogToClean(state.log.log(), cleaned, end, false))
                    .getKey();
        }
        return cleaned;
    }
}
