package io.tidemark.partition;

/**
 * Keeps a replica of a compacted partition consistent with the others (R19, R20).
 *
 * <p>The <em>tombstone limit</em> is an offset that every replica has cleaned up to, so no replica holds a value that a
 * tombstone below it deletes. That stays true for replicas that are copied later, so the limit outlives leader epochs.
 *
 * <p>A replica is <em>outdated</em> if further fetches cannot make it agree with the leader. It must be copied again.
 *
 * <p>Lives as long as the open log. Owned by the lane's thread.
 */
public final class ReplicaCompaction {
    private long tombstoneLimit;
    /** Records below this offset may have replaced records that this replica never received. */
    private long leaderHighWatermark;

    private int lossEpoch = RecordLoss.NONE.leaderEpoch();

    public long tombstoneLimit() {
        return tombstoneLimit;
    }

    /** Applies an offset that all replicas have cleaned up to, and returns whether the limit rose. */
    public boolean onCleanedEverywhere(long offset) {
        boolean isHigher = offset > tombstoneLimit;
        tombstoneLimit = Math.max(tombstoneLimit, offset);
        return isHigher;
    }

    /**
     * On a follower: applies a reply that found no divergence, before its records are appended.
     *
     * @return false if the replica is outdated: the limit passed the end of its log, which was therefore not counted
     */
    public boolean onReply(long leaderLimit, long highWatermark, long logStartOffset, long logEndOffset) {
        if (leaderLimit > Math.max(tombstoneLimit, logEndOffset) && logStartOffset < logEndOffset) {
            return false;
        }
        tombstoneLimit = Math.max(tombstoneLimit, leaderLimit);
        leaderHighWatermark = Math.max(leaderHighWatermark, highWatermark);
        return true;
    }

    /**
     * Applies the latest declared loss, after which offsets beyond the log end may get different records.
     *
     * @return false if the loss is new and interrupted a catch-up, which may have skipped values in favour of lost ones
     */
    public boolean onLoss(RecordLoss loss, long logStartOffset, long logEndOffset) {
        if (loss.leaderEpoch() <= lossEpoch) {
            return true;
        }
        boolean isComplete = leaderHighWatermark <= logEndOffset || logStartOffset == logEndOffset;
        lossEpoch = loss.leaderEpoch();
        leaderHighWatermark = 0;
        tombstoneLimit = Math.min(tombstoneLimit, logEndOffset);
        return isComplete;
    }

    /** Returns false if the divergent records may have been committed, and so may have replaced older values. */
    public boolean canTruncate(int lastBatchEpoch) {
        return lastBatchEpoch >= lossEpoch;
    }
}
