package io.tidemark.client.internal.admin;

import io.tidemark.client.NewTopic;
import io.tidemark.metadata.image.TopicKey;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.DrainAction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts {@code Admin} arguments to wire commands. */
public final class AdminRequests {
    private static final Logger LOG = LoggerFactory.getLogger(AdminRequests.class);

    public static final int ALL_PARTITIONS = -1;

    /** Far above any valid name or value. Replies quote them, and must fit into a frame. */
    private static final int TEXT_LENGTH_MAX = 4096;

    private AdminRequests() {}

    /** Rejects huge text, and null, which would be encoded as empty text and so reset a setting. */
    static void check(AdminCommand command) {
        checkText("topic", command.topic());
        command.targets().forEach(target -> checkText("topic", target.topic()));
        command.settings().forEach((key, value) -> {
            checkText("setting", key);
            checkText(key, value);
        });
    }

    private static void checkText(String name, String text) {
        if (Objects.requireNonNull(text, name).length() > TEXT_LENGTH_MAX) {
            throw new IllegalArgumentException(name + " is too long: length=" + text.length());
        }
    }

    public static AdminCommand partitions(AdminOperation operation, List<AdminCommand.Target> targets, int timeoutMs) {
        return new AdminCommand(operation.code(), timeoutMs, "", Map.of(), targets);
    }

    public static AdminCommand createTopic(NewTopic topic, int timeoutMs) {
        final Map<String, String> settings = new TreeMap<>(topic.settings());
        topic.partitions().ifPresent(count -> settings.put(AdminSettings.PARTITIONS, Integer.toString(count)));
        topic.replicationFactor()
                .ifPresent(count -> settings.put(AdminSettings.REPLICATION_FACTOR, Integer.toString(count)));
        topic.minIsr().ifPresent(count -> settings.put(AdminSettings.MIN_ISR, Integer.toString(count)));
        topic.durability().ifPresent(chosen -> settings.put(AdminSettings.DURABILITY, chosen.name()));
        // The builder's default must not replace what the settings ask for.
        if (!settings.containsKey(AdminSettings.PLACEMENT) || topic.placement() != NewTopic.Placement.SPREAD) {
            settings.put(AdminSettings.PLACEMENT, topic.placement().name());
        }
        warnOfIgnored(settings);
        return new AdminCommand(
                AdminOperation.CREATE_TOPIC.code(), timeoutMs, topic.name(), settings, targets(topic.assignment(), 0));
    }

    /** An empty assignment lets the controller choose the brokers. */
    public static AdminCommand addPartitions(String topic, int total, List<List<Integer>> assignment, int timeoutMs) {
        return new AdminCommand(
                AdminOperation.ADD_PARTITIONS.code(),
                timeoutMs,
                topic,
                Map.of(AdminSettings.PARTITIONS, Integer.toString(total)),
                targets(assignment, total - assignment.size()));
    }

    /** An empty topic id matches any topic of this name. */
    public static AdminCommand deleteTopic(String topic, Optional<UUID> topicId, int timeoutMs) {
        final Map<String, String> settings = new TreeMap<>();
        topicId.ifPresent(id -> settings.put(AdminSettings.TOPIC_ID, id.toString()));
        return new AdminCommand(AdminOperation.DELETE_TOPIC.code(), timeoutMs, topic, settings, List.of());
    }

    public static AdminCommand throttle(Map<String, String> settings, int timeoutMs) {
        return new AdminCommand(AdminOperation.REPLICATION_THROTTLE.code(), timeoutMs, "", settings, List.of());
    }

    public static AdminCommand drain(int broker, DrainAction action, int timeoutMs) {
        final Map<String, String> settings = action == DrainAction.LIST
                ? Map.of()
                : Map.of(AdminSettings.BROKER_ID, Integer.toString(broker), AdminSettings.DRAIN_ACTION, action.name());
        return new AdminCommand(AdminOperation.DRAIN_BROKER.code(), timeoutMs, "", settings, List.of());
    }

    public static AdminCommand alterTopic(String topic, Map<String, String> changes, int timeoutMs) {
        warnOfIgnored(changes);
        return new AdminCommand(AdminOperation.ALTER_TOPIC.code(), timeoutMs, topic, new TreeMap<>(changes), List.of());
    }

    private static void warnOfIgnored(Map<String, String> settings) {
        final List<String> ignored = TopicKey.ALL.stream()
                .filter(key -> !key.hasEffect()
                        && !settings.getOrDefault(key.name(), "").isEmpty())
                .map(TopicKey::name)
                .toList();
        if (!ignored.isEmpty()) {
            LOG.warn("these Kafka topic settings are stored but have no effect: keys={}", ignored);
        }
    }

    private static List<AdminCommand.Target> targets(List<List<Integer>> assignment, int firstPartition) {
        final List<AdminCommand.Target> targets = new ArrayList<>();
        for (int i = 0; i < assignment.size(); i++) {
            targets.add(new AdminCommand.Target("", firstPartition + i, assignment.get(i)));
        }
        return targets;
    }
}
