package io.tidemark.jmh;

import io.tidemark.log.Log;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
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
 * Measures whether the costs of an archive grow with its objects, in a heap of 128 MiB. The store is a directory, and
 * an object is one batch of 10 records of 100 B.
 *
 * <p>An iteration restores and opens a log of 100 objects and the large one in turn. It then reads the large one at
 * random, looks up times, scans all of it and uploads more objects. Read the counters per iteration, because JMH adds
 * them up.
 */
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Fork(
        value = 1,
        jvmArgsAppend = {"-Xmx128m"})
@Warmup(iterations = 1)
@Measurement(iterations = 3)
@State(Scope.Thread)
public class LargeArchiveBenchmark {
    private static final int SMALL_OBJECTS = 100;
    private static final int BATCH_RECORDS = 10;
    private static final int VALUE_BYTES = 100;
    private static final int LOOKUPS_PER_SAMPLE = 100;

    /** Objects in the large archive. */
    @Param("100000")
    public int objects;

    /** Restores and opens of each archive, and uploads, in an iteration. */
    @Param("15")
    public int samples;

    private final SplittableRandom random = new SplittableRandom(1);
    private BenchmarkDirectory directory;
    private FilledArchive small;
    private FilledArchive large;

    public LargeArchiveBenchmark() {}

    /** The results of one iteration. Those of restoring and opening are medians, and the other times are means. */
    @AuxCounters(AuxCounters.Type.EVENTS)
    @State(Scope.Thread)
    public static class Costs {
        /** {@code Log.restore} of 100 objects. */
        public double restoreSmallMs;
        /** {@code Log.restore} of the large archive. */
        public double restoreLargeMs;
        /** {@code Log.open} after restoring 100 objects. */
        public double openSmallMs;
        /** {@code Log.open} after restoring the large archive. */
        public double openLargeMs;
        /** Reading one record at a random offset. */
        public double readMs;
        /** Finding the offset of a random time. */
        public double lookupMs;
        /** Scanning one object. */
        public double scanMs;
        /** Appending a record and waiting for its upload. */
        public double uploadMs;
        /** The heap in use after all of these and a full collection, with the log still open. */
        public double heapMiB;

        public Costs() {}
    }

    @Setup(Level.Trial)
    public void fill() throws IOException {
        directory = new BenchmarkDirectory();
        small = new FilledArchive(directory.path().resolve("small"), SMALL_OBJECTS, 1, BATCH_RECORDS, VALUE_BYTES);
        large = new FilledArchive(directory.path().resolve("large"), objects, 1, BATCH_RECORDS, VALUE_BYTES);
    }

    @TearDown(Level.Trial)
    public void delete() throws IOException {
        directory.delete();
    }

    @Benchmark
    public void restoreAndServe(Costs result) throws IOException, InterruptedException {
        double[][] times = new double[4][samples];
        for (int i = 0; i < samples; i++) {
            restoreAndOpen(small, times[0], times[1], i);
            restoreAndOpen(large, times[2], times[3], i);
        }
        result.restoreSmallMs = median(times[0]);
        result.openSmallMs = median(times[1]);
        result.restoreLargeMs = median(times[2]);
        result.openLargeMs = median(times[3]);
        BenchmarkDirectory restored = new BenchmarkDirectory();
        Log.restore(large.store().location(), restored.path());
        try (Log log = Log.open(restored.path())) {
            serve(log, result);
        } finally {
            restored.delete();
        }
    }

    private static void restoreAndOpen(FilledArchive archive, double[] restoreMs, double[] openMs, int sample)
            throws IOException {
        BenchmarkDirectory restored = new BenchmarkDirectory();
        long startNs = System.nanoTime();
        Log.restore(archive.store().location(), restored.path());
        restoreMs[sample] = msSince(startNs);
        startNs = System.nanoTime();
        Log log = Log.open(restored.path());
        openMs[sample] = msSince(startNs);
        log.close();
        restored.delete();
    }

    private void serve(Log log, Costs result) throws InterruptedException {
        result.readMs = findAtRandom(offset -> log.read(offset, 1).get(0).offset());
        result.lookupMs = findAtRandom(log::offsetForTimestamp);
        long startNs = System.nanoTime();
        large.scan(log);
        result.scanMs = msSince(startNs) / objects;
        startNs = System.nanoTime();
        for (int i = 0; i < samples; i++) {
            log.append(new byte[VALUE_BYTES]);
            log.upload(Duration.ofMinutes(1));
        }
        result.uploadMs = msSince(startNs) / samples;
        ManagementFactory.getMemoryMXBean().gc();
        result.heapMiB =
                ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() / (double) (1 << 20);
    }

    private double findAtRandom(LongUnaryOperator find) {
        int count = samples * LOOKUPS_PER_SAMPLE;
        long startNs = System.nanoTime();
        for (int i = 0; i < count; i++) {
            long offset = random.nextLong(large.records());
            if (find.applyAsLong(offset) != offset) {
                throw new IllegalStateException("another record was found: offset=" + offset);
            }
        }
        return msSince(startNs) / count;
    }

    private static double msSince(long startNs) {
        return (System.nanoTime() - startNs) / 1e6;
    }

    private static double median(double[] values) {
        Arrays.sort(values);
        return values[values.length / 2];
    }
}
