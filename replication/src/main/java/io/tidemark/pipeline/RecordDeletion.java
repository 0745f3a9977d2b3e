package io.tidemark.pipeline;

import io.tidemark.fetch.FetchService;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;

/**
 * Raises log start offsets: on request at the leader, and from fetch replies at followers. Maintenance does the disk
 * work, so a request only schedules it, and the client repeats the request until the log start has moved.
 */
final class RecordDeletion {
    private static final long HIGH_WATERMARK = -1;

    private RecordDeletion() {}

    static void onRequest(ReplicationEvent event, FetchService fetches, LeaseRule lease) {
        LanePartition partition = event.partition;
        if (partition == null) {
            event.fail(ErrorCode.UNKNOWN_TOPIC, null);
            return;
        }
        // Read first, so that followers are told of any log start that the client sees.
        event.baseOffset = partition.log.logStartOffset();
        if (event.code != ErrorCode.NONE || event.logStartOffset == 0) {
            return;
        }
        PartitionLeader leader = partition.leader;
        if (leader == null || !lease.isValid().test(partition.self.incarnation())) {
            event.fail(ErrorCode.NOT_LEADER, null);
            return;
        }
        long end = leader.endOffsetForClients();
        if (end == PartitionLeader.NO_OFFSET) {
            event.fail(ErrorCode.OFFSET_NOT_AVAILABLE, null);
        } else if (event.logStartOffset < HIGH_WATERMARK || event.logStartOffset > end) {
            event.fail(
                    ErrorCode.OFFSET_OUT_OF_RANGE, "the offset must be between 0 and the end offset: endOffset=" + end);
        } else {
            event.logStartOffset = event.logStartOffset == HIGH_WATERMARK ? end : event.logStartOffset;
            partition.handle.gauge().deletingBefore(event.logStartOffset);
            partition.log.scheduleDeleteBefore(event.logStartOffset);
            fetches.onOffsetUpdate(partition.served);
        }
    }

    static void follow(LanePartition partition, long leaderLogStartOffset) {
        if (leaderLogStartOffset > partition.log.logStartOffset()) {
            long offset = Math.min(leaderLogStartOffset, partition.log.logEndOffset());
            partition.handle.gauge().deletingBefore(offset);
            partition.log.scheduleDeleteBefore(offset);
        }
    }

    static void reply(ReplicationEvent event, MessageWriter writer) {
        InboundConnection source = event.source;
        if (source != null) {
            event.replied = true;
            writer.deleteRecordsReply()
                    .correlationId(event.correlationId)
                    .code(event.code.code())
                    .beforeOffset(event.logStartOffset)
                    .logStartOffset(event.code == ErrorCode.NONE ? event.baseOffset : -1)
                    .message(event.message == null ? event.code.text() : event.message);
            source.send(writer.buffer(), 0, writer.length());
        }
    }
}
