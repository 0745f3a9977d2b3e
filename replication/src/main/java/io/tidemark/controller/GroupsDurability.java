package io.tidemark.controller;

import io.tidemark.metadata.image.GrowthScope;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import java.util.List;
import java.util.Map;

/**
 * What the fsynced topics require of the groups topic, so that a committed offset is as durable as the records.
 *
 * <p>It is derived from the topics and copied only into partition states. The groups topic therefore returns to its own
 * settings when the last fsynced topic is gone.
 *
 * @param minIsr the highest effective min ISR of a fsynced partition
 * @param replicas the most replicas that a fsynced partition has
 * @param usesMajority whether a fsynced topic recovers with a majority, which its groups must then do too
 */
record GroupsDurability(boolean isFsynced, int minIsr, int replicas, boolean usesMajority) {
    static final GroupsDurability NONE = new GroupsDurability(false, 1, 1, false);

    /** Returns the requirements of a fsynced topic with these partitions. */
    static GroupsDurability of(TopicState topic, List<PartitionState> partitions) {
        int most = partitions.stream()
                .mapToInt(state -> state.assignment().size())
                .max()
                .orElse(1);
        return new GroupsDurability(
                true, Math.min(topic.minIsrOf(most), most), most, topic.config().recoversWithMajority());
    }

    GroupsDurability and(GroupsDurability other) {
        return new GroupsDurability(
                isFsynced || other.isFsynced,
                Math.max(minIsr, other.minIsr),
                Math.max(replicas, other.replicas),
                usesMajority || other.usesMajority);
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
        TopicConfig config = topic.config();
        if (usesMajority && !config.asSet().containsKey(TopicConfig.RECOVERY_QUORUM)) {
            config = config.with(Map.of(TopicConfig.RECOVERY_QUORUM, TopicConfig.MAJORITY));
        }
        return topic.with(Math.max(topic.minIsr(), minIsrOfGroups()), Durability.FSYNCED, config);
    }
}
