package io.tidemark.kafka;

import static io.tidemark.kafka.AdminAssertions.assertFails;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What tools that copy or reconcile topic settings rely on. */
class TopicSettingsTest {
    private static final String MAX = Long.toString(Long.MAX_VALUE);
    private static final Map<String, String> EVERY_KEY = settings("""
            cleanup.policy=delete,compact compression.gzip.level=9 compression.lz4.level=17 compression.type=zstd
            compression.zstd.level=-5 delete.retention.ms=MAX errors.deadletterqueue.group.enable=true
            file.delete.delay.ms=0 flush.messages=10000 flush.ms=0 follower.replication.throttled.replicas=*
            index.interval.bytes=0 internal.segment.bytes=100 leader.replication.throttled.replicas=0:1,1:2
            local.retention.bytes=5 local.retention.ms=-1 max.compaction.lag.ms=MAX
            max.decompressed.message.bytes=100000000 max.message.bytes=2147483647 message.downconversion.enable=false
            message.format.version=2.8-IV1 message.timestamp.after.max.ms=3600000 message.timestamp.before.max.ms=MAX
            message.timestamp.difference.max.ms=7 message.timestamp.type=LogAppendTime min.cleanable.dirty.ratio=0.01
            min.compaction.lag.ms=MAX min.insync.replicas=2147483647 preallocate=true remote.copy.lag.bytes=1
            remote.copy.lag.ms=1 remote.log.copy.disable=true remote.log.delete.on.disable=true
            remote.storage.enable=false retention.bytes=-2 retention.ms=MAX segment.bytes=2147483647
            segment.index.bytes=4 segment.jitter.ms=100 segment.ms=MAX unclean.leader.election.enable=false
            """);

