package io.tidemark.broker.internal;

import io.tidemark.partition.PartitionId;
import java.util.List;
import java.util.Map;

/**
 * Offsets and consumer groups, as their leaders and coordinators reported them.
 *
 * @param timeMs the wall-clock time at which the reading began; 0 if there is no sample yet
 * @param highWatermarks lacks the partitions whose leader did not reply
 * @param replicaLags the lag of each partition's slowest follower, where the leader reported it
 * @param groups ordered by id
 * @param hasAllGroups false if a coordinator did not reply
 */
public record ClusterSample(
        long timeMs,
        Map<PartitionId, Long> highWatermarks,
        Map<PartitionId, Long> replicaLags,
        List<Group> groups,
        boolean hasAllGroups) {
    public static final ClusterSample NONE = new ClusterSample(0, Map.of(), Map.of(), List.of(), false);
    public static final long UNKNOWN = -1;

    /** A group, without its offsets in deleted topics. */
    public record Group(String id, String state, int coordinator, int members, List<Offset> offsets) {}

    /** A committed offset. The lag is {@link #UNKNOWN} without a high watermark. */
    public record Offset(String topic, PartitionId partition, long committed, long lag) {}
}
