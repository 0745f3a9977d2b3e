package io.tidemark.log.write;

import io.tidemark.log.LogConfig;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.internal.StoreFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.DiskReserve.Use;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.RollPolicy;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentWriter;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.thread.Headroom;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Owns the writer of a log's active segment: maps the segment for the first append, rolls it, and releases it when it
 * is idle. Only the owner thread does that. Other threads request it, and may look at the writer.
 */
public final class ActiveSegment {
    /** A block for each index and the summary. */
    private static final long INDEX_FILES_BYTES = 3 * 4096;

    private static final int OWED_SEGMENTS_MAX = 1024;

    /** A roll is prepared from this part of the segment size on, so that many small logs cause no fsyncs. */
    private static final int PREPARED_PART = 16;

    private static final int PREPARED_BYTES_MIN = 1 << 20;

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final LogSettings settings;
    private final LogFileCheck fileCheck;
    /** Stores into the active segment; null until the first append. */
    private volatile @Nullable SegmentWriter current;
    /** Whether the owner is to roll the active segment. */
    private volatile boolean rollRequested;
    /** Whether the owner should release the active segment's mapping. */
    private volatile boolean parkRequested;
    /** The log end at that request. A log that was written since is not idle. */
    private volatile long idleEndOffset;
    /** Whether the mapping was released and the file should be closed. */
    private volatile boolean parked;

    public ActiveSegment(LogOwners owners) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        settings = owners.settings();

