package io.tidemark.log.state;

import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.segment.IndexCheckpoint;
import io.tidemark.log.segment.SegmentDirectory;

/**
 * Owns the flushed offset, below which a log's records survive a power failure, and the files that make it true after
 * one. Flushes raise it, and only a truncation lowers it, both under the flush lock. Any thread may read it.
 */
public final class FlushPoint {
    private final LogSignal signal;
    private final LowerBounds bounds;
    private final DirectorySync directorySync;
    private final IndexCheckpoint indexes;
    private final FlushWaiters waiters = new FlushWaiters(this::flushedOffset);
    private volatile long flushedOffset;

    FlushPoint(SegmentDirectory files, LogStatus status, LowerBounds bounds, long flushedOffset) {
        signal = status.signal();
        this.bounds = bounds;
        indexes = new IndexCheckpoint(files);
        directorySync = new DirectorySync(files.fileSystem(), files.directory());
        this.flushedOffset = flushedOffset;
    }

    public long flushedOffset() {
        return flushedOffset;
    }

    public FlushWaiters waiters() {
        return waiters;
    }

    public IndexCheckpoint indexes() {
        return indexes;
    }

    public LowerBounds bounds() {
        return bounds;
    }

    public DirectorySync directorySync() {
        return directorySync;
    }

    /**
     * Raises the flushed offset, if it is lower.
     *
     * @param isWriting whether further flushes are likely, for which the file of the bounds stays open
     */
    public void raise(long offset, boolean isWriting) {
        final long before = flushedOffset;
        if (offset > before) {
            // First, so that no flush returns without it.
            bounds.raiseFlushedOffset(offset);
        }
        if (!isWriting) {
            bounds.closeFile();
        }
        flushedOffset = Math.max(before, offset);
        signal.published();
        waiters.flushed(offset);
    }

    /** Lowers the flushed offset in memory, if it is higher. */
    public void lower(long offset) {
        final long before = flushedOffset;
        flushedOffset = Math.min(before, offset);
        signal.published();
    }
}
