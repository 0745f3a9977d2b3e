package io.tidemark.log.write;

import io.tidemark.log.MissingSegmentException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.DirectoryOwnership;
import io.tidemark.log.io.internal.DirectoryOwnership.Claim;
import io.tidemark.log.io.internal.DirectoryOwnership.LostException;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.state.StoreContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Notices that a log's files were deleted or replaced, which writes and fsyncs of open files do not. Thread-safe. A
 * check takes the flush lock only to confirm a finding, so that it does not wait for an fsync.
 */
public final class LogFileCheck {
    /** The closed segments that a store checks per interval, or one per log if that is more. */
    public static final int CLOSED_SEGMENTS_MAX = 4096;

    private static final long INTERVAL_MS_MIN = 10;

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final DirectoryOwnership ownership;
    private final BooleanSupplier hasWriter;
    private final long intervalMs;
    /** The files of the segments, as first seen. Segments that leave the log drop out. */
    private final Map<Segment, Claim> claims = Collections.synchronizedMap(new WeakHashMap<>(2));
    /** The active segment. Written by the owner thread; null until the log is open. */
    private volatile @Nullable Claim active;

    private volatile long dueMs = Long.MAX_VALUE;
    private volatile long flushDueMs = Long.MIN_VALUE;
    /** The number of the closed segment at which the next check continues. */
    private volatile int next;
    /** The highest base offset that was found missing, so that a listener is not told in every interval. */
    private volatile long reportedBase = -1;

    private volatile boolean isLost;

    LogFileCheck(LogOwners owners, BooleanSupplier hasWriter) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();

