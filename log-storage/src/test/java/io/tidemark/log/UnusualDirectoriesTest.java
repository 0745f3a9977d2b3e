package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.testing.MemoryDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests directories that this version never writes, and ambiguous names. */
class UnusualDirectoriesTest {
    private static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(4096).batchBytesMax(1024).build();
    private static final String FIRST = "00000000000000000000";
    /** How often readers race for the indexes of a log that was just opened; jcstress does it more often. */
    private static final int ROUNDS = Integer.getInteger("tidemark.index.rounds", 50);

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private static byte[] bytes(MutableDirectBuffer batch) {
        final byte[] bytes = new byte[batch.capacity()];
        batch.getBytes(0, bytes);
        return bytes;
    }

    // ST-02: an imported segment has an offset too large for an index entry. Both records are found, and retention
    // continues in the other 49 logs.
    @Test
    @Tag("slow")
    void shouldOpenASegmentWhoseOffsetsAreTooFarFromItsBase() throws IOException {
        final long far = (1L << 31) + 5;
        final int strange = 25;
        final UUID topic = new UUID(2, 2);
        final LogStoreConfig steady =
                LogStoreConfig.builder().retentionInterval(Duration.ZERO).build();
        try (LogStore store = LogStore.open(directory, steady)) {
            for (int i = 0; i < 50; i++) {
                final Log log = store.openLog(new TopicPartition("orders", i), topic, SMALL);
                for (int j = 0; j < 30 && i != strange; j++) {
                    TestBatches.append(log, 1, "w".repeat(300));
                }
            }
        }
        final Path log = directory.resolve("orders-" + strange);
        final ByteArrayOutputStream content = new ByteArrayOutputStream();
        content.writeBytes(bytes(TestBatches.replicated(0, 1, "near")));
        content.writeBytes(bytes(TestBatches.replicated(far, 1, "far")));

        Files.write(log.resolve(FIRST + ".log"), content.toByteArray());
        Files.createFile(log.resolve("tidemark.gaps"));
        for (final String suffix : List.of(".index", ".timeindex", ".summary")) {
            Files.deleteIfExists(log.resolve(FIRST + suffix));
        }
        Files.delete(directory.resolve("tidemark.clean-stop"));
        for (int start = 0; start < 2; start++) {
            try (LogStore store = LogStore.open(directory, steady)) {
                final List<Log> logs = new ArrayList<>();
                for (int i = 0; i < 50; i++) {
                    logs.add(store.openLog(new TopicPartition("orders", i), topic, SMALL));
                    store.changeRetention(new TopicPartition("orders", i), LogConfig.FOREVER, start == 0 ? 4096 : 1);
                }
                final Log opened = logs.remove(strange);
                assertEquals(List.of("0@1=near", far + "@1=far"), TestBatches.records(opened, 0));
                assertEquals(List.of(far + "@1=far"), TestBatches.records(opened, far));
                assertEquals(far + 1, opened.logEndOffset());
                final long before = logs.get(48).logStartOffset();
                store.maintain();
                assertFalse(opened.isFailed());
                for (final Log other : logs) {
                    assertTrue(other.logStartOffset() > before, other::toString);
                }
                if (start == 1) {
                    assertEquals(far, opened.deleteRecordsBefore(far));
                    store.maintain();
                    assertEquals(List.of(far + "@1=far"), TestBatches.records(opened, far));
                }
            }
        }
    }

    // A file that was truncated externally before the first append is not padded with zeros.
    @Test
    void shouldNotAppendBehindBytesThatAreGone() throws IOException {
        try (Log log = Log.openSingleWriter(directory, SMALL)) {
            TestBatches.append(log, 0, "a");
            TestBatches.append(log, 0, "b");
        }
        final Path file = directory.resolve("log-0").resolve(FIRST + ".log");
        final byte[] whole = Files.readAllBytes(file);
        try (Log log = Log.openSingleWriter(directory, SMALL)) {
            Files.write(file, Arrays.copyOf(whole, whole.length - 1));
            final StorageException rejected =
                    assertThrows(CorruptLogException.class, () -> TestBatches.append(log, 0, "c"));
            assertTrue(String.valueOf(rejected.getCause()).contains("file=" + file), () -> "" + rejected.getCause());
            assertTrue(log.isFailed());
            assertEquals(whole.length - 1, Files.size(file));
        }
    }

