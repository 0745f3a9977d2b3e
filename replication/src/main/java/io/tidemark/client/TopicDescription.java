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
 */
public record TopicDescription(
        String name, UUID topicId, List<PartitionDescription> partitions, Map<String, String> settings) {
    /** Creates the description of a topic without overrides. */
    public TopicDescription(String name, UUID topicId, List<PartitionDescription> partitions) {
        this(name, topicId, partitions, Map.of());
    }
}
