package io.tidemark.client.internal;

import io.tidemark.log.BatchBuilder;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * A producer's bounded pool of equally sized batches. A larger record gets a batch of its own, which counts as several
 * and is not reused. Thread-safe.
 *
 * <p>The lock lets application threads wait for memory in arrival order. It is taken once per batch, not per record.
 */
final class BatchPool {
    private final int batchBytes;
    private final BatchBuilder codec;
    private final int batchesMax;
    private final ReentrantLock lock = new ReentrantLock(true);
    private final Condition returned = lock.newCondition();
    private final ArrayDeque<ProducerBatch> free = new ArrayDeque<>();
    private final BatchLimit limit;
    private int inUse;

    /** A thread that waits for a large batch. It goes first, because smaller requests could starve it. */
    private @Nullable Thread reservedFor;

    private final AtomicInteger waiters = new AtomicInteger();
    private boolean closed;

    BatchPool(int batchBytes, long bufferBytes, BatchBuilder codec, BatchLimit limit) {
        this.limit = limit;
        this.batchBytes = Math.max(1, batchBytes);
        this.codec = codec;
        this.batchesMax = (int) Math.min(Integer.MAX_VALUE, Math.max(1, bufferBytes / this.batchBytes));
    }

    /** Returns a batch with room for a record of this size, or null if the pool is exhausted or closed. */
    @Nullable
    ProducerBatch tryAcquire(int contentBytes, int segmentBytes) {
        final int capacity = capacityFor(contentBytes);
        lock.lock();
        try {
            if (closed || !isAvailable(capacity)) {
                return null;
            }
            ProducerBatch batch = capacity == batchBytes ? free.pollFirst() : null;
            if (batch == null) {
                while (free.size() > batchesMax - inUse - weight(capacity)) {
                    free.removeLast().free();
                }
                batch = new ProducerBatch(capacity, codec);
            }
            inUse += weight(capacity);
            batch.fillTo(Math.min(batchBytes, Math.min(segmentBytes, limit.bytes())));
            return batch;
        } finally {
            lock.unlock();
        }
    }

    int brokerLimitBytes() {
        return limit.bytes();
    }

    private int capacityFor(int contentBytes) {
        return Math.max(batchBytes, ProducerBatch.HEADER_BYTES + (int) BatchBuilder.sizeBound(0, contentBytes));
    }

    /** Returns how many pooled batches a batch counts as. One that exceeds the whole pool is used alone. */
    private int weight(int capacity) {
        return Math.min(batchesMax, (capacity - 1) / batchBytes + 1);
    }

    private boolean isAvailable(int capacity) {
        return weight(capacity) <= batchesMax - inUse && (reservedFor == null || reservedFor == Thread.currentThread());
    }

    /** Waits until a batch may be available. Returns false on timeout. {@link #stopWaiting} must follow. */
    boolean await(int contentBytes, NanoClock clock, long deadlineNs) throws InterruptedException {
        final int capacity = capacityFor(contentBytes);
        lock.lock();
        try {
            waiters.incrementAndGet();
            while (!isAvailable(capacity) && !closed) {
                if (reservedFor == null && weight(capacity) > 1) {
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
            inUse -= weight(batch.capacity());
            if (closed || batch.capacity() != batchBytes) {
                batch.free();
            } else {
                free.addFirst(batch);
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
            returned.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
