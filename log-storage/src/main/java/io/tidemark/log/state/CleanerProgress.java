package io.tidemark.log.state;

import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.checkpoint.SegmentVersions;
import io.tidemark.log.format.BatchDescriptor;
import java.io.IOException;

/** Owns how far a log is compacted and which tombstones may go. Thread-safe; storing requires the flush lock. */
public final class CleanerProgress {
    /** The {@link #safeBelowAt} of a reader that starts at the beginning and has read nothing yet. */
    public static final long NOT_BEGUN = Long.MAX_VALUE;

    private final LogContext context;
    private final LogSegments segments;
    private final MaintenanceFlag changed;
    /** As stored on disk. Written under {@code flushLock}. */
    private volatile CleanerCheckpoint cleanerCheckpoint = CleanerCheckpoint.EMPTY;
    /** The highest cleaned offset that a failed write may have stored. Guarded by {@code flushLock}. */
    private long uncertainCleanedOffset;
    /** Like the checkpoint's {@code removedBelow}, for the log that this one is copied from. Written by the owner. */
    private volatile long copiedRemovedBelow;

    private volatile long tombstoneLimit = BatchDescriptor.NO_OFFSET;
    /** Whether readers with unknown positions may need any tombstone. That is assumed until the positions are read. */
    private volatile boolean areReadersUnknown;

    CleanerProgress(LogContext context, LogSegments segments, MaintenanceFlag changed) {
        this.context = context;
        this.segments = segments;
        this.changed = changed;
        areReadersUnknown = context.isStandalone();
    }

    /** See {@code Log.cleanedOffset}. */
    public long cleanedOffset() {
        return Math.max(cleanerCheckpoint.cleanedOffset(), segments.startOffset());
    }

    /** See {@code ReplicaLog.limitTombstoneRemoval}. */
    public long tombstoneLimit() {
        final long limit = areReadersUnknown ? 0 : tombstoneLimit;
        if (limit != BatchDescriptor.NO_OFFSET) {
            return limit;
        }
        return context.retentionLimit().getAsLong() == Long.MAX_VALUE ? Long.MAX_VALUE : 0;
    }

    public void limitTombstoneRemoval(long offset) {
        tombstoneLimit = offset;
    }

    public void keepAllTombstones(boolean isNeeded) {
        areReadersUnknown = isNeeded;
    }

    public CleanerCheckpoint checkpoint() {
        return cleanerCheckpoint;
    }

    /** See {@code Log.tombstonesRemovedBelow}. */
    public long removedBelow() {
        return Math.max(cleanerCheckpoint.removedBelow(), copiedRemovedBelow);
    }

    public void raiseRemovedBelow(long offset) {
        if (offset > copiedRemovedBelow) {
            copiedRemovedBelow = offset;
            changed.set();
        }
    }

    /** Returns an offset below which no tombstone deletes a value that the log still has. */
    public long safeBelow() {
        return Math.max(cleanerCheckpoint.safeBelow(), copiedRemovedBelow);
    }

    /** Returns {@link #safeBelow()} for a reader that is placed at an offset now. */
    public long safeBelowAt(long offset) {
        return offset <= segments.startOffset() ? NOT_BEGUN : safeBelow();
    }

    public void storeRemovedBelow(long offset) throws IOException {
        if (offset > cleanerCheckpoint.removedBelow()) {
            store(cleanerCheckpoint.withRemovedBelow(offset));
        }
    }

    public void load() throws IOException {
        cleanerCheckpoint =
                CleanerCheckpoint.read(context.files(), context.storeClock().nowMs());
        resetAbove(segments.view().endOffset());
    }

    public void store(CleanerCheckpoint checkpoint) throws IOException {
        try {
            checkpoint.write(context.files());
        } catch (final IOException | RuntimeException | Error e) {
            // Either version may be on disk now.
            uncertainCleanedOffset = Math.max(uncertainCleanedOffset, checkpoint.cleanedOffset());
            throw e;
        }
        cleanerCheckpoint = checkpoint;
        uncertainCleanedOffset = 0;
    }

    /** Call before the offsets from {@code endOffset} on can be reused, because their new records are not compacted. */
    public void resetAbove(long endOffset) throws IOException {
        if (Math.max(cleanerCheckpoint.cleanedOffset(), uncertainCleanedOffset) > endOffset) {
            store(CleanerCheckpoint.EMPTY.withRemovedBelow(Math.min(removedBelow(), endOffset)));
            copiedRemovedBelow = 0;
        } else if (context.isStandalone()
                && (cleanerCheckpoint.removedBelow() > endOffset
                        || cleanerCheckpoint.segments().reachesAbove(endOffset))) {
            store(cleanerCheckpoint
                    .withRemovedBelow(Math.min(cleanerCheckpoint.removedBelow(), endOffset))
                    .withSegments(SegmentVersions.NONE));
        }
    }
}
