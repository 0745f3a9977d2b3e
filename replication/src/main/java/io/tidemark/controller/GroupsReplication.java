package io.tidemark.controller;

import io.tidemark.metadata.image.GrowthScope;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionState;
import java.util.List;
import java.util.Map;

/**
 * What the fsynced topics require of the groups topic, so that a committed offset has as many copies as the
 * records.
 *
 * <p>It is derived from the topics and copied only into partition states. The groups topic therefore returns to its own
 * settings when the last fsynced topic is gone.
 *
 * @param minIsr the highest effective min ISR of a fsynced partition
 * @param replicas the most replicas that a fsynced partition has
 * @param usesMajority whether a fsynced topic recovers with a majority, which its groups must then do too
 */
record GroupsReplication(int minIsr, int replicas, boolean usesMajority) {
    static final GroupsReplication NONE = new GroupsReplication(1, 1, false);

    /** Returns the requirements of a fsynced topic with these partitions. */
    static GroupsReplication of(TopicState topic, List<PartitionState> partitions) {
        int most = partitions.stream()
                .mapToInt(state -> state.assignment().size())
                .max()
                .orElse(1);
        return new GroupsReplication(
                Math.min(topic.minIsrOf(most), most), most, topic.config().recoversWithMajority());
    }

    GroupsReplication and(GroupsReplication other) {
        return new GroupsReplication(
                Math.max(minIsr, other.minIsr), Math.max(replicas, other.replicas), usesMajority || other.usesMajority);
    }

    /**
     * Returns the lowest min ISR of the groups topic. It stops at a majority, so that one strict topic does not stop
     * all groups when a broker fails. The coordinator requires the rest of each commit on that topic.
     */
    int minIsrOfGroups() {
        return Math.min(minIsr, Math.max(replicas, GrowthScope.REPLICAS) / 2 + 1);
    }

    /** Returns the groups topic with the settings in effect. */
    TopicState applyTo(TopicState topic) {
        TopicConfig config = topic.config();
        if (usesMajority && !config.asSet().containsKey(TopicConfig.RECOVERY_QUORUM)) {
            config = config.with(Map.of(TopicConfig.RECOVERY_QUORUM, TopicConfig.MAJORITY));
        }
        return topic.with(Math.max(topic.minIsr(), minIsrOfGroups()), topic.durability(), config);
    }
}
