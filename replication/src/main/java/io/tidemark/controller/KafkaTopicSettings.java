package io.tidemark.controller;

import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicKey;
import io.tidemark.partition.Durability;
import io.tidemark.text.LogText;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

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
        derive(own, TopicConfig.MIN_INSYNC_REPLICAS, AlterTopic.MIN_ISR, KafkaTopicSettings::minIsr);
        derive(own, TopicConfig.FLUSH_MESSAGES, AlterTopic.DURABILITY, KafkaTopicSettings::durability);
        return own;
    }

    private static void derive(Map<String, String> own, String alias, String name, UnaryOperator<String> convert) {
        String text = own.get(alias);
        if (text != null) {
            String value = convert.apply(
                    text.isEmpty() ? "" : TopicKey.named(alias).orElseThrow().parse(text));
            String other = own.put(name, value);
            if (other != null && !other.equalsIgnoreCase(value)) {
                throw new IllegalArgumentException(
                        LogText.escape(alias + "=" + text + " conflicts with " + name + "=" + other + "; remove one"));
            }
        }
    }

    /** No partition has more replicas than this, and replies have 16 bits for the number. */
    private static String minIsr(String text) {
        return text.isEmpty() ? "" : Integer.toString(Math.min(Integer.parseInt(text), Short.MAX_VALUE));
    }

    /**
     * Kafka fsyncs before it acknowledges the record that reaches the count, which a background flush cannot match. So
     * every acknowledgement waits for an fsync, unless the count is more than a segment can hold.
     */
    private static String durability(String flushMessages) {
        boolean isUnlimited = flushMessages.isEmpty() || Long.parseLong(flushMessages) >= Integer.MAX_VALUE;
        return (isUnlimited ? Durability.REPLICATED : Durability.FSYNCED).name();
    }
}
