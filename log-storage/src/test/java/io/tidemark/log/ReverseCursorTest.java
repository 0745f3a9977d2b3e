package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.CountingFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.tail.OpenLogBatches;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("windows")
class ReverseCursorTest {
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(4096)
            .batchBytesMax(4096)
            .indexIntervalBytes(200)
            .build();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    /** Makes a read-only log check its files at every call. */
    private ReadOnlyLog openReadOnly() {
        final AtomicLong nowNs = new AtomicLong();
        return new ReadOnlyLog(new FaultyFileSystem(), root, () -> nowNs.addAndGet(1_000_000_000));
    }

    private static List<LogRecord> drain(ReverseCursor cursor) {
        final List<LogRecord> records = new ArrayList<>();
        for (Optional<LogRecord> record = cursor.previous(); record.isPresent(); record = cursor.previous()) {
            records.add(record.get());
        }
        Collections.reverse(records);
        return records;
    }

    private static List<String> texts(List<LogRecord> records) {
        return records.stream()
                .map(record -> record + " " + Arrays.hashCode(record.value()))
                .toList();
    }

    private static long next(ReverseCursor cursor) {
        return cursor.previous().orElseThrow().offset();
    }

    private static void append(Log log, int count) {
        for (int i = 0; i < count; i++) {
            log.append(new byte[100]);
        }
    }

    private static void appendRandom(Log log, SplittableRandom random) {
        final int kind = random.nextInt(10);
        final BatchBuilder batch =
                new BatchBuilder(4096).transactional(kind < 3).control(kind == 0);
        if (kind == 0) {
            batch.append(1, new byte[] {0, 0, 0, (byte) random.nextInt(2)}, new byte[6]);
        } else {
            batch.compression(random.nextBoolean() ? Compression.GZIP : Compression.NONE);
            for (int i = random.nextInt(random.nextBoolean() ? 2 : 20); i >= 0; i--) {
                final byte[] value = new byte[random.nextInt(100)];
                Arrays.fill(value, (byte) random.nextInt());
                batch.append(i, new byte[] {(byte) random.nextInt(200)}, value);
            }
        }
        final int length = kind < 3 ? batch.build(random.nextInt(3), (short) 0, 0) : batch.build(-1, (short) -1, -1);
        log.replica().append(batch.buffer(), 0, length, 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "compacted", "backup"})
    void shouldNotListTheDirectoryForEachSegment(String kind) {
        final Path data = root.resolve("data");
        final LogConfig config = kind.equals("compacted")
                ? SMALL.toBuilder().cleanupPolicy(CleanupPolicy.COMPACT).build()
                : SMALL;
        try (Log log = Log.openSingleWriter(data, config)) {
            for (int i = 0; i < 120; i++) {
                log.append(new byte[] {(byte) (i % 3 == 0 ? 0 : i)}, new byte[1000]);
            }
            if (kind.equals("compacted")) {
                log.compact();
            }
            log.backup(root.resolve("backup"));
        }
        final CountingFileSystem counted = new CountingFileSystem();
        final Path directory = kind.equals("backup") ? root.resolve(kind) : data;
        try (ReadOnlyLog log = new ReadOnlyLog(counted.fileSystem(), directory, () -> 0)) {
            final ReverseCursor cursor = log.cursorBefore(120);
            final long listings = counted.calls().get("list");
            assertEquals(texts(log.read(0, 120)), texts(drain(cursor)));
            assertTrue(counted.calls().get("list") - listings <= 4, counted.calls()::toString);
        }
    }

    @Test
    @Tag("slow")
    void shouldReturnWhatAForwardReadReturns() {
        final long seed = Long.getLong("tidemark.seed", 45);
        System.out.println("ReverseCursorTest: replay with -Dtidemark.seed=" + seed);
        final SplittableRandom random = new SplittableRandom(seed);
        final LogConfig config = Unflushed.builder()
                .cleanupPolicy(CleanupPolicy.COMPACT)
                .segmentBytes(8192)
                .batchBytesMax(4096)
                .build();
        try (Log log = Log.openSingleWriter(root, config);
                ReadOnlyLog readOnly = Log.openReadOnly(root)) {
            assertEquals(Optional.empty(), log.cursorBefore(0).previous());
            assertEquals(Optional.empty(), readOnly.cursorBefore(0).previous());
            for (int round = 0; round < 8; round++) {
                for (int i = 0; i < 100; i++) {
                    appendRandom(log, random);
                }
                if (round % 2 == 1) {
                    log.compact();
                }
                log.deleteRecordsBefore(log.logStartOffset() + random.nextInt(20));
                final long start = log.logStartOffset();
                final List<LogRecord> all = log.read(start, Integer.MAX_VALUE);
                for (final long from : List.of(log.logEndOffset(), start, random.nextLong(start, log.logEndOffset()))) {
                    final List<String> expected = texts(
                            all.stream().filter(each -> each.offset() < from).toList());
                    assertEquals(expected, texts(drain(log.cursorBefore(from))));
                    assertEquals(expected, texts(drain(readOnly.cursorBefore(from))));
                    final var batches =
                            new OpenLogBatches(log.core().owners(), log.core().reader());
                    assertEquals(expected, texts(drain(new ReverseCursor(batches, from, 300))));
                }
            }
        }
    }

    @Test
    void shouldCrossHugeGaps() {
        final List<Long> offsets = List.of(5L, 2_000_000_000L, 2_000_000_001L, 4_000_000_000L);
        try (Log log = Log.openSingleWriter(root, SMALL)) {
            offsets.forEach(offset -> TestBatches.appendReplicated(log, TestBatches.replicated(offset, 0, "v")));

            assertEquals(offsets, SmallLog.offsets(drain(log.cursorBefore(log.logEndOffset()))));
            assertEquals(5, next(log.cursorBefore(1_999_999_999L)));
        }
    }

