package io.tidemark.log.clean;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.state.CleanerProgress;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import java.util.HashSet;
import java.util.Set;

/**
 * The corrupt segments that compaction leaves as they are, because their log has the only copy. Their keys are unknown,
 * so the stored cleaned offset does not pass them, and progress above them is kept only here. Maintenance thread only.
 */
final class SkippedSegments {
    private final LogContext context;
    private final LogSegments segments;
    private final CleanerProgress progress;
    private final ClosedSegments closedSegments;
    private final Set<Segment> skipped = new HashSet<>();
    private final Set<Segment> reported = new HashSet<>();
    private long startOffset;
    private long truncations;
    private long reachedOffset;

    SkippedSegments(LogOwners owners, ClosedSegments closedSegments) {
        context = owners.context();
        segments = owners.segments();
        progress = owners.progress();
        this.closedSegments = closedSegments;
    }

    /** Skips a segment from now on. For a replica, which its broker can fetch again, it reports and throws instead. */
    void add(Segment segment, CorruptLogException corruption) {
        if (context.isReplica()) {
            closedSegments.fail(segment, corruption);
            throw corruption;
        }
        skipped.add(segment);
        if (reported.add(segment)) {
            Warnings.ofLog("compaction skips a corrupt segment and keeps the tombstones after it until Log.salvage or"
                    + " 'tidemark log salvage' has run: log=" + context.partition() + ", file="
                    + segment.path() + ", cause=" + corruption.getMessage());
        }
    }

    /** Starts again if corrupt bytes may have been deleted. Call it before each pass, under the flush lock. */
    void refresh() {
        final LogView view = segments.view();
        reported.removeIf(segment -> !view.contains(segment));
        if (segments.truncations() != truncations
                || (view.startOffset() != startOffset && view.startOffset() > first())) {
            skipped.clear();
            reachedOffset = 0;
        }
        truncations = segments.truncations();
        startOffset = view.startOffset();
    }

    boolean contains(Segment segment) {
        return skipped.contains(segment);
    }

    /** Returns the base offset of the first skipped segment, or {@code Long.MAX_VALUE}. */
    long first() {
        return firstFrom(0);
    }

    long firstFrom(long offset) {
        long first = Long.MAX_VALUE;
        for (final Segment segment : skipped) {
            first = segment.baseOffset() >= offset ? Math.min(first, segment.baseOffset()) : first;
        }
        return first;
    }

    /** Returns the offset below which all other segments are compacted, or 0 if none is skipped. */
    long reachedOffset() {
        return segments.truncations() == truncations ? reachedOffset : 0;
    }

    /** Returns the checkpoint from which the next pass continues. */
    CleanerCheckpoint progress() {
        final CleanerCheckpoint stored = progress.checkpoint();
        return new CleanerCheckpoint(
                Math.max(stored.cleanedOffset(), reachedOffset),
                stored.firstTombstone(),
                stored.tombstoneLimit(),
                stored.passes(),
                stored.removedBelow());
    }

    /** Records the end of a pass, and returns the checkpoint to store. */
    CleanerCheckpoint after(long endOffset, long firstTombstone, long nowMs) {
        final CleanerCheckpoint stored = progress.checkpoint();
        reachedOffset = skipped.isEmpty() ? 0 : endOffset;
        return stored.after(
                Math.min(endOffset, Math.max(first(), stored.cleanedOffset())),
                Math.min(firstTombstone, first()),
                nowMs);
    }
}
