package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;

/**
 * Crashes a script at each modifying file system call and recovers the resulting images: that of a process crash, and
 * the smallest and some random ones of a power failure. Some recoveries are themselves crashed, at some or all of their
 * steps. Each step has its own in-memory disk, so steps run in parallel, and depends only on the seed and its number.
 */
final class CrashWalk {
    /** Steps of the script that were walked, and its end. */
    final AtomicLong points = new AtomicLong();
    /** Steps of recoveries that were walked. */
    final AtomicLong secondPoints = new AtomicLong();
    /** Recovered directories. */
    final AtomicLong images = new AtomicLong();

    /** Flushes of a range in one whole run of the script. */
    final AtomicLong rangeForces = new AtomicLong();

    private static final Path DATA = Path.of("/data");
    /** More than any file of a script has. */
    private static final int FILE_BYTES_MAX = 1 << 13;

    /** A walk with one crash per recovery samples only the recoveries of every n-th step. */
    private static final int STRIDE =
            Integer.getInteger("tidemark.crash.stride", Boolean.getBoolean("tidemark.long") ? 1 : 23);

    /** Only every n-th step of a script is walked. */
    static final int STEPS = Integer.getInteger("tidemark.crash.steps", 1);

    private final long seed;
    private final LogConfig config;
    private final int powerImages;
    private final int secondCrashes;

    /**
     * A walk that has not begun.
     *
     * @param seed chooses what a power failure keeps, and the steps of the recoveries
     * @param config of the log
     * @param powerImages subsets that a power failure keeps, for each step
     * @param secondCrashes steps of each recovery that are walked, {@link Integer#MAX_VALUE} for all
     */
    CrashWalk(long seed, LogConfig config, int powerImages, int secondCrashes) {
        this.seed = seed;
        this.config = config;
        this.powerImages = powerImages;
        this.secondCrashes = secondCrashes;
    }

    /** Walks. */
    void run(CrashScript.Steps steps) {
        final FaultyFileSystem whole = new FaultyFileSystem(newDisk(), seed);
        new CrashScript(DATA, whole, config).run(steps);
        rangeForces.set(whole.rangeForces());
        final long count = whole.calls();
        LongStream.rangeClosed(1, count + 1)
                .filter(step -> (seed + step) % STEPS == 0)
                .parallel()
                .forEach(step -> {
                    try {
                        crash(newDisk(), steps, step, step > count);
                    } catch (final IOException e) {
                        throw new UncheckedIOException("step=" + step, e);
                    }
                    points.incrementAndGet();
                });
        System.err.println("points=" + points + ", images=" + images + ", points in recoveries=" + secondPoints);
    }

    private FileSystem newDisk() {
        return new MemoryFileSystem(Math.max(FILE_BYTES_MAX, config.segmentBytes()));
    }

    private void crash(FileSystem disk, CrashScript.Steps steps, long step, boolean isEnd) throws IOException {
        final FaultyFileSystem fileSystem = new FaultyFileSystem(disk, seed + step);
        final CrashScript script = new CrashScript(DATA, fileSystem, config);
        fileSystem.crashAt(step);
        fileSystem.startTrace();
        try {
            script.run(steps);
            assertTrue(isEnd || mayIgnoreCrash(fileSystem, step), () -> "step=" + step);
        } catch (final StorageException e) {
            assertTrue(fileSystem.hasCrashed(), () -> "step=" + step + ": " + e);
        }
        final String what = "seed=" + seed + ", step=" + step + " " + stepName(fileSystem, step);
        final boolean crashesAgain = secondCrashes > 1 || (seed + step) % STRIDE == 0;
        for (final CrashCheck.Image image : images(disk, fileSystem, step, what)) {
            final Path kept = Path.of("/kept");
            Directories.copy(disk, image.directory(), kept);
            CrashCheck.check(script, image);
            if (crashesAgain && isSampled(image, step)) {
                secondCrashes(script, new CrashCheck.Image(disk, kept, image.boot(), image.what()), step);
            }
            Directories.deleteAll(disk, image.directory());
            Directories.deleteAll(disk, kept);
            images.incrementAndGet();
        }
        if (crashesAgain) {
            powerFailuresAfterDeath(steps, step, what);
        }
    }

    /** On Windows the last call can be the deletion of an empty file after a directory sync, whose error is ignored. */
    static boolean mayIgnoreCrash(FaultyFileSystem fileSystem, long step) {
        return fileSystem.isWindows() && fileSystem.calls() == step;
    }

    private static boolean isSampled(CrashCheck.Image image, long step) {
        return image.what().endsWith("image 0") || (image.what().endsWith("process died") && step % 5 == 0);
    }

