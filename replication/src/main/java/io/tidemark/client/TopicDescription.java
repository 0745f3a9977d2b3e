package io.tidemark.client;

import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * One broker's view of a topic.
 *
 * @param name the topic name
 * @param topicId distinguishes the topic from others created under the same name
 * @param partitions the partitions, in order
 * @param settings the overrides of broker defaults, sorted by key; -1 means no limit
 * @param isGrowing whether the topic was created without a replication factor and has partitions with fewer than three
 *     replicas, which get more as brokers join
 */
public record TopicDescription(
        String name,
        UUID topicId,
        List<PartitionDescription> partitions,
        Map<String, String> settings,
        boolean isGrowing) {

    /** Returns the largest number of replicas that a partition has, or 0 if no partition is known. */
    public int replicationFactor() {
        return partitions.stream()
                .mapToInt(partition -> partition.assignment().size())
                .max()
                .orElse(0);
    }
}