    @Test
    void shouldReadLittleMoreThanItReturns() {
        final FaultyFileSystem disk = new FaultyFileSystem();
        try (Log log = Log.openSingleWriter(root, Unflushed.CONFIG)) {
            for (int i = 0; i < 160; i++) {
                log.append(new byte[100_000]);
            }
            append(log, 2000);
        }
        try (ReadOnlyLog log = new ReadOnlyLog(disk, root, () -> 0)) {
            final ReverseCursor cursor = log.cursorBefore(log.logEndOffset());
            for (long offset = 2159; offset >= 159; offset--) {
                assertEquals(offset, next(cursor));
            }
            assertTrue(disk.readBytes() < 16_000_000, () -> "readBytes=" + disk.readBytes());
        }
    }

    @Test
    void shouldThrowOnceForEachLostRange() {
        try (Log log = Log.openSingleWriter(root, SMALL);
                ReadOnlyLog readOnly = openReadOnly()) {
            append(log, 1);
            TestBatches.appendReplicated(log, Buffers.wrap(LostBatch.encode(1, 5, 0)));
            append(log, 1);
            for (final ReverseCursor cursor : List.of(log.cursorBefore(6), readOnly.cursorBefore(6))) {
                assertEquals(5, next(cursor));
                final LostRecordsException lost = assertThrows(LostRecordsException.class, cursor::previous);
                assertEquals(List.of(1L, 5L), List.of(lost.fromOffset(), lost.nextValidOffset()));
                assertEquals(0, next(cursor));
                assertEquals(Optional.empty(), cursor.previous());
            }
        }
    }

    /** The base offset, the length, the last offset and the value. */
    @ParameterizedTest
    @ValueSource(ints = {7, 11, 26, 100})
    @Tag("slow")
    void shouldReturnTheRecordsAfterACorruptBatchAndThenThrow(int field) throws IOException {
        final long batchBytes;
        try (Log log = Log.openSingleWriter(root, SMALL)) {
            append(log, 100);
            batchBytes = log.sizeBytes() / 100;
        }
        try (Stream<Path> files = Files.walk(root);
                RandomAccessFile file = new RandomAccessFile(
                        files.filter(path -> path.endsWith("0".repeat(20) + ".log"))
                                .findAny()
                                .orElseThrow()
                                .toFile(),
                        "rw")) {
            file.seek(10 * batchBytes + field);
            file.write(3);
        }
        try (Log log = Log.openSingleWriter(root, SMALL);
                ReadOnlyLog readOnly = Log.openReadOnly(root)) {
            for (final ReverseCursor cursor : List.of(log.cursorBefore(100), readOnly.cursorBefore(100))) {
                for (long offset = 99; offset > 10; offset--) {
                    assertEquals(offset, next(cursor));
                }
                assertThrows(CorruptLogException.class, cursor::previous);
                assertThrows(CorruptLogException.class, cursor::previous);
            }
        }
    }

    @Test
    void shouldReportRecordsThatWereDeletedBeforeItReachedThem() {
        try (Log log = Log.openSingleWriter(root, SMALL);
                ReadOnlyLog readOnly = openReadOnly()) {
            append(log, 100);
            final List<ReverseCursor> cursors = List.of(log.cursorBefore(100), readOnly.cursorBefore(100));
            cursors.forEach(cursor -> assertEquals(99, next(cursor)));
            log.deleteRecordsBefore(98);

            for (final ReverseCursor cursor : cursors) {
                assertEquals(98, next(cursor));
                assertEquals(
                        98,
                        assertThrows(OffsetOutOfRangeException.class, cursor::previous)
                                .logStartOffset());
            }
            assertThrows(OffsetOutOfRangeException.class, () -> log.cursorBefore(97));
            assertThrows(OffsetOutOfRangeException.class, () -> readOnly.cursorBefore(101));
        }
    }

    @Test
    void shouldReportOnlyATruncationBelowItsPosition() {
        try (Log log = Log.openSingleWriter(root, SMALL);
                ReadOnlyLog readOnly = openReadOnly()) {
            append(log, 100);
            final List<ReverseCursor> cursors = List.of(log.cursorBefore(100), readOnly.cursorBefore(100));
            cursors.forEach(cursor -> assertEquals(99, next(cursor)));
            log.truncateTo(99);
            cursors.forEach(cursor -> assertEquals(98, next(cursor)));
            log.truncateTo(97);
            append(log, 10);

            for (final ReverseCursor cursor : cursors) {
                final var error = assertThrows(OffsetOutOfRangeException.class, cursor::previous);
                assertEquals(OptionalLong.of(97), error.truncationOffset());
            }
        }
    }

    @Test
    void shouldKeepItsOrderWhileTheLogIsCompactedAndEndAtAClose() {
        try (CompactedLog table = new CompactedLog()) {
            final Log log = table.open(CompactedLog.memory(), CompactedLog.DATA);
            table.appendRandom(new SplittableRandom(1), 300, 200);
            final ReverseCursor cursor = log.cursorBefore(log.logEndOffset());
            final long newest = next(cursor);
            log.compact();

            final List<Long> offsets = SmallLog.offsets(drain(cursor));
            assertEquals(offsets.stream().sorted().distinct().toList(), offsets);
            assertTrue(log.read(0, 9999).stream()
                    .allMatch(record -> record.offset() == newest || offsets.contains(record.offset())));

            final ReverseCursor open = log.cursorBefore(log.logEndOffset());
            assertEquals(newest, next(open));
            log.close();
            assertThrows(IllegalStateException.class, open::previous);
        }
    }
}
