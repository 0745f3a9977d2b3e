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
 * Measures the cost per batch of a sequential scan through the public cursor, with checksums and in place.
 *
 * <p>The log (128 MiB in 32 MiB segments, in the page cache) is reopened and then read repeatedly, so the scan in place
 * verifies it once, during the warm-up. Bursts of {@value #BURST} batches are timed. Tidemark and Chronicle copy every
 * value once; Chronicle has no batches or checksums. Kafka reads 1 MiB slices into memory, as for its
 * consumers, and validates their checksums. See {@link GarbageBenchmark} for allocation.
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

    public ScanBenchmark() {}

    /** A filled Tidemark log and a read position. */
    @State(Scope.Thread)
    public static class TidemarkState {
        private BenchmarkDirectory directory;
        private Log log;
        private LogScan scan;
        private LogScan inPlace;

        public TidemarkState() {}

        @Setup(Level.Trial)
        public void open(ScanBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            FilledLogs.fillTidemark(directory.path(), FilledLogs.BYTES, benchmark.batchRecords, benchmark.valueBytes);
            log = FilledLogs.open(directory.path());
            scan = new LogScan(log.tail(0), benchmark.valueBytes);
            inPlace = new LogScan(log.tail(0).inPlace(), benchmark.valueBytes);
        }

        @TearDown(Level.Trial)
        public void close() throws IOException {
            scan.close();
            inPlace.close();
            log.close();
            directory.delete();
        }
    }

    @Benchmark
    public long tidemark(TidemarkState state) {
        return state.scan.read(BURST * batchRecords);
    }

    @Benchmark
    public long tidemarkInPlace(TidemarkState state) {
        return state.inPlace.read(BURST * batchRecords);
    }

    /** A filled Kafka log and a read position. */
    @State(Scope.Thread)
    public static class KafkaState {
        private BenchmarkDirectory directory;
        private KafkaLog log;
        private final ByteBuffer slice = ByteBuffer.allocate(SLICE_BYTES);
        private long next;
        private Iterator<? extends org.apache.kafka.common.record.internal.RecordBatch> batches =
                Collections.emptyIterator();

        public KafkaState() {}

        @Setup(Level.Trial)
        public void open(ScanBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            FilledLogs.fillKafka(
                    directory.path().resolve("kafka-0"),
                    FilledLogs.BYTES,
                    benchmark.batchRecords,
                    benchmark.valueBytes);
            // Opened as after a crash: Kafka's log leaves the last index untrimmed here, and would scan half a segment.
            log = new KafkaLog(directory.path().resolve("kafka-0"), FilledLogs.SEGMENT_BYTES, false);
        }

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
                // Read into memory, as for a consumer. Iterating in place would read the file once per batch.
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

    @Benchmark
    public long kafka(KafkaState state) throws IOException {
        long sum = 0;
        for (int i = 0; i < BURST; i++) {
            sum += state.readBatch();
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
        public void open(ScanBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            log = FilledLogs.chronicle(
                    directory.path(), FilledLogs.BYTES, benchmark.batchRecords, benchmark.valueBytes);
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
        for (int i = 0; i < BURST * batchRecords; i++) {
            sum += state.log.next();
        }
        return sum;
    }
}
