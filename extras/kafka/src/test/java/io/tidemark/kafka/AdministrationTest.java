package io.tidemark.kafka;

import static io.tidemark.kafka.AdminAssertions.assertFails;
import static io.tidemark.kafka.KafkaFixture.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.broker.Broker;
import io.tidemark.kafka.admin.LeaderWait;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's admin client against two brokers. */
class AdministrationTest {
    private static KafkaFixture cluster;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path root) {
        cluster = KafkaFixture.start(
                root, 2, config -> config.defaultPartitions(2).defaultReplicationFactor(2));
        admin = Admin.create(cluster.properties("retry.backoff.ms", 10));
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    /** The client reads from any broker, whose metadata may lag. */
    private static void awaitValue(Object expected, Callable<Object> read) {
        await(expected.toString(), () -> {
            try {
                return expected.equals(read.call());
            } catch (Exception notYet) {
                return false;
            }
        });
    }

    private static NewTopic topic(String name) {
        return new NewTopic(name, Optional.empty(), Optional.empty());
    }

    private static CreateTopicsResult create(NewTopic topic) throws Exception {
        CreateTopicsResult result = admin.createTopics(List.of(topic));
        result.all().get();
        return result;
    }

    private static List<List<Integer>> replicas(String topic) throws Exception {
        return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().stream()
                .map(partition -> partition.replicas().stream().map(Node::id).toList())
                .toList();
    }

    private static Config describe(ConfigResource resource) throws Exception {
        return admin.describeConfigs(List.of(resource)).all().get().get(resource);
    }

    private static Map<String, String> overrides(Config config) {
        return config.entries().stream()
                .filter(entry -> !entry.isDefault())
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    private static Future<Void> alter(
            ConfigResource resource, OpType type, String name, String value, boolean validateOnly) {
        return admin.incrementalAlterConfigs(
                        Map.of(resource, List.of(new AlterConfigOp(new ConfigEntry(name, value), type))),
                        new AlterConfigsOptions().validateOnly(validateOnly))
                .all();
    }

    @Test
    @Tag("slow")
    void eachTopicHasTheSameResultWhenValidatedAndWhenCreated() throws Exception {
        create(topic("taken"));
        Map<NewTopic, Errors> invalid = new HashMap<>();
        invalid.put(topic("taken"), Errors.TOPIC_ALREADY_EXISTS);
        invalid.put(topic("a/b"), Errors.INVALID_TOPIC_EXCEPTION);
        invalid.put(new NewTopic("none", 0, (short) 1), Errors.INVALID_PARTITIONS);
        invalid.put(new NewTopic("zero", 1, (short) 0), Errors.INVALID_REPLICATION_FACTOR);
        invalid.put(new NewTopic("wide", 1, (short) 3), Errors.INVALID_REPLICATION_FACTOR);
        invalid.put(new NewTopic("gap", Map.of(1, List.of(1))), Errors.INVALID_REPLICA_ASSIGNMENT);
        invalid.put(new NewTopic("absent", Map.of(0, List.of(9))), Errors.INVALID_REPLICA_ASSIGNMENT);
        Map.of(
                        "retention.ms",
                        "x".repeat(Short.MAX_VALUE),
                        "partitions",
                        "1",
                        "compression.type",
                        "zip",
                        "retention.bytes",
                        "",
                        "remote.storage.enable",
                        "true",
                        "min.insync.replicas",
                        "0")
                .forEach((name, value) -> invalid.put(topic(name).configs(Map.of(name, value)), Errors.INVALID_CONFIG));
        List<NewTopic> all = Stream.concat(invalid.keySet().stream(), Stream.of(topic("valid")))
                .toList();
        for (boolean validateOnly : List.of(true, false)) {
            var result = admin.createTopics(
                    all, new CreateTopicsOptions().validateOnly(validateOnly).timeoutMs(6_000));
            invalid.forEach((topic, error) -> assertFails(error, result.values().get(topic.name())));
            assertEquals(2, result.numPartitions("valid").get());
            assertEquals(validateOnly, result.topicId("valid").get().equals(Uuid.ZERO_UUID));
        }
    }

    @Test
    void aTopicCanBeCreatedFromTheDescriptionOfAnother() throws Exception {
        Map<String, String> settings = Map.of(
                "cleanup.policy",
                "compact,delete",
                "segment.bytes",
                "52428800",
                "retention.ms",
                "-1",
                "min.insync.replicas",
                "1",
                "segment.ms",
                "" + Long.MAX_VALUE);
        Config original =
                create(topic("original").configs(settings)).config("original").get();
        assertEquals(settings, overrides(original));
        Map<String, String> all =
                original.entries().stream().collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
        Config copy = create(topic("copy").configs(all)).config("copy").get();
        all.forEach((name, value) -> assertEquals(value, copy.get(name).value(), name));
    }

    @Test
    void partitionsAreAddedWhereAssigned() throws Exception {
        create(new NewTopic("grown", Map.of(1, List.of(1), 0, List.of(2))));
        for (boolean validateOnly : List.of(true, false)) {
            BiFunction<String, NewPartitions, Future<Void>> add = (topic, count) -> admin.createPartitions(
                            Map.of(topic, count), new CreatePartitionsOptions().validateOnly(validateOnly))
                    .all();
            assertFails(Errors.INVALID_PARTITIONS, add.apply("grown", NewPartitions.increaseTo(1)));
            assertFails(Errors.INVALID_PARTITIONS, add.apply("grown", NewPartitions.increaseTo(2)));
            assertFails(Errors.UNKNOWN_TOPIC_OR_PARTITION, add.apply("absent", NewPartitions.increaseTo(3)));
            assertFails(
                    Errors.INVALID_REPLICA_ASSIGNMENT,
                    add.apply("grown", NewPartitions.increaseTo(4, List.of(List.of(2)))));
            add.apply("grown", NewPartitions.increaseTo(3, List.of(List.of(2)))).get();
        }
        awaitValue(List.of(List.of(2), List.of(1), List.of(2)), () -> replicas("grown"));
    }

    @Test
    void compactedTopicGetsPartitionsOnlyWhileEmpty() throws Exception {
        create(new NewTopic("table", Map.of(0, List.of(1), 1, List.of(2)))
                .configs(Map.of("cleanup.policy", "compact")));
        admin.createPartitions(Map.of("table", NewPartitions.increaseTo(3)))
                .all()
                .get();
        try (var producer = cluster.client().producer()) {
            producer.send("table", 1, new byte[] {1}, new byte[] {2}).join();
        }
        for (boolean validateOnly : List.of(true, false)) {
            var options = new CreatePartitionsOptions().validateOnly(validateOnly);
            assertFails(
                    Errors.POLICY_VIOLATION,
                    admin.createPartitions(Map.of("table", NewPartitions.increaseTo(4)), options)
                            .all());
        }
        awaitValue(3, () -> replicas("table").size());
    }

    @Test
    void newPartitionsAreServedWhenTheReplyArrives() throws Exception {
        try (KafkaSocket first = cluster.connect(1);
                KafkaSocket second = cluster.connect(2)) {
            List<KafkaSocket> sockets = List.of(first, second);
            assertServedAfter(() -> create(new NewTopic("fresh", 40, (short) 1)), "fresh", 40, sockets);
            var more = Map.of("fresh", NewPartitions.increaseTo(80));
            assertServedAfter(() -> admin.createPartitions(more).all().get(), "fresh", 80, sockets);
            for (KafkaSocket socket : sockets) {
                String name = "auto" + sockets.indexOf(socket);
                var use = MetadataApiTest.request(name);
                assertServedAfter(() -> socket.call(use, 12, MetadataResponseData.class), name, 2, sockets);
            }
        }
    }

    private static void assertServedAfter(Callable<?> creation, String topic, int partitions, List<KafkaSocket> sockets)
            throws Exception {
        long startNs = System.nanoTime();
        creation.call();
        assumeTrue(System.nanoTime() - startNs < LeaderWait.TIMEOUT_MS * 1_000_000, "the broker stopped waiting");
        var fetch = RecordRequests.fetch(topic, new long[partitions]);
        assertEquals(
                partitions,
                sockets.stream()
                        .flatMap(socket ->
                                RecordRequests.partitions(socket.call(fetch, 12, FetchResponseData.class)).stream())
                        .filter(partition -> partition.errorCode() == 0)
                        .count());
    }

    @Test
    void topicSettingsAreEditedIndividually() throws Exception {
        create(topic("edited").configs(Map.of("retention.ms", "5", "min.insync.replicas", "1")));
        var topic = new ConfigResource(ConfigResource.Type.TOPIC, "edited");
        for (boolean validateOnly : List.of(true, false)) {
            assertFails(Errors.INVALID_CONFIG, alter(topic, OpType.SET, "segment.bytes", "1", validateOnly));
            assertFails(Errors.INVALID_CONFIG, alter(topic, OpType.APPEND, "retention.ms", "1", validateOnly));
            assertTrue(assertFails(Errors.INVALID_CONFIG, alter(topic, OpType.SET, "retension.ms", "1", validateOnly))
                    .contains("retention.ms"));
        }
        alter(topic, OpType.SET, "retention.ms", "6", true).get();
        alter(topic, OpType.APPEND, "cleanup.policy", "compact", false).get();
        alter(topic, OpType.DELETE, "min.insync.replicas", null, false).get();
        alter(topic, OpType.DELETE, "leader.replication.throttled.replicas", null, false)
                .get();
        awaitValue(Map.of("retention.ms", "5", "cleanup.policy", "delete,compact"), () -> overrides(describe(topic)));
    }

    @Test
    void aReplicationRateIsATemporaryThrottle() throws Exception {
        var broker = new ConfigResource(ConfigResource.Type.BROKER, "2");
        String key = "follower.replication.throttled.rate";
        for (String invalid : List.of("0", "-1", "50M", "")) {
            assertFails(Errors.INVALID_CONFIG, alter(broker, OpType.SET, key, invalid, false));
        }
        assertFails(
                Errors.INVALID_CONFIG,
                alter(broker, OpType.SET, "replica.alter.log.dirs.io.max.bytes.per.second", "1", false));
        alter(broker, OpType.SET, key, "9000000", true).get();
        assertEquals(OptionalLong.empty(), cluster.client().admin().replicationThrottle());
        alter(broker, OpType.SET, key, "8000000", false).get();
        alter(broker, OpType.DELETE, "log.retention.ms", null, false).get();
        assertEquals(OptionalLong.of(8_000_000), cluster.client().admin().replicationThrottle());
        var defaults = new ConfigResource(ConfigResource.Type.BROKER, "");
        KafkaFixture.await(
                "the rate", () -> assertDoesNotThrow(() -> describe(defaults)).get(key) != null);
        alter(defaults, OpType.DELETE, key, null, false).get();
        assertEquals(OptionalLong.empty(), cluster.client().admin().replicationThrottle());
    }

    @Test
    void otherBrokerSettingsAreReadOnly() throws Exception {
        var broker = new ConfigResource(ConfigResource.Type.BROKER, "2");
        assertEquals("2", describe(broker).get("broker.id").value());
        assertEquals("16777216", describe(broker).get("log.segment.bytes").value());
        assertFails(Errors.INVALID_REQUEST, alter(broker, OpType.SET, "log.retention.ms", "1", false));
        assertFails(
                Errors.INVALID_REQUEST,
                alter(new ConfigResource(ConfigResource.Type.CLIENT_METRICS, "m"), OpType.SET, "a", "b", false));
    }

    @Test
    void aGroupAcceptsOnlySettingsThatHaveNoEffect() throws Exception {
        var group = new ConfigResource(ConfigResource.Type.GROUP, "g");
        for (String key : List.of(
                "session.timeout.ms", "heartbeat.interval.ms", "num.standby.replicas", "initial.rebalance.delay.ms")) {
            alter(group, OpType.SET, "streams." + key, "100", false).get();
        }
        for (String key : List.of("consumer.session.timeout.ms", "share.auto.offset.reset", "unknown")) {
            String message = assertFails(Errors.INVALID_CONFIG, alter(group, OpType.SET, key, "50000", false));
            assertTrue(message.contains("setting=" + key), message);
            alter(group, OpType.DELETE, key, null, false).get();
        }
        assertEquals(List.of(), List.copyOf(describe(group).entries()));
    }

    /** The long variant has more topics than the controller accepts at a time. */
    @Test
    @Tag("slow")
    void oneBadTopicAmongManyFailsOnlyItself() throws Exception {
        List<String> names = IntStream.range(0, Boolean.getBoolean("tidemark.long") ? 600 : 70)
                .mapToObj(i -> "many-" + i)
                .toList();
        String bad = names.get(30);
        var topics = names.stream()
                .map(name -> new NewTopic(name, name.equals(bad) ? 0 : 1, (short) 1))
                .toList();
        assertOnlyFailure(
                bad, Errors.INVALID_PARTITIONS, admin.createTopics(topics).values());
        var counts = names.stream().collect(Collectors.toMap(name -> name, name -> NewPartitions.increaseTo(2)));
        assertOnlyFailure(
                bad,
                Errors.UNKNOWN_TOPIC_OR_PARTITION,
                admin.createPartitions(counts).values());
        assertOnlyFailure(
                bad,
                Errors.UNKNOWN_TOPIC_OR_PARTITION,
                admin.deleteTopics(names).topicNameValues());
    }

    private static void assertOnlyFailure(String bad, Errors error, Map<String, ? extends Future<Void>> results)
            throws Exception {
        assertFails(error, results.get(bad));
        for (var result : results.entrySet()) {
            if (!result.getKey().equals(bad)) {
                result.getValue().get();
            }
        }
    }

    @Test
    void aFollowerDescribesProducersButAbortsNothing() throws Exception {
        create(new NewTopic("produced", Map.of(0, List.of(1, 2))));
        try (var producer = cluster.client().producer()) {
            producer.send("produced", null, new byte[1]).join();
        }
        var partition = new TopicPartition("produced", 0);
        List<ProducerState> onLeader = producers(partition, 1);
        assertEquals(1, onLeader.size());
        assertEquals(onLeader, producers(partition, 2));

        var topic = new WritableTxnMarkerTopic().setName("produced").setPartitionIndexes(List.of(0));
        var abort =
                new WriteTxnMarkersRequestData().setMarkers(List.of(new WritableTxnMarker().setTopics(List.of(topic))));
        try (KafkaSocket follower = cluster.connect(2)) {
            var result = follower.call(abort, 1, WriteTxnMarkersResponseData.class)
                    .markers()
                    .get(0);
            assertEquals(
                    Errors.NOT_LEADER_OR_FOLLOWER.code(),
                    result.topics().get(0).partitions().get(0).errorCode());
        }
    }

    private static List<ProducerState> producers(TopicPartition partition, int broker) throws Exception {
        return admin.describeProducers(List.of(partition), new DescribeProducersOptions().brokerId(broker))
                .partitionResult(partition)
                .get()
                .activeProducers();
    }

    private static Future<Void> reassign(Admin client, TopicPartition partition, Integer... brokers) {
        return client.alterPartitionReassignments(Map.of(
                        partition,
                        brokers.length == 0
                                ? Optional.empty()
                                : Optional.of(new NewPartitionReassignment(List.of(brokers)))))
                .all();
    }

    @Test
    void replicasAndLeadersMove() throws Exception {
        create(new NewTopic("moved", Map.of(0, List.of(1, 2))));
        var partition = new TopicPartition("moved", 0);
        assertFails(Errors.INVALID_REPLICA_ASSIGNMENT, reassign(admin, partition, 9));
        assertFails(Errors.NO_REASSIGNMENT_IN_PROGRESS, reassign(admin, partition));
        reassign(admin, partition, 2, 1).get();
        assertEquals(
                Map.of(),
                admin.electLeaders(ElectionType.PREFERRED, Set.of())
                        .partitions()
                        .get());
        assertEquals(
                Map.of(),
                admin.electLeaders(ElectionType.UNCLEAN, null).partitions().get());
        assertEquals(
                Map.of(partition, Optional.empty()),
                admin.electLeaders(ElectionType.PREFERRED, null).partitions().get());
        reassign(admin, partition, 1).get();
        awaitValue(List.of(List.of(1)), () -> replicas("moved"));
    }

    @Test
    void aStalledReassignmentIsListedAndDeletionCanBeDisabled(@TempDir Path root) throws Exception {
        try (KafkaFixture two = KafkaFixture.start(root, 2, config -> config.deleteTopicEnable(false));
                Admin client = Admin.create(two.properties(
                        "bootstrap.servers", two.broker(1).kafkaAddress().orElseThrow()))) {
            client.createTopics(List.of(new NewTopic("t", Map.of(0, List.of(2)))))
                    .all()
                    .get();
            var partition = new TopicPartition("t", 0);
            two.stop(2, Broker::abort);
            reassign(client, partition, 1).get();
            awaitValue(List.of(List.of(1, 2), List.of(1), List.of(2)), () -> {
                var listed = client.listPartitionReassignments()
                        .reassignments()
                        .get()
                        .get(partition);
                return List.of(listed.replicas(), listed.addingReplicas(), listed.removingReplicas());
            });
            reassign(client, partition).get();
            awaitValue(
                    Map.of(),
                    () -> client.listPartitionReassignments(Set.of(partition))
                            .reassignments()
                            .get());
            assertFails(
                    Errors.TOPIC_DELETION_DISABLED,
                    client.deleteTopics(List.of("t")).all());
        }
    }
}
