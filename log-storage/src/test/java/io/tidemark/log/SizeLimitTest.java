package io.tidemark.log;

import static io.tidemark.log.CompactedLog.DATA;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.memory.Buffers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.agrona.concurrent.EpochClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("windows")
class SizeLimitTest {
    private static final int LIMIT = 1 << 20;
    private static final byte[] VALUE = new byte[1000];

    private final CompactedLog table = new CompactedLog();

    private Log openTable() {
        table.storeConfig.bytesMax(LIMIT);
        table.config.segmentBytes(4 * LIMIT).batchBytesMax(LIMIT);
        return table.open(CompactedLog.memory(), DATA);
    }

    private Log open(String topic, LogConfig.Builder config) {
        return table.store.openLog(new TopicPartition(topic, 0), new UUID(3, 4), config.build());
    }

    private Log openOrders() {
        return open("orders", Unflushed.builder().segmentBytes(1 << 16).batchBytesMax(1 << 16));
    }

    private static void append(Log log, int records, int keys, byte[] value) {
        for (int i = 0; i < records; i++) {
            log.append(("key" + i % keys).getBytes(StandardCharsets.UTF_8), value);
        }
    }

    private static void fill(Log log) {
        assertThrows(SizeLimitException.class, () -> append(log, 2000, 1, VALUE));
    }

    private void maintainForAWhile() {
        for (int i = 0; i < 20; i++) {
            table.time.pass(Duration.ofSeconds(1));
            table.maintain();
        }
    }

    @Test
    void shouldCompactTheActiveSegmentInsteadOfDeleting() {
        final Log prices = openTable();
        final Log orders = openOrders();
        append(orders, 300, 1, VALUE);
        for (int round = 0; round < 3; round++) {
            append(prices, 1500, 10, VALUE);
            table.maintain();
        }
        maintainForAWhile();
        assertEquals(0, orders.logStartOffset());
        assertTrue(table.store.sizeBytes() <= LIMIT);
    }

    @Test
    void shouldCompactValuesThatAFewTombstonesSupersede() {
        final Log prices = openTable();
        append(prices, 800, 800, VALUE);
        prices.compact();
        append(prices, 800, 800, null);
        final Log orders = openOrders();
        append(orders, 500, 1, VALUE);
        maintainForAWhile();
        assertEquals(0, orders.logStartOffset());
        assertTrue(table.store.sizeBytes() <= LIMIT);
    }

    @Test
    void shouldAnnounceADeletionThatCompactionCannotAvoid() {
        append(openTable(), 700, 700, VALUE);
        final Log orders = openOrders();
        append(orders, 700, 1, VALUE);
        try (Warnings warnings = new Warnings()) {
            maintainForAWhile();
            assertEquals(1, warnings.count("data.bytes.max=" + LIMIT, "orders-0[0, " + orders.logStartOffset() + ")"));
        }
        assertTrue(table.store.sizeBytes() <= LIMIT);
    }

    @Test
    void shouldCheckAgainWhenALogGrewByWhatItLost() {
        table.storeConfig.retentionInterval(Duration.ofMinutes(5));
        openTable();
        final Log orders = openOrders();
        append(orders, 3000, 1, VALUE);
        table.time.pass(Duration.ofSeconds(1));
        while (orders.logStartOffset() == 0) {
            table.store.maintain();
        }
        append(orders, 1900, 1, VALUE);
        maintainForAWhile();
        assertTrue(table.store.sizeBytes() <= LIMIT, "sizeBytes=" + table.store.sizeBytes());
    }

    private static LogConfig.Builder unlimited() {
        return Unflushed.builder().retentionAge(LogConfig.FOREVER).segmentBytes(4 * LIMIT);
    }

    private void flood(Log log) {
        for (int round = 0; round < 30; round++) {
            append(log, 100, 1, VALUE);
            table.time.pass(Duration.ofSeconds(1));
            table.maintain();
        }
        maintainForAWhile();
    }

    @Test
    void shouldTakeOnlyFromLimitedRetentionWhileTheRestFits() {
        openTable();
        final Log ledger = open("ledger", unlimited());
        append(ledger, 800, 1, VALUE);

        flood(open("clicks", unlimited().retentionAge(Duration.ofDays(7))));

        assertEquals(0, ledger.logStartOffset());
        assertTrue(table.store.sizeBytes() <= LIMIT);
    }

    @Test
    void shouldSpareALogWithChosenUnlimitedRetentionFromTheFloodOfADefaultOne() {
        openTable();
        final Log ledger = open("ledger", unlimited());
        append(ledger, 800, 1, VALUE);

        flood(openOrders());

        assertEquals(0, ledger.logStartOffset());
        assertTrue(table.store.sizeBytes() <= LIMIT);
    }

