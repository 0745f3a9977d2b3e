package io.tidemark.partition;

/**
 * Decides for a follower of one partition where it truncates its log, and tracks its high watermark. It does no I/O:
 * the caller changes the log, and reports the new bounds. Numbers such as R2 name the rules in
 * docs/internals/protocol.md.
 *
 * <p>The follower has no epoch until {@link #begin}. After that, each fetch reply is one of these:
 *
 * <table>
 * <caption>Replies of the leader</caption>
 * <tr><th>Reply</th><th>What the caller does</th></tr>
 * <tr><td>It belongs to another leader epoch</td>
 * <td>{@code FollowedPartition.accepts} drops it (R9), so no method here checks the epoch of a reply</td></tr>
 * <tr><td>The logs have diverged</td>
 * <td>It truncates to {@link #truncationFor}, calls {@link #onTruncated} and fetches again (R2). It ignores the reply's
 * high watermark (R3). If {@link #wouldLoseCommitted}, it keeps the log and stops replicating (R18)</td></tr>
 * <tr><td>The log cannot be continued, as when it ends below the leader's log start</td>
 * <td>It starts the log again at the leader's log start, and calls {@link #onTruncated}</td></tr>
 * <tr><td>The logs agree</td>
 * <td>It appends any records, calls {@link #onAppended}, and then {@link #onLeaderHighWatermark}</td></tr>
 * </table>
 *
 * <p>A follower never truncates to its own high watermark (R2), because that lags behind the leader's. It may know 90
 * when the leader has committed 100. If it truncated to 90 and was then elected, ten committed records would be lost.
 * The current leader has all committed records, so the prefix that the two logs share contains them.
 *
 * <p>Owned by the progress stage; not thread-safe. Allocates only when handling a divergence.
 *
 * <p>Source: KIP-101, KIP-279 (several rounds), KIP-320 (fencing), KAFKA-14704 (the high watermark of a diverged
 * reply), KAFKA-9491 (the high watermark of a log that starts again).
 */
public final class PartitionFollower {
    private final PartitionId id;
    private int leaderEpoch = EpochHistory.NO_EPOCH;
    private long logStartOffset;
    private long logEndOffset;
    private long highWatermark;
    /**
     * The partition's last declared loss, as of the start of this epoch. Only it permits dropping committed records.
     */
    private RecordLoss loss = RecordLoss.NONE;

    public PartitionFollower(PartitionId id) {
        this.id = id;
    }

    /**
     * Starts following in a higher epoch. This is required even if the leader is the same (R9). Broker 1 may lead
     * epochs 1 and 3, and have truncated its log from 6 to 4 as a follower in epoch 2. A follower that has missed epoch
     * 2 still has the old records at offsets 4 and 5, and must compare its log again.
     *
     * @param localHighWatermark the value from the previous role or from a checkpoint. It is clamped, because the log
     *     may have become shorter since, or may start later
     */
    public void begin(PartitionState state, long newLogStartOffset, long newLogEndOffset, long localHighWatermark) {
        if (state.leaderEpoch() <= leaderEpoch) {
            throw new IllegalStateException("a follower's leader epoch must increase: partition=" + id
                    + ", leaderEpoch=" + state.leaderEpoch() + ", current=" + leaderEpoch);
        }
        checkLog(newLogStartOffset, newLogEndOffset);
        leaderEpoch = state.leaderEpoch();
        loss = state.loss();
        logStartOffset = newLogStartOffset;
        logEndOffset = newLogEndOffset;
        highWatermark = clamp(localHighWatermark);
    }

    public void onAppended(long newLogEndOffset) {
        if (newLogEndOffset < logEndOffset) {
            throw new IllegalArgumentException("an append cannot lower the log end: partition=" + id + ", logEndOffset="
                    + newLogEndOffset + ", before=" + logEndOffset);
        }
        logEndOffset = newLogEndOffset;
    }

