package io.tidemark.rebuild;

import io.tidemark.coordination.Key;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The result of the {@link RebuildPlanner}.
 *
 * @param values the complete new content of the store
 * @param risks reasons why acknowledged records may be lost
 * @param conflicts what the operator must decide before the plan may be written
 * @param missing the known brokers that have no inventory, and are neither retired nor declared as lost
 */
public record Plan(
        Map<Key, byte[]> values,
        List<Partition> partitions,
        List<String> warnings,
        List<String> risks,
        List<String> conflicts,
        Set<Integer> missing) {
    /** A rebuilt partition, and the end offset of the log that it continues with. */
    public record Partition(String topic, PartitionId id, PartitionState state, long endOffset) {}
}
