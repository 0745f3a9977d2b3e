package io.tidemark.jmh;

import io.tidemark.log.Log;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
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
 * Measures the time to append 128 MiB to a log that keeps two rolled files of that size and deletes older ones.
 *
 * <p>Each system deletes on a second thread, and its writer waits if that falls two files behind. Tidemark fsyncs every
 * rolled segment. Chronicle does not, so most of its data never reaches the disk; {@link #chronicleFsync} adds that.
 */
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 2, time = 1)
@Measurement(iterations = 3, time = 1)
@State(Scope.Thread)
public class RetainedAppendBenchmark extends PeerBenchmark {
    private static final int FILE_BYTES = 128 << 20;
    private static final int FILES_KEPT = 2;
    private static final int FILES_BEHIND_MAX = 2;

    /** Bytes of a record's value. */
    @Param({"100", "1024"})
    public int valueBytes;

    /** Records in a batch. */
    @Param({"1", "100"})
    public int batchRecords;

    private BenchmarkDirectory directory;
    private RecordSource source;
    private Log log;

    public RetainedAppendBenchmark() {}

    @Setup
    public void open() throws IOException {
        directory = new BenchmarkDirectory();
        source = new RecordSource(batchRecords, valueBytes);
        log = Log.openShared(
                directory.path().resolve("tidemark"),
                FilledLogs.pageCache()
                        .segmentBytes(FILE_BYTES)
                        .retentionBytes((long) FILES_KEPT * FILE_BYTES)
                        .build());
    }

    @TearDown
    public void close() throws Exception {
        log.close();

        directory.delete();
    }

    @Benchmark
    public void tidemark() throws InterruptedException {
        long startOffset = log.logEndOffset();
        source.fill(log);
        long unflushedMax = (FILES_BEHIND_MAX + 1) * (log.logEndOffset() - startOffset);
        while (isBehind(unflushedMax) && !log.isFailed()) {
            Thread.sleep(1);
        }
    }

    /** Retention does not wait for the fsync of a segment, so the writer has to wait for both. */
    private boolean isBehind(long unflushedMax) {
        return log.sizeBytes() > (FILES_KEPT + FILES_BEHIND_MAX + 1L) * FILE_BYTES
                || log.logEndOffset() - log.flushedOffset() > unflushedMax;
    }

    @Benchmark
    public void chronicle(ChronicleState state) throws Exception {
        state.queue.fillFile(FilledLogs.records(FilledLogs.BYTES, batchRecords, valueBytes), false);
    }

    @Benchmark
    public void chronicleFsync(ChronicleState state) throws Exception {
        state.queue.fillFile(FilledLogs.records(FilledLogs.BYTES, batchRecords, valueBytes), true);
    }

    /** A queue that only Chronicle's forks open. */
    @State(Scope.Thread)
    public static class ChronicleState {
        private BenchmarkDirectory directory;
        private RollingChronicle queue;

        public ChronicleState() {}

        @Setup
        public void open(RetainedAppendBenchmark benchmark) throws IOException {
            directory = new BenchmarkDirectory();
            queue = new RollingChronicle(directory.path(), benchmark.valueBytes, FILES_KEPT, FILES_BEHIND_MAX);
        }

        @TearDown
        public void close() throws Exception {
            queue.close();
            directory.delete();
        }
    }
}
