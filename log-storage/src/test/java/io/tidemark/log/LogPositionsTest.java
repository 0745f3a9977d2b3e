package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.io.CountingFileSystem;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("windows")
class LogPositionsTest {
    private static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(4096).batchBytesMax(4096).build();

    @TempDir
    Path root;

    private static void append(Log log, int count) {
        for (int i = 0; i < count; i++) {
            log.append(new byte[100]);
        }
    }

    @Test
    void shouldResumeByNameAndDeleteConsumedRecords() throws InterruptedException {
        try (Log log = Unflushed.open(root)) {
            append(log, 10);
            assertEquals(0, log.positions().deleteConsumedRecords());
            log.positions().commit("mailer", 7);
            log.positions().commit("crc32c", 3);
            assertTrue(log.flushedOffset() >= 7);
            assertThrows(OffsetOutOfRangeException.class, () -> log.positions().commit("mailer", 11));
            assertThrows(IllegalArgumentException.class, () -> log.positions().commit("a\nb", 1));
        }
        final LogPositions positions;
        try (Log log = Log.open(root);
                ReadOnlyLog reader = Log.openReadOnly(root);
                LogTail tail = log.positions().tail("mailer")) {
            positions = log.positions();
            assertEquals(7, tail.next(Duration.ZERO).orElseThrow().offset());
            assertEquals(3, positions.deleteConsumedRecords());
            assertTrue(positions.delete("crc32c"));
            assertFalse(positions.delete("crc32c"));
            assertEquals(7, positions.deleteConsumedRecords());
            assertEquals(Map.of("mailer", 7L), reader.positions());
            log.truncateFullyAndStartAt(2);
            assertEquals(OptionalLong.of(2), positions.committed("mailer"));
        }
        assertThrows(IllegalStateException.class, () -> positions.commit("mailer", 0));
    }

    @Test
    void shouldTakeOneFsyncToAddTwoToCommitAndFourToDelete() {
        final FaultyFileSystem disk = new FaultyFileSystem(new MemoryFileSystem(SMALL.segmentBytes()));
        final LogStore store = LogStore.open(Path.of("/queue"), LogStoreConfig.defaults(), disk, () -> 0, () -> 0);
        try (Log log = StandaloneLogs.open(store, SMALL, false)) {
            final List<Runnable> step = List.of(
                    () -> {
                        append(log, 1);
                        log.flush();
                    },
                    () -> log.positions().commit("relay", log.logEndOffset()),
                    log.positions()::deleteConsumedRecords,
                    log.positions()::deleteConsumedRecords);
            step.forEach(Runnable::run);
            assertEquals(
                    List.of(1L, 2L, 4L, 0L),
                    step.stream().map(part -> fsyncsOf(part, disk)).toList());
            assertEquals(2, log.logStartOffset());
        }
    }

    private static long fsyncsOf(Runnable action, FaultyFileSystem disk) {
        final long before = disk.calls(Call.FORCE) + disk.calls(Call.SYNC_DIRECTORY);
        action.run();
        return disk.calls(Call.FORCE) + disk.calls(Call.SYNC_DIRECTORY) - before;
    }

    @Test
    void shouldOpenAndCloseTheTailsOfManyReadersWithoutFileCalls() throws IOException {
        final int readers = 3000;
        final Map<String, Long> stored = new TreeMap<>();
        for (int i = 0; i < readers; i++) {
            stored.put("reader-" + i, 1L + i % 5);
        }
        try (Log log = Unflushed.open(root)) {
            append(log, 10);
        }
        final CountingFileSystem disk = new CountingFileSystem();
        new PositionsFile(disk.fileSystem(), root).write(stored);
        new PositionsFile(disk.fileSystem(), root.resolve("log-0"), LogFile.READERS.text()).write(stored);
        try (Log log = StandaloneLogs.open(store(disk.fileSystem(), root), SMALL, false)) {
            log.positions().commit("another", 10);
            final Map<String, Long> before = disk.calls();
            stored.forEach((name, offset) -> {
                try (LogTail tail = log.positions().tail(name)) {
                    assertEquals(offset, tail.position());
                }
                assertEquals(OptionalLong.of(offset), log.positions().committed(name));
                assertFalse(log.positions().delete(name + "-unknown"));
            });
            assertEquals(before, disk.calls());
        }
    }

    @Test
    void shouldNotShowAPositionThatCouldNotBeWritten() {
        final FaultyFileSystem disk = new FaultyFileSystem(new MemoryFileSystem(4096));
        try (Log log = StandaloneLogs.open(store(disk, root), SMALL, false)) {
            append(log, 10);
            log.positions().commit("a", 2);
            final Map<String, Long> snapshot = log.positions().all();
            disk.failAll(
                    FaultyFileSystem.Call.WRITE,
                    path -> path.endsWith("tidemark.positions.tmp"),
                    new IOException("Input/output error"));
            assertThrows(StorageException.class, () -> log.positions().commit("a", 8));
            assertThrows(StorageException.class, () -> log.positions().delete("a"));
            assertEquals(Map.of("a", 2L), log.positions().all());

            disk.heal();
            log.positions().commit("a", 8);
            assertEquals(Map.of("a", 8L), log.positions().all());
            assertEquals(Map.of("a", 2L), snapshot);
        }
    }

    @Test
    void shouldKeepRecordsAvailableIfPositionsAreCorrupt() throws IOException {
        final Path file = Files.writeString(root.resolve("tidemark.positions"), "version=1\nposition.a=1\n");
        try (Log log = Unflushed.open(root)) {
            append(log, 1);
            assertThrows(CorruptLogException.class, () -> log.positions().committed("a"));
            assertThrows(CorruptLogException.class, () -> log.positions().commit("b", 1));
            Files.delete(file);
            assertEquals(Map.of(), log.positions().all());
        }
    }

    @Test
    void shouldSurviveAPowerFailureAtEveryStep() throws IOException {
        final List<Set<Long>> allowed = List.of(Set.of(2L, 8L), Set.of(8L, 5L), Set.of(5L));
        int done = 0;
        for (int step = 1; done < 2; step++) {
            final FaultyFileSystem disk = new FaultyFileSystem(new MemoryFileSystem(4096));
            final Path data = root.resolve("data");
            final LogStore store = store(disk, data);
            final Log log = StandaloneLogs.open(store, SMALL, false);
            append(log, 2);
            log.positions().commit("a", 2);
            append(log, 8);
            disk.crashAt(step);
            done = 0;
            try {
                log.positions().commit("a", 8);
                done++;
                log.truncateTo(5);
                done++;
            } catch (final StorageException e) {
                assertTrue(disk.hasCrashed());
            }
            final Path image = root.resolve("image");
            PowerFailures.writeImage(disk, data, image, step);
            disk.restartProcess();
            disk.reboot("next");
            try (Log again = StandaloneLogs.open(store(disk, image), SMALL, false)) {
                final long position = again.positions().committed("a").orElseThrow();
                assertTrue(allowed.get(done).contains(position), "step=" + step + ", position=" + position);
                assertTrue(position <= again.logEndOffset(), "step=" + step);
                assertFalse(disk.exists(image.resolve("tidemark.positions.tmp")));
            }
        }
    }

    private static LogStore store(FileSystem disk, Path data) {
        return LogStore.open(data, LogStoreConfig.defaults(), disk, () -> 0, () -> 0);
    }
}
