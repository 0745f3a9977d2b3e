package io.tidemark.log.core;

import io.tidemark.log.LostRecordsException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.checkpoint.TruncationHistory;

/**
 * The next offset of a tail, and the generation of the log in which the offsets below it were read. The tail's thread
 * writes it. A thread that commits the position may read it.
 */
public final class TailPosition {
    private long offset;
    private long generation;
    private volatile boolean isReported;
    private volatile boolean isClosed;

    public TailPosition(long offset, long generation) {
        this.offset = offset;
        this.generation = generation;
    }

    public long offset() {
        return offset;
    }

    public void set(long offset) {
        this.offset = offset;
    }

    public void raise(long offset) {
        this.offset = Math.max(this.offset, offset);
    }

    /**
     * Moves past a {@link io.tidemark.log.format.LostBatch}.
     *
     * @throws LostRecordsException if that skips offsets, unless {@code isSilent}
     */
    public void passLost(RecordBatch lost, String log, boolean isSilent) {
        final long from = Math.max(offset, lost.baseOffset());
        raise(lost.nextOffset());
        if (!isSilent && from < lost.nextOffset()) {
            throw new LostRecordsException(log, from, lost.nextOffset());
        }
    }

    /** Starts again at an offset, like a new tail. */
    public synchronized void reset(long offset, long generation) {
        this.offset = offset;
        this.generation = generation;
        isReported = false;
    }

    /** For the tail's thread only. */
    public long generation() {
        return generation;
    }

    /** Returns the lowest log end below the position that a truncation has left, or {@code Long.MAX_VALUE}. */
    public synchronized long truncatedTo(TruncationHistory history) {
        final long end = history.lowestEndSince(generation);
        return end < offset ? end : Long.MAX_VALUE;
    }

    /** Moves to a later generation, unless a truncation has removed offsets below the position. */
    public synchronized boolean tryEnter(long next, TruncationHistory history) {
        if (truncatedTo(history) != Long.MAX_VALUE) {
            isReported = true;
            return false;
        }
        generation = next;
        return true;
    }

    public void markReported() {
        isReported = true;
    }

    /** Whether an exception has told the reader of the truncation. */
    public boolean isReported() {
        return isReported;
    }

    public void close() {
        isClosed = true;
    }

    public boolean isClosed() {
        return isClosed;
    }
}
