package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** One disk call fails, at any point, and the process keeps running. */
@Tag("windows")
class FaultTest {
    private static final int SEGMENT_BYTES = 4096;
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(SEGMENT_BYTES)
            .batchBytesMax(1024)
            .indexIntervalBytes(200)
            .indexBytes(4096)
            // A disk in memory does not know when a file was changed.
            .retentionAge(LogConfig.FOREVER)
            .build();
    private static final String SEED = "tidemark.fault.seed";
    private static final Path DATA = Path.of("/data");
    /** More than any file of a script has. */
    private static final int FILE_BYTES_MAX = 2 * SEGMENT_BYTES;

    private static final TopicPartition OTHER = new TopicPartition("other", 0);

    private final long seed = Long.getLong(SEED, 20_261_201L);

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private static void script(CrashScript script) {
        script.beginIncarnation(1);
        script.openLog();
        for (int i = 0; i < 25; i++) {
            script.append(i / 10);
        }
        script.flush();
        script.maintain();
        script.checkpointHighWatermark(3);
        for (int i = 0; i < 10; i++) {
            script.append(3);
            script.maintain();
        }
        script.truncateAfter(20);
        script.append(4);
        script.flush();
        script.restart();
        script.append(5);
        script.restartAt(60);
        script.append(6);
        script.flush();
    }

    /** Each way to make a log smaller, and its end. */
    private static void shrinking(CrashScript script) {
        script.openLog();
        for (int i = 0; i < 50; i++) {
            script.append(i / 20);
        }
        script.checkpointHighWatermark(45);
        script.deleteBefore(10);
        script.append(3);
        script.retain(3000);
        script.append(3);
        script.deleteLog();
        script.maintain();
        script.openLog();
        script.append(1);
        script.flush();
    }

    /** Every step has a disk of its own, in memory, so that several are walked at once. */
    private void walk(CrashScript.Steps steps, Supplier<IOException> failure) {
        System.err.println(
                "seed=" + seed + "; replay: mvn -pl log-storage test -Dtest=FaultTest -D" + SEED + "=" + seed);
        final FaultyFileSystem whole = new FaultyFileSystem(new MemoryFileSystem(FILE_BYTES_MAX), seed);
        new CrashScript(DATA, whole, SMALL).run(steps);
        final long count = whole.calls();
        assertTrue(count > 150, () -> "steps=" + count);
        LongStream.rangeClosed(1, count)
                .filter(step -> (seed + step) % CrashWalk.STEPS == 0)
                .parallel()
                .forEach(step -> {
                    try {
                        fail(steps, (int) step, failure.get());
                    } catch (final IOException e) {
                        throw new UncheckedIOException("step=" + step, e);
                    }
                });
    }

    private void fail(CrashScript.Steps steps, int step, IOException failure) throws IOException {
        final FileSystem disk = new MemoryFileSystem(FILE_BYTES_MAX);
        final FaultyFileSystem fileSystem = new FaultyFileSystem(disk, seed + step);
        final CrashScript script = new CrashScript(DATA, fileSystem, SMALL);
        fileSystem.startTrace();
        fileSystem.failAt(step, failure);
        String rejected = "nothing";
        try {
            script.run(steps);
        } catch (final StorageException e) {
            rejected = String.valueOf(e.getMessage());
            assertTrue(rejected.contains("; "), rejected);
        }
        assertFalse(fileSystem.isFaultPending());
        fileSystem.heal();
        final String call = fileSystem.trace().stream()
                .filter(line -> line.startsWith(step + " "))
                .findFirst()
                .orElseThrow();
        checkAfterFault(script, disk, fileSystem, "seed=" + seed + ", step=" + call + ", rejected: " + rejected);
    }

