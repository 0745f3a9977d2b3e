package io.tidemark.log.clean;

import io.tidemark.log.LogConfig;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.RollPolicy;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStartChange;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.write.ActiveSegment;
import io.tidemark.log.write.LogFlusher;
import io.tidemark.log.write.SegmentRemoval;
import io.tidemark.log.write.SnapshotFiles;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the oldest segments of a log. The maintenance thread decides. Any thread may delete, under the flush lock.
 */
public final class LogRetention {
    private static final long UNKNOWN = Long.MIN_VALUE;
    private static final long FILE_TIME_STEP_MS = 1_000;
    private static final int COMPACTED_ROLL_BYTES_MIN = 4 << 20;

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final LogSettings settings;
    private final ActiveSegment activeSegment;
    private final LogFlusher flusher;
    private final SegmentRemoval removal;
    private final SnapshotFiles snapshots;
    private final SegmentAges ages;
    private final LogEviction eviction;
    private final ConsumedRetention consumed;
    private final LogFacts facts = new LogFacts();
    private final AtomicReference<@Nullable LogStartChange> scheduled = new AtomicReference<>();
    private final long openedEnd;
    private long checkedLimit;
    private long graceEndMs = Long.MIN_VALUE;
    private long earlierRunMs;
    private boolean isArchiveChecked;
    private long generation;
    private long activeBase;
    private long seenEnd;
    private long changedMs = UNKNOWN;
    private long markedMs = UNKNOWN;

    private long seenBytes;

    public LogRetention(
            LogOwners owners,
            ActiveSegment activeSegment,
            LogFlusher flusher,
            SegmentRemoval removal,
            SnapshotFiles snapshots) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        settings = owners.settings();

