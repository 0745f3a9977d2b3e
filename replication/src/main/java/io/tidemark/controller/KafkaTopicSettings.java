package io.tidemark.controller;

import io.tidemark.image.TopicConfig;
import io.tidemark.partition.Durability;
import io.tidemark.text.ConfigKeys;
import io.tidemark.text.LogText;
import io.tidemark.text.Spelling;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Maps Kafka's topic settings to Tidemark's. The names in {@link TopicConfig#NAMES} are the same in both. */
public final class KafkaTopicSettings {
    public static final String MIN_INSYNC_REPLICAS = "min.insync.replicas";
    public static final String FLUSH_MESSAGES = "flush.messages";
    public static final String FLUSH_MS = "flush.ms";
    public static final String MAX_MESSAGE_BYTES = "max.message.bytes";
    public static final String TIMESTAMP_TYPE = "message.timestamp.type";
    /** Kafka's value for no limit. */
    public static final String UNLIMITED = Long.toString(Long.MAX_VALUE);

    private static final Set<String> LIMITS = Set.of(
            TopicConfig.RETENTION_MS,
            TopicConfig.RETENTION_BYTES,
            TopicConfig.SEGMENT_MS,
            TopicConfig.MAX_COMPACTION_LAG_MS);
    private static final Pattern TUNING = ConfigKeys.anyOf("""
            compression.*.level compression.type file.delete.delay.ms *.replication.throttled.replicas
            index.interval.bytes message.downconversion.enable message.format.version preallocate
            segment.index.bytes segment.jitter.ms
            """);
    /** The broker key that replaces a topic setting. */
    private static final Map<String, String> BROKER_KEYS = Map.of(
            FLUSH_MS, "flush.interval.ms", MAX_MESSAGE_BYTES, "batch.bytes.max", TIMESTAMP_TYPE, "timestamp.type");
    /** Features that Tidemark lacks, with the value that disables each. */
    private static final Map<String, String> DISABLED =
            Map.of("remote.storage.enable", "false", "local.retention.ms", "-2", "local.retention.bytes", "-2");

    private KafkaTopicSettings() {}

    /**
     * Returns the settings under Tidemark's names, without the {@link #ignored} ones. Unknown names are kept.
     *
     * @param brokerWide see {@link TopicDefaults#brokerWide}; a topic may repeat these values, but not change them
     * @throws IllegalArgumentException if two settings conflict, or one cannot be honoured
     */
    public static Map<String, String> translate(Map<String, String> settings, Map<String, String> brokerWide) {
        Map<String, String> own = new TreeMap<>();
        settings.forEach((name, text) -> own.put(name.strip(), text.strip()));
        ignored(own.keySet()).forEach(own::remove);
        LIMITS.forEach(name -> own.replace(name, UNLIMITED, Long.toString(TopicConfig.NO_LIMIT)));
        rename(own, MIN_INSYNC_REPLICAS, AlterTopic.MIN_ISR, text -> text);
        rename(own, FLUSH_MESSAGES, AlterTopic.DURABILITY, KafkaTopicSettings::durability);
        Map<String, String> fixed = new TreeMap<>(DISABLED);
        fixed.putAll(brokerWide);
        fixed.keySet().removeAll(TopicConfig.NAMES);
        fixed.forEach((name, actual) -> {
            String text = own.remove(name);
            if (text != null && !text.isEmpty() && !text.equalsIgnoreCase(actual)) {
                throw new IllegalArgumentException("a topic cannot change this setting: " + name + "="
                        + LogText.escape(text) + ", actual=" + actual + "; remove it"
                        + (BROKER_KEYS.containsKey(name) ? ", or set the broker key " + BROKER_KEYS.get(name) : ""));
            }
        });
        return own;
    }

    /** Returns those of the names that only tune Kafka's implementation. */
    public static List<String> ignored(Collection<String> names) {
        return names.stream().filter(TUNING.asMatchPredicate()).sorted().toList();
    }

    /** Suggests the nearest of the known names and Kafka's, or returns an empty string. */
    public static String suggestion(String name, Collection<String> known) {
        Set<String> names = new TreeSet<>(known);
        if (known.contains(AlterTopic.MIN_ISR)) {
            names.add(MIN_INSYNC_REPLICAS);
        }
        return Spelling.suggestion(name, names);
    }

    private static void rename(Map<String, String> own, String alias, String name, UnaryOperator<String> convert) {
        String text = own.remove(alias);
        if (text != null) {
            String value = convert.apply(text);
            String other = own.put(name, value);
            if (other != null && !other.equalsIgnoreCase(value)) {
                throw new IllegalArgumentException(
                        LogText.escape(alias + "=" + text + " conflicts with " + name + "=" + other + "; remove one"));
            }
        }
    }

    private static String durability(String flushMessages) {
        if (flushMessages.equals("1")) {
            return Durability.FSYNCED.name();
        }
        if (flushMessages.isEmpty() || flushMessages.equals(UNLIMITED)) {
            return Durability.REPLICATED.name();
        }
        throw new IllegalArgumentException("logs are not fsynced by record count: " + FLUSH_MESSAGES + "="
                + LogText.escape(flushMessages) + "; use durability=fsynced, or the broker key flush.interval.ms");
    }
}
