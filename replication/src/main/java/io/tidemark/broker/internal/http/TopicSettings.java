package io.tidemark.broker.internal.http;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.conductor.TopicLogConfig;
import io.tidemark.log.LogConfig;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicKey;
import io.tidemark.metadata.image.TopicState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The settings of topics as one broker applies them. Immutable. */
final class TopicSettings {
    private final LogConfig log;
    private final Map<String, String> defaults = new TreeMap<>();

    TopicSettings(BrokerConfig config) {
        log = BrokerAgents.logConfig(config);
        Map<String, String> brokerWide = BrokerAgents.topicDefaults(config).brokerWide();
        defaults.putAll(brokerWide);
        defaults.keySet().retainAll(List.of(TopicConfig.MAX_MESSAGE_BYTES, TopicConfig.TIMESTAMP_TYPE));
        defaults.put(TopicConfig.CLEANUP_POLICY, TopicConfig.DELETE);
        defaults.put(TopicConfig.UNCLEAN_ELECTION, "false");
        defaults.put(TopicConfig.RECOVERY_QUORUM, TopicConfig.ALL);
        defaults.put(TopicConfig.RETENTION_MS, limit(log.retentionAge()));
        defaults.put(TopicConfig.RETENTION_BYTES, limit(log.retentionBytes()));
        defaults.put(TopicConfig.RETENTION_CONSUMED_MS, limit(TopicConfig.NO_LIMIT));
        defaults.put(TopicConfig.SEGMENT_BYTES, limit(log.segmentBytes()));
        defaults.put(TopicConfig.SEGMENT_MS, limit(log.segmentAge()));
        defaults.put(TopicConfig.FLUSH_MS, limit(log.flushInterval()));
        defaults.put(TopicConfig.DELETE_RETENTION_MS, limit(log.tombstoneRetention()));
        defaults.put(TopicConfig.MIN_COMPACTION_LAG_MS, limit(log.compactionLagMin()));
        defaults.put(TopicConfig.MAX_COMPACTION_LAG_MS, limit(log.compactionLagMax()));
        defaults.put(TopicConfig.MIN_CLEANABLE_DIRTY_RATIO, Double.toString(log.dirtyRatioMin()));
    }

    private static String limit(Duration duration) {
        return limit(duration.equals(LogConfig.FOREVER) ? TopicConfig.NO_LIMIT : duration.toMillis());
    }

    private static String limit(long value) {
        return Long.toString(value == LogConfig.UNLIMITED ? TopicConfig.NO_LIMIT : value);
    }

    /** Returns the values for a topic that does not set them. */
    Map<String, String> defaults() {
        return defaults;
    }

    /** Returns the topic's own values, without the two keys that only record how min ISR and durability were set. */
    Map<String, String> of(TopicState topic) {
        Map<String, String> own =
                new TreeMap<>(TopicLogConfig.overrides(log, topic).toMap());
        own.remove(TopicConfig.MIN_INSYNC_REPLICAS);
        own.remove(TopicConfig.FLUSH_MESSAGES);
        return own;
    }

    /** Returns the topic's keys that are only stored, for Kafka's tools. */
    List<String> unusedBy(TopicState topic) {
        return topic.config().toMap().keySet().stream()
                .filter(name -> TopicKey.named(name).filter(TopicKey::hasEffect).isEmpty())
                .toList();
    }
}