    /** Reopens the directory on the same machine; data fsynced afterwards survives a power failure. */
    private static void checkAfterFault(CrashScript script, FileSystem disk, FaultyFileSystem fileSystem, String what)
            throws IOException {
        final List<String> found;
        try (LogStore store = CrashScript.open(DATA, fileSystem)) {
            CrashCheck.checkStore(script, store, false, what);
            final Log log = store.openLog(CrashScript.PARTITION, script.topic, SMALL);
            found = CrashCheck.checkedLines(log, what);
            if (!script.mayBeGone || log.logEndOffset() > 0) {
                CrashCheck.checkKept(script, log, found, what);
            }
            log.flush();
            assertEquals(log.logEndOffset(), log.flushedOffset(), what);
            final Path power = Path.of("/power");
            PowerFailures.writeDurableImage(fileSystem, DATA, power);
            final CrashCheck.Image image = new CrashCheck.Image(disk, power, "boot-2", what + ", forced, power failed");
            try (LogStore after = CrashScript.open(power, image.fileSystem(3))) {
                final Log recovered = after.openLog(CrashScript.PARTITION, script.topic, SMALL);
                assertEquals(found, CrashCheck.checkedLines(recovered, image.what()), image.what());
            }
        } catch (final StorageException e) {
            throw new AssertionError(what + ", files=" + Directories.describe(disk, DATA), e);
        }
    }

    // D-05, D-06, D-07, ST-07, ST-08: EIO at every call; the pages of a failed fsync are clean but not durable.
    @Test
    @Tag("slow")
    void shouldKeepItsPromisesWhenAnyCallFails() {
        walk(FaultTest::script, () -> new IOException("Input/output error"));
        walk(FaultTest::shrinking, () -> new IOException("Input/output error"));
    }

    // ST-09, ST-16: ENOSPC at every call.
    @Test
    @Tag("slow")
    void shouldKeepItsPromisesWhenAnyCallFindsNoSpace() {
        walk(FaultTest::script, () -> new NoSpaceException("No space left on device"));
        walk(FaultTest::shrinking, () -> new NoSpaceException("No space left on device"));
    }

    private static Predicate<Path> named(String part) {
        return path -> path.toString().contains(part);
    }

    // ST-08: after a failed fsync, nothing is reported as durable until the log is recovered.
    @Test
    void shouldNotTrustAnFsyncAfterAFailedOne() throws IOException {
        final FaultyFileSystem fileSystem = new FaultyFileSystem(seed);
        try (LogStore store = CrashScript.open(directory.resolve("data"), fileSystem)) {
            final Log log = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
            TestBatches.append(log, 0, "a");
            fileSystem.failNth(Call.FORCE, named(".log"), 1, new IOException("Input/output error"));
            final StorageException error = assertThrows(StorageException.class, log::flush);
            assertTrue(String.valueOf(error.getMessage()).contains("log cannot be flushed"), error.getMessage());
            assertThrows(StorageException.class, log::flush);
            assertThrows(StorageException.class, () -> log.truncateTo(0));
            assertThrows(StorageException.class, () -> log.truncateFullyAndStartAt(0));
            assertThrows(StorageException.class, () -> log.replica().startEpoch(4));
            assertThrows(StorageException.class, () -> TestBatches.append(log, 0, "b"));
            assertEquals(0, log.flushedOffset());
            // Stored records remain readable.
            assertEquals(List.of("0@0=a"), TestBatches.records(log, 0));
        }
        try (LogStore store = CrashScript.open(directory.resolve("data"), fileSystem)) {
            assertFalse(store.wasCleanlyStopped());
        }
    }

