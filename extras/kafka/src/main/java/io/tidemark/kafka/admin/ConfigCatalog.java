package io.tidemark.kafka.admin;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.conductor.TopicLogConfig;
import io.tidemark.controller.KafkaTopicSettings;
import io.tidemark.controller.TopicDefaults;
import io.tidemark.log.LogConfig;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.GrowthScope;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicKey;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.GroupsTopic;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The settings of this broker and of topics, with Kafka's names and values. */
public final class ConfigCatalog {
    static final byte TOPIC_RESOURCE = 2;
    static final byte BROKER_RESOURCE = 4;
    static final byte GROUP_RESOURCE = 32;

    private static final byte TOPIC_SOURCE = 1;
    private static final byte BROKER_SOURCE = 4;
    private static final byte DEFAULT_SOURCE = 5;

    /** A setting's value, and where it comes from. */
    record Entry(String name, TopicKey.Type type, String value, byte source, boolean isReadOnly) {
        byte typeCode() {
            return switch (type) {
                case BOOLEAN -> 1;
                case STRING -> 2;
                case INT -> 3;
                case LONG -> 5;
                case DOUBLE -> 6;
                case LIST -> 7;
            };
        }
    }

    private final TopicDefaults defaults;
    private final LogConfig log;
    private final Map<String, Entry> topicEntries = new TreeMap<>();
    private final Map<String, Entry> brokerEntries = new TreeMap<>();
    private final Map<String, Entry> brokerEntriesByTopicKey = new HashMap<>();

    public ConfigCatalog(BrokerConfig config) {
        defaults = BrokerAgents.topicDefaults(config);
        log = BrokerAgents.logConfig(config);
        addEffective(config);
        addStoredOnly(config);
        addBrokerOnly(config);
    }

    private void addEffective(BrokerConfig config) {
        topic(TopicConfig.CLEANUP_POLICY, "log.cleanup.policy", "delete");
        topic(
                TopicConfig.RETENTION_MS,
                "log.retention.ms",
                limit(config.retentionAge().toMillis()));
        topic(TopicConfig.RETENTION_BYTES, "log.retention.bytes", limit(config.retentionBytes()));
        topic(TopicConfig.SEGMENT_BYTES, "log.segment.bytes", config.segmentBytes());
        topic(TopicConfig.SEGMENT_MS, "log.roll.ms", log.segmentAge().toMillis());
        topic(
                TopicConfig.DELETE_RETENTION_MS,
                "log.cleaner.delete.retention.ms",
                log.tombstoneRetention().toMillis());
        topic(TopicConfig.MIN_CLEANABLE_DIRTY_RATIO, "log.cleaner.min.cleanable.ratio", log.dirtyRatioMin());
        topic(
                TopicConfig.MIN_COMPACTION_LAG_MS,
                "log.cleaner.min.compaction.lag.ms",
                log.compactionLagMin().toMillis());
        topic(
                TopicConfig.MAX_COMPACTION_LAG_MS,
                "log.cleaner.max.compaction.lag.ms",
                log.compactionLagMax().toMillis());
        topic(TopicConfig.UNCLEAN_ELECTION, TopicConfig.UNCLEAN_ELECTION, false);
        topic(TopicConfig.MIN_INSYNC_REPLICAS, "min.insync.replicas", config.minIsr());
        topic(TopicConfig.FLUSH_MESSAGES, "log.flush.interval.messages", Long.MAX_VALUE);
        Map.of(
                        TopicConfig.MAX_MESSAGE_BYTES, "message.max.bytes",
                        TopicConfig.TIMESTAMP_TYPE, "log.message.timestamp.type",
                        TopicConfig.TIMESTAMP_BEFORE_MAX_MS, "log.message.timestamp.before.max.ms",
                        TopicConfig.TIMESTAMP_AFTER_MAX_MS, "log.message.timestamp.after.max.ms",
                        TopicConfig.FLUSH_MS, "log.flush.interval.ms")
                .forEach((name, brokerName) -> topic(
                        name,
                        brokerName,
                        Objects.requireNonNull(defaults.brokerWide().get(name))));
    }

