package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.tidemark.log.io.SystemFileSystem;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Appends, scans and idle maintenance cycles do not allocate. */
@Tag("c2")
@Tag("slow")
class AllocationTest {
    private static final int OPERATIONS = 40_000;
    private static final int ROLLS = 20;
    /** The allowance for the JVM's own allocations, over all operations. */
    private static final long NOISE_BYTES = 32 << 10;
    /** A segment allocates about 48 KB from creation to deletion, regardless of its size. */
    private static final long ROLL_BYTES = 60 << 10;

    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    @TempDir
    Path directory;

    private long allocated() {
        return threads.getThreadAllocatedBytes(Thread.currentThread().getId());
    }

    private static BatchBuilder batch() {
        final BatchBuilder builder = new BatchBuilder(1000);
        builder.append(5, new byte[10], new byte[100], new RecordHeaders().add("header", new byte[8]));
        builder.build(-1, (short) -1, -1);
        return builder;
    }

    private static BatchBuilder largeBatch() {
        final BatchBuilder builder = new BatchBuilder(10_000);
        builder.append(5, null, new byte[9000]);
        builder.build(-1, (short) -1, -1);
        return builder;
    }

    // Excludes index entries, which need memory while the log grows.
    @Test
    @Tag("both-modes")
    void shouldAppendWithoutGarbage() {
        for (final TimestampType type : TimestampType.values()) {
            final LogConfig config = Unflushed.builder()
                    .segmentBytes(64 << 20)
                    .indexIntervalBytes(Integer.MAX_VALUE)
                    .timestampType(type)
                    .build();
            try (Log log = Log.openSingleWriter(directory.resolve(type.name()), config)) {
                final BatchBuilder batch = batch();
                append(log, batch);
                log.maintain();
                final long before = allocated();
                append(log, batch);
                final long bytes = allocated() - before;
                assertTrue(bytes <= NOISE_BYTES, type + " allocated " + bytes);
            }
        }
    }

    // Batches of several KiB use a write call instead of the mapping.
    @Test
    void shouldAppendLargeBatchesWithoutGarbage() {
        final LogConfig config = Unflushed.builder()
                .segmentBytes(1 << 30)
                .extentBytes(64 << 20)
                .indexIntervalBytes(Integer.MAX_VALUE)
                .build();
        final BatchBuilder large = largeBatch();
        try (Log log = Log.openSingleWriter(directory, config)) {
            for (int i = 0; i < 8000; i++) {
                log.replica().append(large.buffer(), 0, large.length(), 0);
            }
            final long before = allocated();
            for (int i = 0; i < 4000; i++) {
                log.replica().append(large.buffer(), 0, large.length(), 0);
            }
            final long bytes = allocated() - before;
            assertTrue(bytes <= NOISE_BYTES, "allocated " + bytes);
        }
    }

    private static void append(Log log, BatchBuilder batch) {
        for (int i = 0; i < OPERATIONS; i++) {
            log.replica().append(batch.buffer(), 0, batch.length(), 0);
        }
    }

    // Every batch is indexed, and index memory is reused as segments are deleted. Only rolls allocate: segment objects,
    // the first index pages and file names. A maintenance buffer would exceed the limit.
    @Test
    void shouldAppendWithoutGarbageOnceTheLogHasItsSize() {
        final LogStoreConfig settings =
                LogStoreConfig.builder().retentionInterval(Duration.ZERO).build();
        final LogConfig config = Unflushed.builder()
                .segmentBytes(1 << 20)
                .indexIntervalBytes(1)
                .retentionBytes(4 << 20)
                .build();
        try (LogStore store = LogStore.open(directory, settings)) {
            final Log log = store.openLog(new TopicPartition("orders", 0), new UUID(1, 1), config);
            final BatchBuilder batch = batch();
            appendMaintained(store, log, batch);
            final long start = log.logStartOffset();
            assertTrue(start > 0);
            final long before = allocated();
            final long bytes = appendMaintained(store, log, batch);
            final long maintenance = allocated() - before - bytes;
            final long rolls = (log.logStartOffset() - start) * batch.length() / config.segmentBytes();
            assertTrue(rolls >= 1 && bytes <= 8 * NOISE_BYTES, "allocated " + bytes);
            assertTrue(maintenance <= rolls * 3 * NOISE_BYTES, rolls + " rolls allocated " + maintenance);
        }
    }

    /** Returns the bytes allocated by appends, excluding maintenance. */
    private long appendMaintained(LogStore store, Log log, BatchBuilder batch) {
        long bytes = 0;
        for (int i = 0; i < 2 * OPERATIONS; i++) {
            if (i % 1000 == 0) {
                store.maintain();
            }
            final long before = allocated();
            log.replica().append(batch.buffer(), 0, batch.length(), 0);
            bytes += allocated() - before;
        }
        return bytes;
    }