    // ST-09, ST-16: another program fills the disk. Writes are rejected, while reads and retention continue. Writes
    // resume once space is freed, and no loss is recorded.
    @Test
    void shouldContinueWhenOthersHadFilledTheDisk() throws IOException {
        final FaultyFileSystem fileSystem = new FaultyFileSystem(seed);
        final Path data = directory.resolve("data");
        final List<String> lines;
        try (LogStore store = CrashScript.open(data, fileSystem)) {
            store.replicas().life().beginIncarnation(3);
            final Log log = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
            for (int i = 0; i < 30; i++) {
                TestBatches.append(log, 0, "value-" + i + "z".repeat(400));
            }
            log.flush();
            store.maintain();
            store.replicas().checkpointHighWatermarks(() -> Map.of(CrashScript.PARTITION, 30L));
            TestBatches.append(log, 0, "value-30");
            fileSystem.fillDisk();
            log.replica().startEpoch(1);
            assertThrows(DiskFullException.class, () -> {
                for (int i = 0; i < 30; i++) {
                    TestBatches.append(log, 1, "more-" + i + "z".repeat(400));
                }
            });
            final long end = log.logEndOffset();
            store.maintain();
            log.flush();
            final List<Executable> rejected = List.of(
                    () -> log.deleteRecordsBefore(2),
                    () -> log.truncateTo(25),
                    () -> store.replicas().checkpointHighWatermarks(() -> Map.of(CrashScript.PARTITION, 31L)),
                    () -> store.replicas().life().recordControllerEpoch(5));
            for (final Executable each : rejected) {
                assertThrows(DiskFullException.class, each);
            }
            assertEquals(0, log.logStartOffset());
            assertEquals(end, TestBatches.records(log, 0).size());
            store.changeRetention(CrashScript.PARTITION, LogConfig.FOREVER, 6000);
            for (int i = 0; i < 40 && log.logStartOffset() == 0; i++) {
                store.maintain();
            }
            final long start = log.logStartOffset();
            assertTrue(start > 2, "start=" + start);
            checkAfterPowerFailure(fileSystem, data, log);
            assertFalse(log.isFailed());
            fileSystem.heal();
            assertEquals(end, TestBatches.append(log, 1, "goes on"));
            assertEquals(start + 1, log.deleteRecordsBefore(start + 1));
            assertEquals(end, log.truncateTo(end));
            TestBatches.append(log, 2, "after");
            store.maintain();
            lines = TestBatches.records(log, start + 1);
        }
        try (LogStore store = CrashScript.open(data, fileSystem)) {
            assertTrue(store.wasCleanlyStopped());
            assertEquals(3, store.replicas().life().beginIncarnation(4));
            final Log log = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
            assertEquals(lines, CrashCheck.checkedLines(log, "reopened"));
        }
    }

    /** Records deleted before the log start was persisted do not reappear. */
    private void checkAfterPowerFailure(FaultyFileSystem fileSystem, Path data, Log log) throws IOException {
        final Path power = directory.resolve("power");
        PowerFailures.writeDurableImage(fileSystem, data, power);
        final FaultyFileSystem after = new FaultyFileSystem();
        after.reboot("boot-2");
        try (LogStore store = CrashScript.open(power, after)) {
            final Log recovered = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
            assertEquals(log.logStartOffset(), recovered.logStartOffset());
            assertEquals(log.flushedOffset(), recovered.logEndOffset());
            assertEquals(0, recovered.recoveryReport().lostOffsets());
        }
    }

    // ST-09: a log that is closed on a full disk is on the disk, and has lost nothing.
    @Test
    void shouldCloseALogOnAFullDisk() {
        final FaultyFileSystem fileSystem = new FaultyFileSystem(seed);
        try (LogStore store = CrashScript.open(directory.resolve("data"), fileSystem)) {
            final Log log = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
            for (int i = 0; i < 30; i++) {
                TestBatches.append(log, i / 10, "value-" + i + "z".repeat(400));
            }
            final List<String> lines = TestBatches.records(log, 0);
            fileSystem.fillDisk();
            log.close();
            assertFalse(log.isFailed());
            fileSystem.heal();
            final Log again = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
            assertEquals(lines, CrashCheck.checkedLines(again, "reopened"));
        }
        try (LogStore store = CrashScript.open(directory.resolve("data"), fileSystem)) {
            assertTrue(store.wasCleanlyStopped());
        }
    }