    /**
     * Takes the bounds of a log that was truncated, or started again at the leader's log start. The high watermark
     * moves into them. If a log with a high watermark of 300 starts again at 1,000, the value becomes 1,000. If a
     * declared loss truncates that log to 200, it becomes 200, because the next 100 records would otherwise seem
     * committed (R4).
     */
    public void onTruncated(long newLogStartOffset, long newLogEndOffset) {
        checkLog(newLogStartOffset, newLogEndOffset);
        logStartOffset = newLogStartOffset;
        logEndOffset = newLogEndOffset;
        highWatermark = clamp(highWatermark);
    }

    /**
     * Applies the leader's high watermark, and returns the local one. The caller has appended the reply's records.
     *
     * <p>The reply must not be a diverged one (R3). A former leader may have uncommitted records from offset 10 to 14,
     * while the new leader has committed other records up to 13. Taking that 13 before the truncation would show
     * consumers three records that were never committed (R23).
     *
     * @param leaderHighWatermark negative if the reply has none
     */
    public long onLeaderHighWatermark(long leaderHighWatermark, long newLogStartOffset) {
        checkLog(newLogStartOffset, logEndOffset);
        logStartOffset = newLogStartOffset;
        // A new leader may report 60 after the previous one has reported 80 (R4), and those records stay committed. The
        // leader's value can also be beyond the end of this log, while the follower catches up.
        highWatermark = clamp(Math.max(highWatermark, leaderHighWatermark));
        return highWatermark;
    }

    /**
     * Returns the offset to truncate to after a diverged reply (R2), or the log end if there is nothing to remove. The
     * caller truncates, calls {@link #onTruncated} and fetches again. That fetch may diverge too, in an earlier epoch.
     *
     * @param divergingEpoch the leader's largest epoch that is not above the epoch of the follower's last batch
     * @param divergingEndOffset the end of that epoch in the leader's log, or its log start if it has no such epoch
     */
    public long truncationFor(int divergingEpoch, long divergingEndOffset, EpochHistory local) {
        EpochEnd own = local.endOffsetForEpoch(divergingEpoch);
        // Either log may have left the common history first. If epoch 1 ends at 5 on the leader and at 9 here, the logs
        // agree up to 5. If the leader replies that epoch 2 ends at 12, but this log goes from epoch 1 to epoch 3 at
        // offset 8, they agree at most up to 8. Truncating to 12 would keep four records that the leader lacks.
        long common = Math.min(divergingEndOffset, own.endOffset());
        // The leader's offset may be below this log's start. The log then becomes empty.
        return Math.max(logStartOffset, Math.min(common, logEndOffset));
    }

    /**
     * Returns whether following this diverged reply would discard committed records that no declared loss covers (R18).
     * A correctly elected leader has every committed record, so this one was elected from outdated metadata, such as a
     * restored coordination store. If it ends at 80 and the high watermark here is 100, this log may be the last copy
     * of 20 committed records, and the follower must keep it for the repair.
     */
    public boolean wouldLoseCommitted(int divergingEpoch, long divergingEndOffset, EpochHistory local) {
        if (truncationFor(divergingEpoch, divergingEndOffset, local) >= highWatermark) {
            return false;
        }
        // The leader has no epoch as old as this log's last one, so the offset is its log start. If that is 150 and the
        // high watermark here is 100, retention has deleted these committed records there, and nothing is lost. Without
        // this case, the follower would stop instead of emptying its log and copying the leader's.
        if (divergingEpoch == EpochHistory.NO_EPOCH && divergingEndOffset >= highWatermark) {
            return false;
        }
        // A loss covers only the records of earlier epochs. Suppose that one was declared in epoch 5, and that the
        // earlier epochs end at 80 in this log. With a high watermark of 100, the last 20 records were committed after
        // the loss, and it does not permit their removal. The epoch is -1 if there has been no loss.
        return loss.leaderEpoch() <= 0
                || local.endOffsetForEpoch(loss.leaderEpoch() - 1).endOffset() < highWatermark;
    }

    public long highWatermark() {
        return highWatermark;
    }

    private long clamp(long offset) {
        return Math.max(logStartOffset, Math.min(offset, logEndOffset));
    }

    private void checkLog(long start, long end) {
        if (start < 0 || end < start) {
            throw new IllegalArgumentException("log offsets are out of order: partition=" + id + ", logStartOffset="
                    + start + ", logEndOffset=" + end);
        }
    }
}
