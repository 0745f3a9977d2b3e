package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log notices that its files were deleted or replaced while it is open. */
class LostFilesTest {
    private static final LogConfig CONFIG =
            Unflushed.builder().segmentBytes(1 << 16).batchBytesMax(1 << 15).build();
    private static final String FIRST = "log-0/00000000000000000000.log";

    private final AtomicLong nowNs = new AtomicLong();
    private FileSystem disk = new SystemFileSystem();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private LogStore openStore(Path data) {
        return LogStore.open(data, LogStoreConfig.defaults(), disk, () -> 0, nowNs::get);
    }

    private Log open(Path data, int records) {
        final Log log = StandaloneLogs.open(openStore(data), CONFIG, false);
        append(log, records);
        log.flush();
        return log;
    }

    private static void append(Log log, int records) {
        for (int i = 0; i < records; i++) {
            log.append(new byte[20_000]);
        }
    }

    private void passInterval() {
        nowNs.addAndGet(LogStoreConfig.defaults().checkpointInterval().toNanos());
    }

    private static void remove(Path path, Path aside, String how) throws IOException {
        Files.move(path, aside);
        if (how.equals("copy") && Files.isDirectory(aside)) {
            Directories.copy(aside, path);
        } else if (how.equals("copy")) {
            Files.copy(aside, path);
        } else if (how.equals("delete") && Files.isDirectory(aside)) {
            Directories.deleteAll(aside);
        } else if (how.equals("delete")) {
            Files.delete(aside);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "log-0", FIRST, ".lock"})
    @Tag("slow")
    void shouldFailAndLeaveTheReplacementUnchanged(String name) throws IOException {
        final List<Consumer<Log>> uses = List.of(
                log -> {
                    passInterval();
                    assertThrows(StorageException.class, log::flush);
                    log.close();
                },
                log -> {
                    passInterval();
                    log.maintain();
                    assertTrue(log.isFailed());
                    log.maintain();
                    assertThrows(StorageException.class, log::close);
                },
                log -> assertThrows(StorageException.class, log::close),
                log -> {
                    assertThrows(StorageException.class, () -> append(log, 4));
                    assertThrows(StorageException.class, log::flush);
                    log.close();
                });
        int number = 0;
        for (final String how : List.of("delete", "rename", "copy")) {
            for (int i = 0; i < 2 * uses.size(); i++) {
                final Path data = root.resolve("data-" + ++number);
                open(data, 1).close();
                // Without an append, the log has no open file.
                final Log log = open(data, i % 2);
                remove(data.resolve(name), root.resolve("aside-" + number), how);
                final Path lost = name.startsWith("log-0") ? data.resolve("log-0") : data;
                final String before = names(lost);
                uses.get(i / 2).accept(log);
                assertTrue(log.isFailed(), how + i);
                assertEquals(before, names(lost), how + i);
            }
        }
    }

    /** Leaves out the sizes of segments, which an open file can still change. */
    private static String names(Path directory) {
        return Directories.describe(directory).replaceAll("\\.log:\\d+", "");
    }

    @Test
    void shouldNoticeADeletedClosedSegment() throws IOException {
        final Log flushed = open(root.resolve("flushed"), 10);
        final Log idle = open(root.resolve("idle"), 10);
        final Log closed = open(root.resolve("closed"), 10);
        for (final String name : List.of("flushed", "idle", "closed")) {
            Files.delete(root.resolve(name).resolve(FIRST));
        }
        passInterval();
        assertThrows(CorruptLogException.class, flushed::flush);
        flushed.close();
        idle.maintain();
        assertTrue(idle.isFailed());
        assertThrows(StorageException.class, idle::close);
        assertThrows(StorageException.class, closed::close);
    }

    /** The segments are from an earlier run or from a roll, and a read has mapped some. */
    @ParameterizedTest
    @ValueSource(strings = {"delete", "copy", "cut", "extend"})
    void shouldFailInMaintenanceForEveryClosedSegment(String how) throws IOException {
        for (int number = 0; number < 6; number++) {
            final Path data = root.resolve("data-" + number);
            open(data, 7).close();
            final Log log = open(data, 3);
            log.maintain();
            if (number >= 3) {
                assertEquals(10, log.read(0, 100).size());
            }
            final Path file = data.resolve("log-0").resolve(LogFile.SEGMENT.nameAt(number % 3 * 3L));
            if (how.equals("cut") || how.equals("extend")) {
                try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
                    open.setLength(open.length() + (how.equals("cut") ? -1 : 1));
                }
            } else {
                remove(file, root.resolve("aside-" + number), how);
            }
            passInterval();
            log.maintain();
            assertTrue(log.isFailed(), file.toString());
            assertThrows(StorageException.class, log::close);
        }
    }

    @Test
    void shouldFailASharedLogWhoseMaintenanceFindsTheLoss() throws Exception {
        final CompletableFuture<StorageException> told = new CompletableFuture<>();
        final LogStoreConfig often = LogStoreConfig.builder()
                .checkpointInterval(Duration.ofMillis(20))
                .build();
        try (LogStore store = LogStore.open(root, often)) {
            final Log other = store.openShared("other", CONFIG);
            final Log log = store.openShared("log", CONFIG);
            append(log, 10);
            log.onFailure(told::complete);
            Files.delete(root.resolve(FIRST));
            assertTrue(told.get(1, TimeUnit.MINUTES).getMessage().contains("log-0"));
            assertThrows(StorageException.class, log::close);
            assertEquals(0, other.append(new byte[1]));
        }
    }

    @Test
    void shouldFailOnlyTheAffectedLogOfALargeStore() throws IOException {
        disk = new MemoryFileSystem(1 << 16);
        try (LogStore store = openStore(root)) {
            final List<Log> logs = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                logs.add(store.openLog(new TopicPartition("orders", i), new UUID(1, 1), CONFIG));
            }
            store.maintain();
            disk.rename(root.resolve("orders-7"), root.resolve("aside"));
            Directories.copy(disk, root.resolve("aside"), root.resolve("orders-7"));
            passInterval();
            store.maintain();
            assertEquals(
                    List.of(logs.get(7)), logs.stream().filter(Log::isFailed).toList());
        }
    }

    @Test
    void shouldNotMistakeItsOwnChangesForALoss() {
        try (Log log = open(root, 10)) {
            final List<Runnable> changes = List.of(
                    () -> log.deleteRecordsBefore(4),
                    () -> log.truncateTo(8),
                    () -> log.truncateFullyAndStartAt(8),
                    () -> append(log, 7));
            for (final Runnable change : changes) {
                change.run();
                passInterval();
                log.maintain();
                assertFalse(log.isFailed());
            }
        }
    }
}
