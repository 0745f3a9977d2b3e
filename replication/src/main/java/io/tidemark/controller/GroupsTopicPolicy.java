package io.tidemark.controller;

import io.tidemark.metadata.image.GrowthScope;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.wire.GroupsTopic;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/** The settings of the internal topic of consumer groups, and the changes that clients may make to it. */
public final class GroupsTopicPolicy {
    /** The retention values protect the log after a downgrade. */
    static final TopicConfig CONFIG = TopicConfig.DEFAULT.with(Map.of(
            TopicConfig.CLEANUP_POLICY, "compact", TopicConfig.RETENTION_MS, "-1", TopicConfig.RETENTION_BYTES, "-1"));

    public static final List<String> ALTERABLE = List.of(
            AlterTopic.DURABILITY,
            AlterTopic.MIN_ISR,
            TopicConfig.SEGMENT_BYTES,
            TopicConfig.SEGMENT_MS,
            TopicConfig.UNCLEAN_ELECTION,
            TopicConfig.RECOVERY_QUORUM,
            TopicConfig.MIN_INSYNC_REPLICAS,
            TopicConfig.FLUSH_MESSAGES,
            TopicConfig.LEADER_THROTTLED_REPLICAS,
            TopicConfig.FOLLOWER_THROTTLED_REPLICAS);

    private GroupsTopicPolicy() {}

    static TopicState topic(Predicate<String> isTaken, long idLow, int minIsr) {
        String name = GroupsTopic.NAME;
        for (int suffix = 1; isTaken.test(name); suffix++) {
            name = GroupsTopic.NAME + "." + suffix;
        }
        return new TopicState(
                        name,
                        new UUID(GroupsTopic.ID_HIGH, idLow),
                        GroupsTopic.PARTITIONS,
                        GrowthScope.REPLICAS,
                        minIsr,
                        Durability.FSYNCED)
                .configured(CONFIG);
    }

    /** Returns why a request is not allowed on the internal topic, or empty if it is allowed or is for another. */
    static Optional<String> rejection(ControllerRequest request, TopicRequestHandler topics) {
        TopicState topic = null;
        String advice = "it cannot be created, enlarged or deleted";
        if (request instanceof CreateTopic create) {
            topic = topics.find(create.name());
        } else if (request instanceof AddPartitions add) {
            topic = topics.find(add.topic());
        } else if (request instanceof DeleteTopic delete) {
            topic = topics.find(delete.topic());
        } else if (request instanceof AlterTopic alter
                && !ALTERABLE.containsAll(alter.changes().keySet())) {
            topic = topics.find(alter.topic());
            advice = "only " + ALTERABLE + " can be changed";
        }
        return topic != null && topic.isInternal()
                ? Optional.of("the topic is internal and stores consumer groups: topic=" + topic.name() + "; " + advice)
                : weakening(request, topics);
    }

    /** Rejects a change that {@link GroupsReplication} would override. */
    private static Optional<String> weakening(ControllerRequest request, TopicRequestHandler topics) {
        GroupsReplication required = topics.groupsReplication();
        Optional<String> name = Optional.empty();
        if (request instanceof AlterTopic alter && isWeakening(alter.changes(), required)) {
            name = Optional.of(alter.topic()).filter(topic -> isInternal(topic, topics));
        } else if (request instanceof PartitionChanges changes && changes.kind() == PartitionChanges.Kind.REASSIGN) {
            name = changes.targets().stream()
                    .filter(target -> isInternal(target.topic(), topics) && isWeakening(target, topics))
                    .map(PartitionChanges.Target::topic)
                    .findFirst();
        }
        return name.map(topic -> "committed offsets must be as durable as the fsynced topics: topic=" + topic
                + " needs min.isr=" + required.minIsrOfGroups() + ", replicas="
                + required.replicas()
                + "; change the fsynced topics first");
    }

    private static boolean isInternal(String name, TopicRequestHandler topics) {
        TopicState topic = topics.find(name);
        return topic != null && topic.isInternal();
    }

    /** A reset is allowed, also of Kafka's names, because it asks for no particular value. */
    private static boolean isWeakening(Map<String, String> changes, GroupsReplication required) {
        String minIsr = changes.getOrDefault(AlterTopic.MIN_ISR, "");
        return minIsr.matches("[1-9][0-9]{0,4}") && Integer.parseInt(minIsr) < required.minIsrOfGroups();
    }

    private static boolean isWeakening(PartitionChanges.Target target, TopicRequestHandler topics) {
        int wanted = target.brokers().size();
        return wanted > 0
                && wanted < topics.groupsReplication().replicas()
                && topics.statesOf(target).stream()
                        .anyMatch(state -> wanted < state.assignment().size());
    }
}
