package io.tidemark.pipeline.state;

import io.tidemark.fetch.FollowedPartition;
import io.tidemark.fetch.ServedPartition;
import io.tidemark.log.Log;
import io.tidemark.partition.PartitionId;

/**
 * A partition in a lane. Its mutable state is divided by owner, and only the owner changes a part. An earlier stage may
 * be several events ahead of a later one, so it passes its results in the event and not through these parts.
 */
public final class LanePartition {
    public final PartitionId id;
    public final LogHandle handle;
    public final Log log;
    public final ServedPartition served;
    public final FollowedPartition followed;

    /** Owned by the append stage. */
    public final AppendState append = new AppendState();

    /** Owned by the progress stage. */
    public final ProgressState progress;

    /** Owned by the completion stage. The progress stage only marks it as due when the high watermark rises. */
    public final PendingReplies pending = new PendingReplies();

    /** Owned by the lane, outside the stages. */
    public final FaultState faults = new FaultState();

    public LanePartition(PartitionId id, LogHandle handle) {
        this.id = id;
        this.handle = handle;
        this.log = handle.log();
        this.served = new ServedPartition(id, log, handle.producers().transactions(), this);
        this.followed = new FollowedPartition(id, log, this);
        this.progress = new ProgressState(
                Math.max(log.logStartOffset(), Math.min(handle.highWatermarkHint(), log.logEndOffset())));
    }
}
