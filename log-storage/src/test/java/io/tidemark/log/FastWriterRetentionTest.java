package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.testing.MemoryDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Size limits under a writer that exceeds them many times within one retention interval. */
@Tag("windows")
class FastWriterRetentionTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(5, 5);
    private static final int SEGMENT_BYTES = 4096;
    private static final int LIMIT = 5 * SEGMENT_BYTES;
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(SEGMENT_BYTES)
            .batchBytesMax(SEGMENT_BYTES)
            .build();
    private static final LogConfig RETAINED =
            SMALL.toBuilder().retentionBytes(LIMIT).build();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final TestTime time = new TestTime();

    private LogStore open(long bytesMax) {
        final LogStoreConfig config =
                LogStoreConfig.builder().bytesMax(bytesMax).build();
        return LogStore.open(root, config, new FaultyFileSystem(), time.epochClock(), time.nanoClock());
    }

    /** Writes for 10 s, and returns the largest size that maintenance left. */
    private long write(LogStore store, Log log) {
        long largest = 0;
        for (int i = 0; i < 100; i++) {
            TestBatches.append(log, 1, "x".repeat(900));
            time.pass(Duration.ofMillis(100));
            store.maintain();
            largest = Math.max(largest, log.sizeBytes());
        }
        return largest;
    }

    @Test
    void shouldStayWithinOneSegmentOfRetentionBytes() {
        try (LogStore store = open(LogConfig.UNLIMITED)) {
            final Log log = store.openLog(ORDERS, TOPIC, RETAINED);
            assertTrue(write(store, log) < LIMIT + SEGMENT_BYTES);
            assertTrue(log.sizeBytes() >= LIMIT);
        }
    }

    @Test
    void shouldDeleteAsSoonAsTheHighWatermarkAllows() {
        try (LogStore store = open(LogConfig.UNLIMITED)) {
            final AtomicLong highWatermark = new AtomicLong();
            final Log log = store.openReplica(ORDERS, TOPIC, RETAINED, highWatermark::get);
            write(store, log);
            assertEquals(0, log.logStartOffset());

            highWatermark.set(log.logEndOffset());
            store.maintain();
            assertTrue(log.sizeBytes() < LIMIT + SEGMENT_BYTES);
        }
    }

    @Test
    void shouldStayWithinASixteenthOfTheStoreLimit() {
        try (LogStore store = open(LIMIT)) {
            assertTrue(write(store, store.openLog(ORDERS, TOPIC, SMALL)) <= LIMIT + LIMIT / 16);
        }
    }
}
