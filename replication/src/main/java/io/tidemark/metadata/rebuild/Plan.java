package io.tidemark.metadata.rebuild;

import io.tidemark.coordination.Key;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The result of the {@link RebuildPlanner} or of an {@link Amendment}.
 *
 * @param values the complete new content of the store, or an amendment's changes in the order of their writes
 * @param risks reasons why acknowledged records may be lost
 * @param conflicts what the operator must decide before the plan may be written
 * @param missing the brokers that have replicas but no inventory, and are not declared as lost
 */
public record Plan(
        Map<Key, byte[]> values,
        List<Partition> partitions,
        List<String> warnings,
        List<String> risks,
        List<String> conflicts,
        Set<Integer> missing,
        Wait awaits) {
    /** How long the brokers wait before they write the plan (R38). */
    public enum Wait {
        NONE,
        /** For the known brokers that have not reported. */
        BRIEFLY,
        /** Until further brokers report, or an operator decides. */
        INDEFINITELY
    }

    Plan withMissing(Set<Integer> brokers) {
        return new Plan(values, partitions, warnings, risks, conflicts, brokers, awaits);
    }

    /** Returns what to report if this plan was approved, and the other was written after another round. */
    Plan followedBy(Plan last) {
        List<String> all =
                Stream.concat(risks.stream(), last.risks.stream()).distinct().toList();
        return last.partitions.isEmpty()
                ? this
                : new Plan(last.values, last.partitions, last.warnings, all, conflicts, missing, awaits);
    }

    /** A rebuilt partition, and the end offset of the log that it continues with. */
    public record Partition(String topic, PartitionId id, PartitionState state, long endOffset) {}
}
