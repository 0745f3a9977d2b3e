package io.tidemark.client.internal;

import io.tidemark.log.BatchBuilder;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * A producer's bounded pool of equally sized batches. Thread-safe.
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
    private int made;
    private final AtomicInteger waiters = new AtomicInteger();
    private boolean closed;

    BatchPool(int batchBytes, long bufferBytes, BatchBuilder codec) {
        this.batchBytes = batchBytes;
        this.codec = codec;
        this.batchesMax = (int) Math.min(Integer.MAX_VALUE, Math.max(1, bufferBytes / batchBytes));
    }

    /** Returns a batch, or null if the pool is exhausted or closed. */
    @Nullable
    ProducerBatch tryAcquire() {
        lock.lock();
        try {
            if (closed) {
                return null;
            }
            final ProducerBatch batch = free.pollFirst();
            if (batch != null) {
                return batch;
            }
            if (made == batchesMax) {
                return null;
            }
            final ProducerBatch allocated = new ProducerBatch(batchBytes, codec);
            made++;
            return allocated;
        } finally {
            lock.unlock();
        }
    }

    /** Waits until a batch may be available. Returns false on timeout. */
    boolean await(NanoClock clock, long deadlineNs) throws InterruptedException {
        lock.lock();
        try {
            waiters.incrementAndGet();
            while (free.isEmpty() && made == batchesMax && !closed) {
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

    /** Returns whether a thread seems to be waiting for memory, in which case batches should not linger. */
    boolean hasWaiters() {
        return waiters.get() > 0;
    }

    void recycle(ProducerBatch batch) {
        lock.lock();
        try {
            if (closed) {
                batch.free();
            } else {
                free.addFirst(batch);
                // Wake all waiters: one batch may have room for all their records.
                returned.signalAll();
            }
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
