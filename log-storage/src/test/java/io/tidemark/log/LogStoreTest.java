package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.replica.BrokerLife;
import io.tidemark.log.replica.shared.StorageIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.Stream;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a data directory's ownership, shutdown state, contents and validation. */
@Tag("windows")
class LogStoreTest {
    private static final TopicPartition ORDERS = new TopicPartition("a.b-1", 7);
    private static final UUID TOPIC = new UUID(1, 2);

    @TempDir
    Path directory;

    private LogStore open(FaultyFileSystem fileSystem) {
        return LogStore.open(
                directory, LogStoreConfig.defaults(), fileSystem, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE);
    }

    private LogStore open() {
        return LogStore.open(directory, LogStoreConfig.defaults());
    }

    // D-13: the directory records its owner and rejects others by name.
    @Test
    void shouldRejectTheDirectoryOfAnotherBroker() throws IOException {
        final UUID directoryId;
        try (LogStore store = open()) {
            assertEquals(Optional.empty(), store.replicas().life().identity().clusterId());
            directoryId = store.replicas().life().identity().directoryId();
            store.replicas().life().bind("cluster-a", 3);
            assertThrows(
                    IllegalArgumentException.class,
                    () -> store.replicas().life().bind(" ", 3));
        }
        try (LogStore store = open()) {
            assertEquals(
                    new StorageIdentity(Optional.of("cluster-a"), OptionalInt.of(3), directoryId),
                    store.replicas().life().identity());
            store.replicas().life().bind("cluster-a", 3);
            final StorageException other = assertThrows(
                    StorageException.class, () -> store.replicas().life().bind("cluster-b", 3));
            assertTrue(String.valueOf(other.getMessage()).contains("cluster-a"), other.getMessage());
            assertTrue(String.valueOf(other.getMessage()).contains("cluster-b"), other.getMessage());
            assertThrows(StorageException.class, () -> store.replicas().life().bind("cluster-a", 4));
        }
        assertTrue(Files.readString(directory.resolve("meta.properties")).contains("node.id=3\n"));
    }

    // Two users of one directory would corrupt it.
    @Test
    void shouldRejectASecondStore() {
        try (LogStore store = open()) {
            final StorageException error = assertThrows(StorageException.class, this::open);
            assertTrue(String.valueOf(error.getMessage()).contains("in use"), error.getMessage());
            assertTrue(store.existing().isEmpty());
        }
        open().close();
    }

    // intactSince: a clean stop and a killed process keep it, a power failure does not.
    @Test
    void shouldReportSinceWhenNothingCanHaveBeenLost() throws IOException {
        final FaultyFileSystem first = new FaultyFileSystem();
        final LogStore killed = open(first);
        assertEquals(BrokerLife.NO_INCARNATION, killed.replicas().life().previousIncarnation());
        assertEquals(5, killed.replicas().life().beginIncarnation(5));
        assertThrows(
                IllegalArgumentException.class, () -> killed.replicas().life().beginIncarnation(5));
        copyTo(directory, directory.resolve("killed"));
        killed.close();
        try (LogStore store = open(new FaultyFileSystem())) {
            assertTrue(store.wasCleanlyStopped());
            assertEquals(5, store.replicas().life().beginIncarnation(6));
            assertEquals(5, store.replicas().life().intactSince());
        }
        final FaultyFileSystem rebooted = new FaultyFileSystem();
        rebooted.reboot("boot-2");
        try (LogStore store = open(rebooted)) {
            assertEquals(5, store.replicas().life().beginIncarnation(7));
        }
        final Path copy = directory.resolve("killed");
        final FaultyFileSystem again = new FaultyFileSystem();
        again.reboot("boot-2");
        try (LogStore store = LogStore.open(
                copy, LogStoreConfig.defaults(), again, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE)) {
            assertFalse(store.wasCleanlyStopped());
            // A log is opened first: that must not hide what the machine lost.
            store.openLog(ORDERS, TOPIC, Unflushed.CONFIG);
            assertEquals(9, store.replicas().life().beginIncarnation(9));
            // The directory missed an incarnation, so even flushed data may be absent.
            assertEquals(9, store.replicas().life().storedSince());
            store.replicas().life().recordControllerEpoch(4);
            store.replicas().life().recordControllerEpoch(3);
            assertEquals(4, store.replicas().life().highestControllerEpoch());
        }
    }

