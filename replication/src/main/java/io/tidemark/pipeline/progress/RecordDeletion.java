package io.tidemark.pipeline.progress;

import io.tidemark.fetch.ConsumeService;
import io.tidemark.fetch.FetchService;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.pipeline.context.LeaseRule;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.wire.ErrorCode;

/**
 * Raises log start offsets: on request at the leader, and from fetch replies at followers. Maintenance does the disk
 * work, so a request only schedules it, and the client repeats the request until the log start has moved.
 */
final class RecordDeletion {
    private static final long HIGH_WATERMARK = -1;

    private RecordDeletion() {}

    static void onRequest(ReplicationEvent event, FetchService fetches, ConsumeService consumes, LeaseRule lease) {
        LanePartition partition = event.partition();
        if (partition == null) {
            event.fail(ErrorCode.UNKNOWN_TOPIC, null);
            return;
        }
        // Read first, so that followers are told of any log start that the client sees.
        event.offsetsResult.startsAt(partition.served.partitionStartOffset());
        // The client asks until the start has moved, and a committed read may be parked below it.
        consumes.onHighWatermark(partition.served);
        long requested = event.offsets.deleteBefore();
        if (event.hasFailed() || requested == 0) {
            return;
        }
        PartitionLeader leader = partition.progress.leader();
        if (leader == null || !lease.isValid().test(partition.append.self().incarnation())) {
            event.fail(ErrorCode.NOT_LEADER, null);
            return;
        }
        long end = leader.endOffsetForClients();
        if (end == PartitionLeader.NO_OFFSET) {
            event.fail(ErrorCode.OFFSET_NOT_AVAILABLE, null);
        } else if (requested < HIGH_WATERMARK || requested > end) {
            event.fail(
                    ErrorCode.OFFSET_OUT_OF_RANGE, "the offset must be between 0 and the end offset: endOffset=" + end);
        } else {
            long offset = requested == HIGH_WATERMARK ? end : requested;
            event.offsetsResult.scheduledDeletion(offset);
            partition.handle.gauge().deletingBefore(offset);
            partition.log.replica().scheduleDeleteBefore(offset);
            fetches.onOffsetUpdate(partition.served);
        }
    }

    static void follow(LanePartition partition, long leaderLogStartOffset) {
        partition.log.replica().retention().onLeaderStart(leaderLogStartOffset);
        if (leaderLogStartOffset > partition.served.partitionStartOffset()) {
            long offset = Math.min(leaderLogStartOffset, partition.log.logEndOffset());
            partition.handle.gauge().deletingBefore(offset);
            partition.log.replica().scheduleDeleteBefore(offset);
        }
    }
}
