package io.tidemark.log.clean;

import io.tidemark.log.LogConfig;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStatus;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides when {@code retentionConsumed} deletes, and what is old enough for it. The log's positions decide what is
 * consumed, under their lock, so that no reader can join or go back in between. Thread-safe, except that only the
 * maintenance thread calls {@link #maintain}.
 */
public final class ConsumedRetention {
    /** Appends wait for a deletion's fsyncs, so one that frees no segment has this pause. */
    private static final long INTERVAL_MS = 1_000;

    private final LogStatus status;
    private final LogSegments segments;
    private final LogSettings settings;
    private final SegmentAges ages;
    private volatile @Nullable LongConsumer deletion;
    private volatile long lowestPosition;
    private long dueMs = Long.MIN_VALUE;

    ConsumedRetention(LogOwners owners, SegmentAges ages) {
        status = owners.status();
        segments = owners.segments();
        settings = owners.settings();
        this.ages = ages;
    }

    public boolean isEnabled() {
        return !settings.config().retentionConsumed().equals(LogConfig.FOREVER);
    }

    /** Sets the action that deletes the consumed records below an offset. A log without positions has none. */
    public void deleteWith(LongConsumer action) {
        deletion = action;
    }

    /** Notes the lowest position after a commit, which only decides when the next deletion is tried. */
    public void onCommit(long lowest) {
        lowestPosition = lowest;
        status.changed().set();
    }

    public void maintain(long nowMs) {
        final LongConsumer action = deletion;
        if (action == null || !isEnabled()) {
            return;
        }
        final LogView view = segments.view();
        final int oldest = view.floor(view.startOffset());
        final long aged = agedBelow(nowMs);
        final boolean freesSegment = oldest + 1 < view.segmentCount()
                && view.segment(oldest + 1).baseOffset() <= Math.min(lowestPosition, aged);
        if (nowMs >= dueMs || freesSegment) {
            dueMs = nowMs + INTERVAL_MS;
            action.accept(aged);
        }
    }

    /** A record is as old as the last one of its segment. */
    private long agedBelow(long nowMs) {
        // Read first, so that the ages include every append below it.
        final long end = segments.view().endOffset();
        final LogView view = segments.view();
        final long ageMs = settings.config().retentionConsumed().toMillis();
        for (int i = 0; i < view.segmentCount() && ageMs > 0; i++) {
            if (nowMs - ages.lastMs(view.segment(i)) < ageMs) {
                // The records that only an archive has are older than the first segment, but their age is not known.
                return i == 0 ? 0 : view.segment(i).baseOffset();
            }
        }
        return end;
    }
}
