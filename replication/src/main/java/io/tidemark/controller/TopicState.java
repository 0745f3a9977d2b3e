package io.tidemark.controller;

import io.tidemark.partition.Durability;
import io.tidemark.wire.GroupsTopic;
import java.util.UUID;

/**
 * The stored metadata of a topic.
 *
 * @param topicId never reused for another topic
 * @param revision the number of changes since creation, which orders the states of one topic id
 */
public record TopicState(
        String name,
        UUID topicId,
        int partitions,
        int replicationFactor,
        int minIsr,
        Durability durability,
        int revision,
        TopicConfig config) {
    public TopicState {
        if (partitions < 1 || replicationFactor < 1 || minIsr < 1 || revision < 0) {
            throw new IllegalArgumentException("invalid topic: name=" + name + ", partitions=" + partitions
                    + ", replicationFactor=" + replicationFactor + ", minIsr=" + minIsr + ", revision=" + revision
                    + "; the revision must be at least 0, the others at least 1");
        }
    }

    public TopicState(
            String name, UUID topicId, int partitions, int replicationFactor, int minIsr, Durability durability) {
        this(name, topicId, partitions, replicationFactor, minIsr, durability, 0, TopicConfig.DEFAULT);
    }

    public TopicState withPartitions(int count) {
        return new TopicState(name, topicId, count, replicationFactor, minIsr, durability, revision + 1, config);
    }

    public TopicState with(int newMinIsr, Durability newDurability, TopicConfig newConfig) {
        return new TopicState(
                name, topicId, partitions, replicationFactor, newMinIsr, newDurability, revision + 1, newConfig);
    }

    /** Sets the configuration of a new topic without raising the revision. */
    TopicState configured(TopicConfig newConfig) {
        return new TopicState(name, topicId, partitions, replicationFactor, minIsr, durability, revision, newConfig);
    }

    /** A controller of an older release publishes a revision without the settings that it does not know. */
    public boolean isNewerThan(TopicState other) {
        return revision > other.revision
                || (revision == other.revision && config.sinceVersion() > other.config.sinceVersion());
    }

    /** Returns whether this is the topic that stores consumer groups. */
    public boolean isInternal() {
        return topicId.getMostSignificantBits() == GroupsTopic.ID_HIGH;
    }
}
