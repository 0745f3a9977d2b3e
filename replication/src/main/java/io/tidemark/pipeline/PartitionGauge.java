package io.tidemark.pipeline;

/**
 * A partition's role and offsets, published by the lane at the end of each batch and readable from any thread. Numbers
 * are -1 until the partition has had a role. Separate reads may see different batches.
 */
public final class PartitionGauge {
    private volatile long highWatermark = -1;
    private volatile long logEndOffset = -1;

    /** The lane publishes it before the high watermark. */
    private volatile long stableOffset = Long.MAX_VALUE;

    private volatile long deletingBefore = -1;
    private volatile long oldestTransactionNs;
    private volatile int leaderEpoch = -1;
    private volatile PartitionRole role = PartitionRole.NONE;

    public long highWatermark() {
        return highWatermark;
    }

    /** Returns the last stable offset, or the higher offset before which a client has asked to delete. */
    public long retentionLimit() {
        return Math.min(highWatermark, Math.max(stableOffset, deletingBefore));
    }

    void deletingBefore(long offset) {
        deletingBefore = Math.max(deletingBefore, offset);
    }

    void stableOffset(long offset) {
        if (stableOffset != offset) {
            stableOffset = offset;
        }
    }

    long oldestTransactionNs() {
        return oldestTransactionNs;
    }

    void oldestTransactionNs(long ageNs) {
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
    void truncating(long newLogEndOffset) {
        if (highWatermark > newLogEndOffset) {
            highWatermark = newLogEndOffset;
        }
        deletingBefore = Math.min(deletingBefore, newLogEndOffset);
    }

    void publish(PartitionRole newRole, int newLeaderEpoch, long newHighWatermark, long newLogEndOffset) {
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
