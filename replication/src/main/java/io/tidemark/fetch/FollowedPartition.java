package io.tidemark.fetch;

import io.tidemark.log.Log;
import io.tidemark.log.retention.Eviction;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import org.jspecify.annotations.Nullable;

/** The follower-side fetch state of a partition. Owned by the progress stage. */
public final class FollowedPartition {
    /**
     * How much a follower appends during one fsync. On a disk that is slower than the link, each fsync would otherwise
     * take longer than the one before, until the disk counted as stalled (R10).
     */
    private static final int BYTES_PER_FSYNC_MAX = 4 << 20;

    final PartitionId id;
    final Log log;
    final Object owner;
    /** Null while the partition is not followed. */
    @Nullable
    LeaderConnection leader;

    int leaderEpoch = -1;
    /** Where the requested batches start. They are appended only if the log ends there. */
    long requestedOffset = -1;

    final Ahead ahead = new Ahead();
    /** The correlation id of the last request that listed the partition. */
    long requestId;
    /** Whether the partition is queued for the next request. */
    boolean fetchQueued;

    boolean isDiskFull;
    long reportedCleanedOffset;
    long reportedLogStart;
    long leaderTombstoneLimit;
    boolean backingOff;
    /** Whether the fetcher lists the partition, as it still does just after a new epoch has ended the backoff. */
    boolean isListedForBackOff;
    /** The last backoff, or 0 if there was none in this epoch since the last append. */
    long backOffNs;

    long backOffUntilNs;
    /** Whether fetching is paused until {@link #onFlushed}. */
    boolean held;

    /** Whether fetching is paused, because another thread changes the log end. */
    boolean isTruncating;

    private Durability durability = Durability.REPLICATED;
    private final FollowerReads reads = new FollowerReads();

    /** The state of fetching ahead, where the batches of a reply are appended or fsynced after the next request. */
    static final class Ahead {
        /** The leader's high watermark in this epoch, as of its last reply with records. */
        long leaderHighWatermark = Log.NO_OFFSET;
        /** The bytes received since the last fsync ended. */
        long bytesSinceFsync;
        /** The start of the current reply's batches that are still to be appended. */
        long deferredStart;
        /** Their end, or {@link Log#NO_OFFSET} if there are none. */
        long deferredEnd = Log.NO_OFFSET;
        /** Whether the last request that listed the partition asked for batches beyond the log end. */
        boolean isRequested;
    }

    public FollowedPartition(PartitionId id, Log log, Object owner) {
        this.id = id;
        this.log = log;
        this.owner = owner;
    }

    /** Returns the opaque object passed to the constructor. */
    public Object owner() {
        return owner;
    }

    public FollowerReads reads() {
        return reads;
    }

    /** Returns whether consumers may read here once the leader has confirmed the replica. */
    boolean acceptsReads() {
        return reads.isInSync() && leader != null;
    }

    /** Notes a consumer's read, and fetches if that needs a confirmation. */
    void onRead(long nowNs) {
        if (reads.onRead(nowNs)) {
            refetch();
        }
    }

    /** Includes the partition in the next request even if its position is unchanged. */
    public void refetch() {
        if (leader != null && !backingOff) {
            leader.enqueue(this);
        }
    }

    /** Ends all waits and drops any deferred batches. The epoch is -1 if the partition is no longer followed. */
    void beginEpoch(int epoch) {
        leaderEpoch = epoch;
        ahead.leaderHighWatermark = Log.NO_OFFSET;
        ahead.deferredEnd = Log.NO_OFFSET;
        backingOff = false;
        backOffNs = 0;
        held = false;
    }

    /** Resumes a partition that was waiting for an fsync. */
    public void onFlushed() {
        ahead.bytesSinceFsync = 0;
        if (held && leader != null) {
            held = false;
            leader.enqueue(this);
        }
    }

    public void setDurability(Durability required) {
        durability = required;
    }

    /**
     * Returns whether the log ends below the leader's high watermark. A fetch from there can neither commit a record
     * nor make this replica join the ISR (R7a).
     */
    public boolean isCatchingUp() {
        return log.logEndOffset() < ahead.leaderHighWatermark;
    }

    /**
     * Returns whether a fetch from the log end would acknowledge records that must be fsynced first. A replica that is
     * catching up waits only if the disk is behind.
     */
    boolean needsFsyncBeforeFetch() {
        long logEndOffset = log.logEndOffset();
        return (!isCatchingUp() || ahead.bytesSinceFsync >= BYTES_PER_FSYNC_MAX)
                && durability.promised(logEndOffset, log.flushedOffset()) < logEndOffset;
    }

    public void setDiskFull(boolean isFull) {
        isDiskFull = isFull;
    }

    /**
     * Returns whether a reply is for the current position. If a request crosses the reply to the one it replaces, the
     * leader sends the same batches twice, and only the second reply counts.
     */
    boolean accepts(int repliedEpoch, long repliedId) {
        return repliedEpoch == leaderEpoch && repliedId >= requestId;
    }

    /** Drops the replies to all requests so far. */
    void ignoreReplies() {
        requestId = Long.MAX_VALUE;
    }

    /** Pauses fetches and reads until {@link FollowerFetcher#onTruncationEnded}. */
    public void beginTruncation() {
        isTruncating = true;
        ignoreReplies();
    }

    public boolean isTruncating() {
        return isTruncating;
    }

    public boolean isHeld() {
        return held;
    }

    /** Returns the tombstone limit in the reply that is being delivered. */
    public long leaderTombstoneLimit() {
        return leaderTombstoneLimit;
    }

    /**
     * Returns the size limit above which a leader keeps more than this replica (R36), if it has records below this
     * replica's log start.
     *
     * @param leaderDefaults null if they are unknown
     */
    long yieldsAboveBytes(@Nullable RetentionRules leaderDefaults) {
        Eviction eviction = log.replica().retention().eviction();
        if (eviction == null) {
            return Long.MAX_VALUE;
        }
        return leaderDefaults != null && eviction.retention().isExceededBy(leaderDefaults) ? 0 : eviction.limitBytes();
    }

    long cleanedOffset() {
        return log.config().cleanupPolicy().compacts() ? log.cleanedOffset() : 0;
    }
}