    // Names of files, file handles, mappings and small lists; the pages of indexes are used again.
    @Test
    void shouldRollWithLittleGarbage() {
        final LogStoreConfig settings =
                LogStoreConfig.builder().retentionInterval(Duration.ZERO).build();
        final LogConfig config = Unflushed.builder()
                .segmentBytes(1 << 20)
                .retentionBytes(1 << 20)
                .build();
        try (LogStore store = LogStore.open(directory, settings)) {
            final Log log = store.openLog(new TopicPartition("orders", 0), new UUID(1, 1), config);
            final BatchBuilder large = largeBatch();
            roll(store, log, large);
            final long before = allocated();
            roll(store, log, large);
            final long bytes = (allocated() - before) / ROLLS;
            assertTrue(bytes <= ROLL_BYTES, "a roll allocated " + bytes);
        }
    }

    /** Appends until enough segments have been deleted. */
    private static void roll(LogStore store, Log log, BatchBuilder batch) {
        int rolls = 0;
        while (rolls < ROLLS) {
            final long start = log.logStartOffset();
            log.replica().append(batch.buffer(), 0, batch.length(), 0);
            store.maintain();
            rolls += log.logStartOffset() > start ? 1 : 0;
        }
    }

    // The cycle checks retention, recovery points and closed segments, but finds no work.
    @Test
    @DisabledIfSystemProperty(named = "tidemark.coverage", matches = "true", disabledReason = "needs escape analysis")
    void shouldMaintainAnIdleStoreWithoutGarbage() {
        final LogStoreConfig settings = LogStoreConfig.builder()
                .retentionInterval(Duration.ZERO)
                .checkpointInterval(Duration.ZERO)
                .build();
        final LogConfig config = Unflushed.builder().segmentBytes(1 << 20).build();
        // The clock does not advance, because the periodic check of the files allocates their names and attributes.
        try (LogStore store = LogStore.open(directory, settings, new SystemFileSystem(), () -> 0, () -> 0)) {
            for (int i = 0; i < 5; i++) {
                final Log log = store.openLog(new TopicPartition("orders", i), new UUID(1, 1), config);
                append(log, batch());
                log.deleteRecordsBefore(log.logEndOffset() / 2);
            }
            maintainIdle(store);
            final long before = allocated();
            maintainIdle(store);
            final long bytes = allocated() - before;
            assertTrue(bytes <= NOISE_BYTES, "allocated " + bytes);
        }
    }

    private static void maintainIdle(LogStore store) {
        int idle = 0;
        while (idle < OPERATIONS) {
            idle += store.maintain() == 0 ? 1 : 0;
        }
    }

    // Slices, views, checksums, records and headers.
    @Test
    @Tag("both-modes")
    void shouldScanWithoutGarbage() {
        try (Log log = Log.openSingleWriter(directory, Unflushed.CONFIG)) {
            append(log, batch());
            final LogSlice slice = new LogSlice();
            final RecordBatch view = new RecordBatch();
            scan(log, slice, view);
            final long before = allocated();
            final long headers = scan(log, slice, view);
            final long bytes = allocated() - before;
            slice.close();
            assertEquals(OPERATIONS, headers);
            assertTrue(bytes <= NOISE_BYTES, "allocated " + bytes);
        }
    }

    @Test
    @Tag("both-modes")
    void shouldMoveACursorWithoutGarbage() {
        try (Log log = Log.openSingleWriter(directory, Unflushed.CONFIG);
                LogTail checked = log.tail(0);
                LogTail inPlace = log.tail(0).inPlace()) {
            append(log, batch());
            assertEquals(2 * OPERATIONS, scan(checked) + scan(inPlace));
            final long before = allocated();
            final long records = scan(checked) + scan(inPlace);
            final long bytes = allocated() - before;
            assertEquals(2 * OPERATIONS, records);
            assertTrue(bytes <= NOISE_BYTES, "allocated " + bytes);
        }
    }

    private static long scan(LogTail tail) {
        long records = 0;
        for (tail.seek(0); tail.advance(); ) {
            records++;
        }
        return records;
    }

    private static long scan(Log log, LogSlice slice, RecordBatch view) {
        long headers = 0;
        long next = 0;
        while (log.read(next, 64 << 10, Long.MAX_VALUE, slice)) {
            int at = slice.index();
            final int end = at + slice.length();
            while (at < end) {
                view.wrap(slice.buffer(), at, end - at);
                view.ensureValid();
                final RecordCursor records = view.records();
                while (records.next()) {
                    final HeaderCursor cursor = records.headers();
                    while (cursor.next()) {
                        headers += cursor.valueLength() > 0 ? 1 : 0;
                    }
                }
                at += view.sizeInBytes();
            }
            next = slice.nextOffset();
        }
        return headers;
    }
}