    // storedSince survives a power failure, but not a log failure.
    @Test
    void shouldReportSinceWhenNothingFlushedCanHaveBeenLost() throws IOException {
        assertEquals(5, storedSinceAfterEndOfMachine(5, 1, false));
        assertEquals(5, storedSinceAfterEndOfMachine(6, 2, false));
        assertEquals(5, storedSinceAfterEndOfMachine(7, 3, true));
        assertEquals(8, storedSinceAfterEndOfMachine(8, 4, false));
    }

    /** Runs one incarnation on the previous one's files until a power failure, and returns its storedSince. */
    private long storedSinceAfterEndOfMachine(long incarnation, int boot, boolean fails) throws IOException {
        final Path current = directory.resolve("life-" + boot);
        Files.createDirectories(current);
        final FaultyFileSystem disk = new FaultyFileSystem();
        disk.reboot("boot-" + boot);
        try (LogStore store = LogStore.open(
                current, LogStoreConfig.defaults(), disk, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE)) {
            store.replicas().life().beginIncarnation(incarnation);
            assertEquals(incarnation, store.replicas().life().intactSince());
            final long since = store.replicas().life().storedSince();
            if (fails) {
                final Log log = store.openLog(ORDERS, TOPIC, Unflushed.CONFIG);
                append(log, 0, "first");
                disk.failNth(Call.FORCE, 1, new IOException("the disk is gone"));
                assertThrows(StorageException.class, log::flush);
                assertEquals(BrokerLife.NO_INCARNATION, store.replicas().life().storedSince());
            }
            copyTo(current, directory.resolve("life-" + (boot + 1)));
            return since;
        }
    }