    // ST-14: readers race to load indexes and mappings during appends.
    @Test
    @Tag("slow")
    void shouldLoadIndexesOnceForRacingReaders() throws Exception {
        try (Log log = Log.openSingleWriter(directory, SMALL)) {
            for (int i = 0; i < 60; i++) {
                TestBatches.append(log, 0, "value-" + i + "-" + "w".repeat(300));
            }
        }
        final int readers = 16;
        final int appends = 12;
        final ExecutorService threads = Executors.newFixedThreadPool(readers + 1);
        try {
            for (int round = 0; round < ROUNDS; round++) {
                try (Log log = Log.openSingleWriter(directory, SMALL)) {
                    final CyclicBarrier barrier = new CyclicBarrier(readers + 1);
                    final List<Future<Integer>> found = new ArrayList<>();
                    for (int i = 0; i < readers; i++) {
                        found.add(threads.submit(() -> {
                            barrier.await(DEADLINE.toSeconds(), TimeUnit.SECONDS);
                            return TestBatches.records(log, 0).size();
                        }));
                    }
                    final Future<Long> appended = threads.submit(() -> {
                        barrier.await(DEADLINE.toSeconds(), TimeUnit.SECONDS);
                        for (int i = 0; i < appends; i++) {
                            TestBatches.append(log, 0, "more-" + i + "-" + "w".repeat(300));
                        }
                        log.releaseOwnership();
                        return log.logEndOffset();
                    });
                    for (final Future<Integer> each : found) {
                        final int count = each.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
                        assertTrue(count >= 60 && count <= 60 + appends, "count=" + count);
                    }
                    assertEquals(60 + appends, appended.get(DEADLINE.toSeconds(), TimeUnit.SECONDS));
                    for (long offset = 0; offset < 60 + appends; offset++) {
                        assertEquals(offset, log.read(offset, 1).get(0).offset());
                    }
                    assertEquals(60, log.truncateTo(60));
                }
            }
        } finally {
            threads.shutdownNow();
        }
    }

