package io.tidemark.jmh;

import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.LogTail;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.server.storage.log.FetchIsolation;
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
import org.openjdk.jmh.infra.BenchmarkParams;

/**
 * Measures the time to find the batch at a random offset and read its first record.
 *
 * <p>The expected cost is under a microsecond, mostly cache misses: binary searches of the segments and the sparse
 * index (about 15 steps), then a scan of up to one index interval (4 KiB). Offsets use a fixed seed, and the
 * log is in the page cache. Bursts of {@value #BURST} reads are timed. Chronicle looks up a record by index and copies
 * it.
 *
 * <p>The methods that end in {@code Seek} move an open reader and copy the record. Tidemark also verifies its checksum.
 * Chronicle then indexes every 16th record instead of every 256th, which is close to Tidemark's spacing at 100 B.
 */
@BenchmarkMode(Mode.SampleTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 4, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 5, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@OperationsPerInvocation(RandomReadBenchmark.BURST)
@State(Scope.Thread)
public class RandomReadBenchmark extends PeerBenchmark {
    /** Reads that are timed together. */
    public static final int BURST = 16;

    /** Bytes of a record's value; one record in a batch. */
    @Param({"100", "1024"})
    public int valueBytes;

    /** Size of the log. */
    @Param({"128", "1280"})
    public int logMiB;

    private SplittableRandom random = new SplittableRandom(1);
    private long records;

    public RandomReadBenchmark() {}

    /** Gives every implementation the same sequence of offsets. */
    @Setup(Level.Trial)
    public void seed() {
        random = new SplittableRandom(1);
        records = FilledLogs.records(logBytes(), 1, valueBytes);
    }

    private long logBytes() {
        return (long) logMiB << 20;
    }

    /** A filled Tidemark log. */
    @State(Scope.Thread)
    public static class TidemarkState {
        private final LogSlice slice = new LogSlice();
        private final RecordBatch batch = new RecordBatch();
        private BenchmarkDirectory directory;
        private Log log;
        private LogTail tail;

        public TidemarkState() {}

        @Setup(Level.Trial)
        public void open(RandomReadBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            FilledLogs.fillTidemark(directory.path(), benchmark.logBytes(), 1, benchmark.valueBytes);
            log = FilledLogs.open(directory.path());
            log.forEachBatch(0, log.logEndOffset(), RecordBatch::ensureValid);
            tail = log.tail(0);
        }

        @TearDown(Level.Trial)
        public void close() throws IOException {
            slice.close();
            tail.close();
            log.close();
            directory.delete();
        }

        private int read(long offset) {
            log.read(offset, 1, Long.MAX_VALUE, slice);
            RecordCursor first =
                    batch.wrap(slice.buffer(), slice.index(), slice.length()).records();
            first.next();
            return first.valueLength();
        }
    }

    @Benchmark
    public long tidemark(TidemarkState state) {
        long sum = 0;
        for (int i = 0; i < BURST; i++) {
            sum += state.read(random.nextLong(records));
        }
        return sum;
    }

    @Benchmark
    public long tidemarkSeek(TidemarkState state) {
        long sum = 0;
        for (int i = 0; i < BURST; i++) {
            long offset = random.nextLong(records);
            state.tail.seek(offset);
            if (!state.tail.advance()) {
                throw new IllegalStateException("no record: offset=" + offset);
            }
            sum += state.tail.record().valueLength();
        }
        return sum;
    }

    /** A filled Kafka log. */
    @State(Scope.Thread)
    public static class KafkaState {
        private BenchmarkDirectory directory;
        private KafkaLog log;

        public KafkaState() {}

        @Setup(Level.Trial)
        public void open(RandomReadBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            FilledLogs.fillKafka(directory.path().resolve("kafka-0"), benchmark.logBytes(), 1, benchmark.valueBytes);
            // Opened as after a crash: Kafka's log leaves the last index untrimmed here, and would scan half a segment.
            log = new KafkaLog(directory.path().resolve("kafka-0"), FilledLogs.SEGMENT_BYTES, false);
        }

        @TearDown(Level.Trial)
        public void close() throws IOException {
            log.close();
            directory.delete();
        }
    }

    @Benchmark
    public long kafka(KafkaState state) throws IOException {
        long sum = 0;
        for (int i = 0; i < BURST; i++) {
            sum += state.log
                    .log()
                    .read(random.nextLong(records), 1, FetchIsolation.LOG_END, true)
                    .records
                    .records()
                    .iterator()
                    .next()
                    .valueSize();
        }
        return sum;
    }

    /** A filled Chronicle queue. */
    @State(Scope.Thread)
    public static class ChronicleState {
        private BenchmarkDirectory directory;
        private ChronicleLog log;

        public ChronicleState() {}

        @Setup(Level.Trial)
        public void open(RandomReadBenchmark benchmark, BenchmarkParams params) throws IOException {
            directory = new BenchmarkDirectory();
            log = openQueue(benchmark, params);
            log.append(Math.toIntExact(FilledLogs.records(benchmark.logBytes(), 1, benchmark.valueBytes)));
            if (params.getBenchmark().contains("Reopened")) {
                log.close();
                log = openQueue(benchmark, params);
            }
        }

        private ChronicleLog openQueue(RandomReadBenchmark benchmark, BenchmarkParams params) {
            return params.getBenchmark().endsWith("Seek")
                    ? new ChronicleLog(directory.path(), benchmark.valueBytes, 16)
                    : new ChronicleLog(directory.path(), benchmark.valueBytes);
        }

        @TearDown(Level.Trial)
        public void close() throws IOException {
            log.close();
            directory.delete();
        }
    }

    @Benchmark
    public long chronicle(ChronicleState state) {
        long sum = 0;
        for (int i = 0; i < BURST; i++) {
            sum += state.log.at(random.nextLong(records));
        }
        return sum;
    }

    @Benchmark
    public long chronicleSeek(ChronicleState state) {
        return chronicle(state);
    }

    /** Uses a queue that was closed after it was written, as Tidemark's log always is. */
    @Benchmark
    public long chronicleReopenedSeek(ChronicleState state) {
        return chronicle(state);
    }
}
