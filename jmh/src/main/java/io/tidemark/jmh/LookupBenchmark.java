package io.tidemark.jmh;

import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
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
 * Measures how the time to read a record at a random offset grows with the log. Batches hold one 100-byte record, and
 * the log is in the page cache. {@link RandomReadBenchmark} compares the same read with the peers.
 */
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 4, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 5, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@State(Scope.Thread)
public class LookupBenchmark extends PeerBenchmark {
    /** Size of the log. */
    @Param({"128", "1280"})
    public int logMiB;

    private final SplittableRandom random = new SplittableRandom(1);
    private final LogSlice slice = new LogSlice();
    private final RecordBatch batch = new RecordBatch();
    private BenchmarkDirectory directory;
    private Log log;

    public LookupBenchmark() {}

    @Setup(Level.Trial)
    public void open() throws IOException {
        directory = new BenchmarkDirectory();
        byte[] value = new byte[100];
        try (Log filled = FilledLogs.open(directory.path())) {
            while (filled.sizeBytes() < (long) logMiB << 20) {
                for (int i = 0; i < 1000; i++) {
                    filled.append(value);
                }
            }
        }
        log = FilledLogs.open(directory.path());
        log.forEachBatch(0, log.logEndOffset(), RecordBatch::ensureValid);
    }

    @TearDown(Level.Trial)
    public void close() throws IOException {
        slice.close();
        log.close();
        directory.delete();
    }

    @Benchmark
    public int tidemark() {
        log.read(random.nextLong(log.logEndOffset()), 1, Long.MAX_VALUE, slice);
        RecordCursor first =
                batch.wrap(slice.buffer(), slice.index(), slice.length()).records();
        first.next();
        return first.valueLength();
    }
}
