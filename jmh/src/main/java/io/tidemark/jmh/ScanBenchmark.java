package io.tidemark.jmh;

import io.tidemark.log.Log;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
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
 * What does one batch cost when a log is read from its beginning to its end, with its checksum and all its records?
 *
 * <p>Expected: the checksum at memory speed (10 ns for 100 B, 1.2 µs for 64 KiB) plus a few nanoseconds per record for
 * its lengths. The log (128 MiB in segments of 32 MiB, in the page cache) is read in slices of 1 MiB, round and round;
 * bursts of {@value #BURST} batches are timed. Chronicle has neither batches nor checksums: it reads as many records,
 * and copies each value, as its readers do. Kafka's slices are read into memory, as for its consumers. What garbage
 * is made says {@link GarbageBenchmark}.
 */
@BenchmarkMode(Mode.SampleTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 4, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 5, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@OperationsPerInvocation(ScanBenchmark.BURST)
@State(Scope.Thread)
public class ScanBenchmark extends PeerBenchmark {
    /** Batches that are timed together. */
    public static final int BURST = 64;

    private static final int SLICE_BYTES = 1 << 20;

    /** Bytes of a record's value. */
    @Param({"100", "1024"})
    public int valueBytes;

    /** Records in a batch. */
    @Param({"1", "100"})
    public int batchRecords;

    /** Creates the benchmark's state. */
    public ScanBenchmark() {}

    /** A filled log of ours and the place of its reader. */
    @State(Scope.Thread)
    public static class Ours {
        private BenchmarkDirectory directory;
        private Log log;
        private LogScan scan;

        /** Creates the state. */
        public Ours() {}

        /**
         * Fills the log and opens it.
         *
         * @param benchmark that says what a batch holds
         * @throws IOException if the log cannot be written
         */
        @Setup(Level.Trial)
        public void open(ScanBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            FilledLogs.fillOurs(directory.path(), benchmark.batchRecords, benchmark.valueBytes);
            log = FilledLogs.open(directory.path());
            scan = new LogScan(log, SLICE_BYTES);
        }

        /**
         * Closes the log and removes it.
         *
         * @throws IOException if the folder cannot be removed
         */
        @TearDown(Level.Trial)
        public void close() throws IOException {
            scan.close();
            log.close();
            directory.delete();
        }
    }

    /**
     * Reads the next batches of ours.
     *
     * @param ours the log
     * @return something of each record
     */
    @Benchmark
    public long tidemark(Ours ours) {
        long sum = 0;
        for (int i = 0; i < BURST; i++) {
            sum += ours.scan.readBatch();
        }
        return sum;
    }

    /** A filled log of Kafka's and the place of its reader. */
    @State(Scope.Thread)
    public static class Kafkas {
        private BenchmarkDirectory directory;
        private KafkaLog log;
        private final ByteBuffer slice = ByteBuffer.allocate(SLICE_BYTES);
        private long next;
        private Iterator<? extends org.apache.kafka.common.record.internal.RecordBatch> batches =
                Collections.emptyIterator();

        /** Creates the state. */
        public Kafkas() {}

        /**
         * Fills the log and opens it.
         *
         * @param benchmark that says what a batch holds
         * @throws IOException if the log cannot be written
         */
        @Setup(Level.Trial)
        public void open(ScanBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            FilledLogs.fillKafkas(directory.path().resolve("kafka-0"), benchmark.batchRecords, benchmark.valueBytes);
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

        private long readBatch() throws IOException {
            if (!batches.hasNext()) {
                if (next >= log.log().logEndOffset()) {
                    next = 0;
                }
                // As its consumers get them: in memory. In place its batches are read from the file one by one.
                FileRecords found =
                        (FileRecords) log.log().read(next, SLICE_BYTES, FetchIsolation.LOG_END, true).records;
                slice.clear();
                found.readInto(slice, 0);
                batches = MemoryRecords.readableRecords(slice).batches().iterator();
            }
            org.apache.kafka.common.record.internal.RecordBatch read = batches.next();
            read.ensureValid();
            long sum = 0;
            for (Record record : read) {
                sum += record.offset() + record.valueSize();
            }
            next = read.nextOffset();
            return sum;
        }
    }

    /**
     * Reads the next batches of Kafka's.
     *
     * @param kafkas the log
     * @return something of each record
     * @throws IOException if one cannot be read
     */
    @Benchmark
    public long kafka(Kafkas kafkas) throws IOException {
        long sum = 0;
        for (int i = 0; i < BURST; i++) {
            sum += kafkas.readBatch();
        }
        return sum;
    }

    /** A filled queue of Chronicle, which knows the place of its reader. */
    @State(Scope.Thread)
    public static class Chronicles {
        private BenchmarkDirectory directory;
        private ChronicleLog log;

        /** Creates the state. */
        public Chronicles() {}

        /**
         * Fills the queue.
         *
         * @param benchmark that says what a batch holds
         * @throws IOException if there is no place for temporary files
         */
        @Setup(Level.Trial)
        public void open(ScanBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            log = FilledLogs.chronicle(directory.path(), benchmark.batchRecords, benchmark.valueBytes);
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
     * Reads as many records of Chronicle's.
     *
     * @param chronicles the queue
     * @return something of each record
     */
    @Benchmark
    public long chronicle(Chronicles chronicles) {
        long sum = 0;
        for (int i = 0; i < BURST * batchRecords; i++) {
            sum += chronicles.log.next();
        }
        return sum;
    }
}
