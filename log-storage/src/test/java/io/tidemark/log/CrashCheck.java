package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.replica.shared.EpochEnd;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Checks the invariants of a directory left by an interrupted {@link CrashScript}. */
final class CrashCheck {
    private static final int EPOCHS = 10;

    /**
     * The state after a crash. {@code boot} differs from "boot-1" after a power failure. {@code wasRecovered} means
     * that a recovery has run since, and may have shut down cleanly.
     */
    record Image(FileSystem disk, Path directory, String boot, String what, boolean wasRecovered) {
        Image(FileSystem disk, Path directory, String boot, String what) {
            this(disk, directory, boot, what, false);
        }

        boolean isPowerFailure() {
            return !boot.equals("boot-1");
        }

        FaultyFileSystem fileSystem(long seed) {
            final FaultyFileSystem fileSystem = new FaultyFileSystem(disk, seed);
            fileSystem.reboot(boot);
            return fileSystem;
        }
    }

    private CrashCheck() {}

    /** Recovers an image, checks its durability guarantees, appends to it, and checks again. */
    static void check(CrashScript script, Image image) throws IOException {
        final String what = image.what() + ", directory=" + image.directory();
        final List<String> first;
        try (LogStore store = CrashScript.open(image.directory(), image.fileSystem(1))) {
            final boolean wasClean = store.wasCleanlyStopped();
            checkStore(script, store, image.wasRecovered(), what);
            final Optional<UUID> topic = store.topicIdOf(CrashScript.PARTITION);
            assertTrue(topic.isEmpty() || topic.get().equals(script.topic), () -> what + ", came back: " + topic);
            final Log log = store.openLog(CrashScript.PARTITION, script.topic, script.config);
            first = checkedLines(log, what);
            // A crash never loses fsynced data, so it must not be mistaken for external deletion (D-04, ST-29).
            assertEquals(0, log.recoveryReport().lostOffsets(), what);
            assertTrue(script.incarnation < 0 || store.replicas().life().storedSince() >= 0, what);
            if (script.mayBeGone && log.logEndOffset() == 0) {
                assertEquals(List.of(), first, what);
            } else if (image.isPowerFailure() && (image.wasRecovered() || !wasClean)) {
                checkPrefix(script, log, first, what);
            } else {
                checkKept(script, log, first, what);
            }
            // Truncated records must not reappear after a new append.
            TestBatches.append(log, EPOCHS, "after");
            log.truncateTo(log.logEndOffset() - 1);
            log.releaseOwnership();
            store.maintain();
            assertEquals(0, store.pendingRemovals(), what);
        } catch (final RuntimeException e) {
            throw new AssertionError(what + ", files=" + Directories.describe(image.disk(), image.directory()), e);
        }
        try (LogStore store = CrashScript.open(image.directory(), image.fileSystem(2))) {
            assertTrue(store.wasCleanlyStopped(), what);
            final Log log = store.openLog(CrashScript.PARTITION, script.topic, script.config);
            assertFalse(log.recoveryReport().scanned(), what);
            assertEquals(first, checkedLines(log, what), what);
        }
        checkTidy(image, image.isPowerFailure() && first.isEmpty(), what);
    }

    /** Checks the store-wide metadata. Opening a log that lost its tail also lowers its high watermark. */
    static void checkStore(CrashScript script, LogStore store, boolean wasOpened, String what) {
        assertTrue(store.replicas().life().previousIncarnation() >= script.incarnation, what);
        assertTrue(store.replicas().life().highestControllerEpoch() >= script.controllerEpoch, what);
        final long highWatermark = store.replicas().checkpointedHighWatermark(CrashScript.PARTITION);
        assertTrue(
                highWatermark == script.highWatermarks[0]
                        || highWatermark == script.highWatermarks[1]
                        || (wasOpened && highWatermark < Math.max(script.highWatermarks[0], script.highWatermarks[1]))
                        || (script.mayBeGone && highWatermark == 0),
                () -> what + ", highWatermark=" + highWatermark);
        if (script.isBound) {
            assertEquals(
                    "cluster-a", store.replicas().life().identity().clusterId().orElseThrow(), what);
        }
    }

    /** The lines of a log, each of which can be looked up; the history of epochs must be theirs. */
    static List<String> checkedLines(Log log, String what) {
        final List<String> lines = from(log.logStartOffset(), TestBatches.records(log, log.logStartOffset()));
        try (LogSlice slice = new LogSlice()) {
            for (final String line : lines) {
                final long offset = CrashScript.offsetOf(line);
                assertTrue(log.read(offset, 1, Long.MAX_VALUE, slice), what);
                assertTrue(slice.baseOffset() <= offset && offset < slice.nextOffset(), () -> what + ": " + line);
                assertTrue(TestBatches.records(slice).contains(line), () -> what + ": " + line);
            }
        }
        assertTrue(
                lines.isEmpty() || log.logEndOffset() > CrashScript.offsetOf(lines.get(lines.size() - 1)),
                () -> what + ", logEndOffset=" + log.logEndOffset());
        for (int epoch = 0; epoch < EPOCHS; epoch++) {
            assertEquals(endOf(log, lines, epoch), log.replica().endOffsetForEpoch(epoch), what + ", epoch=" + epoch);
        }
        checkTimes(log, what);
        return lines;
    }