        fileCheck = new LogFileCheck(owners, () -> current != null);
    }

    public LogFileCheck fileCheck() {
        return fileCheck;
    }

    public @Nullable SegmentWriter writer() {
        return current;
    }

    /** Whether the log is open and has a writer, so that more appends are likely. */
    public boolean isWriting() {
        return current != null && !status.isClosed();
    }

    public void requestRoll() {
        rollRequested = true;
    }

    /** Lets the next append start a segment, if that soon frees most of this one. Never blocks. */
    public void requestRollIfMostlyDeleted() {
        final LogView view = segments.view();
        if (RollPolicy.isMostlyDeleted(view.active().size(), view.active().bytesBelow(view.startOffset()))) {
            requestRoll();
        }
    }

    void requestPark(long endOffset) {
        idleEndOffset = endOffset;
        parkRequested = true;
    }

    public boolean hasRequests() {
        return rollRequested || parkRequested;
    }

    /** Whether the mapping was released and the file should be closed. */
    boolean isParked() {
        return parked;
    }

    void markParked(boolean isParked) {
        parked = isParked;
        status.changed().set();
    }

    private void use(@Nullable SegmentWriter writer) {
        current = writer;
        status.changed().set();
    }

    /** Drops the writer without trimming its segment, for a truncation. */
    void abandonWriter() throws IOException {
        final SegmentWriter writer = current;
        if (writer != null) {
            writer.abandon();
            use(null);
        }
    }

    private void publish(Segment segment, @Nullable SegmentWriter writer) {
        flushPoint.directorySync().changed();
        fileCheck.track(segment);
        flushPoint.bounds().rolled(segment.baseOffset());
        segments.roll(segment);
        use(writer);
    }

    /**
     * Returns the writer for a batch. For a use that may take from the disk reserve, the writer has the blocks for it.
     *
     * @param nextBase the base offset of a new segment, if one is needed
     */
    SegmentWriter writerFor(int length, long nextBase, long lastOffset, Use use) throws IOException {
        SegmentWriter writer = current;
        if (writer != null && writer.isEmptyAndSmallerThan(length)) {
            // An empty segment cannot roll, so map it again with room for the batch.
            stop(writer);
            writer = null;
        }
        if (writer == null) {
            Headroom.requireStack();
            context.callbacks().writerOpens();
            fileCheck.requireActive();
            writer = writerOf(segments.view().active(), segments.view().active().size() == 0 ? length : 0);
            fileCheck.track(writer.segment());
            use(writer);
            requestRollIfMostlyDeleted();
        }

        if (rollRequested) {
            rollRequested = false;
            if (writer.segment().size() > 0) {
                try {
                    return roll(writer, length, nextBase, use);
                } catch (final NoSpaceException e) {
                    // Retention or compaction waits for this roll to free space.
                    rollIdle();
                    throw e;
                }
            }
        }
        if (writer.mustRoll(length, lastOffset)) {
            return roll(writer, length, nextBase, use);
        }
        if (use != Use.APPEND) {
            writer.reserve(length, use);
        }
        return writer;
    }

    private void stop(SegmentWriter writer) throws IOException {
        Headroom.requireStack();
        try {
            writer.stop();
            writer.segment().unpin();
            use(null);
        } catch (final RuntimeException | Error e) {
            status.abort(e);
            throw e;
        }
    }

    /** A batch above the segment size gets a segment of its own. */
    private SegmentWriter writerOf(Segment segment, int firstBatchBytes) throws IOException {
        final LogView view = segments.view();
        final int wanted = settings.segmentBytes(context.reserve(), view.sizeBytes());
        final int segmentBytes = context.files().cache().segmentBytes(wanted, view);
        return new SegmentWriter(
                segment,
                new SegmentWriter.Settings(
                        Math.max(segmentBytes, firstBatchBytes),
                        view.sizeBytes(),
                        settings.config().indexIntervalBytes(),
                        LogConfig.EXTENT_BYTES_MIN,
                        settings.config().extentBytes(),
                        context.reserve(),
                        this::owedBytes,
                        context.files().fileSystem().flushesMappings(),
                        context.isStandalone()));
    }

    /** A fast writer can roll many segments before maintenance writes their indexes, which must not use the reserve. */
    private long owedBytes() {
        final LogView view = segments.view();
        final int last = view.segmentCount() - 2;
        int count = 0;
        while (count <= last
                && count < OWED_SEGMENTS_MAX
                && !view.segment(last - count).isSealed()) {
            count++;
        }
        return count * INDEX_FILES_BYTES;
    }

    /**
     * Does the fsyncs that a replica's first roll needs, during which its owner could serve no other log. A background
     * flush does them only after the records, which is too late on a busy disk. Not called by the owner.
     */
    public void prepareRoll() {
        if (context.isStandalone() || !flushPoint.directorySync().isNew() || !isRollNear()) {
            return;
        }
        synchronized (status.flushLock()) {
            try {
                if (status.isUsable()) {
                    flushPoint.directorySync().sync();
                }
            } catch (final NoDescriptorException e) {
                // A later call or the roll itself tries again.

            } catch (final IOException e) {
                // Before the lock is released, because a repeated fsync can falsely succeed.
                throw status.fail("log cannot be flushed to disk", e);
            }
        }
    }

    private boolean isRollNear() {
        final LogView view = segments.view();
        final int size = view.active().size();
        return (rollRequested && size > 0)
                || (isWriting()
                        && size >= PREPARED_BYTES_MIN
                        && size >= settings.segmentBytes(context.reserve(), view.sizeBytes()) / PREPARED_PART);
    }

    /** A standalone log syncs at each roll, because its bounds file names its segments. */
    private void syncBeforeRoll() throws IOException {
        if (context.isStandalone() || flushPoint.directorySync().isNew()) {
            flushPoint.directorySync().sync();
        }
    }

    /**
     * Rolls to a new segment, allocating it first so that a full disk changes nothing. The old segment is trimmed
     * immediately, so recovery can treat an untrimmed non-final segment as evidence of data loss.
     */
    private SegmentWriter roll(SegmentWriter old, int length, long baseOffset, Use use) throws IOException {
        Headroom.requireStack();
        fileCheck.requireActive();
        final Segment segment = Segment.empty(context.files(), baseOffset);
        syncBeforeRoll();
        try {
            return rollTo(segment, old, length, use);
        } catch (final InternalError e) {
            // The caller fails the log with its own message.
            throw e;
        } catch (final RuntimeException | Error e) {
            status.abort(e);
            throw e;
        }
    }

    private SegmentWriter rollTo(Segment segment, SegmentWriter old, int length, Use use) throws IOException {
        final FileSystem fileSystem = context.files().fileSystem();
        SegmentWriter writer = null;
        try {
            fileSystem.open(segment.path(), OpenMode.CREATE_NEW).close();
            writer = writerOf(segment, length);
            writer.reserve(length, use);
        } catch (final IOException | InternalError e) {
            undo(segment, writer);
            throw e;
        }
        boolean isOldStopped = false;
        try {
            old.stop();
            old.segment().unpin();
            isOldStopped = true;
        } catch (final NoSpaceException e) {
            // Trimming can need space on a copy-on-write file system. The old segment stays active.
            fileSystem.delete(segment.path());
            throw e;
        } finally {
            if (!isOldStopped) {
                // The segment is not in the view yet, so closing the failed log would leak it.
                segment.retire();
            }
        }
        publish(segment, writer);
        return writer;
    }

    /** Does what was requested, and returns the number of work items. */
    int doDueWork() {
        final boolean mustRoll = rollRequested;
        final boolean mustPark = parkRequested;
        rollRequested = false;
        parkRequested = false;
        if (!status.isUsable()) {
            return 0;
        }
        try {
            return (mustRoll ? rollIdle() : 0) + (mustPark ? park() : 0);
        } catch (final NoSpaceException | NoDescriptorException e) {
            // Nothing happened; maintenance will ask again.
            return 0;
        } catch (final IOException e) {
            throw status.fail("active segment cannot be released", e);
        }
    }

    /** Releases the mapping so that maintenance can close the file. The next append reopens both. */
    private int park() throws IOException {
        final SegmentWriter writer = current;
        if (writer == null || segments.view().endOffset() > Math.max(idleEndOffset, flushPoint.flushedOffset())) {
            return 0;
        }
        fileCheck.requireActive();
        stop(writer);
        markParked(true);
        return 1;
    }

    /**
     * Fsyncs and closes the segment files that no writer uses. Unlike a flush, this needs no descriptor, so it works
     * even if such files are all that the process may have. The flushed offset stays. Any thread.
     */
    void releaseFiles() {
        synchronized (status.flushLock()) {
            final LogView view = segments.view();
            try {
                for (int i = view.firstUnsealed(); i < view.segmentCount() && status.isUsable(); i++) {
                    view.segment(i).releaseFile();
                }
            } catch (final NoDescriptorException e) {
                // The next flush tries again.
            } catch (final IOException e) {
                // Before the lock is released, because a repeated fsync can falsely succeed.
                status.failInBackground("log cannot be flushed to disk", e);
            }
        }
    }

    /** Rolls without preallocating; the first batch allocates the blocks. */
    private int rollIdle() throws IOException {
        final LogView view = segments.view();
        final Segment active = view.active();
        if (active.size() == 0) {
            return 0;
        }
        Headroom.requireStack();
        fileCheck.requireActive();
        syncBeforeRoll();
        final Segment segment = Segment.empty(context.files(), view.endOffset());
        try {
            rollIdleTo(segment, active);
            return 1;
        } catch (final RuntimeException | Error e) {
            status.abort(e);
            throw e;
        }
    }

    private void rollIdleTo(Segment segment, Segment active) throws IOException {
        StoreFileSystem.createSegment(context.files().fileSystem(), segment.path());
        final SegmentWriter writer = current;
        if (writer != null) {
            try {
                writer.stop();
            } catch (final NoSpaceException | NoDescriptorException e) {
                // Appends continue in the old segment, which recovery would truncate at the base of the new one.
                undo(segment, null);
                throw e;
            }
        }
        active.unpin();
        publish(segment, null);
    }

    private void undo(Segment segment, @Nullable SegmentWriter writer) throws IOException {
        if (writer != null) {
            writer.abandon();
        }
        segment.retire();
        context.files().fileSystem().delete(segment.path());
        context.files().fileSystem().delete(context.files().path(segment.baseOffset(), LogFile.INDEX));
    }
}
