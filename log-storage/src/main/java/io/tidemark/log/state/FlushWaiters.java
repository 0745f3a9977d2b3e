package io.tidemark.log.state;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides the outcome for those who wait for a record to become durable. Flushes and truncations call it under the
 * flush lock, so it allocates nothing and runs no application code. Thread-safe.
 */
public final class FlushWaiters {
    /** Counts the waiters whose outcome has not been collected too. */
    public static final int WAITERS_MAX = 16_384;

    /** What became of a record. */
    public enum Outcome {
        PENDING,
        DURABLE,
        TRUNCATED,
        FAILED,
        CLOSED
    }

    /** Waits for one record. */
    public static class Waiter {
        private final long offset;
        private volatile Outcome outcome = Outcome.PENDING;
        private @Nullable Waiter next;

        public Waiter(long offset) {
            this.offset = offset;
        }

        public long offset() {
            return offset;
        }

        public Outcome outcome() {
            return outcome;
        }
    }

    /** Collects the outcomes. */
    public interface Listener {
        /** There is a pending waiter, after there was none. Must not block. */
        void awaited();

        /** {@link #poll} has a waiter. Must not block. */
        void decided();

        /** The log is closed, and no waiter is pending. The caller does not hold the flush lock. */
        void closed();
    }

    private static final class Queue {
        private @Nullable Waiter head;
        private @Nullable Waiter tail;

        void add(Waiter waiter) {
            waiter.next = null;
            if (tail == null) {
                head = waiter;
            } else {
                tail.next = waiter;
            }
            tail = waiter;
        }
    }

    private final LongSupplier flushedOffset;
    private final Queue pending = new Queue();
    private final Queue decided = new Queue();
    private volatile @Nullable Listener listener;
    private int count;
    private boolean isClosed;
    /** The generation that the last truncation ended, and the first offset that it removed. */
    private long truncatedGeneration = -1;

    private long truncatedFrom;

    FlushWaiters(LongSupplier flushedOffset) {
        this.flushedOffset = flushedOffset;
    }

    /** Call it before the first {@link #add}. */
    public void reportTo(Listener listener) {
        this.listener = listener;
    }

    /**
     * Adds a waiter, unless its outcome is known at once or there are too many.
     *
     * @param requireAppended throws unless the log has the record; no truncation comes between it and the addition
     * @return whether it was added
     */
    public synchronized boolean add(Waiter waiter, LogSegments segments, Runnable requireAppended) {
        final boolean isTruncating = segments.view().generation() == truncatedGeneration;
        requireAppended.run();
        if (isTruncating && waiter.offset >= truncatedFrom) {
            waiter.outcome = Outcome.TRUNCATED;
        } else if (waiter.offset < flushedOffset.getAsLong()) {
            waiter.outcome = Outcome.DURABLE;
        } else if (isClosed) {
            waiter.outcome = Outcome.CLOSED;
        } else if (count < WAITERS_MAX) {
            final Listener collector = listener;
            if (pending.head == null && collector != null) {
                collector.awaited();
            }
            pending.add(waiter);
            count++;
            return true;
        }
        return false;
    }

    public synchronized boolean hasPending() {
        return pending.head != null;
    }

    /** Removes a waiter that has its outcome, in the order of the decisions and then of the additions. */
    public synchronized @Nullable Waiter poll() {
        final Waiter first = decided.head;
        if (first != null) {
            decided.head = first.next;
            decided.tail = first.next == null ? null : decided.tail;
            first.next = null;
            count--;
        }
        return first;
    }

    synchronized void flushed(long offset) {
        decide(0, offset, Outcome.DURABLE);
    }

    /** Call it before the truncation of a generation raises the flushed offset or publishes its view. */
    public synchronized void truncating(long generation, long fromOffset) {
        truncatedGeneration = generation;
        truncatedFrom = fromOffset;
        decide(fromOffset, Long.MAX_VALUE, Outcome.TRUNCATED);
    }

    public synchronized void failed() {
        decide(0, Long.MAX_VALUE, Outcome.FAILED);
    }

    /** Call it after the last flush, without the flush lock. */
    public void close() {
        synchronized (this) {
            isClosed = true;
            decide(0, Long.MAX_VALUE, Outcome.CLOSED);
        }
        final Listener collector = listener;
        if (collector != null) {
            collector.closed();
        }
    }

    private void decide(long fromOffset, long toOffset, Outcome outcome) {
        Waiter waiter = pending.head;
        pending.head = null;
        pending.tail = null;
        while (waiter != null) {
            final Waiter next = waiter.next;
            if (waiter.offset >= fromOffset && waiter.offset < toOffset) {
                waiter.outcome = outcome;
                decided.add(waiter);
            } else {
                pending.add(waiter);
            }
            waiter = next;
        }
        final Listener collector = listener;
        if (decided.head != null && collector != null) {
            collector.decided();
        }
    }
}
