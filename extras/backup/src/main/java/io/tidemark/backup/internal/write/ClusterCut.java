package io.tidemark.backup.internal.write;

import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.PartitionCopy;
import io.tidemark.backup.internal.store.TopicBackup;
import io.tidemark.client.OffsetAndTimestamp;
import io.tidemark.client.internal.agent.OffsetsCall;
import io.tidemark.log.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The offsets up to which a pass copies, with the groups' offsets that were committed before them.
 *
 * @param timeMs every record that was committed before this time is below the ends
 * @param ends the partitions whose leaders have replied
 * @param belowMinIsr the partitions that have a leader, and commit nothing
 * @param commits by topic id; null if they could not be read
 * @param groupsProblem why they could not be read, or empty
 * @param unlisted the partitions that the cluster's description of their topic lacks
 */
record ClusterCut(
        long timeMs,
        Map<PartitionBackup, End> ends,
        Set<TopicPartition> belowMinIsr,
        @Nullable Map<UUID, List<TopicBackup.Commit>> commits,
        String groupsProblem,
        List<TopicPartition> unlisted) {
    /** Returns the lowest offset of the groups in a partition, 0 if it has none, or empty if they could not be read. */
    OptionalLong consumedBelow(PartitionBackup partition) {
        final List<TopicBackup.Commit> ofTopic = commits == null ? null : commits.get(partition.topicId());
        return ofTopic == null
                ? OptionalLong.empty()
                : OptionalLong.of(
                        TopicBackup.Commit.lowest(ofTopic, partition.name().partition()));
    }

    /**
     * The cut in one partition.
     *
     * @param before the bounds of the log before the first end of the cut was taken
     * @param isConfirmed false if the offset may be below committed records
     */
    record End(OffsetsCall.Offsets before, long offset, boolean isConfirmed) {
        /** Returns whether the leader's log ends before the copy does, or has other records at the copy's end. */
        boolean lacksRecordsOf(PartitionCopy copy) {
            final OffsetAndTimestamp epochEnd = before.found();
            final boolean hasDiverged =
                    epochEnd != null && epochEnd.offset() < copy.endOffset() && before.start() < copy.endOffset();
            return hasDiverged || offset < copy.endOffset();
        }
    }
}