    private void addStoredOnly(BrokerConfig config) {
        for (TopicKey key : TopicKey.ALL) {
            key.kafkaDefault()
                    .ifPresent(value -> topicEntries.put(key.name(), entry(key.name(), value, DEFAULT_SOURCE)));
        }
        topic("compression.type", "compression.type", "producer");
        topic("index.interval.bytes", "log.index.interval.bytes", config.indexIntervalBytes());
        topic("segment.index.bytes", "log.index.size.max.bytes", log.indexBytes());
        topic("segment.jitter.ms", "log.roll.jitter.ms", 0);
        topic("preallocate", "log.preallocate", false);
    }

    /** An explicit list, so that no secret or coordination address can appear. */
    private void addBrokerOnly(BrokerConfig config) {
        broker("broker.id", TopicKey.Type.INT, config.brokerId());
        broker("node.id", TopicKey.Type.INT, config.brokerId());
        broker("broker.rack", TopicKey.Type.STRING, config.rack());
        broker("replica.selector.class", TopicKey.Type.STRING, config.replicaSelectorClass());
        broker("num.partitions", TopicKey.Type.INT, config.defaultPartitions());
        broker("auto.create.topics.enable", TopicKey.Type.BOOLEAN, config.autoCreateTopics());
        broker("delete.topic.enable", TopicKey.Type.BOOLEAN, config.deleteTopicEnable());
        broker(
                "auto.leader.rebalance.enable",
                TopicKey.Type.BOOLEAN,
                config.controller().autoLeaderRebalance());
        broker(
                "replica.lag.time.max.ms",
                TopicKey.Type.LONG,
                config.replicaLagMax().toMillis());
        broker(
                "offsets.retention.minutes",
                TopicKey.Type.INT,
                Math.min(Integer.MAX_VALUE, config.offsetsRetention().toMinutes()));
        broker(
                "group.initial.rebalance.delay.ms",
                TopicKey.Type.INT,
                config.groupInitialRebalanceDelay().toMillis());
        broker(
                "group.consumer.session.timeout.ms",
                TopicKey.Type.LONG,
                config.groupConsumerSessionTimeout().toMillis());
        broker(
                "group.consumer.heartbeat.interval.ms",
                TopicKey.Type.LONG,
                config.groupConsumerHeartbeatInterval().toMillis());
        broker(
                "transactional.id.expiration.ms",
                TopicKey.Type.INT,
                Math.min(Integer.MAX_VALUE, config.transactionalIdExpiration().toMillis()));
        broker("offsets.topic.num.partitions", TopicKey.Type.INT, GroupsTopic.PARTITIONS);
        broker("max.connections", TopicKey.Type.INT, config.connectionsMax());
        broker("max.connections.per.ip", TopicKey.Type.INT, config.connectionsPerIpMax());
        broker(
                "connections.max.idle.ms",
                TopicKey.Type.LONG,
                limit(config.connectionIdleMax().toMillis()));
        broker("queued.max.request.bytes", TopicKey.Type.LONG, config.requestMemoryBytes());
    }

    private void topic(String name, String brokerName, Object value) {
        Entry entry = entry(name, value.toString(), DEFAULT_SOURCE);
        topicEntries.put(name, entry);
        String forNewTopics = defaults.config().toMap().getOrDefault(name, value.toString());
        brokerEntriesByTopicKey.put(name, broker(brokerName, entry.type(), kafkaValue(name, forNewTopics)));
    }

    private static Entry entry(String name, String value, byte source) {
        return new Entry(name, TopicKey.named(name).orElseThrow().type(), kafkaValue(name, value), source, false);
    }

    private Entry broker(String name, TopicKey.Type type, Object value) {
        Entry entry = brokerEntry(name, type, value);
        brokerEntries.put(name, entry);
        return entry;
    }

    private static Entry brokerEntry(String name, TopicKey.Type type, Object value) {
        return new Entry(name, type, value.toString(), BROKER_SOURCE, true);
    }

    private static long limit(long value) {
        return value == Long.MAX_VALUE ? TopicConfig.NO_LIMIT : value;
    }

