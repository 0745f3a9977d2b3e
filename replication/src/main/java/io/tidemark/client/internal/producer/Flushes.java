package io.tidemark.client.internal.producer;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** Lets flushing threads wait for the client thread. No batch lingers while there are any. Thread-safe. */
final class Flushes {
    /** Taken per batch, and only during a flush. */
    private final ReentrantLock lock = new ReentrantLock();

    private final Condition completed = lock.newCondition();
    private final AtomicInteger count = new AtomicInteger();

    boolean isAny() {
        return count.get() > 0;
    }

    /** For a producer that closes. */
    void startForGood() {
        count.incrementAndGet();
    }

    /** Waits until the records that the queues hold now are completed, or the producer has finished. */
    void await(List<PartitionQueue> queues, ClientAgent agent, Future<?> finished) {
        final long[] targets = new long[queues.size()];
        for (int i = 0; i < targets.length; i++) {
            targets[i] = queues.get(i).appendedCount();
        }
        lock.lock();
        try {
            count.incrementAndGet();
            agent.wakeUp();
            for (int i = 0; i < targets.length; i++) {
                while (queues.get(i).completedCount() - targets[i] < 0 && !finished.isDone()) {
                    // A signal can be lost while the heap is full.
                    if (!completed.await(1, TimeUnit.SECONDS)) {
                        agent.cleanUpIfAbandoned();
                    }
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw interrupted(e);
        } finally {
            lock.unlock();
            count.decrementAndGet();
        }
    }

    /** Reports that a batch was completed or the producer has finished. */
    void onProgress() {
        if (isAny()) {
            lock.lock();
            try {
                completed.signalAll();
            } finally {
                lock.unlock();
            }
        }
    }

    static TidemarkException interrupted(InterruptedException cause) {
        return new TidemarkException(
                ErrorCode.REQUEST_TIMED_OUT,
                "interrupted while flushing; the records are still being sent",
                cause,
                true);
    }
}
