package io.tidemark.log.write;

import io.tidemark.log.DiskFullException;
import io.tidemark.log.StorageException;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.read.CheckedWalk;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.OffsetIndex;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.state.CleanerProgress;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import java.io.IOException;
import java.nio.file.Path;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Truncates a log without overwriting bytes that a reader or socket may still use. Each step is durable before the
 * next: lower the recovery point, remove later segments from last to first, write a truncation marker, start a new
 * segment. A crash therefore leaves a prefix of the old log. The new view is then published, and files are deleted or
 * trimmed after their last lease. Owner thread only, under the flush lock.
 */
public final class LogTruncation {
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final CleanerProgress progress;
    private final ActiveSegment activeSegment;
    private final CheckedWalk walk;
    private final SegmentRemoval removal;
    private final SnapshotFiles snapshots;

    public LogTruncation(
            LogOwners owners, ActiveSegment activeSegment, SegmentRemoval removal, SnapshotFiles snapshots) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        progress = owners.progress();

        this.activeSegment = activeSegment;
        this.removal = removal;
        this.snapshots = snapshots;
        walk = new CheckedWalk(owners);
    }

    public long truncateTo(long offset) {
        synchronized (status.flushLock()) {
            status.requireWritable();
            final LogView view = segments.view();
            final long end = view.endOffset();
            if (offset >= end) {
                return end;
            }
            if (offset < view.startOffset()) {
                return restartAt(offset);
            }
            try {
                final int number = view.floor(offset);
                final Segment segment = view.segment(number);
                final int size = segment.size();
                final long[] newEnd = {segment.baseOffset()};
                final int position = size == 0 ? 0 : positionOf(segment, offset, newEnd);
                if (newEnd[0] < view.startOffset()) {
                    // The log starts after the last batch kept, and deleted offsets must not reappear.
                    return restartAt(view.startOffset());
                }
                // Remove a segment that keeps no bytes, because the new segment needs its name.
                final int kept = position == 0 ? number : number + 1;
                return cutAt(view, kept, position, newEnd[0]);
            } catch (final IOException e) {
                throw status.fail("log cannot be truncated", e);
            } catch (final StorageException e) {
                throw failIfPartial(e);
            } catch (final InternalError e) {
                throw status.fail("mapped memory cannot be accessed", e);
            }
        }
    }

    /** The new end is that of the last batch kept, because a gap between segments would indicate a lost file. */
    private int positionOf(Segment segment, long offset, long[] newEnd) throws IOException {
        final MappedFile mapping = segment.acquire();
        if (mapping == null) {
            throw new IOException("segment is retired: file=" + segment.path());
        }
        try {
            final int size = segment.size();
            final DirectBuffer buffer = mapping.contents();
            final int position = walk.seek(segment, buffer, offset, size);
            final long entry = segment.entryAtPosition(buffer, Math.max(0, position - 1), size);
            int at = entry == OffsetIndex.NO_ENTRY ? 0 : OffsetIndex.position(entry);
            while (at < position) {
                final int bytes = segment.batchSizeAt(buffer, at, size);
                newEnd[0] = BatchDescriptor.lastOffset(buffer, at) + 1;
                at += bytes;
            }
            return position;
        } finally {
            mapping.release();
        }
    }

    public long restartAt(long offset) {
        synchronized (status.flushLock()) {
            status.requireWritable();
            try {
                return cutAt(segments.view(), 0, 0, offset);
            } catch (final IOException e) {
                throw status.fail("log cannot be emptied", e);
            } catch (final StorageException e) {
                throw failIfPartial(e);
            }
        }
    }

    /** A segment that could not be opened may have stopped the truncation after some files were removed. */
    private StorageException failIfPartial(StorageException e) {
        return NoDescriptorException.explains(e) && !(e instanceof DiskFullException)
                ? status.fail("log cannot be truncated", e)
                : e;
    }

    private long cutAt(LogView view, int kept, int position, long newEnd) throws IOException {
        try {
            return replaceEnd(view, kept, position, newEnd);
        } catch (final RuntimeException | Error e) {
            status.abort(e);
            throw e;
        }
    }

    private long replaceEnd(LogView view, int kept, int position, long newEnd) throws IOException {
        final FileSystem fileSystem = context.files().fileSystem();
        final Segment split = position > 0 && position < view.segment(kept - 1).size() ? view.segment(kept - 1) : null;
        final Segment active = Segment.empty(context.files(), newEnd);
        try {
            // Files are durable only once their directory is.
            flushPoint.directorySync().sync();
            removal.removeExpired();
            prepareFiles(active, split, position);
            lowerCheckpoints(view, kept, newEnd);
        } catch (final NoSpaceException e) {
            discardFiles(active, split);
            throw context.diskFull("log cannot be truncated", e);
        } catch (final NoDescriptorException e) {
            discardFiles(active, split);
            throw context.noDescriptor("log cannot be truncated", e);
        }
        flushPoint.waiters().truncating(view.generation(), kept == 0 ? 0 : newEnd);
        activeSegment.abandonWriter();
        snapshots.truncateTo(newEnd);
        for (int i = view.segmentCount() - 1; i >= kept; i--) {
            // Readers of the old view would look for it under the old name otherwise.
            view.segment(i).hold();
            removal.markDeleted(view.segment(i));
        }
        final Segment[] remaining = new Segment[kept + 1];
        for (int i = 0; i < kept; i++) {
            remaining[i] = view.segment(i);
        }
        if (split != null) {
            // The trim of an earlier truncation would delete the new marker.
            context.cleanup().cancel(split.path());
            SmallFile.commit(fileSystem, markerOf(split));
            remaining[kept - 1] =
                    split.shortenedTo(position, context.storeClock().nowMs());
        } else if (kept == view.segmentCount()) {
            // The active segment stays whole; what lies after it was preallocated.
            remaining[kept - 1].cut();
            remaining[kept - 1].unpin();
        }
        remaining[kept] = active;
        // Not as a small file, because readers may have mapped the segment that this replaces.
        fileSystem.rename(SmallFile.temporaryOf(active.path()), active.path());
        fileSystem.syncDirectory(context.files().directory());
        if (flushPoint.bounds().hasFile()) {
            // After the files have changed and before an offset is reused. After a crash, the next open records it.
            SmallFile.commit(fileSystem, historyPath());
        }
        if (kept == 0) {
            segments.clearEpochs();
        } else {
            segments.truncateEpochs(newEnd);
        }
        final long start = kept == 0 ? newEnd : view.startOffset();
        if (kept == 0) {
            // The log is empty and its only file is durable.
            flushPoint.bounds().raiseDurably(Bound.LOG_START, newEnd);
            flushPoint.raise(newEnd, false);
        }
        activeSegment.fileCheck().track(active);
        segments.finishTruncation(new LogView(remaining, view.generation() + 1, start, newEnd));
        flushPoint.bounds().describe(segments.view());
        retire(view, kept, split, position);
        return newEnd;
    }

    /** Lowers the checkpoints before any data is removed. Has no effect on a full disk. */
    private void lowerCheckpoints(LogView view, int kept, long newEnd) throws IOException {
        final long flushed = flushPoint.flushedOffset();
        // A crash while emptying the log can leave it ending at any offset.
        final long durable = kept == 0 ? 0 : newEnd;
        // Lower the in-memory offset first, because a concurrent checkpoint rereads it.
        segments.beginTruncation();
        flushPoint.lower(durable);
        try {
            flushPoint.bounds().forgetSegments();
            flushPoint.bounds().lower(Bound.POSITIONS_SUM, 0);
            flushPoint.bounds().lower(Bound.FLUSHED_OFFSET, durable);
            flushPoint.bounds().lower(Bound.LOG_START, newEnd);
            progress.resetAbove(durable);
            context.callbacks().lowerEnd(context.partition(), durable, newEnd);
            context.callbacks().lowerLogStart(context.partition(), newEnd, kept == 0 ? newEnd : view.startOffset());
        } catch (final NoSpaceException | NoDescriptorException e) {
            flushPoint.raise(flushed, activeSegment.isWriting());
            throw e;
        }
    }

    /** Creates the new files under temporary names, so that a full disk is detected before any data is removed. */
    private void prepareFiles(Segment active, @Nullable Segment split, int position) throws IOException {
        final FileSystem fileSystem = context.files().fileSystem();
        final Path empty = SmallFile.temporaryOf(active.path());
        fileSystem.delete(empty);
        fileSystem.open(empty, OpenMode.CREATE_NEW).close();
        if (split != null) {
            new TruncationMarker(active.baseOffset(), position).prepare(fileSystem, markerOf(split));
        }
        if (flushPoint.bounds().hasFile()) {
            TruncationHistory.read(fileSystem, context.files().directory())
                    .with(active.baseOffset())
                    .prepare(fileSystem, context.files().directory());
        }
    }

    private Path historyPath() {
        return LogFile.TRUNCATIONS.in(context.files().directory());
    }

    private void discardFiles(Segment active, @Nullable Segment split) throws IOException {
        context.files().fileSystem().delete(SmallFile.temporaryOf(active.path()));
        if (flushPoint.bounds().hasFile()) {
            context.files().fileSystem().delete(SmallFile.temporaryOf(historyPath()));
        }
        if (split != null) {
            context.files().fileSystem().delete(SmallFile.temporaryOf(markerOf(split)));
        }
    }

    private Path markerOf(Segment split) {
        return context.files().path(split.baseOffset(), LogFile.TRUNCATED);
    }

    /** Schedules the old view's files for cleanup after their last lease. */
    private void retire(LogView old, int kept, @Nullable Segment split, int position) throws IOException {
        for (int i = old.segmentCount() - 1; i >= kept; i--) {
            removal.deleteWhenUnleased(old.segment(i), old.segment(i).retire());
        }
        if (split != null) {
            final long baseOffset = split.baseOffset();
            context.cleanup()
                    .add(
                            split.path(),
                            split.retire(),
                            isLeased -> context.files().cutTail(baseOffset, position, isLeased));
        }
    }
}