        this.hasWriter = hasWriter;
        final StoreContext host = context.store();
        ownership = host.ownership();
        // Shorter, because maintenance does not run at once.
        intervalMs = Math.max(INTERVAL_MS_MIN, host.checkpointIntervalMs() - host.checkpointIntervalMs() / 5);
    }

    private Path directory() {
        return context.files().directory();
    }

    /** Claims the files of a log that has been opened. */
    public void begin() throws IOException {
        ownership.claimLog(directory());
        final LogView view = segments.view();
        for (int i = 0; context.isStandalone() && i < view.segmentCount() - 1; i++) {
            claim(view.segment(i));
        }
        active = claim(view.active());
        dueMs = context.storeClock().nowMs() + intervalMs;
    }

    private Claim claim(Segment segment) throws IOException {
        final Claim claim = ownership.claimFile(segment.path());
        if (context.isStandalone()) {
            claims.put(segment, claim);
        }
        return claim;
    }

    /** Call when the log is closed. Pending cleanup must not touch the files of a replacement. */
    public void end() {
        if (isLost) {
            context.cleanup().takeBelow(directory());
        }
        ownership.releaseLog(directory());
    }

    /** Follows the active segment. Call before publishing a new one, and after opening one for writing. */
    void track(Segment segment) {
        try {
            active = claim(segment);
        } catch (final IOException e) {
            // The file has just been opened, so the disk is failing, which the next write or fsync reports.
            active = null;
        }
    }

    /** Throws if the active segment is not the log's own. The owner calls this before it opens or leaves one. */
    public void requireActive() {
        final Claim claim = replacedActive();
        if (claim != null) {
            lose(claim.lose());
            status.requireWritable();
        }
    }

    /** Returns the claim of the active segment if its file was deleted or replaced, and otherwise null. */
    private @Nullable Claim replacedActive() {
        final Claim claim = active;
        try {
            return claim != null && claim.isReplaced(hasWriter.getAsBoolean()) ? claim : null;
        } catch (final IOException e) {
            // An error is no evidence of a replacement.
            return null;
        }
    }

    /** Returns whether a periodic check is due, in which case the caller runs it. */
    public boolean pollDue(long nowMs) {
        if (nowMs < dueMs) {
            return false;
        }
        dueMs = nowMs + intervalMs;
        return true;
    }

    /** Fails the log if the lock file, its directory or its active segment is lost. */
    public void check(long nowMs) {
        try {
            ownership.requireLog(directory(), nowMs);
            if (replacedActive() != null) {
                // A truncation changes files before the view, under this lock.
                synchronized (status.flushLock()) {
                    final Claim claim = status.isUsable() ? replacedActive() : null;
                    if (claim != null) {
                        throw claim.lose();
                    }
                }
            }
        } catch (final LostException e) {
            lose(e);
        } catch (final IOException e) {
            // An error is no evidence of a replacement. The next check tries again.
        }
    }

    /** The check before a close. Requires the flush lock, and that the owner has stopped. */
    public void checkAtClose() {
        try {
            ownership.requireParentOf(segments.view().active().path());
            final Claim claim = status.isFailed() ? null : replacedActive();
            if (claim != null) {
                throw claim.lose();
            }
        } catch (final LostException e) {
            lose(e);
        } catch (final IOException e) {
            // The close then fails on the same error.
        }
    }

    private void lose(LostException cause) {
        isLost = true;
        ownership.loseLog(directory());
        context.cleanup().takeBelow(directory());
        status.failInBackground("files of the log were deleted or replaced", cause);
    }

    public boolean hasFoundLoss() {
        return isLost || reportedBase >= 0;
    }

    /** Checks the next closed segments, and returns one whose file was deleted or replaced, or null. */
    @Nullable
    public Segment findMissing(int countMax) {
        final LogView view = segments.view();
        final int closed = view.segmentCount() - 1;
        final int from = next;
        final int count = Math.min(closed, countMax);
        for (int i = 0; i < count; i++) {
            final int number = (from + i) % closed;
            next = number + 1;
            final Segment segment = view.segment(number);
            if (segment.baseOffset() > reportedBase && isGone(segment)) {
                // Retention, compaction and truncation remove files under this lock.
                synchronized (status.flushLock()) {
                    if (segments.view().contains(segment) && isGone(segment)) {
                        reportedBase = segment.baseOffset();
                        return segment;
                    }
                }
            }
        }
        return null;
    }

    private boolean isGone(Segment segment) {
        try {
            if (!context.isStandalone()) {
                // The scrubber checks a replacement, so that a correct one does not cost a replica its whole log.
                return context.files().fileSystem().fileKey(segment.path()) == null;
            }
            final Claim known = claims.get(segment);
            return (known != null ? known : claim(segment)).isReplaced(false) || hasOtherSize(segment);
        } catch (final IOException e) {
            // An error is no evidence of a deletion.
            return false;
        }
    }

    /** Finds a file that was overwritten in place. Only an unsealed or truncated segment has bytes behind its end. */
    private boolean hasOtherSize(Segment segment) throws IOException {
        final FileSystem fileSystem = context.files().fileSystem();
        final boolean isSealed = segment.isSealed();
        final long size = fileSystem.sizeOf(segment.path());
        if (size <= segment.size()) {
            return size < segment.size();
        }
        // The marker is removed after the file is trimmed, so the size is read again.
        return isSealed
                && !fileSystem.exists(context.files().path(segment.baseOffset(), LogFile.TRUNCATED))
                && fileSystem.sizeOf(segment.path()) > segment.size();
    }

    public static MissingSegmentException missing(Segment segment) {
        return new MissingSegmentException("segment was deleted, moved or replaced while its log was open: file="
                + segment.path() + "; close the log, and if the file is missing or differs, restore it or run"
                + " 'tidemark log salvage' or Log.salvage; free space only by retention or deleteRecordsBefore");
    }

    /** The check of a flush, if maintenance does not run. Throws if the log has failed by it. */
    void checkAtFlush() {
        final long nowMs = context.storeClock().nowMs();
        if (nowMs < flushDueMs || nowMs < dueMs) {
            return;
        }
        flushDueMs = nowMs + intervalMs;
        check(nowMs);
        // A store's corruption listener decides about its logs, on the maintenance thread.
        final Segment gone = context.isStandalone() && !status.isFailed() ? findMissing(CLOSED_SEGMENTS_MAX) : null;
        if (gone != null) {
            throw status.fail("log is corrupt", missing(gone));
        }
        status.requireWritable();
    }

    public long dueMs() {
        return dueMs;
    }
}