    // ST-28: ambiguous directory names are parsed correctly.
    @Test
    void shouldFindLogsOfConfusingNamesAgain() {
        final List<TopicPartition> partitions = new ArrayList<>();
        for (final String topic : List.of("a.b", "a_b", "a-1", "x--2", "a-1.deadbeef-delete", "t".repeat(249))) {
            partitions.add(new TopicPartition(topic, 0));
            partitions.add(new TopicPartition(topic, 12));
        }
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            for (int i = 0; i < partitions.size(); i++) {
                TestBatches.append(store.openLog(partitions.get(i), new UUID(1, i), SMALL), 0, "log " + i);
            }
        }
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            assertEquals(partitions.size(), store.existing().size());
            assertTrue(
                    store.existing().containsAll(partitions),
                    () -> store.existing().toString());
            for (int i = 0; i < partitions.size(); i++) {
                assertEquals(new UUID(1, i), store.topicIdOf(partitions.get(i)).orElseThrow());
                final Log log = store.openLog(partitions.get(i), new UUID(1, i), SMALL);
                assertEquals(List.of("0@0=log " + i), TestBatches.records(log, 0));
            }
        }
    }

    // F23: on a case-insensitive file system, a topic neither uses nor quarantines another topic's directory.
    @Test
    void shouldRejectANameThatTheFileSystemTakesForAnother() {
        final FileSystem ignoringCase = new ForwardingFileSystem(new SystemFileSystem()) {
            @Override
            protected Path translate(Path path) {
                return assertDoesNotThrow(() -> existing(path));
            }
        };
        try (LogStore store = LogStore.open(
                directory,
                LogStoreConfig.defaults(),
                ignoringCase,
                SystemEpochClock.INSTANCE,
                SystemNanoClock.INSTANCE)) {
            final Log log = store.openLog(new TopicPartition("Orders", 0), new UUID(1, 1), Unflushed.CONFIG);
            TestBatches.append(log, 1, "a");
            final StorageException rejected = assertThrows(
                    StorageException.class,
                    () -> store.openLog(new TopicPartition("orders", 0), new UUID(2, 2), Unflushed.CONFIG));
            assertTrue(String.valueOf(rejected.getMessage()).contains("differs in case only"), rejected.getMessage());
            TestBatches.append(log, 1, "b");
            assertEquals(List.of("0@1=a", "1@1=b"), TestBatches.records(log, 0));
        }
    }

    /** The path as the file system has it. */
    private static Path existing(Path path) throws IOException {
        final Path above = path.getParent();
        final Path parent = above == null ? null : existing(above);
        if (parent == null || !Files.isDirectory(parent)) {
            return path;
        }
        try (Stream<Path> files = Files.list(parent)) {
            return files.filter(file -> file.toString().equalsIgnoreCase(path.toString()))
                    .findFirst()
                    .orElse(path);
        }
    }

    /** The files that are removed. */
    private enum Taken {
        NOTHING,
        LAST_SEGMENT,
        ALL_SEGMENTS,
        ALL_OF_THE_LOG,
        DIRECTORY,
        /** Corrupts both checkpoints and removes nothing. */
        RECOVERY_POINTS;

        boolean includes(Path file) {
            final String name = file.getFileName().toString();
            return switch (this) {
                case NOTHING, RECOVERY_POINTS -> false;
                case LAST_SEGMENT -> name.endsWith(".log") && !Files.exists(next(file));
                case ALL_SEGMENTS -> name.endsWith(".log");
                case ALL_OF_THE_LOG, DIRECTORY -> true;
            };
        }

        /** Returns the segment that follows one of ten records. */
        private static Path next(Path file) {
            final long base = Long.parseLong(file.getFileName().toString().substring(0, 20));
            return file.resolveSibling(String.format("%020d.log", base + 10));
        }
    }

    // ST-29, D-04: if flushed records are missing, the log opens with the rest, but the directory is no longer intact.
    @ParameterizedTest
    @EnumSource
    void shouldNotCountAsIntactWhenFlushedRecordsAreMissing(Taken taken) throws IOException {
        final TopicPartition partition = new TopicPartition("orders", 0);
        final UUID topic = new UUID(4, 4);
        final LogStore killed = LogStore.open(directory, LogStoreConfig.defaults());
        killed.replicas().life().beginIncarnation(5);
        final Log before = killed.openLog(partition, topic, SMALL);
        for (int i = 0; i < 40; i++) {
            TestBatches.append(before, 0, "z".repeat(320));
        }
        before.flush();
        killed.maintain();
        killed.abandon();
        try (Stream<Path> files = Files.list(directory.resolve("orders-0"))) {
            for (final Path file : files.sorted().toList()) {
                if (taken.includes(file)) {
                    Files.delete(file);
                }
            }
        }
        if (taken == Taken.DIRECTORY) {
            Files.delete(directory.resolve("orders-0"));
        }
        if (taken == Taken.RECOVERY_POINTS) {
            for (final String name : List.of("tidemark.recovery-points", "recovery-point-offset-checkpoint")) {
                Files.writeString(directory.resolve(name), "damaged");
            }
        }
        final long left =
                taken == Taken.NOTHING || taken == Taken.RECOVERY_POINTS ? 40 : taken == Taken.LAST_SEGMENT ? 30 : 0;
        final long since = taken == Taken.NOTHING ? 5 : 6;
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            final Log log = store.openLog(partition, topic, SMALL);
            assertEquals(left, log.logEndOffset());
            // A log without files cannot be identified as the same log.
            assertEquals(
                    taken == Taken.ALL_OF_THE_LOG || taken == Taken.DIRECTORY ? 0 : 40 - left,
                    log.recoveryReport().lostOffsets());
            assertEquals(since, store.replicas().life().beginIncarnation(6));
            assertEquals(since, store.replicas().life().storedSince());
        }
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            assertTrue(store.wasCleanlyStopped());
            assertEquals(
                    0, store.openLog(partition, topic, SMALL).recoveryReport().lostOffsets());
            assertEquals(since, store.replicas().life().beginIncarnation(7), "the loss counts once");
        }
    }

    // I-12: a log that was deleted by its store is no loss, wherever the process was killed since.
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void shouldCountAsIntactWhenALogWasDeleted(int cycles) {
        final TopicPartition partition = new TopicPartition("orders", 0);
        final UUID topic = new UUID(4, 4);
        final LogStore killed = LogStore.open(directory, LogStoreConfig.defaults());
        killed.replicas().life().beginIncarnation(5);
        final Log log = killed.openLog(partition, topic, SMALL);
        TestBatches.append(log, 0, "deleted");
        log.flush();
        killed.maintain();
        assertTrue(killed.delete(partition, topic));
        for (int i = 0; i < cycles; i++) {
            killed.maintain();
        }
        assertEquals(cycles == 0 ? 1 : 0, killed.pendingRemovals());
        killed.abandon();
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            assertEquals(5, store.replicas().life().beginIncarnation(6));
        }
    }

    // After a clean shutdown, the log's directory is missing or has no topic id, so opening it cannot be rejected.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotCountAsIntactWhenAClosedLogWasEmptied(boolean isGone) throws IOException {
        final TopicPartition partition = new TopicPartition("orders", 0);
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            store.replicas().life().beginIncarnation(5);
            TestBatches.append(store.openLog(partition, new UUID(4, 4), SMALL), 0, "gone");
        }
        try (Stream<Path> files = Files.list(directory.resolve("orders-0"))) {
            for (final Path file : files.toList()) {
                Files.delete(file);
            }
        }
        if (isGone) {
            Files.delete(directory.resolve("orders-0"));
        }
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            assertEquals(6, store.replicas().life().beginIncarnation(6));
            assertEquals(0, store.openLog(partition, new UUID(4, 4), SMALL).logEndOffset());
        }
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            assertEquals(6, store.replicas().life().beginIncarnation(7));
        }
    }

    // A power failure lost the topic id but not the other files. The broker may never open this log by name again.
    @Test
    void shouldQuarantineAReplicaWithoutATopicId() throws IOException {
        final TopicPartition partition = new TopicPartition("orders", 0);
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            store.replicas().life().bind("cluster", 1);
            TestBatches.append(store.openLog(partition, new UUID(4, 4), SMALL), 0, "a");
        }
        Files.delete(directory.resolve("tidemark.clean-stop"));
        Files.write(directory.resolve("orders-0").resolve("partition.metadata"), new byte[0]);
        Files.createFile(Files.createDirectory(directory.resolve("foreign-0")).resolve("notes"));
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            assertEquals(List.of(new TopicPartition("foreign", 0)), store.existing());
        }
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(
                    1, files.filter(file -> file.toString().endsWith("-stray")).count());
        }
    }

    // ST-29, ST-12: directories without segments, orphaned files and unknown files do not prevent startup.
    @Test
    void shouldStartWithDirectoriesThatACrashLeft() throws IOException {
        final TopicPartition partition = new TopicPartition("orders", 0);
        final UUID topic = new UUID(4, 4);
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            store.replicas().life().bind("cluster", 1);
            TestBatches.append(store.openLog(partition, topic, SMALL), 0, "gone");
        }
        final Path log = directory.resolve("orders-0");
        Files.delete(directory.resolve("tidemark.clean-stop"));
        Files.delete(log.resolve(FIRST + ".log"));
        Files.createFile(log.resolve("stranger"));
        Files.createDirectories(log.resolve("nested").resolve("folder"));
        Files.createDirectory(directory.resolve("empty-0"));
        Files.createFile(Files.createDirectory(directory.resolve("foreign-0")).resolve("notes"));
        Files.createDirectory(directory.resolve("old-0.00112233445566778899aabbccddeeff-delete"));
        Files.createDirectory(directory.resolve("old-0.00112233445566778899aabbccddeeff-future"));
        Files.createFile(directory.resolve("file-0"));
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            final Log opened = store.openLog(partition, topic, SMALL);
            assertEquals(opened.logStartOffset(), opened.logEndOffset());
            assertEquals(1, opened.recoveryReport().lostOffsets());
            assertFalse(Files.exists(log.resolve(FIRST + ".timeindex")) && opened.logEndOffset() > 0);
            TestBatches.append(opened, 0, "again");
            final Log empty = store.openLog(new TopicPartition("empty", 0), topic, SMALL);
            assertEquals(0, empty.logEndOffset());
            store.openLog(new TopicPartition("foreign", 0), topic, SMALL);
        }
        assertTrue(Files.exists(log.resolve("stranger")));
        try (Stream<Path> files = Files.list(directory)) {
            // An empty directory is deleted; one with an unknown file is quarantined.
            final List<Path> strays =
                    files.filter(file -> file.toString().endsWith("-stray")).toList();
            assertEquals(1, strays.size(), strays.toString());
            assertTrue(Files.exists(strays.get(0).resolve("notes")));
        }
    }
}
