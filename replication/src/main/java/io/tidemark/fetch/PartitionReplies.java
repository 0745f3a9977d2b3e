package io.tidemark.fetch;

import io.tidemark.log.LogSlice;
import io.tidemark.log.retention.Eviction;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.sbe.FetchReplyEncoder;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Writes the entry of one partition in a fetch reply, and notes what was sent. Owned by the progress stage. */
final class PartitionReplies {
    private PartitionReplies() {}

    static void encode(FetchReplyEncoder.PartitionsEncoder group, FetchEntry entry, @Nullable LogSlice batches) {
        ServedPartition partition = entry.partition;
        PartitionLeader leader = entry.leader();
        long highWatermark = leader == null ? -1 : leader.highWatermark();
        // Read first, so that the guard and the reply know of any eviction that has raised it.
        long logStartOffset = partition == null ? -1 : partition.log.logStartOffset();
        long partitionStart = partition == null ? -1 : partition.partitionStartOffset();
        Eviction eviction =
                partition == null ? null : partition.log.replica().retention().eviction();
        if (partition != null && entry.discardsLog() && EvictedRecords.mayYield(partition)) {
            // A log cannot be extended at its start, so the follower waits for the leader that has the older records.
            entry.code = ErrorCode.NOT_LEADER;
        }
        entry.sent.tombstoneLimit =
                partition == null ? 0 : partition.compaction().tombstoneLimit();
        UUID topicId = entry.id.topicId();
        group.next()
                .topicIdHigh(topicId.getMostSignificantBits())
                .topicIdLow(topicId.getLeastSignificantBits())
                .partition(entry.id.partition())
                .leaderEpoch(entry.leaderEpoch)
                .code(entry.code.code())
                .divergingEpoch(
                        entry.code == ErrorCode.OFFSET_OUT_OF_RANGE
                                ? EvictedRecords.epochBefore(eviction, logStartOffset)
                                : entry.diverging.epoch())
                .divergingEndOffset(entry.diverging.endOffset())
                .highWatermark(highWatermark)
                .logStartOffset(entry.code == ErrorCode.NONE ? partitionStart : logStartOffset)
                .partitionStartOffset(partitionStart)
                .evictionLimitBytes(limitToInherit(eviction, entry.session))
                .tombstoneLimit(entry.sent.tombstoneLimit)
                .removedBelow(partition == null ? 0 : partition.log.tombstonesRemovedBelow())
                .payloadLength(entry.payloadLength);
        entry.sent.highWatermark = highWatermark;
        entry.sent.knownHighWatermark = highWatermark;
        entry.sent.logStartOffset = partitionStart;
        encodeAges(group, entry, batches);
        if (entry.payloadLength > 0) {
            entry.sent.dataAt = entry.fetchOffset;
        }
    }

    /** A follower whose default retention may have kept the evicted records must yield to any replica that has. */
    private static long limitToInherit(@Nullable Eviction eviction, FetchSession follower) {
        RetentionRules defaults = Objects.requireNonNullElse(follower.defaults, RetentionRules.KEEP_ALL);
        return eviction == null || eviction.retention().isExceededBy(defaults) ? 0 : eviction.limitBytes();
    }

    private static void encodeAges(
            FetchReplyEncoder.PartitionsEncoder reply, FetchEntry entry, @Nullable LogSlice batches) {
        AgeReports.encodeNone(reply);
        ServedPartition partition = entry.partition;
        if (partition == null || entry.code != ErrorCode.NONE) {
            return;
        }
        if (batches != null && entry.isCatchingUp()) {
            AgeReports.encodeCopied(reply, partition.log, entry.readOffset, batches);
        } else if (entry.ages.isPending()) {
            entry.ages.encodeNext(reply, partition.log, batches == null ? entry.readOffset : batches.nextOffset());
            entry.session.queueOffsetUpdate(entry);
        }
    }
}