    // ST-09: no space at a start after a crash: an error that says so, no marker of a clean stop, and a second start.
    @Test
    void shouldRecoverAfterAStartWithoutSpace() throws IOException {
        final FaultyFileSystem fileSystem = new FaultyFileSystem(seed);
        final Path data = directory.resolve("data");
        final LogStore killed = CrashScript.open(data, fileSystem);
        final Log log = killed.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
        for (int i = 0; i < 20; i++) {
            TestBatches.append(log, 0, "value-" + i + "z".repeat(300));
        }
        final List<String> lines = TestBatches.records(log, 0);
        killed.abandon();
        fileSystem.fillDisk();
        final StorageException error = assertThrows(StorageException.class, () -> {
            try (LogStore store = CrashScript.open(data, fileSystem)) {
                store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
            }
        });
        assertTrue(String.valueOf(error.getMessage()).contains(data.toString()), error.getMessage());
        fileSystem.heal();
        try (LogStore store = CrashScript.open(data, fileSystem)) {
            assertFalse(store.wasCleanlyStopped());
            final Log again = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
            assertTrue(again.recoveryReport().scanned());
            assertEquals(lines, TestBatches.records(again, 0));
        }
    }

    // The fault of a mapping arrives later, in a call that has nothing to do with it.
    @Test
    void shouldFailOnlyTheLogWhoseMappingFaults() throws IOException {
        final FaultyFileSystem fileSystem = new FaultyFileSystem(seed);
        try (LogStore store = CrashScript.open(directory.resolve("data"), fileSystem)) {
            final Log log = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
            final Log other = store.openLog(OTHER, CrashScript.TOPIC, SMALL);
            for (int i = 0; i < 20; i++) {
                TestBatches.append(log, 0, "z".repeat(400));
                TestBatches.append(other, 0, "z".repeat(400));
            }
            fileSystem.failNth(
                    Call.FORCE, named(CrashScript.PARTITION.toString()), 1, new InternalError("a fault occurred"));
            store.maintain();
            assertTrue(log.isFailed());
            assertFalse(other.isFailed());
            TestBatches.append(other, 0, "goes on");
            fileSystem.failNth(Call.OPEN, named("other-0"), 1, new InternalError("a fault occurred"));
            assertThrows(StorageException.class, () -> {
                for (int i = 0; i < 20; i++) {
                    TestBatches.append(other, 0, "z".repeat(400));
                }
            });
            assertTrue(other.isFailed());
        }
    }

    // The same fault in an explicit flush: a later flush must not succeed and hide the loss.
    @Test
    void shouldFailWhenAMappingFaultsInAnFsync() throws IOException {
        final FaultyFileSystem fileSystem = new FaultyFileSystem(seed);
        try (LogStore store = CrashScript.open(directory.resolve("data"), fileSystem)) {
            final Log log = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
            TestBatches.append(log, 0, "one");
            fileSystem.failNth(Call.FORCE, named(".log"), 1, new InternalError("a fault occurred"));
            assertThrows(StorageException.class, log::flush);
            assertTrue(log.isFailed());
            assertThrows(StorageException.class, log::flush);
        }
    }

    // Readers of a failing disk get an exception that names the file, and the log stays usable.
    @Test
    void shouldReportWhatCannotBeRead() throws IOException {
        final FaultyFileSystem fileSystem = new FaultyFileSystem(seed);
        try (LogStore store = CrashScript.open(directory.resolve("data"), fileSystem)) {
            final Log log = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
            for (int i = 0; i < 20; i++) {
                TestBatches.append(log, 0, "z".repeat(400));
            }
            store.maintain();
        }
        try (LogStore store = CrashScript.open(directory.resolve("data"), fileSystem)) {
            final Log log = store.openLog(CrashScript.PARTITION, CrashScript.TOPIC, SMALL);
            fileSystem.failAll(Call.OPEN, named(".log"), new IOException("Too many open files"));
            final StorageException error = assertThrows(StorageException.class, () -> TestBatches.records(log, 0));
            assertTrue(String.valueOf(error.getMessage()).contains(".log; "), error.getMessage());
            assertFalse(log.isFailed());
            fileSystem.heal();
            assertEquals(20, TestBatches.records(log, 0).size());
        }
    }
}
