package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.StalledFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.store.LogRemoval;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whole logs go: at once by name, then their space, and nothing of another log with them. */
@Tag("windows")
class LogDeletionTest {
    private static final UUID OLD = new UUID(1, 1);
    private static final UUID NEW = new UUID(2, 2);
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(1024)
            .batchBytesMax(1024)
            .indexIntervalBytes(128)
            .build();

    @TempDir(factory = MemoryDisk.class)
    Path disk;

    private final TestTime time = new TestTime();

    private LogStore open(Path directory, FaultyFileSystem fileSystem) {
        return LogStore.open(
                directory,
                LogStoreConfig.builder().checkpointInterval(Duration.ZERO).build(),
                fileSystem,
                time.epochClock(),
                time.nanoClock());
    }

    private static List<String> directories(Path directory) throws IOException {
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.filter(Files::isDirectory)
                    .map(path -> path.getFileName().toString())
                    .sorted()
                    .toList();
        }
    }

    private static void fill(Log log, int count) {
        for (int i = 0; i < count; i++) {
            append(log, 1, "value-" + i + "-" + "x".repeat(100));
        }
    }

    // KAFKA-9265, CL-04's disk side: a reader finishes its slice, a new log of the name is another one, and the old
    // space comes back with the last lease, not before.
    @Test
    void shouldKeepADeletedLogsBytesUntilTheLastLeaseIsClosed() throws IOException {
        try (LogStore store = open(disk, new FaultyFileSystem())) {
            final Log old = store.openLog(ORDERS, OLD, SMALL);
            fill(old, 30);
            store.maintain();
            store.replicas().checkpointHighWatermarks(() -> Map.of(ORDERS, 20L));
            final LogSlice slice = new LogSlice();
            assertTrue(old.read(0, 100, Long.MAX_VALUE, slice));
            final long before = slice.buffer().getLong(slice.index());
            old.releaseOwnership();

            assertTrue(store.delete(ORDERS, OLD));

            assertEquals(List.of(), store.existing());
            assertThrows(IllegalStateException.class, () -> append(old, 1, "late"));
            assertThrows(RuntimeException.class, () -> old.read(29, 100, Long.MAX_VALUE, new LogSlice()));
            final Log log = store.openLog(ORDERS, NEW, SMALL);
            assertEquals(0, log.logEndOffset());
            assertEquals(0, store.replicas().checkpointedHighWatermark(ORDERS));
            fill(log, 30);
            store.maintain();
            // On Windows a slice is a copy, and keeps no file.
            assertEquals(new FaultyFileSystem().isWindows() ? 0 : 1, store.pendingRemovals());
            assertEquals(before, slice.buffer().getLong(slice.index()));
            slice.close();
            store.maintain();
            assertEquals(0, store.pendingRemovals());
            assertEquals(List.of("orders-0"), directories(disk));
            assertEquals(30, records(log, 0).size());
            log.releaseOwnership();
        }
    }

    @Test
    void shouldUnlinkADeletedLogWhoseReaderIsStuck() throws IOException {
        try (LogStore store = open(disk, new FaultyFileSystem());
                LogSlice slice = new LogSlice()) {
            final Log log = store.openLog(ORDERS, OLD, SMALL);
            fill(log, 30);
            assertTrue(log.read(3, 100, Long.MAX_VALUE, slice));
            final long before = slice.buffer().getLong(slice.index());
            assertTrue(store.delete(ORDERS, OLD));
            time.pass(Duration.ofSeconds(30));
            store.maintain();
            assertEquals(List.of(), directories(disk));
            assertEquals(before, slice.buffer().getLong(slice.index()));
        }
    }

    // ST-12: deleting a log, open or not, succeeds even if some or all of its files were deleted externally.
    @Test
    void shouldDeleteALogWhoseFilesHaveVanished() throws IOException {
        for (final boolean isOpen : new boolean[] {true, false}) {
            for (final String vanished : List.of(".log", "index", "0.log", "")) {
                try (LogStore store = open(disk, new FaultyFileSystem())) {
                    final Log log = store.openLog(ORDERS, OLD, SMALL);
                    fill(log, 30);
                    store.maintain();
                    if (!isOpen) {
                        log.close();
                    }
                    try (Stream<Path> files = Files.list(disk.resolve(ORDERS.toString()))) {
                        for (final Path file : files.toList()) {
                            if (file.toString().endsWith(vanished) && !file.endsWith("partition.metadata")) {
                                Files.delete(file);
                            }
                        }
                    }
                    assertTrue(store.delete(ORDERS, OLD), vanished);
                    store.maintain();
                    assertEquals(0, store.pendingRemovals(), vanished);
                    assertEquals(List.of(), directories(disk), vanished);
                    assertEquals(0, append(store.openLog(ORDERS, NEW, SMALL), 1, "new"));
                    assertTrue(store.delete(ORDERS, NEW));
                }
            }
        }
    }

    // ST-12: the same when the whole directory is missing: the name can be reused.
    @Test
    void shouldDeleteALogWhoseDirectoryHasVanished() throws IOException {
        try (LogStore store = open(disk, new FaultyFileSystem())) {
            final Log log = store.openLog(ORDERS, OLD, SMALL);
            fill(log, 30);
            log.truncateTo(15);
            Directories.deleteAll(disk.resolve(ORDERS.toString()));
            assertTrue(store.delete(ORDERS, OLD));
            assertFalse(store.delete(ORDERS, OLD));
            final Log next = store.openLog(ORDERS, NEW, SMALL);
            fill(next, 30);
            store.maintain();
            assertEquals(30, records(next, 0).size());
        }
    }

    // D-14, KAFKA-5232: deletion matches the topic id, so that it spares a re-created topic, whether or not the log is
    // open.
    @Test
    void shouldDeleteOnlyTheLogOfTheTopicId() throws IOException {
        try (LogStore store = open(disk, new FaultyFileSystem())) {
            final Log log = store.openLog(ORDERS, NEW, SMALL);
            fill(log, 1);
            assertFalse(store.delete(ORDERS, OLD));
            assertEquals(2, append(log, 1, "more") + 1);
            log.close();
            assertFalse(store.delete(ORDERS, OLD));
            assertEquals(List.of(ORDERS), store.existing());
            assertTrue(store.delete(ORDERS, NEW));
            assertFalse(store.delete(ORDERS, NEW));
            assertEquals(List.of(), store.existing());
        }
    }

    // An unknown log is quarantined until it is known to be deleted.
    @Test
    void shouldSetAStrayAsideAndDeleteItByItsTopicIdLater() throws IOException {
        try (LogStore store = open(disk, new FaultyFileSystem())) {
            fill(store.openLog(ORDERS, OLD, SMALL), 3);
            assertTrue(store.replicas().quarantine(ORDERS, OLD, false));
            assertFalse(store.replicas().quarantine(ORDERS, OLD, false));
            assertEquals(List.of(), store.existing());
            assertEquals(0, store.replicas().deleteStrays(Set.of(NEW)));
            store.maintain();
            assertTrue(directories(disk).get(0).endsWith("-stray"), () -> "files: " + disk);
            assertEquals(1, store.replicas().deleteStrays(Set.of(NEW, OLD)));
            store.maintain();
            assertEquals(List.of(), directories(disk));
        }
    }

    // Repeated corruption of a log does not fill the disk: one copy is kept, and never a partly fetched one.
    @Test
    void shouldKeepOneOfTheCorruptLogsThatAreFetchedAgain() throws IOException {
        try (LogStore store = open(disk, new FaultyFileSystem())) {
            fill(store.openLog(ORDERS, OLD, SMALL), 1);
            assertTrue(store.replicas().quarantine(ORDERS, OLD, false));
            final List<String> kept = new ArrayList<>();
            for (final int records : new int[] {40, 3, 60}) {
                final Log log = store.openLog(ORDERS, OLD, SMALL);
                fill(log, records);
                log.flush();
                assertTrue(store.replicas().quarantine(ORDERS, OLD, true));
                store.maintain();
                assertEquals(0, store.pendingRemovals());
                final List<String> quarantined = directories(disk).stream()
                        .filter(name -> name.endsWith("-damaged-stray"))
                        .toList();
                assertEquals(1, quarantined.size(), quarantined.toString());
                kept.add(quarantined.get(0));
            }
            assertEquals(kept.get(0), kept.get(1));
            assertNotEquals(kept.get(1), kept.get(2));
            assertEquals(2, directories(disk).size());
            assertEquals(2, store.replicas().deleteStrays(Set.of(OLD)));
        }
    }

    // ST-28: logs whose names have dots, hyphens, our suffixes or the maximum length are deleted with a process or
    // machine crash at each step. Recovery identifies them and completes the deletion. A log with a similar name is not
    // touched.
    @Test
    @Tag("slow")
    void shouldDeleteLogsOfAnyNameThroughACrashAtEachStep() throws IOException {
        int points = 0;
        for (final String name : List.of("a.b", "a-1", "a-1.deadbeef-delete", "x--2", "n".repeat(249))) {
            final TopicPartition doomed = new TopicPartition(name, 3);
            final TopicPartition kept = new TopicPartition(name.substring(0, name.length() - 1) + "_", 3);
            for (long step = 1; deletedAt(doomed, kept, step); step++) {
                points++;
            }
        }
        assertTrue(points > 5 * 10, "points=" + points);
    }

    private boolean deletedAt(TopicPartition doomed, TopicPartition kept, long step) throws IOException {
        final Path directory = disk.resolve("at-" + doomed.hashCode() + "-" + step);
        final FaultyFileSystem fileSystem = new FaultyFileSystem(step);
        final LogStore store = open(directory, fileSystem);
        fill(store.openLog(doomed, OLD, SMALL), 20);
        final Log other = store.openLog(kept, OLD, SMALL);
        append(other, 1, "kept");
        other.flush();
        store.maintain();
        fileSystem.crashAt(step);
        try {
            assertTrue(store.delete(doomed, OLD));
            store.maintain();
        } catch (final StorageException e) {
            assertTrue(fileSystem.hasCrashed(), e::toString);
        }
        final boolean hasCrashed = fileSystem.hasCrashed();
        final Path image = disk.resolve("image-" + doomed.hashCode() + "-" + step);
        if (step % 2 == 0) {
            PowerFailures.writeImage(fileSystem, directory, image, step);
        } else {
            Directories.copy(directory, image);
        }
        final FaultyFileSystem next = new FaultyFileSystem(step);
        try (LogStore again = open(image, next)) {
            for (final TopicPartition found : again.existing()) {
                assertTrue(found.equals(doomed) || found.equals(kept), () -> "found=" + found);
                assertEquals(Optional.of(OLD), again.topicIdOf(found));
            }
            again.delete(doomed, OLD);
            again.maintain();
            assertEquals(0, again.pendingRemovals());
            final Log log = again.openLog(doomed, NEW, SMALL);
            assertEquals(0, log.logEndOffset());
            assertEquals(1, records(again.openLog(kept, OLD, SMALL), 0).size());
            final List<String> expected =
                    Stream.of(doomed.toString(), kept.toString()).sorted().toList();
            assertEquals(expected, directories(image));
        }
        return hasCrashed;
    }

    @Test
    void shouldTellADeletedLogWithALongNameFromALostOne() throws IOException {
        final TopicPartition deleted = new TopicPartition("n".repeat(249), 1);
        final TopicPartition lost = new TopicPartition(deleted.topic(), 2);
        final Path directory = disk.resolve("data");
        final Path killed = disk.resolve("killed");
        try (LogStore store = open(directory, new FaultyFileSystem())) {
            for (final TopicPartition partition : List.of(deleted, lost, ORDERS)) {
                final Log log = store.openLog(partition, OLD, SMALL);
                append(log, 1, "flushed");
                log.flush();
            }
            store.maintain();
            assertTrue(store.delete(deleted, OLD));
            Directories.copy(directory, killed);
        }
        Directories.deleteAll(new FaultyFileSystem(), killed.resolve(lost.toString()));
        final List<String> problems = Log.verify(killed).problems();
        assertTrue(problems.stream().anyMatch(problem -> problem.contains(lost.toString())), problems::toString);
        assertTrue(problems.stream().noneMatch(problem -> problem.contains(deleted.toString())), problems::toString);
    }

    // CP-05, D-04: a deleted log's checkpoints do not apply to a new log of that name, even after a crash.
    @Test
    void shouldNotTrustTheOldLogsMarksAboutANewOne() throws IOException {
        final FaultyFileSystem fileSystem = new FaultyFileSystem();
        final LogStore store = open(disk, fileSystem);
        fill(store.openLog(ORDERS, OLD, SMALL), 30);
        store.maintain();
        store.maintain();
        store.replicas().checkpointHighWatermarks(() -> Map.of(ORDERS, 30L));
        assertTrue(Files.readString(disk.resolve("recovery-point-offset-checkpoint"))
                .contains("orders 0 "));
        assertTrue(store.delete(ORDERS, OLD));
        store.openLog(ORDERS, NEW, SMALL);
        assertFalse(Files.readString(disk.resolve("recovery-point-offset-checkpoint"))
                .contains("orders 0 30"));
        assertFalse(
                Files.readString(disk.resolve("replication-offset-checkpoint")).contains("orders 0"));
        store.abandon();
        try (LogStore again = open(disk, new FaultyFileSystem())) {
            assertEquals(0, again.replicas().checkpointedHighWatermark(ORDERS));
        }
    }

    // CP-05: a hundred logs go while their files are dirty, and their names are used again before the space is back.
    @Test
    @Tag("slow")
    void shouldFreeTheSpaceOfDirtyLogsWhoseNamesAreUsedAgain() throws IOException {
        try (LogStore store = open(disk, new FaultyFileSystem())) {
            for (int i = 0; i < 100; i++) {
                fill(store.openLog(new TopicPartition("dirty", i), OLD, SMALL), 12);
            }
            for (int i = 0; i < 100; i++) {
                assertTrue(store.delete(new TopicPartition("dirty", i), OLD));
                append(store.openLog(new TopicPartition("dirty", i), NEW, SMALL), 1, "new");
            }
            assertEquals(100, store.pendingRemovals());
            int cycles = 0;
            while (store.pendingRemovals() > 0 && cycles++ < 100) {
                store.maintain();
            }
            assertEquals(100, directories(disk).size());
            for (int i = 0; i < 100; i++) {
                final TopicPartition name = new TopicPartition("dirty", i);
                assertEquals(Optional.of(NEW), store.topicIdOf(name));
                store.closeLog(name);
                assertEquals(List.of("0@1=new"), records(store.openLog(name, NEW, SMALL), 0));
            }
        }
    }

    // A directory that cannot be deleted takes space, is reported and retried, and fails nothing else.
    @Test
    void shouldTryAgainWhenADirectoryCannotBeDeleted() throws IOException {
        final FaultyFileSystem fileSystem = new FaultyFileSystem();
        try (LogStore store = open(disk, fileSystem)) {
            fill(store.openLog(ORDERS, OLD, SMALL), 3);
            assertTrue(store.delete(ORDERS, OLD));
            fileSystem.failNth(
                    FaultyFileSystem.Call.DELETE,
                    path -> path.toString().endsWith(".log"),
                    1,
                    new IOException("injected"));
            store.maintain();
            store.maintain();
            assertEquals(1, store.pendingRemovals());
            time.pass(Duration.ofNanos(LogRemoval.RETRY_NS));
            store.maintain();
            assertEquals(0, store.pendingRemovals());
        }
        try (LogStore store = open(disk, new FaultyFileSystem())) {
            assertTrue(store.wasCleanlyStopped());
        }
    }

    // ST-11: a log is deleted while the fsync of its rolled segment hangs and its directory is being measured. The
    // fsync is harmless and the 20 other logs are unaffected.
    @Test
    void shouldDeleteALogWhoseFsyncIsInFlight() throws InterruptedException {
        final StalledFileSystem stalled = new StalledFileSystem(
                new FaultyFileSystem(),
                StalledFileSystem.Call.FORCE,
                path -> path.toString().contains(ORDERS.toString())
                        && path.toString().endsWith(".log"));
        try (LogStore store = LogStore.open(
                disk, LogStoreConfig.defaults(), stalled.fileSystem(), time.epochClock(), time.nanoClock())) {
            final Log log = store.openLog(ORDERS, OLD, SMALL);
            final List<Log> others = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                others.add(store.openLog(new TopicPartition("other", i), NEW, SMALL));
            }
            fill(log, 20);
            log.releaseOwnership();
            final Thread flush = new Thread(() -> {
                try {
                    log.flush();
                } catch (final StorageException | IllegalStateException e) {
                    assertFalse(log.isFailed(), () -> "" + e);
                }
            });
            flush.start();
            stalled.awaitStall();
            final Thread deletion = new Thread(() -> store.delete(ORDERS, OLD));
            deletion.start();
            for (final Log other : others) {
                fill(other, 20);
                assertTrue(store.sizeBytes() > 0);
            }
            stalled.release();
            flush.join();
            deletion.join();
            for (final Log other : others) {
                fill(other, 5);
                other.flush();
            }
            store.maintain();
            assertEquals(20, store.existing().size());
            assertFalse(store.existing().contains(ORDERS));
            assertEquals(0, store.pendingRemovals());
            assertTrue(others.stream().noneMatch(Log::isFailed));
        }
        try (LogStore store = open(disk, new FaultyFileSystem())) {
            assertTrue(store.wasCleanlyStopped());
            for (int i = 0; i < 20; i++) {
                final Log other = store.openLog(new TopicPartition("other", i), NEW, SMALL);
                assertEquals(25, records(other, 0).size());
            }
        }
    }
}
