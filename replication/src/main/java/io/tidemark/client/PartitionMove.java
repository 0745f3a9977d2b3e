package io.tidemark.client;

import java.util.List;

/**
 * The target of a partition reassignment.
 *
 * @param topic the topic name
 * @param partition the partition number
 * @param replicas the target broker ids, preferred leader first
 */
public record PartitionMove(String topic, int partition, List<Integer> replicas) {
    /** Creates a move with a copy of the replica list. */
    public PartitionMove {
        replicas = List.copyOf(replicas);
    }
}
