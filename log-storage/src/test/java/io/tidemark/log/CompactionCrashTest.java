package io.tidemark.log;

import static io.tidemark.log.CompactedLog.DATA;
import static io.tidemark.log.CompactedLog.PARTITION;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.replica.shared.EpochEnd;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Interrupts a compaction that merges segments, rewrites single ones and removes tombstones, at each I/O step. */
@Tag("windows")
class CompactionCrashTest {
    private static final long SEED = 19;

    private static final class Run {
        final FileSystem disk = CompactedLog.memory();
        final FaultyFileSystem faulty = new FaultyFileSystem(disk, SEED);
        final CompactedLog table = new CompactedLog();
        List<EpochEnd> epochs;
        int images;

        Run() {
            final SplittableRandom random = new SplittableRandom(SEED);
            table.config.tombstoneRetention(Duration.ZERO);
            table.open(faulty, DATA);
            table.append("deleted=1", "kept=1");
            table.appendRandom(random, 12, 8);
            table.append("deleted");
            table.log.compact();
            table.appendRandom(random, 8, 8);
            table.log.flush();
            epochs = table.epochEnds();
        }

        void growOneLargeSegment() {
            table.close();
            table.storeConfig.reserveBytes(1024);
            table.config.segmentBytes(8192);
            table.open(faulty, DATA).compact();
            table.appendRandom(new SplittableRandom(SEED), 18, 1000);
            epochs = table.epochEnds();
            table.close();
            table.config.segmentBytes(1024);
            table.open(faulty, DATA);
        }

        void compact() {
            try {
                table.log.compact();
            } catch (final StorageException e) {
                assertTrue(faulty.hasCrashed() || faulty.failures() > 0, e::toString);
            }
        }

        void checkPowerFailure(long seed) throws IOException {
            final Path image = Path.of("/image-" + images++);
            PowerFailures.writeImage(faulty, DATA, image, seed);
            final FaultyFileSystem rebooted = new FaultyFileSystem(disk, SEED);
            rebooted.reboot("another-boot");
            check(rebooted, image);
        }

        void check(FileSystem fileSystem, Path directory) {
            table.open(fileSystem, directory);
            table.check();
            assertEquals(epochs, table.epochEnds());
            table.log.compact();
            table.check();
            assertEquals(table.log.logEndOffset(), table.log.cleanedOffset());
            table.close();
            final String files = Directories.describe(disk, directory.resolve(PARTITION.toString()));
            assertFalse(files.contains(".merge") || files.contains(".tmp"), files);
        }
    }

    static IntStream steps() {
        final Run run = new Run();
        final long before = run.faulty.calls();
        run.faulty.startTrace();
        run.compact();
        final int steps = (int) (run.faulty.calls() - before);
        assertTrue(run.faulty.trace().toString().contains(".merge"));
        assertFalse(run.table.records().contains("deleted"));
        return IntStream.rangeClosed(1, steps).filter(step -> step % CrashWalk.STEPS == 0);
    }

    @ParameterizedTest
    @MethodSource("steps")
    @Tag("slow")
    void shouldRecoverFromCrash(int step) throws IOException {
        final Run run = new Run();
        run.faulty.crashAt(step);
        run.compact();
        assertTrue(run.faulty.hasCrashed());
        run.table.store.abandon();
        for (int image = 0; image < 2; image++) {
            run.checkPowerFailure(31L * step + image);
        }
        run.faulty.restartProcess();
        run.check(run.faulty, DATA);
    }

    @Test
    @Tag("slow")
    void shouldRecoverFromCrashWhileCompletingMerge() throws IOException {
        boolean hasCrashed = true;
        for (int step = 1; hasCrashed; step += CrashWalk.STEPS) {
            final Run run = new Run();
            run.faulty.failNth(
                    FaultyFileSystem.Call.DELETE,
                    path -> path.toString().endsWith(".log"),
                    1,
                    new IOException("injected"));
            assertThrows(StorageException.class, run.table.log::compact);
            run.table.store.abandon();
            run.faulty.crashAt(step);
            try {
                run.table.open(run.faulty, DATA);
            } catch (final StorageException e) {
                assertTrue(run.faulty.hasCrashed(), e::toString);
            }
            hasCrashed = run.faulty.hasCrashed();
            run.checkPowerFailure(step);
        }
    }

    // The reserve is so small that the last segment is oversized.
    @Test
    @Tag("slow")
    void shouldLoseNothingWhenASplitIsInterrupted() throws IOException {
        boolean hasCrashed = true;
        for (int step = 1; hasCrashed; step += CrashWalk.STEPS) {
            final Run run = new Run();
            run.growOneLargeSegment();
            run.faulty.crashAt(step);
            run.compact();
            hasCrashed = run.faulty.hasCrashed();
            assertTrue(hasCrashed || run.table.log.core().view().segmentCount() > 4);
            run.table.store.abandon();
            run.checkPowerFailure(step);
            run.faulty.restartProcess();
            run.check(run.faulty, DATA);

            final Run failing = new Run();
            failing.growOneLargeSegment();
            failing.faulty.failAt(step, new NoSpaceException("injected"));
            failing.compact();
            failing.faulty.heal();
            failing.table.check();
            if (!failing.table.log.isFailed()) {
                failing.table.log.compact();
            }
            failing.checkPowerFailure(step);
        }
    }

    @ParameterizedTest
    @MethodSource("steps")
    @Tag("slow")
    void shouldLoseNothingWhenOneCallFails(int step) throws IOException {
        final IOException error = new IOException("injected");
        for (final IOException failure :
                List.of(error, new NoSpaceException("injected"), new NoDescriptorException("injected", error))) {
            final Run run = new Run();
            run.faulty.failAt(step, failure);
            run.compact();
            run.faulty.heal();
            run.table.check();
            if (!run.table.log.isFailed()) {
                run.table.log.compact();
            }
            run.checkPowerFailure(step);
        }
    }
}
