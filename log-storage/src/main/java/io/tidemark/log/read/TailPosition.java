package io.tidemark.log.read;

import io.tidemark.log.LostRecordsException;
import io.tidemark.log.MissedTombstonesException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.state.CleanerProgress;

/**
 * The next offset of a tail, and the generation of the log in which the offsets below it were read. The tail's thread
 * writes it. A thread that commits the position may read it.
 */
public final class TailPosition {
    /** The {@link #safeBelow()} of a reader that starts at the beginning and has read nothing yet. */
    public static final long NOT_BEGUN = CleanerProgress.NOT_BEGUN;

    private long offset;
    private long generation;
    private volatile long safeBelow;
    private volatile boolean isReported;
    private volatile boolean isClosed;

    public TailPosition(long offset, long generation, long safeBelow) {
        this.offset = offset;
        this.safeBelow = safeBelow;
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

    /**
     * Returns how far the log was compacted when the reader began. The values that tombstones below that offset delete
     * were gone by then, so the reader does not need those tombstones.
     */
    public long safeBelow() {
        return safeBelow;
    }

    /** Returns whether a reader lacks a tombstone, given the offset after the last one that was removed. */
    public static boolean hasMissed(long offset, long safeBelow, long removedBelow) {
        return removedBelow > Math.max(offset, safeBelow);
    }

    /**
     * Accepts a read that found batches.
     *
     * @param safeBelowNow the log's value from before the read; needed only if the reader has not begun
     * @param removedBelow the log's value from after the read
     * @throws MissedTombstonesException if the batches may lack a tombstone that the reader needs
     */
    public void onRead(Object log, long safeBelowNow, long removedBelow) {
        if (safeBelow == NOT_BEGUN) {
            safeBelow = safeBelowNow;
        } else if (hasMissed(offset, safeBelow, removedBelow)) {
            throw new MissedTombstonesException(log.toString(), offset, removedBelow);
        }
    }

    /** Starts again at an offset, like a new tail. */
    public synchronized void reset(long offset, long generation, long safeBelow) {
        this.safeBelow = safeBelow;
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
        if (safeBelow != NOT_BEGUN) {
            safeBelow = Math.min(safeBelow, history.lowestEndSince(generation));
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
