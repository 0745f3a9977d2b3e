package io.tidemark.log.core;

import io.tidemark.log.checkpoint.LeaderEpochs;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentWriter;
import io.tidemark.log.thread.Headroom;
import java.io.IOException;

/**
 * Flushes a log and does its background I/O: preallocation, the epoch checkpoint and deferred cleanup.
 * Thread-safe; fsyncs run under the flush lock.
 */
public final class LogFlusher {
    /** Retry interval for writes that failed on a full disk. */
    private static final long RETRY_MS = 1_000;

    private static final long UNKNOWN = Long.MIN_VALUE;

    private final LogState state;
    private final LogAppender appender;
    private final GroupCommit group;
    private long unforcedSinceMs = UNKNOWN;
    private long epochsDueMs = UNKNOWN;

    public LogFlusher(LogState state, LogAppender appender) {
        this.appender = appender;
        this.state = state;
        this.group = new GroupCommit(state);
    }

    /** Flushes up to an exclusive offset. Concurrent callers share one fsync. */
    public void flush(long upToOffset) {
        writeHeldBelow(upToOffset);
        final long end = state.view().endOffset();
        if (upToOffset > end) {
            throw new IllegalArgumentException("offset to flush is above the log's end: log=" + state.partition()
                    + ", upToOffset=" + upToOffset + ", logEndOffset=" + end + "; flush what was appended");
        }
        flushInGroup(upToOffset);
    }

    /** Writes the held batches if an exclusive offset is above the visible end. */
    public void writeHeldBelow(long offset) {
        if (offset > state.view().endOffset()) {
            appender.writeHeld();
        }
    }

    /** Flushes the records appended before the call, except those that a concurrent truncation removes. */
    public void flush() {
        appender.writeHeld();
        flushInGroup(state.view().endOffset());
    }

    private void flushInGroup(long upToOffset) {
        if (upToOffset <= state.flushedOffset() || !joinGroup(upToOffset)) {
            state.requireWritable();
        } else {
            try {
                flushAsLeader(upToOffset);
            } finally {
                group.finish();
            }
        }
        state.fileCheck().checkAtFlush();
    }

    /** The others would wait for ever for a member that overflows its stack. */
    private boolean joinGroup(long upToOffset) {
        Headroom.requireStack();
        return group.join(upToOffset);
    }

    private void flushAsLeader(long upToOffset) {
        synchronized (state.flushLock()) {
            state.requireWritable();
            try {
                forceUpTo(upToOffset);
            } catch (final NoDescriptorException e) {
                throw state.noDescriptor("log was not flushed", e);

            } catch (final IOException | InternalError e) {
                throw state.fail("log cannot be flushed to disk", e);
            }
        }
    }

    /**
     * Flushes the log up to an offset at least. The caller holds the flush lock.
     *
     * @param upToOffset exclusive
     */
    void forceUpTo(long upToOffset) throws IOException {
        if (upToOffset > state.flushedOffset()) {
            force();
        }
    }

    /** Fails the log before the flush lock is released, because a repeated fsync can falsely succeed. */
    private int forceOrFail() throws IOException {
        try {
            return force();
        } catch (final NoDescriptorException e) {
            throw e;
        } catch (final IOException e) {
            throw state.fail("log cannot be flushed to disk", e);
        }
    }

    private int force() throws IOException {
        // Read the end first: only a later view is sure to contain all segments below it.
        final long end = state.view().endOffset();
        final LogView view = state.view();
        final long from = state.flushedOffset();
        int forced = 0;
        if (end > from) {
            // A roll may trim an already flushed segment. Recovery treats an untrimmed non-final segment as data loss,
            // so the trim must be flushed too.
            for (int i = Math.min(view.floor(from), view.firstUnsealed()); i < view.segmentCount(); i++) {
                final Segment segment = view.segment(i);
                if (segment.baseOffset() < end) {
                    segment.force();
                    forced++;
                }
            }
        }
        // Directory changes are recorded before the view is published, so check them after reading the view.
        state.directorySync().sync();
        state.setFlushedOffset(Math.max(from, end));
        if (state.writer() == null) {
            // There is no writer and everything is flushed.
            view.active().closeIfIdle();
        }
        return forced;
    }