        this.activeSegment = activeSegment;
        this.flusher = flusher;
        this.removal = removal;
        this.snapshots = snapshots;
        ages = new SegmentAges(owners);
        eviction = new LogEviction(owners);
        consumed = new ConsumedRetention(owners, ages);
        final LogView view = segments.view();
        generation = view.generation();
        activeBase = view.active().baseOffset();
        seenEnd = view.endOffset();
        openedEnd = seenEnd;
        checkedLimit = view.startOffset();
        seenBytes = view.sizeBytes();
    }

    public SegmentAges ages() {
        return ages;
    }

    public ConsumedRetention consumed() {
        return consumed;
    }

    public LogEviction eviction() {
        return eviction;
    }

    /** Records what changed since the last check. */
    public void observe(long nowMs) {
        final long end = segments.view().endOffset();
        final LogView view = segments.view();
        final long base = view.active().baseOffset();
        if (view.generation() != generation || base != activeBase || end != seenEnd) {
            for (int i = view.floor(activeBase); i < view.segmentCount(); i++) {
                ages.observe(view.segment(i));
            }
            generation = view.generation();
            activeBase = base;
            seenEnd = end;
            changedMs = nowMs;
        }
    }

    /**
     * Adds a second to the file time of an active segment whose appends have paused. Appends leave its size as it is,
     * and rsync skips a file of the same size and second, so it would miss those that followed its last run closely.
     */
    public void markPause(long nowMs) {
        if (changedMs == markedMs || nowMs - changedMs < FILE_TIME_STEP_MS || !context.isStandalone()) {
            return;
        }
        markedMs = changedMs;
        final FileSystem fileSystem = context.files().fileSystem();
        final Segment active = segments.view().active();
        try {
            if (activeSegment.isWriting()) {
                fileSystem.setLastModifiedMs(
                        active.path(), fileSystem.lastModifiedMs(active.path()) + FILE_TIME_STEP_MS);
            }
        } catch (final IOException e) {
            // The check of the log's files reports one that is missing.
        }
    }

    /** Time of the last observed append, or {@code Long.MIN_VALUE} if there was none since opening. */
    public long changedMs() {
        return changedMs;
    }

    /** Also true for an append that maintenance has not observed yet. */
    public boolean isWrittenSince(long timeMs) {
        return changedMs > timeMs || segments.view().endOffset() != seenEnd;
    }

    /**
     * Returns the truncation count, to be read before a retention decision. Waits for a truncation in progress, which
     * is already counted but not yet reflected in the view.
     */
    public long truncations() {
        synchronized (status.flushLock()) {
            return segments.truncations();
        }
    }

    /**
     * Returns whether the log should be checked early: {@code retentionBytes} or the log start lets its oldest segment
     * go, or needs a roll for that. Takes constant time.
     */
    public boolean isOversized() {
        if (status.isFailed()) {
            return false;
        }
        final LogView view = segments.view();
        final int oldestBytes = view.segment(0).size();
        final long oldestEnd = view.segmentCount() > 1 ? view.segment(1).baseOffset() : view.endOffset();
        final boolean isDeleted = oldestEnd <= view.startOffset() && oldestBytes >= RollPolicy.BYTES_MIN;
        final boolean isExcess = view.segmentCount() > 1 && view.sizeBytes() - oldestBytes >= settings.retentionBytes();
        return isActiveOversized() || ((isDeleted || isExcess) && oldestEnd <= limit());
    }

    /**
     * Returns whether the limit has passed records that the log had when it was opened, and that no check has been
     * allowed to delete. A replica has no limit until it has a role, and a short run would end before the next check.
     */
    public boolean isUnchecked() {
        return checkedLimit < openedEnd && limit() > checkedLimit && !status.isFailed();
    }

    /** Returns true once, when the archive has confirmed the first objects for which a deletion was waiting. */
    public boolean pollArchiveCheck() {
        final boolean isFirst = !isArchiveChecked && segments.remote().checkedBelow() > 0;
        isArchiveChecked |= isFirst;
        return isFirst;
    }

    /** Until the end, age deletes only the segments that had expired at the time of an earlier run. */
    public void beginGrace(long earlierMs, long endMs) {
        earlierRunMs = earlierMs;
        graceEndMs = endMs;
    }

    public long earlierRunMs() {
        return earlierRunMs;
    }

    public boolean isInGrace(long nowMs) {
        return nowMs < graceEndMs;
    }

    public void beginCheck() {
        checkedLimit = Math.max(checkedLimit, limit());
    }

    /** Returns the offset from which records are neither deleted nor compacted, unless the application deletes them. */
    long limit() {
        final long safeBelow =
                Math.max(segments.remote().safeBelow(), segments.view().startOffset());
        return Math.min(context.retentionLimit().getAsLong(), safeBelow);
    }

    /** Only while there is no other segment, so that a log that cannot delete does not keep rolling. */
    private boolean isActiveOversized() {
        final LogView view = segments.view();
        return view.segmentCount() == 1
                && RollPolicy.exceedsRetention(view.active().size(), settings.retentionBytes());
    }

    /** Returns by how many bytes the log has grown since the last call, or 0 if it has shrunk. */
    public long pollGrowth() {
        final long before = seenBytes;
        seenBytes = segments.view().sizeBytes();
        return Math.max(0, seenBytes - before);
    }

    /**
     * Returns the log as the policy wants to see it.
     *
     * @return facts, valid until this is called again
     */
    public LogFacts facts(long nowMs) {
        observe(nowMs);
        final long limit = limit();
        final long end = segments.view().endOffset();
        final LogView view = segments.view();
        // Without the delete policy, not even the store's size limit may advance the log start.
        final boolean deletes = settings.config().cleanupPolicy().deletes();
        final boolean isTiered = LogSettings.isTiered(settings.config());
        facts.begin(view.startOffset(), end, deletes || isTiered ? limit : Math.min(limit, view.startOffset()));
        if (!deletes || isTiered) {
            facts.markUndeletable();
        } else if (settings.isUnlimited()) {
            facts.markUnlimited(context.partition().topic());
        }
        for (int i = 0; i < view.segmentCount(); i++) {
            final Segment segment = view.segment(i);
            facts.add(segment.baseOffset(), segment.size(), Math.min(nowMs, ages.lastMs(segment)));
        }

        return facts;
    }

    /** Whether the active segment is non-empty, and old or large enough to roll. */
    public boolean isActiveDue(long nowMs) {
        final Segment active = segments.view().active();
        if (active.size() == 0 || active.baseOffset() != activeBase) {
            return false;
        }
        if (isActiveOversized()) {
            return true;
        }
        final long bornMs = Math.min(nowMs, ages.firstMs(active));
        final LogConfig config = settings.config();
        return (nowMs - bornMs >= config.segmentAge().toMillis() && mayRollByAge())
                || hidesGarbage(active)
                || (config.cleanupPolicy().compacts()
                        && nowMs - bornMs >= config.compactionLagMax().toMillis());
    }

    /**
     * A slow log that neither expires nor compacts gains a segment per {@code segmentAge} for ever, or 13 KB of heap a
     * year by default. So it stops rolling by age while the store has too many segments.
     */
    private boolean mayRollByAge() {
        return !context.files().cache().isEnlarging()
                || settings.config().cleanupPolicy().compacts()
                || settings.retentionRules().ageMaxMs() != Long.MAX_VALUE;
    }

    /** Compaction cannot reach the active segment, so that of a standalone log may not outgrow the rest by much. */
    private boolean hidesGarbage(Segment active) {
        return context.isStandalone()
                && settings.config().cleanupPolicy().compacts()
                && active.size()
                        >= Math.max(COMPACTED_ROLL_BYTES_MIN, segments.view().sizeBytes() - active.size());
    }

    /**
     * Deletes the selected segments, unless the log was truncated or closed meanwhile. The new start was recorded
     * durably, or is where a segment begins.
     */
    public int delete(long startOffset, long truncations) throws IOException {
        synchronized (status.flushLock()) {
            if (!status.isUsable() || segments.truncations() != truncations) {
                return 0;
            }
            // Records may have been deleted by hand meanwhile, so the segments are counted again.
            final LogView view = segments.view();
            final long start = Math.max(view.startOffset(), startOffset);
            final int dropped = view.floor(start);
            drop(dropped, start);
            return dropped;
        }
    }

    public long deleteBefore(long offset) {
        synchronized (status.flushLock()) {
            status.requireWritable();
            final LogView view = segments.view();
            final long start = segments.startOffset();
            if (offset <= start) {
                return start;
            }
            final long limit = Math.min(context.retentionLimit().getAsLong(), view.endOffset());
            if (offset > limit) {
                throw new OffsetOutOfRangeException(context.partition().toString(), offset, start, limit);
            }
            try {
                // The records up to the new start must be as durable as the checkpoint that refers to them.
                flusher.forceUpTo(offset);
                deleteFromArchive(offset);
                if (offset > view.startOffset()) {
                    checkpointStart(offset);
                    drop(segments.view().floor(offset), offset);
                    deleteFilesIfStandalone();
                }
                return offset;
            } catch (final NoDescriptorException e) {
                throw context.noDescriptor("records cannot be deleted", e);

            } catch (final IOException e) {
                throw status.fail("records cannot be deleted", e);
            }
        }
    }

    private void deleteFromArchive(long offset) throws IOException {
        try {
            segments.remote().deleteBelow(offset);
        } catch (final NoSpaceException e) {
            throw context.diskFull("records cannot be deleted", e);
        }
    }

    /** Requests a higher log start, keeping the highest request. Thread-safe. */
    public void schedule(long offset) {
        final LogStartChange change = segments.startChange(offset, segments.truncations());
        final LogView view = segments.view();
        if (offset > view.endOffset()) {
            throw new OffsetOutOfRangeException(
                    context.partition().toString(), offset, segments.startOffset(), view.endOffset());
        }
        scheduled.updateAndGet(
                known -> known != null && known.isCurrent() && known.startOffset() >= offset ? known : change);
        status.changed().set();
    }

    public boolean hasScheduled() {
        return scheduled.get() != null;
    }

    /** Returns the scheduled log start if it can be applied now, after flushing the records below it. */
    @Nullable
    public LogStartChange prepareScheduled() throws IOException {
        final LogStartChange change = scheduled.get();
        if (change == null) {
            return null;
        }
        synchronized (status.flushLock()) {
            final long offset = change.startOffset();
            final boolean isInRange = offset > eviction.partitionStart()
                    && offset <= segments.view().endOffset();
            if (!status.isUsable() || !change.isCurrent() || !isInRange) {
                scheduled.compareAndSet(change, null);
                return null;
            }
            if (offset > context.retentionLimit().getAsLong()) {
                return null;
            }
            flusher.forceUpTo(offset);
            try {
                eviction.deleteBelow(offset);
                segments.remote().deleteBelow(offset);
            } catch (final NoSpaceException e) {
                return null;
            }
            return offset > segments.view().startOffset() ? change : null;
        }
    }

    /** A standalone log may have no maintenance to do that. */
    private void deleteFilesIfStandalone() throws IOException {
        if (context.isStandalone()) {
            context.cleanup().run(context.files().directory());
        }
    }

    /**
     * Durably records a new log start for {@link #deleteBefore}, before anything is deleted for it. If the checkpoint
     * finds no space, the call throws and the local segments stay, with one exception. A standalone log deletes the
     * segments that are wholly below the offset, and then writes the checkpoint again at once. With the segments 0, 100
     * and 200 and an offset of 250, it deletes the first two. Its bounds file, which is overwritten in place, records
     * the start 200 before that. If the checkpoint fails again, the call throws, and the start stays at 200.
     *
     * <p>{@code StoreRetention.deleteWholeSegments} is the same fallback for {@linkplain #schedule scheduled}
     * deletions, and leaves the checkpoint to a later cycle. That is not possible here: the caller must get a durable
     * start or an exception before the call returns, and a standalone log may have no maintenance.
     */
    private void checkpointStart(long offset) throws IOException {
        try {
            context.callbacks().raiseLogStart(segments.startChange(offset, segments.truncations()));
        } catch (final NoSpaceException e) {
            final LogView view = segments.view();
            final int dropped = view.floor(offset);
            if (!context.isStandalone() || dropped == 0) {
                throw context.diskFull("records cannot be deleted", e);
            }
            drop(dropped, view.segment(dropped).baseOffset());
            deleteFilesIfStandalone();
            checkpointStart(offset);
        }
    }

    /** Deletes the oldest segments. The caller holds the flush lock. */
    private void drop(int dropped, long startOffset) throws IOException {
        flushPoint.bounds().raiseStart(segments.view(), startOffset);
        removal.retireExpired();
        removal.expire(segments.advanceStart(dropped, startOffset), dropped);
        context.callbacks().sizeLimit().invalidate();
        activeSegment.requestRollIfMostlyDeleted();
        try {
            removal.removeExpired();
        } catch (final NoDescriptorException e) {
            // Maintenance removes the remaining files.
        }
        snapshots.startAt(startOffset);
    }
}