    /** Looks some times up, and one after all: each gives the first record that is not older (D-09). */
    private static void checkTimes(Log log, String what) {
        final List<LogRecord> records = log.read(log.logStartOffset(), Integer.MAX_VALUE);
        long latest = 0;
        for (int i = 0; i < records.size(); i++) {
            final long time = records.get(i).timestampMs();
            latest = Math.max(latest, time);
            if (i % 8 == 0) {
                final long first = records.stream()
                        .filter(record -> record.timestampMs() >= time)
                        .findFirst()
                        .orElseThrow()
                        .offset();
                assertEquals(first, log.offsetForTimestamp(time), () -> what + ", time=" + time);
            }
        }
        assertEquals(Log.NO_OFFSET, log.offsetForTimestamp(latest + 1), what);
    }

    /** Without the lines below an offset. */
    private static List<String> from(long offset, List<String> lines) {
        return lines.stream()
                .filter(line -> CrashScript.offsetOf(line) >= offset)
                .toList();
    }

    private static EpochEnd endOf(Log log, List<String> lines, int epoch) {
        int known = Log.NO_EPOCH;
        long end = log.logStartOffset();
        for (int i = 0; i < lines.size(); i++) {
            if (CrashScript.epochOf(lines.get(i)) <= epoch) {
                known = CrashScript.epochOf(lines.get(i));
                // An epoch ends where the next one begins, which may be after a gap.
                end = i + 1 < lines.size() ? CrashScript.offsetOf(lines.get(i + 1)) : log.logEndOffset();
            }
        }
        return new EpochEnd(known, end);
    }

    /** The page cache is still there: nothing is missing. */
    static void checkKept(CrashScript script, Log log, List<String> found, String what) {
        final List<String> truncatingTo = script.truncatingTo;
        if (truncatingTo != null) {
            checkPrefix(script, log, found, what);
            final int least = script.startNext >= 0
                    ? 0
                    : from(log.logStartOffset(), truncatingTo).size();
            assertTrue(found.size() >= least, () -> what + ", found=" + found.size() + ", kept at least=" + least);
            return;
        }
        final List<String> more = new ArrayList<>(script.lines);
        more.addAll(script.inFlight);
        final long start = log.logStartOffset();
        assertTrue(
                found.equals(from(start, script.lines)) || found.equals(from(start, more)),
                () -> what + ", expected=" + script.lines + ", found=" + found);
        assertTrue(script.start <= start && start <= script.startMax, () -> what + ", start=" + start);
    }

    static void checkPrefix(CrashScript script, Log log, List<String> found, String what) {
        // A log that is being emptied has no file for a moment, so that it may begin at 0.
        final boolean isRestarted = found.isEmpty()
                && script.startNext >= 0
                && (log.logStartOffset() == script.startNext || log.logStartOffset() == 0);
        final long start = log.logStartOffset();
        final List<String> written = new ArrayList<>(script.lines);
        written.addAll(script.inFlight);
        final List<String> kept = from(start, written);
        final int size = found.size();
        assertTrue(size <= kept.size(), () -> what + ", found=" + found + ", written=" + written);
        assertEquals(kept.subList(0, size), found, what);
        final int least = from(start, script.flushed).size();
        assertTrue(size >= least, () -> what + ", found=" + size + ", flushed=" + least);
        assertTrue(isRestarted || (script.start <= start && start <= script.startMax), () -> what + ", start=" + start);
    }

    /** A clean shutdown leaves no unexpected files. */
    private static void checkTidy(Image image, boolean isEmpty, String what) throws IOException {
        for (final Path path : image.disk().list(image.directory())) {
            final String name = String.valueOf(path.getFileName());
            // Unflushed records may survive a power failure that loses their topic id.
            assertTrue(
                    !image.disk().isDirectory(path)
                            || name.equals(CrashScript.PARTITION.toString())
                            || (isEmpty && name.endsWith("-stray")),
                    () -> what + ", directory=" + name);
        }
        final String names =
                Directories.describe(image.disk(), image.directory().resolve(CrashScript.PARTITION.toString()));
        for (final String suffix : List.of(".tmp", ".deleted", ".truncated")) {
            assertFalse(names.contains(suffix), () -> what + ", files=" + names);
        }
    }
}
