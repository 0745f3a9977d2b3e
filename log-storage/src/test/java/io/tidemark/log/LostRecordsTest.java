package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.memory.Buffers;
import io.tidemark.testing.MemoryDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Readers and compaction with the batches that salvage leaves. */
class LostRecordsTest {
    @TempDir(factory = MemoryDisk.class)
    Path root;

    private static void lose(Log log, int count) {
        final byte[] batch = LostBatch.encode(log.logEndOffset(), log.logEndOffset() + count, 0);
        log.replica().appendReplicated(Buffers.wrap(batch), 0, batch.length, 0);
    }

    /** Loses the first, the last and some other offsets. */
    private static void write(Log log) {
        lose(log, 2);
        SmallLog.append(log, 1, "a");
        lose(log, 3);
        SmallLog.append(log, 1, "b");
        lose(log, 1);
    }

    private static String events(BooleanSupplier advance, RecordCursor record) {
        final List<String> events = new ArrayList<>();
        boolean hasMore = true;
        while (hasMore && events.size() < 20) {
            try {
                hasMore = advance.getAsBoolean();
                events.add(hasMore ? Long.toString(record.offset()) : "end");
            } catch (final LostRecordsException e) {
                events.add(e.fromOffset() + "-" + e.nextValidOffset());
            }
        }
        return String.join(" ", events);
    }

    private static String events(LogTail opened) {
        try (LogTail tail = opened) {
            return events(tail::advance, tail.record());
        }
    }

    @Test
    void shouldThrowOnceForEachRangeAndSkipItInLists() throws InterruptedException {
        try (Log log = Log.open(root)) {
            write(log);
        }
        try (Log log = Log.open(root);
                ReadOnlyLog readOnly = Log.openReadOnly(root);
                ReadOnlyTail readOnlyTail = readOnly.tail(0);
                LogTail tail = log.tail(2)) {
            assertEquals("0-2 2 3-6 6 7-8 end", events(log.tail(0)));
            assertEquals("4-6 6 7-8 end", events(log.tail(4).inPlace()));
            assertEquals("0-2 2 3-6 6 7-8 end", events(readOnlyTail::advance, readOnlyTail.record()));
            assertEquals(List.of(2L, 6L), SmallLog.offsets(log.read(0, 10)));
            assertEquals(List.of(2L, 6L), SmallLog.offsets(readOnly.read(0, 10)));
            assertThrows(LostRecordsException.class, () -> tail.poll(record -> {}, 10, Duration.ZERO));
            assertEquals(6, tail.position());
            assertEquals(6, tail.next(Duration.ZERO).orElseThrow().offset());
            assertEquals(2, log.offsetForTimestamp(0));
            assertEquals(6, log.offsetForTimestamp(3));
            assertEquals(Log.NO_OFFSET, log.offsetForTimestamp(7));
            assertEquals(6, log.offsetOfMaxTimestamp(8));
        }
    }

    @Test
    void shouldKeepTheRangesAsLongAsTombstones() {
        try (CompactedLog table = new CompactedLog()) {
            final Log log = table.open(new SystemFileSystem(), root);
            write(log);
            log.compact();
            lose(log, 2);
            assertEquals(10, log.compact());
            table.maintain();
            assertEquals("0-2 2 3-6 6 7-8 8-10 end", events(log.tail(0)));
            table.time.pass(table.config.build().tombstoneRetention().plusSeconds(2));
            table.maintain();
            assertEquals("2 6 end", events(log.tail(0)));
        }
    }

    @Test
    void shouldSearchReplayAndExpireASegmentWithoutRecords() {
        try (CompactedLog table = new CompactedLog()) {
            table.config.cleanupPolicy(CleanupPolicy.COMPACT_AND_DELETE).retentionAge(Duration.ofHours(1));
            lose(table.open(new SystemFileSystem(), root), 5);
            table.log.compact();
            table.log.replica().producers().scheduleSnapshot(5, producers -> {});
            table.store.close();
            final Log log = table.open(new SystemFileSystem(), root);
            assertEquals(5, log.replica().producers().replay((ProducerBatches)
                    (id, epoch, sequence, base, next, time) -> {}));
            assertEquals(5, log.replica().endOffsetForEpoch(0).endOffset());
            assertEquals(Log.NO_OFFSET, log.offsetForTimestamp(0));
            assertEquals(Log.NO_OFFSET, log.offsetOfMaxTimestamp(5));
            table.maintain();
            assertEquals(0, log.logStartOffset());
            table.time.pass(Duration.ofHours(2));
            table.maintain();
            assertEquals(5, log.logStartOffset());
        }
    }
}