    private static KafkaFixture cluster;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path root) {
        cluster = KafkaFixture.start(root, 1, config -> config.topicDefault("segment.ms", "3600000"));
        admin = Admin.create(cluster.properties());
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    @Test
    void everyKeyOfKafkaIsDescribedAsItWasSet() throws Exception {
        for (var field : TopicConfig.class.getFields()) {
            assertTrue(!field.getName().endsWith("_CONFIG") || EVERY_KEY.containsKey(field.get(null)), field.getName());
        }
        assertEquals(EVERY_KEY, setOnTopic(create("all", EVERY_KEY)));
        assertEquals(EVERY_KEY, setOnTopic(describe("all")));
        assertEquals(
                EVERY_KEY.size() - 1,
                cluster.client().admin().describeTopic("all").settings().size());

        Map<String, String> deletions = new HashMap<>(EVERY_KEY);
        deletions.put("confluent.value.schema.validation", "");
        alter("all", OpType.DELETE, deletions).get();
        assertEquals(
                create("plain", Map.of()).entries().size(),
                describe("all").entries().size());
        assertEquals(describe("plain"), describe("all"));
        alter("all", OpType.SET, EVERY_KEY).get();
        assertEquals(EVERY_KEY, setOnTopic(describe("all")));
    }

    @Test
    void theSourceTellsADefaultFromTheSameValueOnTheTopic() throws Exception {
        Config created = create("same", Map.of());
        assertEquals(Map.of(), setOnTopic(created));
        assertEquals(
                ConfigSource.STATIC_BROKER_CONFIG, created.get("segment.ms").source());
        Map<String, String> defaults = created.entries().stream()
                .filter(entry -> !entry.value().isEmpty())
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
        alter("same", OpType.SET, defaults).get();
        assertEquals(defaults, setOnTopic(describe("same")));
        alter("same", OpType.DELETE, defaults).get();
        assertEquals(Map.of(), setOnTopic(describe("same")));
        assertEquals("3600000", describe("same").get("segment.ms").value());
    }

    @Test
    void listsAreEditedAndMayBeEmpty() throws Exception {
        String replicas = "leader.replication.throttled.replicas";
        create("lists", Map.of("cleanup.policy", " compact , delete", replicas, ""));
        alter("lists", OpType.SUBTRACT, Map.of("cleanup.policy", "delete,compact"))
                .get();
        assertEquals(Map.of("cleanup.policy", ""), setOnTopic(describe("lists")));
        assertEquals(
                Map.of("cleanup.policy", "none", "segment.ms", "3600000"),
                cluster.client().admin().describeTopic("lists").settings());
        alter("lists", OpType.APPEND, Map.of("cleanup.policy", "compact", replicas, "0:1"))
                .get();
        assertEquals(Map.of("cleanup.policy", "compact", replicas, "0:1"), setOnTopic(describe("lists")));
        String many =
                IntStream.range(0, 3000).mapToObj(partition -> partition + ":1").collect(Collectors.joining(","));
        alter("lists", OpType.SET, Map.of(replicas, many)).get();
        assertEquals("*", describe("lists").get(replicas).value());
    }

    @Test
    void invalidValuesAndFalsePromisesAreRejected() throws Exception {
        create("strict", Map.of());
        settings("""
                remote.storage.enable=TRUE max.decompressed.message.bytes=1000 compression.type=none
                compression.gzip.level=0 flush.messages=0 flush.ms=-1 local.retention.ms=-3 preallocate=1
                leader.replication.throttled.replicas=0 message.format.version=new segment.bytes=2147483648
                cleanup.policy=compact,none min.insync.replicas=-1 offset.metadata.max.bytes=1 retention.ms=7d
                """)
                .forEach((name, value) -> assertTrue(
                        assertFails(Errors.INVALID_CONFIG, alter("strict", OpType.SET, Map.of(name, value)))
                                .contains(name),
                        name));
        assertEquals(Map.of(), setOnTopic(describe("strict")));
    }

    @Test
    void topicsAreFsyncedUnlessTheirDurabilitySaysOtherwise() throws Exception {
        create("default", Map.of());
        create("mirrored", Map.of("flush.messages", MAX));
        create("fast", Map.of("durability", "replicated"));
        alter("fast", OpType.DELETE, Map.of("flush.messages", "")).get();

        try (Client client = Client.connect(cluster.broker(1).address())) {
            List<String> durabilities = Stream.of("default", "mirrored", "fast")
                    .map(client.admin()::describeTopic)
                    .map(topic -> topic.partitions().get(0).durability().name())
                    .toList();
            assertEquals(List.of("FSYNCED", "FSYNCED", "REPLICATED"), durabilities);
        }
        assertEquals("1", describe("default").get("flush.messages").value());
        assertEquals(MAX, describe("fast").get("flush.messages").value());
        assertEquals(Map.of(), setOnTopic(describe("default")));
        assertEquals(Map.of(), setOnTopic(describe("fast")));
    }

    // The high watermark of an fsynced topic passes a record only after its fsync.
    @Test
    void flushMessagesAlsoHoldsBackTheReplyToAcksOne() throws Exception {
        create("flushed", Map.of("flush.messages", "1"));
        try (KafkaSocket socket = cluster.connect(1)) {
            for (int count = 1; count <= 10; count++) {
                var request = RecordRequests.produce("flushed", RecordRequests.batch("a"))
                        .setAcks((short) 1);
                assertEquals(count - 1, RecordRequests.send(socket, request).baseOffset());
                assertEquals(
                        count,
                        RecordRequests.listOffset(socket, "flushed", -1, 4).offset());
            }
        }
    }

    private static Map<String, String> settings(String text) {
        Map<String, String> settings = new HashMap<>();
        for (String setting : text.strip().split("\\s+", -1)) {
            String[] parts = setting.split("=", 2);
            settings.put(parts[0], parts[1].replace("MAX", MAX));
        }
        return settings;
    }

    private static Config create(String topic, Map<String, String> settings) throws Exception {
        return admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(settings)))
                .config(topic)
                .get();
    }

    private static Config describe(String topic) throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        return admin.describeConfigs(List.of(resource)).all().get().get(resource);
    }

    private static Map<String, String> setOnTopic(Config config) {
        return config.entries().stream()
                .filter(entry -> entry.source() == ConfigSource.DYNAMIC_TOPIC_CONFIG && !entry.isReadOnly())
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    private static Future<Void> alter(String topic, OpType type, Map<String, String> settings) {
        List<AlterConfigOp> edits = settings.entrySet().stream()
                .map(setting -> new AlterConfigOp(new ConfigEntry(setting.getKey(), setting.getValue()), type))
                .toList();
        return admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), edits))
                .all();
    }
}
