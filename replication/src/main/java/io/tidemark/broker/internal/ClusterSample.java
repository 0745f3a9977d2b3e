package io.tidemark.broker.internal;

import io.tidemark.client.internal.admin.ClusterReader;
import io.tidemark.client.internal.support.RetryTopics;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.partition.PartitionId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Offsets and consumer groups, as their leaders and coordinators reported them.
 *
 * @param timeMs the wall-clock time at which the reading began; 0 if there is no sample yet
 * @param logStarts the log start offsets that are above 0
 * @param highWatermarks lacks the partitions whose leader did not reply
 * @param replicaLags the lag of each partition's slowest follower, where the leader reported it
 * @param groups ordered by id
 * @param hasAllGroups false if a coordinator did not reply
 * @param unsampledGroups the number of groups for which the sample had no memory
 * @param counters has an entry for each broker that was asked, which is empty if it did not reply
 * @param usage only in a sample of the whole cluster
 */
public record ClusterSample(
        long timeMs,
        Map<PartitionId, Long> logStarts,
        Map<PartitionId, Long> highWatermarks,
        Map<PartitionId, Long> replicaLags,
        List<Group> groups,
        boolean hasAllGroups,
        int unsampledGroups,
        Map<Integer, Optional<Map<String, Long>>> counters,
        Usage usage) {
    public static final ClusterSample NONE =
            new ClusterSample(0, Map.of(), Map.of(), Map.of(), List.of(), false, 0, Map.of(), Usage.NONE);
    public static final long UNKNOWN = -1;

    private static final int STUCK_MS = 30_000;
    private static final long GROUP_BYTES = 200;
    private static final long PARTITION_BYTES = 200;
    private static final long LOG_START_BYTES = 64;
    private static final long FIGURE_BYTES = 120;

    /**
     * Sizes, and the timestamps of records. The maps lack what is unknown, and a negative timestamp stands for none.
     *
     * @param storage by broker id
     * @param oldestUnread by group id; it can be older than the group's offsets
     */
    public record Usage(
            Map<Integer, StorageReport> storage,
            Map<PartitionId, Long> latestRecords,
            Map<String, Instant> oldestUnread) {
        public static final Usage NONE = new Usage(Map.of(), Map.of(), Map.of());

        private long heapBytes() {
            long sizes = storage.values().stream()
                    .mapToLong(report -> report.sizes().size())
                    .sum();
            return (sizes + latestRecords.size() + oldestUnread.size()) * FIGURE_BYTES;
        }
    }

    ClusterSample with(Usage added) {
        return new ClusterSample(
                timeMs, logStarts, highWatermarks, replicaLags, groups, hasAllGroups, unsampledGroups, counters, added);
    }

    /** Estimates the sample's memory. */
    public long heapBytes() {
        return highWatermarks.size() * PARTITION_BYTES
                + usage.heapBytes()
                + logStarts.size() * LOG_START_BYTES
                + groups.stream()
                        .mapToLong(group -> groupBytes(group.id, group.offsets.size()))
                        .sum();
    }

    public ClusterReader.Progress<PartitionId> progress() {
        return new ClusterReader.Progress<>(logStarts, highWatermarks, replicaLags);
    }

    static long groupBytes(String id, int offsets) {
        return GROUP_BYTES + id.length() + offsets * SampledOffsets.OFFSET_BYTES;
    }

    /** A group, with every partition of the existing topics that it subscribes to or has an offset for. */
    public record Group(String id, String state, int coordinator, int members, List<Offset> offsets) {
        /** Returns the partitions in which the group has members and unread records, but has long not committed. */
        public List<Offset> stuck() {
            return members == 0 ? List.of() : SampledOffsets.filter(offsets, Group::isStuck);
        }

        /** The records of a listener's retry topic wait on purpose. */
        private static boolean isStuck(Offset offset) {
            return offset.lag > 0 && offset.waitedMs >= STUCK_MS && !RetryTopics.matches(offset.topic);
        }
    }

    /**
     * A group's progress in a partition.
     *
     * @param committed {@link #UNKNOWN} if the group has no offset
     * @param lag {@link #UNKNOWN} without a high watermark
     * @param waitedMs how long the samples have shown members and a lag with this committed offset
     */
    public record Offset(String topic, PartitionId partition, long committed, long lag, int waitedMs) {}
}
