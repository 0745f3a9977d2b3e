package io.tidemark.partition;

/**
 * A follower's state machine: decides where to truncate and tracks the local high watermark.
 * <ol>
 * <li>The truncation offset always comes from the current leader's reply, never from a high watermark. The leader has
 * all committed records, so the common prefix contains them.
 * <li>The leader replies to a diverging fetch with (e, end): its largest epoch not above the follower's last one, and
 * that epoch's end. The follower truncates to the lower of {@code end} and its own end for e, then fetches again. Each
 * round removes at least one epoch.
 * <li>The high watermark advances only on non-diverging replies of the current epoch, after their records are appended.
 * Otherwise it could expose records that are about to be truncated.
 * <li>The high watermark always stays between the log start and the log end.
 * </ol>
 *
 * <p>Owned by the progress stage; not thread-safe. Allocates only when handling a divergence.
 *
 * <p>Source: KIP-101, KIP-279 (several rounds), KIP-320 (fencing), KAFKA-14704 (rule 3), KAFKA-9491 (rule 4).
 */
public final class PartitionFollower {
    private final PartitionId id;
    private int leaderEpoch = EpochHistory.NO_EPOCH;
    private long logStartOffset;
    private long logEndOffset;
    private long highWatermark;
    private RecordLoss loss = RecordLoss.NONE;

    public PartitionFollower(PartitionId id) {
        this.id = id;
    }

    /**
     * Starts following in a higher epoch. Required even if the leader is unchanged, because epochs may have been
     * missed. The local high watermark is clamped to the log.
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

    /** Called after the log was truncated, or restarted at the leader's log start. */
    public void onTruncated(long newLogStartOffset, long newLogEndOffset) {
        checkLog(newLogStartOffset, newLogEndOffset);
        logStartOffset = newLogStartOffset;
        logEndOffset = newLogEndOffset;
        highWatermark = clamp(highWatermark);
    }

    /** Applies the leader's high watermark (negative if unknown) under rule 3, and returns the local one. */
    public long onLeaderHighWatermark(long leaderHighWatermark, long newLogStartOffset) {
        checkLog(newLogStartOffset, logEndOffset);
        logStartOffset = newLogStartOffset;
        highWatermark = clamp(Math.max(highWatermark, leaderHighWatermark));
        return highWatermark;
    }

    /**
     * Returns the truncation offset under rule 2, or the log end if there is nothing to remove. The caller truncates,
     * calls {@link #onTruncated} and fetches again.
     */
    public long truncationFor(int divergingEpoch, long divergingEndOffset, EpochHistory local) {
        EpochEnd own = local.endOffsetForEpoch(divergingEpoch);
        long common = Math.min(divergingEndOffset, own.endOffset());
        return Math.max(logStartOffset, Math.min(common, logEndOffset));
    }

    /**
     * Whether following this DIVERGED reply would discard committed records that no declared loss covers. That means
     * that the leader was elected from outdated metadata.
     */
    public boolean wouldLoseCommitted(int divergingEpoch, long divergingEndOffset, EpochHistory local) {
        if (truncationFor(divergingEpoch, divergingEndOffset, local) >= highWatermark) {
            return false;
        }
        if (divergingEpoch == EpochHistory.NO_EPOCH && divergingEndOffset >= highWatermark) {
            // The offset is the leader's log start: retention has deleted these records there.
            return false;
        }
        // A loss covers only the records of earlier epochs.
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
