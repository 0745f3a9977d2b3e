package io.tidemark.client.internal.producer;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The buffer memory that a topic's incomplete batches hold, and that each may hold. It changes per batch, not per
 * record. Thread-safe.
 */
final class TopicBacklog {
    /** Fewer partitions fill their batches without long turns, and a few stalled ones say nothing about the sender. */
    private static final int BUSY_MIN = 4;

    private static final long BYTES_MIN = 1 << 20;

    /** The lower threshold for many topics that fill the buffer together. */
    private static final long BYTES_MIN_IN_LOW_POOL = 16 << 10;

    /** Below this, partitions differ by a batch or two, which does not justify uneven shares. */
    private static final long LAGGING_BYTES_MIN = 128 << 10;

    private final BatchPool pool;
    private final long bytesMin;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicInteger busy = new AtomicInteger();

    /** The size to which the topic's settings limit a batch. */
    volatile int batchBytesMax = Integer.MAX_VALUE;

    TopicBacklog(BatchPool pool) {
        this.pool = pool;
        this.bytesMin = Math.min(BYTES_MIN, pool.sizes().bufferBytes() / 4);
    }

    /** Reports a change of the memory that one partition holds. */
    void onChange(long beforeBytes, long afterBytes) {
        bytes.addAndGet(afterBytes - beforeBytes);
        if (beforeBytes == 0 || afterBytes == 0) {
            busy.addAndGet(beforeBytes == 0 ? 1 : -1);
        }
    }

    /** Returns the number of partitions with incomplete batches. */
    int busyPartitions() {
        return busy.get();
    }

    /** Whether records arrive faster than one request for each could store them. */
    boolean needsLongTurns() {
        return busy.get() >= BUSY_MIN
                && bytes.get() >= (pool.isLow() ? Math.min(bytesMin, BYTES_MIN_IN_LOW_POOL) : bytesMin);
    }

    /** Whether memory is short, and a partition holds more than one and a half times the average of so many. */
    boolean isLagging(PartitionQueue queue, int partitions) {
        final long total = bytes.get();
        return total >= LAGGING_BYTES_MIN && pool.isLow() && 2 * queue.heldBytes() * partitions > 3 * total;
    }
}
