package io.tidemark.jmh;

import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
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

/**
 * What does it cost to find the batch of an offset drawn at random and to reach its first record?
 *
 * <p>Expected: a binary search over the segments and over the sparse index in memory (some 15 steps), then up to one
 * index interval (4 KiB) of headers one by one: below a microsecond, most of it cache misses. The offsets come from a
 * fixed seed; the log (128 MiB) is in the page cache. Bursts of {@value #BURST} reads are timed. Chronicle finds a
 * record by its index, and copies it.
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

    private SplittableRandom random = new SplittableRandom(1);
    private long records;

    /** Creates the benchmark's state. */
    public RandomReadBenchmark() {}

    /** Starts the same row of offsets for everybody. */
    @Setup(Level.Trial)
    public void seed() {
        random = new SplittableRandom(1);
        records = FilledLogs.records(1, valueBytes);
    }

    /** A filled log of ours. */
    @State(Scope.Thread)
    public static class Ours {
        private final LogSlice slice = new LogSlice();
        private final RecordBatch batch = new RecordBatch();
        private BenchmarkDirectory directory;
        private Log log;

        /** Creates the state. */
        public Ours() {}

        /**
         * Fills the log and opens it.
         *
         * @param benchmark that says what a batch holds
         * @throws IOException if the log cannot be written
         */
        @Setup(Level.Trial)
        public void open(RandomReadBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            FilledLogs.fillOurs(directory.path(), 1, benchmark.valueBytes);
            log = FilledLogs.open(directory.path());
        }

        /**
         * Closes the log and removes it.
         *
         * @throws IOException if the folder cannot be removed
         */
        @TearDown(Level.Trial)
        public void close() throws IOException {
            slice.close();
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

    /**
     * Reads records of ours.
     *
     * @param ours the log
     * @return the length of all values
     */
    @Benchmark
    public long tidemark(Ours ours) {
        long sum = 0;
        for (int i = 0; i < BURST; i++) {
            sum += ours.read(random.nextLong(records));
        }
        return sum;
    }

    /** A filled log of Kafka's. */
    @State(Scope.Thread)
    public static class Kafkas {
        private BenchmarkDirectory directory;
        private KafkaLog log;

        /** Creates the state. */
        public Kafkas() {}

        /**
         * Fills the log and opens it.
         *
         * @param benchmark that says what a batch holds
         * @throws IOException if the log cannot be written
         */
        @Setup(Level.Trial)
        public void open(RandomReadBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            FilledLogs.fillKafkas(directory.path().resolve("kafka-0"), 1, benchmark.valueBytes);
            // Opened as after a crash: Kafka's log leaves the last index untrimmed here, and would scan half a segment.
            log = new KafkaLog(directory.path().resolve("kafka-0"), FilledLogs.SEGMENT_BYTES, false);
        }

        /**
         * Closes the log and removes it.
         *
         * @throws IOException if the folder cannot be removed
         */
        @TearDown(Level.Trial)
        public void close() throws IOException {
            log.close();
            directory.delete();
        }
    }

    /**
     * Reads records of Kafka's.
     *
     * @param kafkas the log
     * @return the length of all values
     * @throws IOException if one cannot be read
     */
    @Benchmark
    public long kafka(Kafkas kafkas) throws IOException {
        long sum = 0;
        for (int i = 0; i < BURST; i++) {
            sum += kafkas.log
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

    /** A filled queue of Chronicle. */
    @State(Scope.Thread)
    public static class Chronicles {
        private BenchmarkDirectory directory;
        private ChronicleLog log;

        /** Creates the state. */
        public Chronicles() {}

        /**
         * Fills the queue.
         *
         * @param benchmark that says what a record holds
         * @throws IOException if there is no place for temporary files
         */
        @Setup(Level.Trial)
        public void open(RandomReadBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            log = FilledLogs.chronicle(directory.path(), 1, benchmark.valueBytes);
        }

        /**
         * Closes the queue and removes it.
         *
         * @throws IOException if the folder cannot be removed
         */
        @TearDown(Level.Trial)
        public void close() throws IOException {
            log.close();
            directory.delete();
        }
    }

    /**
     * Reads records of Chronicle's.
     *
     * @param chronicles the queue
     * @return the length of all values
     */
    @Benchmark
    public long chronicle(Chronicles chronicles) {
        long sum = 0;
        for (int i = 0; i < BURST; i++) {
            sum += chronicles.log.at(random.nextLong(records));
        }
        return sum;
    }
}