    /** One cycle of the maintenance thread. */
    public int maintain(long nowMs) throws IOException {
        if (state.isClosed() || state.isFailed()) {
            return 0;
        }
        return preallocate() + flushDue(nowMs) + closeParked() + writeEpochs(nowMs);
    }

    /** The epoch history can be rebuilt, so a full disk only causes a later retry. */
    private int writeEpochs(long nowMs) throws IOException {
        if (nowMs < epochsDueMs || state.storedEpochs() == state.epochs()) {
            return 0;
        }
        synchronized (state.flushLock()) {
            if (state.isClosed() || state.isFailed()) {
                return 0;
            }
            try {
                return storeEpochs();
            } catch (final NoSpaceException e) {
                epochsDueMs = nowMs + RETRY_MS;
                return 0;
            }
        }
    }

    private int flushDue(long nowMs) throws IOException {
        final long unforced = appender.end() - state.flushedOffset();
        if (unforced <= 0) {
            unforcedSinceMs = UNKNOWN;
            return 0;
        }
        if (unforcedSinceMs == UNKNOWN) {
            unforcedSinceMs = nowMs;
        }
        if (unforced < state.config().flushRecords()
                && nowMs - unforcedSinceMs < state.config().flushInterval().toMillis()) {
            return 0;
        }
        appender.writeHeld();
        synchronized (state.flushLock()) {
            final int forced = state.isClosed() || state.isFailed() ? 0 : forceOrFail();
            unforcedSinceMs = UNKNOWN;
            return forced;
        }
    }

    int closeParked() throws IOException {
        if (!state.isParked()) {
            return 0;
        }
        state.setParked(false);
        synchronized (state.flushLock()) {
            if (state.isClosed() || state.isFailed() || state.writer() != null) {
                return 0;
            }
            try {
                forceOrFail();
            } catch (final NoDescriptorException e) {
                state.setParked(true);
                return 0;
            }
            return 1;
        }
    }

    private int preallocate() throws IOException {
        final SegmentWriter writer = state.writer();
        try {
            return writer == null ? 0 : writer.preallocateAhead();
        } catch (final NoSpaceException e) {
            // The current extent still has room; the append that needs more reports the error.
            return 0;
        } catch (final InternalError e) {
            throw new IOException("mapped memory cannot be accessed", e);
        }
    }

    private int storeEpochs() throws IOException {
        final LeaderEpochs epochs = state.epochs();
        if (state.storedEpochs() == epochs) {
            return 0;
        }
        state.history().store(epochs);
        state.setStoredEpochs(epochs);
        return 1;
    }

    /** Trims and flushes all segments, and writes their indexes if there is space. Requires the flush lock. */
    public void finish() throws IOException {
        final SegmentWriter writer = state.writer();
        if (writer != null) {
            writer.stop();
        }
        force();
        final LogView view = state.view();
        for (int i = 0; i < view.segmentCount(); i++) {
            view.segment(i).force();
        }
        try {
            // Oldest first, so that a failure leaves only the last ones unsealed.
            for (int i = view.firstUnsealed(); i < view.segmentCount(); i++) {
                view.segment(i).seal();
            }
            storeEpochs();
        } catch (final NoSpaceException | NoDescriptorException e) {
            // All batches are durable. Missing derived files are rebuilt on demand.
        }
        state.cleanup().run(state.files().directory());
        state.files().fileSystem().syncDirectory(state.files().directory());
    }

    /** Releases all mappings and files; leases remain valid. */
    void retireAll() throws IOException {
        appender.abandon();
        state.removal().retireExpired();
        state.fileCheck().end();
        state.bounds().closeFile();
        final SegmentWriter writer = state.writer();
        if (writer != null) {
            writer.abandon();
        }
        final LogView view = state.view();
        for (int i = 0; i < view.segmentCount(); i++) {
            final Segment segment = view.segment(i);
            // This process may reopen and truncate the log while leases are still held.
            state.cleanup().leased(segment.path(), segment.retire());
        }
    }
}
