package io.tidemark.client.internal.consumer;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.Deadlines;
import java.util.Iterator;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Passes chunks from the client thread to the consumer thread. The {@link PrefetchShare} bounds it.
 * Signals take no lock and need no memory.
 */
final class ChunkQueue implements Iterable<FetchedChunk> {
    /** After this long, a waiting consumer checks that the client has not failed. */
    private static final long CHECK_NS = 1_000_000_000L;

    private final Queue<FetchedChunk> chunks = new ConcurrentLinkedQueue<>();
    private final AtomicLong signals = new AtomicLong();
    private volatile @Nullable Thread waiter;
    private volatile boolean deliveryStopped;
    private volatile @Nullable TidemarkException ended;

    /** Adds a chunk, or releases it and throws. {@link #signal} must follow. Client thread only. */
    void add(FetchedChunk chunk) {
        boolean added = false;
        try {
            added = chunks.add(chunk);
            chunk.source().fetch.chunks.incrementAndGet();
        } finally {
            // A fetch may have been in flight when the consumer closed.
            if (!added || ended != null) {
                chunk.release();
            }
        }
    }

    /** Wakes the consumer if it waits. */
    void signal() {
        signals.incrementAndGet();
        LockSupport.unpark(waiter);
    }

    /** Returns the signal count. Read it before checking the awaited condition. */
    long signals() {
        return signals.get();
    }

    /**
     * Waits until the signal count exceeds {@code seen}, or for a second. Returns false at the deadline or after an
     * interrupt. Consumer thread only.
     */
    boolean await(long seen, NanoClock clock, long deadlineNs) {
        waiter = Thread.currentThread();
        try {
            if (signals.get() == seen) {
                LockSupport.parkNanos(this, Math.min(CHECK_NS, Deadlines.left(clock.nanoTime(), deadlineNs)));
            }
        } finally {
            waiter = null;
        }
        return signals.get() != seen
                || (!Thread.currentThread().isInterrupted() && !Deadlines.passed(clock.nanoTime(), deadlineNs));
    }

    /** Makes a poll stop after the current record, or stop waiting, and check the consumer's state. Thread-safe. */
    void stopDelivery() {
        deliveryStopped = true;
        signal();
    }

    /** Call this before checking the consumer's state. */
    void allowDelivery() {
        deliveryStopped = false;
    }

    boolean isDeliveryStopped() {
        return deliveryStopped;
    }

    @Override
    public Iterator<FetchedChunk> iterator() {
        return chunks.iterator();
    }

    /** Ends the leases of a consumer that does not poll, so that it cannot keep deleted segments on disk. */
    void detachIdle() {
        chunks.forEach(FetchedChunk::detachIfIdle);
    }

    /** Closes the queue and ends all waits. Thread-safe. */
    void end(TidemarkException reason) {
        if (ended == null) {
            ended = reason;
        }
        stopDelivery();
        chunks.forEach(FetchedChunk::release);
    }

    boolean isOpen() {
        return ended == null;
    }

    /** Throws the exception passed to {@link #end}, if any. */
    void checkOpen() {
        final TidemarkException reason = ended;
        if (reason != null) {
            throw reason;
        }
    }
}
