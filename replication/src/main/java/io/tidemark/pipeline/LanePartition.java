package io.tidemark.pipeline;

import io.tidemark.fetch.FollowedPartition;
import io.tidemark.fetch.ServedPartition;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.partition.PartitionFollower;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.transport.ReceivedBatches;
import org.jspecify.annotations.Nullable;

/**
 * A partition's state in a lane, grouped by owning stage. A stage writes only its own fields. An earlier stage may be
 * several events ahead, so its results travel in the event; exceptions are noted below.
 */
final class LanePartition {
    final PartitionId id;
    final LogHandle handle;
    final Log log;
    final ServedPartition served;
    final FollowedPartition followed;

    // Owned by the append stage.
    /** The last applied state; null initially and after a fence. */
    @Nullable
    PartitionState appendState;

    PartitionRole appendRole = PartitionRole.NONE;
    /** This broker's incarnation when the last state arrived. */
    Replica self = Replica.NONE;

    final ReceivedBatches received = new ReceivedBatches(true);

    boolean failed;
    /** Whether the log is intact, but was failed by {@link CompactionGuard}. */
    boolean outdated;

    // Owned by the progress stage. The completion stage also reads the high watermark, which only grows within an
    // epoch, and LaneFaults reads the state and role. The append stage asks the leader whether it is handing over,
    // which no event in a batch of produce requests can change.
    @Nullable
    PartitionState state;

    PartitionRole role = PartitionRole.NONE;

    @Nullable
    PartitionLeader leader;
    /** The position in the stage's list of led partitions; valid only while leading. */
    int leadingIndex;

    @Nullable
    PartitionFollower follower;

    long highWatermark;
    /** Whether the gauge is to be published at the end of the batch. */
    boolean gaugeQueued;
    /** Whether an fsync is in flight. */
    boolean flushQueued;
    /** Whether the partition is queued for the completion stage. */
    boolean advancedQueued;

    // Owned by the completion stage.
    final PendingReplies pending = new PendingReplies();
    /** Whether the stage lists the partition among those with waiting requests. */
    boolean listedPending;

    // Owned by the lane.
    /** The number of fetch replies with an invalid batch. */
    int corruptReplies;

    /** The number of corrupt reads while this was the only in-sync replica. */
    int corruptReads;

    /** The first corruption that was found in the log. */
    @Nullable
    CorruptLogException corruption;

    /** The last leader epoch for which a rejected truncation was logged. */
    int truncationRejectedIn = -1;
    /** Positive while a truncation waits for disk space; see {@link FullLogs}. */
    int truncationPollsLeft;

    /** Whether the log's memory was used in this batch of work. */
    boolean touched;

    LanePartition(PartitionId id, LogHandle handle) {
        this.id = id;
        this.handle = handle;
        this.log = handle.log();
        this.served = new ServedPartition(id, log, handle.producers().transactions(), this);
        this.followed = new FollowedPartition(id, log, this);
        this.highWatermark = Math.max(log.logStartOffset(), Math.min(handle.highWatermarkHint(), log.logEndOffset()));
    }

    /** Returns the progress stage's leader epoch, or -1. */
    int leaderEpoch() {
        PartitionState known = state;
        return known == null ? -1 : known.leaderEpoch();
    }
}
