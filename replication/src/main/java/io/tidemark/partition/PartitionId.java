package io.tidemark.partition;

import java.util.UUID;

/** Identifies a partition. Topic ids are never reused, so a recreated topic has different partition ids. */
public record PartitionId(UUID topicId, int partition) {
    public PartitionId {
        if (partition < 0) {
            throw new IllegalArgumentException("partition index must not be negative: partition=" + partition);
        }
    }

    @Override
    public String toString() {
        return topicId + "/" + partition;
    }
}
