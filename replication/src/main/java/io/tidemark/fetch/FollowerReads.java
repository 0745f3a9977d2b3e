package io.tidemark.fetch;

/**
 * Decides whether a follower may serve consumers (R23). Owned by the progress stage.
 *
 * <p>A follower serves only while its leader has recently <em>confirmed</em> it, by a non-diverging reply in this epoch
 * whose high watermark the local log has reached. Reads request the confirmations, so a follower without readers
 * fetches no more than usual.
 */
public final class FollowerReads {
    /** The longest that a read waits for records, so that a follower that is cut off releases it soon. */
    static final long WAIT_MAX_NS = 500_000_000L;

    private static final long VALID_NS = 1_000_000_000L;
    private static final long RENEW_NS = 400_000_000L;
    private static final long REPLY_WAIT_NS = 250_000_000L;
    private static final long READER_IDLE_NS = 5_000_000_000L;
    private static final long NEVER = Long.MIN_VALUE;

    private boolean isInSync;
    private long highWatermark;
    private long leaderLogStartOffset;
    private long readAtNs = NEVER;
    private long askedAtNs = NEVER;
    private long confirmedAtNs = NEVER;
    /** Whether the leader was told of the readers, and so sends each new high watermark at once. */
    private boolean isReported;

    /** Sets whether the replica follows as an ISR member. */
    public void setInSync(boolean value) {
        isInSync = value;
    }

    /** Withdraws the confirmation, after a change of the role or a truncation. */
    public void reset() {
        askedAtNs = NEVER;
        confirmedAtNs = NEVER;
        isReported = false;
    }

    /** Applies a non-diverging reply of the current epoch, after its records were appended. */
    public void onReply(long localHighWatermark, long leaderHighWatermark, long leaderLogStart, long nowNs) {
        highWatermark = localHighWatermark;
        leaderLogStartOffset = leaderLogStart;
        if (localHighWatermark < leaderHighWatermark) {
            // The leader commits without this replica, whatever the partition state here says.
            confirmedAtNs = NEVER;
        } else if (isReported) {
            confirmedAtNs = nowNs;
            askedAtNs = NEVER;
        }
    }

    /** Called when a fetch lists the partition. Returns whether the fetch must report readers. */
    boolean onFetch(long nowNs) {
        isReported = isWithin(readAtNs, READER_IDLE_NS, nowNs);
        if (!isReported) {
            reset();
        }
        return isReported;
    }

    /** Notes a read, and returns whether the partition must be fetched again to get a confirmation. */
    boolean onRead(long nowNs) {
        readAtNs = nowNs;
        if (askedAtNs != NEVER || isWithin(confirmedAtNs, RENEW_NS, nowNs)) {
            return false;
        }
        askedAtNs = nowNs;
        return true;
    }

    boolean isInSync() {
        return isInSync;
    }

    boolean isConfirmed(long nowNs) {
        return isWithin(confirmedAtNs, VALID_NS, nowNs);
    }

    /** Returns until when reads wait for the confirmation that {@link #onRead} has requested. */
    long confirmationDueNs() {
        return askedAtNs + REPLY_WAIT_NS;
    }

    long highWatermark() {
        return highWatermark;
    }

    /** The local log start follows this offset with a delay. */
    long leaderLogStartOffset() {
        return leaderLogStartOffset;
    }

    private static boolean isWithin(long sinceNs, long durationNs, long nowNs) {
        return sinceNs != NEVER && nowNs - sinceNs < durationNs;
    }
}
