package io.tidemark.client.internal;

import io.tidemark.client.TidemarkException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Passes chunks from the client thread to the consumer thread and recycles their buffers. The fetcher's prefetch limit
 * bounds it. The lock is used only to block an idle consumer.
 */
final class ChunkQueue {
    private static final int BUFFER_MIN = 16 * 1024;

    private final Queue<FetchedChunk> chunks = new ConcurrentLinkedQueue<>();
    private final Queue<UnsafeBuffer> free = new ConcurrentLinkedQueue<>();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private long signals;
    private volatile @Nullable TidemarkException ended;

    /** Returns a buffer of at least this length. Client thread only. */
    UnsafeBuffer buffer(int length) {
        final UnsafeBuffer buffer = free.poll();
        return buffer != null && buffer.capacity() >= length
                ? buffer
                : new UnsafeBuffer(new byte[Math.max(BUFFER_MIN, length)]);
    }

    /** Client thread only. */
    void add(FetchedChunk chunk) {
        chunks.add(chunk);
        if (ended != null) {
            // A reply to a fetch that was in flight when the consumer closed.
            chunk.release();
        }
        signal();
    }

    /** Wakes the consumer if it waits. */
    void signal() {
        lock.lock();
        try {
            signals++;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Returns the signal count. Read it before checking the awaited condition. */
    long signals() {
        lock.lock();
        try {
            return signals;
        } finally {
            lock.unlock();
        }
    }

    /** Waits until the signal count exceeds {@code seen}. Returns false on timeout. Consumer thread only. */
    boolean await(long seen, NanoClock clock, long deadlineNs) {
        lock.lock();
        try {
            while (signals == seen) {
                final long leftNs = Deadlines.left(clock.nanoTime(), deadlineNs);
                if (leftNs == 0) {
                    return false;
                }
                changed.awaitNanos(leftNs);
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            lock.unlock();
        }
    }

    /** Returns the first chunk, or null. Consumer thread only. */
    @Nullable
    FetchedChunk peek() {
        return chunks.peek();
    }

    /** Removes the chunk returned by {@link #peek()} and recycles its buffer. Consumer thread only. */
    void remove(FetchedChunk chunk) {
        chunks.remove();
        chunk.source().chunks().decrementAndGet();
        chunk.release();
        if (chunk.isPooled()) {
            free.add(chunk.buffer());
        }
    }

    /** Ends the leases of a consumer that does not poll, so that it cannot keep deleted segments on disk. */
    void detachIdle() {
        chunks.forEach(FetchedChunk::detachIfIdle);
    }

    /** Closes the queue and ends all waits. Client thread only. */
    void end(TidemarkException reason) {
        ended = reason;
        chunks.forEach(FetchedChunk::release);
        signal();
    }

    /** Throws the exception passed to {@link #end}, if any. */
    void checkOpen() {
        final TidemarkException reason = ended;
        if (reason != null) {
            throw reason;
        }
    }
}