    /** Replaces the values that only Tidemark has with Kafka's equivalents. */
    private static String kafkaValue(String name, String value) {
        return switch (name) {
            case TopicConfig.SEGMENT_MS, TopicConfig.MAX_COMPACTION_LAG_MS ->
                value.equals("-1") ? KafkaTopicSettings.UNLIMITED : value;
            case TopicConfig.CLEANUP_POLICY -> value.equals(TopicConfig.NONE) ? "" : value;
            default -> value;
        };
    }

    TopicDefaults defaults() {
        return defaults;
    }

    /**
     * Health checks, such as Micronaut's, require as many live brokers as {@code min.insync.replicas}. That value is
     * therefore capped by the cluster's size, as a topic's is by its replicas. A broker that is down counts while it
     * has replicas, so a single broker reports 1, and the last of three reports 2.
     */
    Collection<Entry> ofBroker(ClusterImage image, int runningBrokers) {
        int factor = defaults.replicationFactor() > 0
                ? defaults.replicationFactor()
                : Math.max(1, Math.min(runningBrokers, GrowthScope.REPLICAS));
        Set<Integer> members = new HashSet<>(image.brokers().keySet());
        image.forEachPartition((id, known) -> members.addAll(known.state().assignment()));
        int minIsr = Math.min(defaults.minIsr(), Math.max(factor, members.size()));
        Map<String, Entry> entries = new TreeMap<>(brokerEntries);
        Map.of("default.replication.factor", factor, TopicConfig.MIN_INSYNC_REPLICAS, minIsr)
                .forEach((name, value) -> entries.put(name, brokerEntry(name, TopicKey.Type.INT, value)));
        return entries.values();
    }

    /** Returns the broker's default for a topic setting. */
    private Optional<Entry> brokerDefault(String topicKey) {
        return Optional.ofNullable(brokerEntriesByTopicKey.get(topicKey));
    }

    /** Returns the values that apply to a topic's setting, in order of precedence. */
    List<Entry> synonyms(Entry entry) {
        return entry.source() == TOPIC_SOURCE
                ? Stream.concat(Stream.of(entry), brokerDefault(entry.name()).stream())
                        .toList()
                : List.of(entry);
    }

    Collection<Entry> ofTopic(TopicState topic, ClusterImage image) {
        Map<String, Entry> entries = new TreeMap<>(topicEntries);
        // Unlike Kafka's, the minimum in effect never exceeds the number of replicas.
        int replicas = image.partition(new PartitionId(topic.topicId(), 0))
                .map(known -> known.state().assignment().size())
                .orElse(topic.replicationFactor());
        int minIsr = Math.min(topic.minIsr(), replicas);
        put(
                entries,
                TopicConfig.MIN_INSYNC_REPLICAS,
                Integer.toString(minIsr),
                minIsr == Math.min(defaults.minIsr(), replicas) ? DEFAULT_SOURCE : TOPIC_SOURCE);
        // As an override, the value would be a difference for tools that manage topics, which no reset removes.
        boolean isFsynced = topic.durabilityInEffect().requiresFsync();
        put(entries, TopicConfig.FLUSH_MESSAGES, isFsynced ? "1" : KafkaTopicSettings.UNLIMITED, DEFAULT_SOURCE);
        TopicConfig config = TopicLogConfig.overrides(log, topic);
        config.number(TopicConfig.TIMESTAMP_DIFFERENCE_MAX_MS).ifPresent(ms -> {
            put(entries, TopicConfig.TIMESTAMP_BEFORE_MAX_MS, Long.toString(ms), DEFAULT_SOURCE);
            put(entries, TopicConfig.TIMESTAMP_AFTER_MAX_MS, Long.toString(ms), DEFAULT_SOURCE);
        });
        config.asSet()
                .forEach((name, value) ->
                        put(entries, name, value, config.isInherited(name) ? BROKER_SOURCE : TOPIC_SOURCE));
        return entries.values();
    }

    private static void put(Map<String, Entry> entries, String name, String value, byte source) {
        entries.put(name, entry(name, value, source));
    }
}
