package io.tidemark.kafka.admin;

import io.tidemark.controller.AlterTopic;
import io.tidemark.controller.TopicAlteration;
import io.tidemark.kafka.admin.AdminOutcome.Rejection;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicKey;
import io.tidemark.text.LogText;
import io.tidemark.text.Spelling;
import io.tidemark.text.Unit;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Collects a request's settings for one topic, and throws a {@link Rejection} for malformed ones. */
final class TopicChanges {
    private final Map<String, String> changes = new TreeMap<>();

    void set(String name, @Nullable String value) {
        TopicKey key = TopicKey.named(name.strip()).orElse(null);
        if (key == null && !TopicAlteration.KNOWN.contains(name.strip())) {
            throw invalid("unknown topic setting: setting=" + LogText.escape(name)
                    + Spelling.suggestion(name, TopicConfig.NAMES));
        }
        if (value == null || (value.isBlank() && (key == null || key.type() != TopicKey.Type.LIST))) {
            // The controller would restore the default, and so might start to delete records.
            throw invalid("a setting needs a value: setting=" + LogText.escape(name)
                    + "; delete the setting to restore its default");
        }
        if (key == null) {
            put(name, value);
        } else if (value.isBlank()) {
            put(name, key.name().equals(TopicConfig.CLEANUP_POLICY) ? TopicConfig.NONE : "");
        } else if (Unit.ofKey(key.name()).isPresent() && !Unit.isPlain(value.strip())) {
            // Kafka's tools compare what they set with what is described, which is a plain number.
            throw invalid("a setting must be a whole number: " + key.name() + "=" + LogText.escape(value));
        } else {
            try {
                put(name, key.parse(value));
            } catch (IllegalArgumentException rejected) {
                throw invalid(rejected.getMessage());
            }
        }
    }

    void reset(String name) {
        put(name, "");
    }

    private void put(String name, String value) {
        if (changes.put(name.strip(), value) != null) {
            throw new Rejection(
                    Errors.INVALID_REQUEST,
                    "the request names a setting more than once: setting=" + LogText.escape(name));
        }
    }

    /** Resets every setting that the request does not name, under Kafka's name or Tidemark's. */
    void resetOthers() {
        Set<String> others = new TreeSet<>(TopicConfig.NAMES);
        if (changes.containsKey(AlterTopic.MIN_ISR)) {
            others.remove(TopicConfig.MIN_INSYNC_REPLICAS);
        }
        if (changes.containsKey(AlterTopic.DURABILITY)) {
            others.remove(TopicConfig.FLUSH_MESSAGES);
        }
        others.forEach(name -> changes.putIfAbsent(name, ""));
    }

    /** Returns a modifiable map, in which an empty value means a reset. Resets of unknown names are left out. */
    Map<String, String> toMap() {
        Map<String, String> settings = new TreeMap<>(changes);
        settings.keySet().retainAll(TopicAlteration.KNOWN);
        return settings;
    }

    private static Rejection invalid(@Nullable String message) {
        return new Rejection(Errors.INVALID_CONFIG, message);
    }
}
