package io.tidemark.controller;

import io.tidemark.metadata.image.TopicConfig;
import java.util.List;
import java.util.Map;

/**
 * The broker's values for what a new topic leaves unset.
 *
 * @param replicationFactor {@link CreateTopic#DEFAULT} to choose by the number of brokers
 * @param config overrides that are stored with each new topic
 * @param brokerWide the broker's values of further topic settings, which are not stored with a topic
 */
public record TopicDefaults(
        int partitions, int replicationFactor, int minIsr, TopicConfig config, Map<String, String> brokerWide) {

    /** Translates Kafka's names, and replaces each empty value, which means a reset, with the broker's default. */
    public Map<String, String> resolve(Map<String, String> settings) {
        Map<String, String> resolved = KafkaTopicSettings.translate(settings);
        resolved.replaceAll((name, text) -> text.isEmpty() ? config.toMap().getOrDefault(name, "") : text);
        if ("".equals(resolved.get(TopicConfig.MIN_INSYNC_REPLICAS))) {
            resolved.put(AlterTopic.MIN_ISR, Integer.toString(minIsr));
        }
        return resolved;
    }

    /** Returns the request for these changes, with the defaults filled in. */
    public AlterTopic alteration(String topic, Map<String, String> changes) {
        List<String> resets = KafkaTopicSettings.translate(changes).entrySet().stream()
                .filter(change -> change.getValue().isEmpty() && config.toMap().containsKey(change.getKey()))
                .map(Map.Entry::getKey)
                .toList();
        return new AlterTopic(topic, resolve(changes), resets);
    }

    /** Returns the configuration of a new topic with these settings. */
    public TopicConfig configOfNewTopic(Map<String, String> settings) {
        return new TopicConfig(config.toMap())
                .inheriting(config.toMap().keySet())
                .with(settings);
    }
}
