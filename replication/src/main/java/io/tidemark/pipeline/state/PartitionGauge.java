package io.tidemark.pipeline.state;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.replica.shared.ReplicaLimits;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A partition's role and offsets, published by the lane at the end of each batch and readable from any thread. Numbers
 * are -1 until the partition has had a role. Separate reads may see different batches.
 */
public final class PartitionGauge implements ReplicaLimits {
    /** Null unless the partition belongs to the groups topic. */
    private final @Nullable Predicate<RecordBatch> decisions;

    private volatile long highWatermark = -1;
    private volatile long logEndOffset = -1;

    /** The lane publishes it before the high watermark. */
    private volatile long stableOffset = Long.MAX_VALUE;

    private volatile long deletingBefore = -1;
    private volatile long lastCorruptOffset = -1;
    private volatile long oldestTransactionNs;
    private volatile int leaderEpoch = -1;
    private volatile PartitionRole role = PartitionRole.NONE;

    /** Written by maintenance; see {@link #onPinned}. */
    private volatile long pinnedBelow = -1;

    private volatile boolean isPinnedOverLimit;

    /** Creates the gauge of an ordinary partition. */
    public PartitionGauge() {
        this(null);
    }

    /** {@code decisions} recognizes the decisions of transactions, if the partition stores any. */
    public PartitionGauge(@Nullable Predicate<RecordBatch> decisions) {
        this.decisions = decisions;
    }

    public long highWatermark() {
        return highWatermark;
    }

    /** Returns the retention limit: the last stable offset, or a higher one that {@link #deletingBefore} has set. */
    @Override
    public long getAsLong() {
        return Math.min(highWatermark, Math.max(stableOffset, deletingBefore));
    }

    @Override
    public long committedOffset() {
        return highWatermark;
    }

    @Override
    public void onPinned(long belowOffset, boolean isOverSizeLimit) {
        pinnedBelow = belowOffset;
        isPinnedOverLimit = isOverSizeLimit;
    }

    public long pinnedBelow() {
        return pinnedBelow;
    }

    public boolean isPinnedOverLimit() {
        return isPinnedOverLimit;
    }

    /** A follower can store a decision only after all earlier batches. */
    @Override
    public boolean isNeededToDecide(RecordBatch batch) {
        return decisions != null && (role == PartitionRole.FOLLOWER || decisions.test(batch));
    }

    @Override
    public boolean storesCommits() {
        return decisions != null;
    }

    @Override
    public boolean mustKeepFetching() {
        return role == PartitionRole.FOLLOWER && stableOffset < highWatermark;
    }

    /** Lets deletion pass the transactions that begin below an offset. */
    public void deletingBefore(long offset) {
        deletingBefore = Math.max(deletingBefore, offset);
    }

    public void onCorruption(long lastOffset) {
        lastCorruptOffset = Math.max(lastCorruptOffset, lastOffset);
    }

    /** Returns the highest offset that was found to be corrupt since the log was opened, or -1. */
    public long lastCorruptOffset() {
        return lastCorruptOffset;
    }

    public void stableOffset(long offset) {
        if (stableOffset != offset) {
            stableOffset = offset;
        }
    }

    public long oldestTransactionNs() {
        return oldestTransactionNs;
    }

    public void oldestTransactionNs(long ageNs) {
        if (oldestTransactionNs != ageNs) {
            oldestTransactionNs = ageNs;
        }
    }

    public long logEndOffset() {
        return logEndOffset;
    }

    public int leaderEpoch() {
        return leaderEpoch;
    }

    public PartitionRole role() {
        return role;
    }

    /** Lowers the high watermark before a truncation, so that no checkpoint covers removed records. */
    public void truncating(long newLogEndOffset) {
        if (highWatermark > newLogEndOffset) {
            highWatermark = newLogEndOffset;
        }
        deletingBefore = Math.min(deletingBefore, newLogEndOffset);
    }

    public void publish(PartitionRole newRole, int newLeaderEpoch, long newHighWatermark, long newLogEndOffset) {
        if (logEndOffset != newLogEndOffset) {
            logEndOffset = newLogEndOffset;
        }
        if (highWatermark != newHighWatermark) {
            highWatermark = newHighWatermark;
        }
        if (leaderEpoch != newLeaderEpoch) {
            leaderEpoch = newLeaderEpoch;
        }
        if (role != newRole) {
            role = newRole;
        }
    }
}
