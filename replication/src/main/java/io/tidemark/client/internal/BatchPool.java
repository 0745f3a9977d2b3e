package io.tidemark.client.internal;

import io.tidemark.log.BatchBuilder;
import io.tidemark.metrics.internal.Counter;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * A producer's bounded pool of batches. A partition with a backlog gets grown batches, which put more bytes in flight
 * and cost the brokers less per byte. A larger record gets a batch of its own, which is not reused. Both count as
 * several batches. Thread-safe.
 *
 * <p>The lock lets application threads wait for memory in arrival order. It is taken once per batch, not per record.
 */
final class BatchPool {
    private static final int GROWTH = 4;

    /** In a smaller pool, grown batches would leave too little memory for other partitions. */
    private static final int GROWTH_BATCHES_MIN = 128;

    private final int batchBytes;
    private final int grownBytes;
    private final BatchBuilder codec;
    private final int batchesMax;
    private final ReentrantLock lock = new ReentrantLock(true);
    private final Condition returned = lock.newCondition();
    private final ArrayDeque<ProducerBatch> free = new ArrayDeque<>();
    private final ArrayDeque<ProducerBatch> freeGrown = new ArrayDeque<>();
    private final BatchLimit limit;
    private final Counter inUse = new Counter();

    /** A thread that waits for a large batch. It goes first, because smaller requests could starve it. */
    private @Nullable Thread reservedFor;

    private final AtomicInteger waiters = new AtomicInteger();
    private boolean closed;

    BatchPool(int batchBytes, long bufferBytes, boolean mayGrow, BatchBuilder codec, BatchLimit limit) {
        this.limit = limit;
        this.batchBytes = Math.max(1, batchBytes);
        this.codec = codec;
        this.batchesMax = (int) Math.min(Integer.MAX_VALUE, Math.max(1, bufferBytes / this.batchBytes));
        this.grownBytes = this.batchBytes * (mayGrow && batchesMax >= GROWTH_BATCHES_MIN ? GROWTH : 1);
    }

    /** Returns the size to which a batch that starts with this record should be filled. */
    int fillBytes(int contentBytes, int segmentBytes, boolean hasBacklog) {
        final int bytesMax = Math.min(segmentBytes, limit.bytes());
        final boolean grows = hasBacklog && contentBytes < batchBytes && limit.isKnown() && grownBytes <= bytesMax;
        return grows ? grownBytes : Math.min(batchBytes, bytesMax);
    }

    /** Returns a batch with room for a record of this size, or null if the pool is exhausted or closed. */
    @Nullable
    ProducerBatch tryAcquire(int contentBytes, int fillBytes) {
        final int capacity = capacityFor(contentBytes, fillBytes);
        lock.lock();
        try {
            if (closed || !isAvailable(capacity)) {
                return null;
            }
            ProducerBatch batch = isPooled(capacity) ? freeList(capacity).pollFirst() : null;
            if (batch == null) {
                while (free.size() + (long) GROWTH * freeGrown.size() > batchesMax - inUse.get() - weight(capacity)) {
                    (free.isEmpty() ? freeGrown : free).removeLast().free();
                }
                batch = new ProducerBatch(capacity, codec);
            }
            inUse.add(weight(capacity));
            batch.fillTo(fillBytes);
            return batch;
        } finally {
            lock.unlock();
        }
    }

    long usedBytes() {
        return inUse.get() * batchBytes;
    }

    long capacityBytes() {
        return (long) batchesMax * batchBytes;
    }

    int brokerLimitBytes() {
        return limit.bytes();
    }

    private boolean isPooled(int capacity) {
        return capacity == batchBytes || capacity == grownBytes;
    }

    private ArrayDeque<ProducerBatch> freeList(int capacity) {
        return capacity == batchBytes ? free : freeGrown;
    }

    private int capacityFor(int contentBytes, int fillBytes) {
        return Math.max(
                Math.max(batchBytes, fillBytes),
                ProducerBatch.HEADER_BYTES + (int) BatchBuilder.sizeBound(0, contentBytes));
    }

    /** Returns how many pooled batches a batch counts as. One that exceeds the whole pool is used alone. */
    private int weight(int capacity) {
        return Math.min(batchesMax, (capacity - 1) / batchBytes + 1);
    }

    private boolean isAvailable(int capacity) {
        return weight(capacity) <= batchesMax - inUse.get()
                && (reservedFor == null || reservedFor == Thread.currentThread());
    }

    /** Waits until a batch may be available. Returns false on timeout. {@link #stopWaiting} must follow. */
    boolean await(int contentBytes, int fillBytes, NanoClock clock, long deadlineNs) throws InterruptedException {
        final int capacity = capacityFor(contentBytes, fillBytes);
        lock.lock();
        try {
            waiters.incrementAndGet();
            while (!isAvailable(capacity) && !closed) {
                // With growth all waiters take turns, or a busy partition would always hold the reservation.
                if (reservedFor == null && (weight(capacity) > 1 || grownBytes > batchBytes)) {
                    reservedFor = Thread.currentThread();
                }
                final long leftNs = Deadlines.left(clock.nanoTime(), deadlineNs);
                if (leftNs == 0) {
                    return false;
                }
                returned.awaitNanos(leftNs);
            }
            return true;
        } finally {
            waiters.decrementAndGet();
            lock.unlock();
        }
    }

    /** Ends the caller's reservation, if it has one. */
    void stopWaiting() {
        lock.lock();
        try {
            if (reservedFor == Thread.currentThread()) {
                reservedFor = null;
                returned.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Returns whether a thread seems to be waiting for memory, in which case batches should not linger. */
    boolean hasWaiters() {
        return waiters.get() > 0;
    }

    void recycle(ProducerBatch batch) {
        lock.lock();
        try {
            inUse.add(-weight(batch.capacity()));
            if (closed || !isPooled(batch.capacity())) {
                batch.free();
            } else {
                freeList(batch.capacity()).addFirst(batch);
            }
            // Wake all waiters: one batch may have room for all their records.
            returned.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Frees pooled batches and wakes the waiters. Batches released later are freed too. */
    void close() {
        lock.lock();
        try {
            closed = true;
            free.forEach(ProducerBatch::free);
            free.clear();
            freeGrown.forEach(ProducerBatch::free);
            freeGrown.clear();
            returned.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