    private static void copyTo(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> files = Files.list(from)) {
            for (final Path file : files.filter(Files::isRegularFile).toList()) {
                Files.copy(file, to.resolve(file.getFileName()));
            }
        }
    }

    // Log directories are found again under the right names; one with another topic id is quarantined.
    @Test
    void shouldMoveAsideTheDirectoryOfAnotherTopic() throws IOException {
        try (LogStore store = open()) {
            append(store.openLog(ORDERS, TOPIC, Unflushed.CONFIG), 0, "first");
            assertThrows(IllegalStateException.class, () -> store.openLog(ORDERS, TOPIC, Unflushed.CONFIG));
        }
        Files.createDirectories(directory.resolve("orders-0.abc-delete"));
        Files.createDirectories(directory.resolve("no-number-x"));
        try (LogStore store = open()) {
            assertEquals(List.of(ORDERS), store.existing());
            assertEquals(Optional.of(TOPIC), store.topicIdOf(ORDERS));
            final Log log = store.openLog(ORDERS, new UUID(3, 4), Unflushed.CONFIG);
            assertEquals(0, log.logEndOffset());
            assertEquals(List.of(ORDERS), store.existing());
        }
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(1, files.filter(f -> f.toString().endsWith("-stray")).count());
        }
    }

    // RP-16: entries of partitions that were not opened yet are kept.
    @Test
    void shouldKeepCheckpointedHighWatermarksOfPartitionsNotOpened() {
        final TopicPartition other = new TopicPartition("other", 0);
        try (LogStore store = open()) {
            store.openLog(ORDERS, TOPIC, Unflushed.CONFIG);
            store.openLog(other, TOPIC, Unflushed.CONFIG);
            store.replicas().checkpointHighWatermarks(() -> Map.of(ORDERS, 17L, other, 4L));
        }
        try (LogStore store = open()) {
            store.openLog(other, TOPIC, Unflushed.CONFIG);
            store.replicas().checkpointHighWatermarks(() -> Map.of(other, 5L));
        }
        try (LogStore store = open()) {
            assertEquals(17, store.replicas().checkpointedHighWatermark(ORDERS));
            assertEquals(5, store.replicas().checkpointedHighWatermark(other));
            assertEquals(0, store.replicas().checkpointedHighWatermark(new TopicPartition("none", 0)));
        }
    }

    // RP-16: the high watermark is capped at the log end, so it does not commit later appends.
    @Test
    void shouldCheckpointNoHighWatermarkBeyondTheLogEnd() {
        try (LogStore store = open()) {
            final Log log = store.openLog(ORDERS, TOPIC, Unflushed.CONFIG);
            for (int i = 0; i < 5; i++) {
                append(log, 0, "r");
            }
            store.replicas().checkpointHighWatermarks(() -> Map.of(ORDERS, 4L));
            log.truncateTo(3);
            assertEquals(3, store.replicas().checkpointedHighWatermark(ORDERS));
            store.replicas().checkpointHighWatermarks(() -> Map.of(ORDERS, 9L));
        }
        try (LogStore store = open()) {
            assertEquals(9, store.replicas().checkpointedHighWatermark(ORDERS));
            store.openLog(ORDERS, TOPIC, Unflushed.CONFIG);
            assertEquals(3, store.replicas().checkpointedHighWatermark(ORDERS));
        }
        try (LogStore store = open()) {
            assertEquals(3, store.replicas().checkpointedHighWatermark(ORDERS));
        }
    }

    // A clean stop must not vouch for a log that was left unclean by an earlier run and never opened since.
    @Test
    void shouldRecoverALogThatACleanRunNeverOpened() throws IOException {
        final Path killed = directory.resolve("killed");
        try (LogStore store = open()) {
            append(store.openLog(ORDERS, TOPIC, Unflushed.CONFIG), 0, "kept");
            copyTo(directory, killed);
            copyTo(directory.resolve(ORDERS.toString()), killed.resolve(ORDERS.toString()));
        }
        try (LogStore store = LogStore.open(killed, LogStoreConfig.defaults())) {
            store.replicas().life().beginIncarnation(1);
        }
        try (LogStore store = LogStore.open(killed, LogStoreConfig.defaults())) {
            assertTrue(store.wasCleanlyStopped());
            final Log log = store.openLog(ORDERS, TOPIC, Unflushed.CONFIG);
            assertTrue(log.recoveryReport().scanned());
            assertEquals(List.of("0@0=kept"), records(log, 0));
        }
    }

    // D-05, ST-08: after a failed fsync the log rejects writes, and the shutdown is unclean.
    @Test
    void shouldFailALogPermanentlyWhenAnFsyncFails() {
        final FaultyFileSystem fileSystem = new FaultyFileSystem();
        try (LogStore store = open(fileSystem)) {
            final LogConfig small = Unflushed.builder().segmentBytes(1 << 20).build();
            final Log log = store.openLog(ORDERS, TOPIC, small);
            final Log other = store.openLog(new TopicPartition("other", 0), TOPIC, small);
            append(log, 0, "a");
            append(other, 0, "a");
            fileSystem.failNth(FaultyFileSystem.Call.FORCE, 1, new IOException("Input/output error"));
            assertThrows(StorageException.class, log::flush);
            assertTrue(log.isFailed());
            assertThrows(StorageException.class, log::flush);
            assertThrows(StorageException.class, () -> append(log, 0, "b"));
            assertEquals(0, log.flushedOffset());
            append(other, 0, "b");
            other.flush();
            assertEquals(2, other.flushedOffset());
        }
        try (LogStore store = open(new FaultyFileSystem())) {
            assertFalse(store.wasCleanlyStopped());
        }
    }

    // ST-16: preallocation detects a full disk and rejects the append; the condition is temporary.
    @Test
    void shouldContinueAfterTheDiskWasFull() {
        final FaultyFileSystem fileSystem = new FaultyFileSystem();
        try (LogStore store = open(fileSystem)) {
            final Log log = store.openLog(
                    ORDERS, TOPIC, Unflushed.builder().segmentBytes(1 << 20).build());
            fileSystem.failNth(FaultyFileSystem.Call.WRITE, 1, new NoSpaceException("No space left on device"));
            assertThrows(DiskFullException.class, () -> append(log, 0, "a"));
            assertFalse(log.isFailed());
            assertEquals(0, append(log, 0, "a"));
            assertEquals(List.of("0@0=a"), records(log, 0));
        }
    }

    // An idle partition takes less than 100 KiB of the disk.
    @Test
    void shouldUseLittleDiskForAnIdlePartition() throws Exception {
        try (LogStore store = open()) {
            append(store.openLog(ORDERS, TOPIC, Unflushed.CONFIG), 0, "a");
            store.maintain();
            store.maintain();
            final Process process = new ProcessBuilder(
                            "du", "-sk", directory.resolve(ORDERS.toString()).toString())
                    .start();
            final String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertTrue(Integer.parseInt(text.substring(0, text.indexOf('\t'))) < 100, text);
        }
    }

    // Bad settings and names are all named at once.
    @Test
    void shouldNameEveryBadSetting() {
        final IllegalArgumentException error = assertThrows(
                IllegalArgumentException.class,
                () -> Unflushed.builder()
                        .segmentBytes(1)
                        .indexIntervalBytes(0)
                        .indexBytes(-1)
                        .extentBytes(65_537)
                        .build());
        for (final String name : List.of("segmentBytes", "indexIntervalBytes", "indexBytes", "extentBytes")) {
            assertTrue(String.valueOf(error.getMessage()).contains(name), error.getMessage());
        }
        assertThrows(
                IllegalArgumentException.class,
                () -> LogStoreConfig.builder().mappingsMax(0).build());
        for (final String topic : List.of("", ".", "..", "a/b", "ä", "a b", "x".repeat(250))) {
            assertThrows(IllegalArgumentException.class, () -> new TopicPartition(topic, 0), topic);
        }
        assertThrows(IllegalArgumentException.class, () -> new TopicPartition("a", -1));
    }

    // An invalid data directory is rejected with an error that names it.
    @Test
    void shouldRejectAFileAsDirectory() throws IOException {
        final Path file = directory.resolve("file");
        Files.writeString(file, "x");
        final StorageException error =
                assertThrows(StorageException.class, () -> LogStore.open(file, LogStoreConfig.defaults()));
        assertTrue(String.valueOf(error.getMessage()).contains(file.toString()), error.getMessage());
    }

    // A checkpoint that failed may be on the disk: a truncation lowers what that says, too.
    @Test
    void shouldLowerAHighWatermarkWhoseCheckpointFailed() {
        final FaultyFileSystem disk = new FaultyFileSystem();
        try (LogStore store = open(disk)) {
            final Log log = store.openLog(
                    ORDERS, TOPIC, Unflushed.builder().segmentBytes(1 << 20).build());
            for (int i = 0; i < 10; i++) {
                log.append(new byte[10]);
            }
            store.replicas().checkpointHighWatermarks(() -> Map.of(ORDERS, 2L));
            // On Windows, the second fsync is that of the directory.
            disk.failNth(
                    disk.isWindows() ? Call.FORCE : Call.SYNC_DIRECTORY,
                    disk.isWindows() ? 2 : 1,
                    new IOException("injected"));
            assertThrows(
                    StorageException.class, () -> store.replicas().checkpointHighWatermarks(() -> Map.of(ORDERS, 9L)));
            log.truncateTo(5);
        }
        try (LogStore store = open()) {
            assertEquals(5, store.replicas().checkpointedHighWatermark(ORDERS));
        }
    }
}
