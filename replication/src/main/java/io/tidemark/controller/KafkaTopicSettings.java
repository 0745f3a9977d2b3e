package io.tidemark.controller;

import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicKey;
import io.tidemark.partition.Durability;
import io.tidemark.text.LogText;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Derives {@code min.isr} and {@code durability} from the two settings that Kafka has in their place. */
public final class KafkaTopicSettings {
    /** Kafka's value for no limit. */
    public static final String UNLIMITED = Long.toString(Long.MAX_VALUE);

    private KafkaTopicSettings() {}

    /**
     * Returns the settings together with the derived ones. An empty value means a reset.
     *
     * @throws IllegalArgumentException if one of Kafka's two settings is invalid, or conflicts with the derived one
     */
    public static Map<String, String> translate(Map<String, String> settings) {
        Map<String, String> own = new TreeMap<>();
        settings.forEach((name, text) -> own.put(name.strip(), text.strip()));
        String minIsr = parsed(own, TopicConfig.MIN_INSYNC_REPLICAS);
        if (minIsr != null) {
            derive(own, TopicConfig.MIN_INSYNC_REPLICAS, AlterTopic.MIN_ISR, minIsr(minIsr));
        }
        String flushMessages = parsed(own, TopicConfig.FLUSH_MESSAGES);
        if (flushMessages != null && asksForFsync(flushMessages)) {
            derive(own, TopicConfig.FLUSH_MESSAGES, AlterTopic.DURABILITY, Durability.FSYNCED.name());
        }
        return own;
    }

    private static @Nullable String parsed(Map<String, String> own, String alias) {
        String text = own.get(alias);
        return text == null || text.isEmpty()
                ? text
                : TopicKey.named(alias).orElseThrow().parse(text);
    }

    private static void derive(Map<String, String> own, String alias, String name, String value) {
        String other = own.put(name, value);
        if (other != null && !other.equalsIgnoreCase(value)) {
            throw new IllegalArgumentException(LogText.escape(
                    alias + "=" + own.get(alias) + " conflicts with " + name + "=" + other + "; remove one"));
        }
    }

    /** No partition has more replicas than this, and replies have 16 bits for the number. */
    private static String minIsr(String text) {
        return text.isEmpty() ? "" : Integer.toString(Math.min(Integer.parseInt(text), Short.MAX_VALUE));
    }

    /**
     * Kafka fsyncs before it acknowledges the record that reaches the count, which a background flush cannot match. So
     * every acknowledgement waits for an fsync. A count that no segment can hold chooses nothing, and neither does a
     * reset: tools copy Kafka's default, or reset every key that they do not manage, without anybody's decision.
     */
    public static boolean asksForFsync(String flushMessages) {
        return !flushMessages.isEmpty() && Long.parseLong(flushMessages) < Integer.MAX_VALUE;
    }
}
