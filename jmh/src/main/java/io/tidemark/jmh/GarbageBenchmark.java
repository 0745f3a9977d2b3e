package io.tidemark.jmh;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures allocation per appended or scanned batch. Run it with {@code -prof gc} and read {@code gc.alloc.rate.norm},
 * which covers all threads.
 *
 * <p>The expected result is 0 B: only maintenance allocates, about 20 KB of file names and handles per 1 GiB segment.
 * Retention keeps the log at a steady size. The mode is average time because sampling allocates; the time includes
 * maintenance and mostly reflects disk speed. Needs 4 GiB in the temporary directory.
 */
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 2, time = 5)
@Measurement(iterations = 5, time = 5)
@OperationsPerInvocation(GarbageBenchmark.BURST)
@State(Scope.Thread)
public class GarbageBenchmark {
    /** Batches between maintenance passes. */
    public static final int BURST = 256;

    /** Bytes of a record's value. */
    @Param("100")
    public int valueBytes;

    /** Records in a batch. */
    @Param({"1", "100"})
    public int batchRecords;

    public GarbageBenchmark() {}

    private interface Closing {
        void run() throws IOException;
    }

    /** Defers cleanup to JVM exit, because JMH attributes teardown allocation to the last iteration. */
    private static void atEnd(Closing closing) {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            try {
                closing.run();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }));
    }

    /** A log and a batch to append. */
    @State(Scope.Thread)
    public static class Writer {
        private static final Duration RETENTION_INTERVAL = Duration.ofMillis(100);

        private BenchmarkDirectory directory;
        private LogStore store;
        private Log log;
        private BatchBuilder batch;

        /** The default is that of a log. */
        @Param("1024")
        public int segmentMiB;

        public Writer() {}

        /**
         * Opens a log and appends until old segments are deleted.
         *
         * @throws IOException if there is no place for temporary files
         */
        @Setup(Level.Trial)
        public void open(GarbageBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            store = LogStore.open(
                    directory.path(),
                    LogStoreConfig.builder()
                            .retentionInterval(RETENTION_INTERVAL)
                            .build());
            LogConfig config = FilledLogs.pageCache()
                    .segmentBytes(segmentMiB << 20)
                    .retentionBytes((long) segmentMiB << 20)
                    .build();
            log = store.openLog(new TopicPartition("bench", 0), new UUID(1, 1), config);
            batch = FilledLogs.batch(benchmark.batchRecords, benchmark.valueBytes);
            while (log.logStartOffset() == 0) {
                append();
            }
            atEnd(this::close);
        }

        private long append() {
            long offset = 0;
            for (int i = 0; i < BURST; i++) {
                offset = log.replica().append(batch.buffer(), 0, batch.length(), 1);
            }
            store.maintain();
            return offset;
        }

        private void close() throws IOException {
            store.close();
            directory.delete();
        }
    }

    /** Appends batches as a leader does, with the maintenance that they need. */
    @Benchmark
    public long append(Writer writer) {
        return writer.append();
    }

    /** A filled log and a read position. */
    @State(Scope.Thread)
    public static class Reader {
        private BenchmarkDirectory directory;
        private Log log;
        private LogScan scan;

        public Reader() {}

        @Setup(Level.Trial)
        public void open(GarbageBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            FilledLogs.fillTidemark(directory.path(), FilledLogs.BYTES, benchmark.batchRecords, benchmark.valueBytes);
            log = FilledLogs.open(directory.path());
            scan = new LogScan(log.tail(0), benchmark.valueBytes);
            atEnd(this::close);
        }

        private void close() throws IOException {
            scan.close();
            log.close();
            directory.delete();
        }
    }

    /** Reads batches with their checksums and all their records. */
    @Benchmark
    public long scan(Reader reader) {
        return reader.scan.read(BURST * batchRecords);
    }
}
