package io.tidemark.controller;

import io.tidemark.image.GrowthScope;
import io.tidemark.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import java.util.List;

/**
 * What the fsynced topics require of the groups topic, so that a committed offset is as durable as the records.
 *
 * <p>It is derived from the topics and copied only into partition states. The groups topic therefore returns to its own
 * settings when the last fsynced topic is gone.
 *
 * @param minIsr the highest effective min ISR of a fsynced partition
 * @param replicas the most replicas that a fsynced partition has
 */
record GroupsDurability(boolean isFsynced, int minIsr, int replicas) {
    static final GroupsDurability NONE = new GroupsDurability(false, 1, 1);

    /** Returns the requirements of a fsynced topic with these partitions. */
    static GroupsDurability of(TopicState topic, List<PartitionState> partitions) {
        int most = partitions.stream()
                .mapToInt(state -> state.assignment().size())
                .max()
                .orElse(1);
        return new GroupsDurability(true, Math.min(topic.minIsr(), most), most);
    }

    GroupsDurability and(GroupsDurability other) {
        return new GroupsDurability(
                isFsynced || other.isFsynced, Math.max(minIsr, other.minIsr), Math.max(replicas, other.replicas));
    }

    /**
     * Returns the lowest min ISR of the groups topic. It stops at a majority, so that one strict topic does not stop
     * all groups when a broker fails. The coordinator requires the rest of each commit on that topic.
     */
    int minIsrOfGroups() {
        return Math.min(minIsr, Math.max(replicas, GrowthScope.REPLICAS) / 2 + 1);
    }

    /** Returns the topic with the settings in effect, which differ from the stored ones only for the groups topic. */
    TopicState applyTo(TopicState topic) {
        if (!isFsynced || !topic.isInternal()) {
            return topic;
        }
        return topic.with(Math.max(topic.minIsr(), minIsrOfGroups()), Durability.FSYNCED, topic.config());
    }
}
