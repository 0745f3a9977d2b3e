package io.tidemark.controller;

import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.text.Spelling;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Validates and applies an {@link AlterTopic} request. */
public final class TopicAlteration {
    /** The names of all settings that a topic can have. */
    public static final List<String> KNOWN = Stream.concat(
                    Stream.of(AlterTopic.DURABILITY, AlterTopic.MIN_ISR), TopicConfig.NAMES.stream())
            .toList();

    private TopicAlteration() {}

    /**
     * Returns the altered topic, or {@code before} if nothing changes. Resetting an unknown setting changes nothing.
     *
     * @throws IllegalArgumentException with a message for the user, if a change is invalid
     */
    public static TopicState altered(TopicState before, AlterTopic request) {
        Map<String, String> changes = new TreeMap<>(request.changes());
        changes.entrySet().removeIf(change -> change.getValue().isEmpty() && !KNOWN.contains(change.getKey()));
        for (String name : changes.keySet()) {
            if (!KNOWN.contains(name)) {
                String hint = Spelling.suggestion(name, KNOWN);
                throw new IllegalArgumentException("unknown setting: topic=" + before.name() + ", setting=" + name
                        + (hint.isEmpty() ? "; expected one of " + KNOWN : hint));
            }
        }
        // Kafka allows more than there are replicas, and then requires all of them.
        int minIsrMax =
                changes.containsKey(TopicConfig.MIN_INSYNC_REPLICAS) ? Integer.MAX_VALUE : before.replicationFactor();
        int minIsr = minIsr(before, changes.get(AlterTopic.MIN_ISR), minIsrMax);
        String chosen = changes.get(AlterTopic.DURABILITY);
        Durability durability = chosen == null ? before.durability() : TopicCreation.durability(before.name(), chosen);
        if (chosen != null && !durability.requiresFsync() && before.isAlwaysFsynced()) {
            throw new IllegalArgumentException("offsets, transactions and retries are always fsynced: topic="
                    + before.name() + ", durability=" + chosen + "; leave this topic's durability as it is");
        }
        // Kafka's names must not describe a value that was replaced under Tidemark's.
        if (minIsr != before.minIsr()) {
            changes.putIfAbsent(TopicConfig.MIN_INSYNC_REPLICAS, "");
        }
        if (durability != before.durability()) {
            changes.putIfAbsent(TopicConfig.FLUSH_MESSAGES, "");
        }
        TopicConfig config;
        try {
            config = before.config().with(changes).inheriting(request.inherited());
        } catch (IllegalArgumentException rejected) {
            throw new IllegalArgumentException(rejected.getMessage() + ", topic=" + before.name(), rejected);
        }
        TopicState next = before.with(minIsr, durability, config);
        boolean isSame =
                minIsr == before.minIsr() && durability == before.durability() && config.equals(before.config());
        return isSame ? before : next;
    }

    private static int minIsr(TopicState before, @Nullable String text, int last) {
        if (text == null) {
            return before.minIsr();
        }
        try {
            int number = Integer.parseInt(text);
            if (number >= 1 && number <= last) {
                return number;
            }
        } catch (NumberFormatException notANumber) {
            // Rejected below, like a number out of range.
        }
        throw new IllegalArgumentException("out of range: topic=" + before.name() + ", " + AlterTopic.MIN_ISR + "='"
                + text + "'; choose 1 to " + last + ", the topic's replication factor");
    }

    static String sameMessage(TopicState topic) {
        return "the topic already has these settings: topic=" + topic.name() + ", " + AlterTopic.MIN_ISR + "="
                + topic.minIsr() + ", " + AlterTopic.DURABILITY + "=" + topic.durability() + ", config="
                + topic.config().toMap();
    }
}