    /** The process crashes, and a power failure interrupts the recovery before anything is flushed. */
    private void powerFailuresAfterDeath(CrashScript.Steps steps, long step, String what) throws IOException {
        final SplittableRandom random = new SplittableRandom(seed * 11 + step);
        long at = 1;
        boolean isOver = false;
        for (int i = 0; i < secondCrashes && !isOver; i++) {
            final FileSystem disk = newDisk();
            final FaultyFileSystem fileSystem = new FaultyFileSystem(disk, seed + step);
            final CrashScript script = new CrashScript(DATA, fileSystem, config);
            fileSystem.crashAt(step);
            try {
                script.run(steps);
            } catch (final StorageException e) {
                assertTrue(fileSystem.hasCrashed(), () -> what + ": " + e);
            }
            fileSystem.restartProcess();
            fileSystem.crashAt(secondCrashes == Integer.MAX_VALUE ? at++ : 1 + random.nextLong(30));
            try {
                recover(script, DATA, fileSystem);
                isOver = true;
            } catch (final StorageException e) {
                assertTrue(fileSystem.hasCrashed(), () -> what + ": " + e);
            }
            final Path power = Path.of("/power");
            PowerFailures.writeImage(fileSystem, DATA, power, seed + step * 17 + i);
            final String then = what + ", process died, then power failed at step " + i + " of the recovery";
            CrashCheck.check(script, new CrashCheck.Image(disk, power, "boot-2", then, true));
            secondPoints.incrementAndGet();
        }
    }

    private static String stepName(FaultyFileSystem fileSystem, long step) {
        return fileSystem.trace().stream()
                .filter(line -> line.startsWith(step + " "))
                .findFirst()
                .orElse("end");
    }

    private List<CrashCheck.Image> images(FileSystem disk, FaultyFileSystem fileSystem, long step, String what)
            throws IOException {
        final List<CrashCheck.Image> result = new ArrayList<>();
        final Path live = Path.of("/live");
        Directories.copy(disk, DATA, live);
        result.add(new CrashCheck.Image(disk, live, "boot-1", what + ", process died"));
        final Path durable = Path.of("/durable");
        PowerFailures.writeDurableImage(fileSystem, DATA, durable);
        result.add(new CrashCheck.Image(disk, durable, "boot-2", what + ", power failed, nothing more"));
        for (int i = 0; i < powerImages; i++) {
            final Path some = Path.of("/power-" + i);
            PowerFailures.writeImage(fileSystem, DATA, some, seed * 31 + step * 101 + i);
            result.add(new CrashCheck.Image(disk, some, "boot-2", what + ", power failed, image " + i));
        }
        return result;
    }

    /** Stops the recovery of an image at its steps, or at some of them, and recovers what that leaves. */
    private void secondCrashes(CrashScript script, CrashCheck.Image image, long step) throws IOException {
        final FileSystem disk = image.disk();
        final Path first = Path.of("/first");
        Directories.copy(disk, image.directory(), first);
        final FaultyFileSystem whole = image.fileSystem(0);
        recover(script, first, whole);
        Directories.deleteAll(disk, first);
        final long count = whole.calls();
        final SplittableRandom random = new SplittableRandom(seed * 7 + step);
        final long visited = Math.min(secondCrashes, count);
        for (long i = 1; i <= visited; i++) {
            final long at = visited == count ? i : 1 + random.nextLong(count);
            final Path again = Path.of("/again");
            Directories.copy(disk, image.directory(), again);
            final FaultyFileSystem fileSystem = image.fileSystem(seed + at);
            fileSystem.crashAt(at);
            try {
                recover(script, again, fileSystem);
                assertTrue(!fileSystem.hasCrashed() || mayIgnoreCrash(fileSystem, at));
            } catch (final StorageException e) {
                assertTrue(fileSystem.hasCrashed(), () -> image.what() + ": " + e);
            }
            final String what = image.what() + ", then recovery stopped at step " + at;
            final Path live = Path.of("/again-live");
            Directories.copy(disk, again, live);
            CrashCheck.check(script, new CrashCheck.Image(disk, live, image.boot(), what + ", process died", true));
            final Path power = Path.of("/again-power");
            PowerFailures.writeImage(fileSystem, again, power, seed + step * 13 + at);
            CrashCheck.check(script, new CrashCheck.Image(disk, power, "boot-3", what + ", power failed", true));
            Directories.deleteAll(disk, again);
            Directories.deleteAll(disk, live);
            Directories.deleteAll(disk, power);
            secondPoints.incrementAndGet();
        }
    }

    private static void recover(CrashScript script, Path directory, FaultyFileSystem fileSystem) {
        try (LogStore store = CrashScript.open(directory, fileSystem)) {
            store.openLog(CrashScript.PARTITION, script.topic, script.config);
        }
    }
}
