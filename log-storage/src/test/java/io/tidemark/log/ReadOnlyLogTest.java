package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("windows")
class ReadOnlyLogTest {
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(4096)
            .batchBytesMax(4096)
            .indexIntervalBytes(256)
            .build();

    @TempDir
    Path root;

    private static List<String> text(List<LogRecord> records) {
        return records.stream()
                .map(each -> each + " " + Arrays.hashCode(each.value()))
                .toList();
    }

    private static void append(Log log, int count) {
        for (int i = 0; i < count; i++) {
            log.append(new byte[100]);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    @Tag("slow")
    void shouldAgreeWithTheWriter(long seed) {
        final Random random = new Random(seed);
        final FileSystem disk = new MemoryFileSystem(4096);
        final LogStore store = LogStore.open(root, LogStoreConfig.defaults(), disk, () -> 0, () -> 0);
        try (Log log = StandaloneLogs.open(store, SMALL, false);
                LogSlice lease = new LogSlice();
                ReadOnlyLog reader = new ReadOnlyLog(disk, root, () -> 0)) {
            for (int step = 0; step < 200; step++) {
                final long offset = random.nextLong(log.logStartOffset(), log.logEndOffset() + 1);
                switch (random.nextInt(30)) {
                    case 0, 1 -> {
                        log.read(offset, 1, Long.MAX_VALUE, lease);
                        log.truncateTo(offset);
                    }
                    case 2 -> log.deleteRecordsBefore(offset);
                    case 3 -> log.truncateFullyAndStartAt(random.nextInt(100));
                    case 4, 5, 6 -> log.maintain();
                    default -> log.append(randomBatch(random));
                }
                final long start = log.logStartOffset();
                final long end = log.logEndOffset();
                final long from = random.nextLong(start, end + 1);
                assertEquals(text(log.read(from, 50)), text(reader.read(from, 50)), "seed=" + seed + ", step=" + step);
                assertEquals(List.of(start, end), List.of(reader.logStartOffset(), reader.logEndOffset()));
                assertThrows(OffsetOutOfRangeException.class, () -> reader.read(start - 1, 1));
                assertThrows(OffsetOutOfRangeException.class, () -> reader.read(end + 1, 1));
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldReadAfterACrashAtEveryStepOfAMerge() {
        final LogConfig config =
                SMALL.toBuilder().cleanupPolicy(CleanupPolicy.COMPACT).build();
        boolean isDone = false;
        boolean hasMerged = false;
        for (int step = 1; !isDone; step++) {
            final FileSystem memory = new MemoryFileSystem(4096);
            final FaultyFileSystem disk = new FaultyFileSystem(memory);
            final Log log = StandaloneLogs.open(
                    LogStore.open(root, LogStoreConfig.defaults(), disk, () -> 0, () -> 0), config, false);
            for (int i = 0; i <= 40; i++) {
                log.append(new byte[] {(byte) (i % 10 == 0 ? i : -1)}, new byte[300]);
                if (i == 35) {
                    log.compact();
                }
            }
            disk.crashAt(step);
            try {
                log.compact();
                isDone = !disk.hasCrashed();
            } catch (final StorageException e) {
                assertTrue(disk.hasCrashed());
            }
            hasMerged |= memory.exists(root.resolve("log-0/00000000000000000000.merge"));
            try (ReadOnlyLog reader = new ReadOnlyLog(memory, root, () -> 0)) {
                for (int from = 0; from <= 40; from += 10) {
                    assertEquals(
                            5 - from / 10,
                            reader.read(from, 100).stream()
                                    .filter(each -> each.offset() % 10 == 0)
                                    .count(),
                            "step=" + step);
                }
            }
        }
        assertTrue(hasMerged);
    }

    private static BatchBuilder randomBatch(Random random) {
        final BatchBuilder batch =
                new BatchBuilder(4096).compression(random.nextBoolean() ? Compression.GZIP : Compression.NONE);
        for (int i = random.nextInt(4); i >= 0; i--) {
            batch.append(random.nextInt(1000), null, new byte[random.nextInt(700)], new RecordHeaders().add("h", null));
        }
        return batch;
    }

    @Test
    void shouldOnlyReadAndReportDeletedRecords() throws InterruptedException {
        final FaultyFileSystem disk = new FaultyFileSystem();
        final AtomicLong clock = new AtomicLong();
        try (Log log = Log.openSingleWriter(root, SMALL);
                ReadOnlyLog reader = new ReadOnlyLog(disk, root, clock::get);
                ReadOnlyTail tail = reader.tail(0)) {
            append(log, 60);
            assertEquals(30, tail.poll(record -> {}, 30, LogConfig.FOREVER));
            log.deleteRecordsBefore(35);
            clock.set(TimeUnit.SECONDS.toNanos(1));
            assertEquals(
                    35,
                    assertThrows(OffsetOutOfRangeException.class, () -> tail.next(Duration.ZERO))
                            .logStartOffset());
        }
        assertEquals(0, disk.writtenBytes());
        assertEquals(0, disk.calls(FaultyFileSystem.Call.MAP));
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 60})
    void shouldReportCorruptionInAnySegment(int records) throws IOException {
        try (Log log = Log.openSingleWriter(root, SMALL)) {
            append(log, records);
        }
        final Path file = root.resolve("log-0/00000000000000000000.log");
        final byte[] bytes = Files.readAllBytes(file);
        bytes[300] ^= 1;
        Files.write(file, bytes);
        try (ReadOnlyLog reader = Log.openReadOnly(root)) {
            assertEquals(1, reader.read(0, 1).size());
            assertThrows(CorruptLogException.class, () -> reader.read(0, 2));
            assertEquals(records - 8, reader.read(8, 100).size());
        }
    }

    @Test
    void shouldRejectAMissingOrReplacedLog() throws IOException {
        final Path data = root.resolve("data");
        assertThrows(StorageException.class, () -> Log.openReadOnly(data));
        assertFalse(Files.exists(data));
        Log.open(data).close();
        try (ReadOnlyLog reader = Log.openReadOnly(data)) {
            Files.move(data, root.resolve("old"));
            Log.open(data).close();
            assertThrows(StorageException.class, () -> reader.read(0, 1));
        }
    }

    @Test
    void shouldStopWaitingOnInterruptAndClose() {
        Log.open(root).close();
        final ReadOnlyLog reader = Log.openReadOnly(root);
        try (ReadOnlyTail tail = reader.tail(0)) {
            Thread.currentThread().interrupt();
            assertThrows(InterruptedException.class, () -> tail.next(LogConfig.FOREVER));
            new Thread(reader::close).start();
            assertThrows(IllegalStateException.class, () -> tail.next(LogConfig.FOREVER));
        }
    }
}