    // The audit log's segments are younger than the oldest ones of the flood, and the oldest go first.
    @Test
    void shouldRankADefaultLogWithThoseThatHaveAnAge() {
        openTable();
        final Log orders = openOrders();
        append(orders, 800, 1, VALUE);
        maintainForAWhile();
        final Log audit = open(
                "audit",
                Unflushed.builder()
                        .retentionAge(Duration.ofDays(365))
                        .segmentBytes(4096)
                        .batchBytesMax(4096));
        append(audit, 50, 1, VALUE);

        append(orders, 500, 1, VALUE);
        maintainForAWhile();

        assertEquals(0, audit.logStartOffset());
        assertTrue(orders.logStartOffset() > 0 && table.store.sizeBytes() <= LIMIT);
    }

    @Test
    void shouldTakeFromTheLargestUnlimitedTopic() {
        openTable();
        final Log ledger = open("ledger", unlimited());
        append(ledger, 400, 1, VALUE);
        final Log clicks = open("clicks", unlimited());

        flood(clicks);

        assertEquals(0, ledger.logStartOffset());
        assertTrue(clicks.sizeBytes() > LIMIT / 3 && table.store.sizeBytes() <= LIMIT);
    }

    @Test
    void shouldKeepAnUnlimitedTopicsShareFromLogsThatDeleteNothing() {
        final Log prices = openTable();
        final Log ledger = open("ledger", unlimited());
        append(ledger, 400, 1, VALUE);

        fill(open("events", unlimited().cleanupPolicy(CleanupPolicy.NONE)));
        assertTrue(table.store.sizeBytes() <= LIMIT);
        append(prices, 1500, 1500, VALUE);
        maintainForAWhile();

        assertEquals(0, ledger.logStartOffset());
    }

    @Test
    void shouldRejectAppendsUntilRecordsAreDeleted() {
        openTable();
        final Log events = open(
                "events",
                Unflushed.builder()
                        .segmentBytes(4 * LIMIT)
                        .cleanupPolicy(CleanupPolicy.NONE)
                        .retentionBytes(0));
        fill(events);
        assertTrue(events.sizeBytes() <= LIMIT && events.sizeBytes() > LIMIT - 2 * VALUE.length);
        table.time.pass(Duration.ofDays(30));
        maintainForAWhile();
        assertEquals(events.logEndOffset(), events.read(0, 2000).size());
        fill(events);

        events.deleteRecordsBefore(events.logEndOffset() / 2);
        append(events, 300, 1, VALUE);
    }

    @Test
    void shouldCompactToMakeRoomForARejectedAppend() {
        append(openTable(), 900, 1, VALUE);
        final Log events = open("events", queue());
        fill(events);
        maintainForAWhile();
        append(events, 700, 1, VALUE);
    }

    @Test
    void shouldKeepCountingABatchThatIsBeingAppended() {
        final AtomicReference<Runnable> duringAppend = new AtomicReference<>();
        final EpochClock clock = () -> {
            final Runnable action = duringAppend.getAndSet(null);
            if (action != null) {
                action.run();
            }
            return 0;
        };
        table.store =
                LogStore.open(DATA, table.storeConfig.bytesMax(LIMIT).build(), CompactedLog.memory(), clock, () -> 0);
        final Log first = open("first", queue().timestampType(TimestampType.APPEND_TIME));
        final AtomicReference<Log> second = new AtomicReference<>();
        first.append(VALUE);
        // Opening a log makes the store count again.
        duringAppend.set(() -> {
            second.set(open("second", queue()));
            second.get().append(VALUE);
        });
        // The batch has its own timestamp, so the clock is first read after its admission.
        final BatchBuilder batch = new BatchBuilder(LIMIT);
        batch.append(0, null, new byte[LIMIT / 4]);
        first.append(batch);
        assertFillsExactly(first, second.get());
    }

    private static LogConfig.Builder queue() {
        return Unflushed.builder().segmentBytes(4 * LIMIT).cleanupPolicy(CleanupPolicy.NONE);
    }

    private static void assertFillsExactly(Log first, Log second) {
        fill(second);
        final long bytes = first.sizeBytes() + second.sizeBytes();
        assertTrue(bytes <= LIMIT && bytes > LIMIT - 2 * VALUE.length, "bytes=" + bytes);
    }

    @Test
    void shouldStoreWhatALeaderAccepted() {
        openTable();
        final Log leader = open("leader", queue());
        final Log follower = open("follower", queue());
        fill(leader);
        leader.forEachBatch(0, 5, batch -> {
            final byte[] copy = new byte[batch.sizeInBytes()];
            batch.buffer().getBytes(batch.index(), copy);
            follower.replica().appendReplicated(Buffers.wrap(copy), 0, copy.length, 0);
        });
        assertEquals(5, follower.logEndOffset());
    }
}
