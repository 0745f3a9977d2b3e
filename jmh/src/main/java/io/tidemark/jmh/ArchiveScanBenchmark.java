package io.tidemark.jmh;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.AuxCounters;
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
 * Measures a tail over records that only the archive has, with default settings and an empty cache. The store is a
 * directory in the page cache, whose every request is delayed. Its bandwidth is not limited.
 *
 * <p>The archive has 512 MiB, which is twice the cache, or 512 objects if that is less. Batches have 15 records of
 * 1 KiB. Read the counter per iteration, because JMH adds up counters.
 */
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 1)
@Measurement(iterations = 3)
@State(Scope.Thread)
public class ArchiveScanBenchmark extends PeerBenchmark {
    private static final int BATCH_RECORDS = 15;
    private static final int VALUE_BYTES = 1024;
    private static final int OBJECTS_MAX = 512;

    /** The size of an object, to within 6%. */
    @Param({"64", "65536"})
    public int objectKiB;

    /** The delay of each request. */
    @Param("30")
    public int latencyMs;

    private BenchmarkDirectory directory;
    private FilledArchive archive;
    private BenchmarkDirectory restored;
    private Log log;

    public ArchiveScanBenchmark() {}

    /** The result of one iteration. */
    @AuxCounters(AuxCounters.Type.EVENTS)
    @State(Scope.Thread)
    public static class Speed {
        /** Counts only the records' values. */
        public double megabytesPerSecond;

        public Speed() {}
    }

    @Setup(Level.Trial)
    public void fill() throws IOException {
        directory = new BenchmarkDirectory();
        long objectBytes = (long) objectKiB << 10;
        archive = new FilledArchive(
                directory.path(),
                (int) Math.min(OBJECTS_MAX, 4 * FilledLogs.BYTES / objectBytes),
                (int) FilledLogs.records(objectBytes, BATCH_RECORDS, VALUE_BYTES) / BATCH_RECORDS,
                BATCH_RECORDS,
                VALUE_BYTES);
    }

    @Setup(Level.Iteration)
    public void restore() throws IOException {
        restored = new BenchmarkDirectory();
        ObjectStore store = new ForwardingStore(archive.store(), () -> Thread.sleep(latencyMs));
        Log.restore(store.location(), restored.path());
        log = Log.openShared(restored.path(), LogConfig.builder().remote(store).build());
    }

    @TearDown(Level.Iteration)
    public void close() throws IOException {
        log.close();
        restored.delete();
    }

    @TearDown(Level.Trial)
    public void delete() throws IOException {
        directory.delete();
    }

    @Benchmark
    public void scan(Speed result) {
        long startNs = System.nanoTime();
        long bytes = archive.scan(log);
        result.megabytesPerSecond = 1e3 * bytes / (System.nanoTime() - startNs);
    }
}
