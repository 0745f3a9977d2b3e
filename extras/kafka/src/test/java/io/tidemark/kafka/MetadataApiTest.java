package io.tidemark.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.client.NewTopic;
import io.tidemark.kafka.message.Api;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Brokers 1 and 2 create topics on demand, 3 does not, and 4 has no Kafka port. Broker 1 is the controller. */
class MetadataApiTest {
    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.tidemark.broker.ConnectionWarnings");
    private static final ListAppender<ILoggingEvent> WARNINGS = new ListAppender<>();

    private static KafkaFixture cluster;

    @BeforeAll
    static void start(@TempDir Path root) {
        WARNINGS.list = new CopyOnWriteArrayList<>();
        WARNINGS.start();
        LOGGER.addAppender(WARNINGS);
        LOGGER.setLevel(Level.WARN);
        LOGGER.setAdditive(false);
        cluster = KafkaFixture.start(root, 2, config -> config.defaultPartitions(5));
        cluster.add(root, config -> config.autoCreateTopics(false));
        cluster.add(root, config -> config.kafkaPort(-1));
        cluster.client()
                .admin()
                .createTopic(NewTopic.builder("orders")
                        .assignment(List.of(List.of(2, 1), List.of(4, 1)))
                        .build());
        KafkaFixture.await(
                "the topic",
                () -> topic(1, request("orders").setAllowAutoTopicCreation(false)).partitions().stream()
                                .filter(partition -> !partition.replicaNodes().isEmpty())
                                .count()
                        == 2);
    }

    @AfterAll
    static void stop() {
        LOGGER.detachAppender(WARNINGS);
        LOGGER.setLevel(null);
        LOGGER.setAdditive(true);
        cluster.close();
    }

    static MetadataRequestData request(String... names) {
        return new MetadataRequestData()
                .setTopics(Arrays.stream(names)
                        .map(name -> new MetadataRequestTopic().setName(name))
                        .toList());
    }

    private static MetadataResponseData call(int broker, MetadataRequestData request, int version) {
        try (KafkaSocket socket = cluster.connect(broker)) {
            return socket.call(request, version, MetadataResponseData.class);
        }
    }

    private static MetadataResponseTopic topic(int broker, MetadataRequestData request) {
        return call(broker, request, 12).topics().iterator().next();
    }

    @Test
    void shouldAdvertiseOnlyVersionsAndHeadersThatKafkaDefines() {
        try (KafkaSocket socket = cluster.connect(1)) {
            var served = socket.call(new ApiVersionsRequestData(), 4, ApiVersionsResponseData.class)
                    .apiKeys();
            for (ApiVersion range : served) {
                ApiMessageType type = ApiMessageType.fromApiKey(range.apiKey());
                Api api = Api.valueOf(type.name());
                assertEquals(type.apiKey(), api.key());
                assertTrue(api == Api.PRODUCE || range.minVersion() >= type.lowestSupportedVersion(), api.name());
                assertTrue(range.maxVersion() <= type.highestSupportedVersion(false), api.name());
                for (short version = range.minVersion(); version <= range.maxVersion(); version++) {
                    assertEquals(type.requestHeaderVersion(version), api.requestHeaderVersion(version), api.name());
                    assertEquals(type.responseHeaderVersion(version) == 1, api.hasTaggedReplyHeader(version));
                }
            }
            assertNull(served.find(ApiMessageType.SHARE_GROUP_HEARTBEAT.apiKey()));
        }
    }

    @Test
    void shouldDescribeTopicsInEveryVersion() {
        for (int version = 0; version <= 12; version++) {
            MetadataResponseData reply = call(1, request("orders", "orders", "a b"), version);
            assertEquals(
                    cluster.bootstrap(),
                    String.join(
                            ",",
                            reply.brokers().stream()
                                    .map(node -> node.host() + ":" + node.port())
                                    .toList()));
            assertEquals(2, reply.topics().size());
            assertEquals(
                    Errors.INVALID_TOPIC_EXCEPTION.code(),
                    reply.topics().find("a b").errorCode());
            List<MetadataResponsePartition> partitions =
                    reply.topics().find("orders").partitions();
            assertEquals(2, partitions.get(0).leaderId());
            assertEquals(List.of(2, 1), partitions.get(0).replicaNodes());
            assertEquals(Errors.LEADER_NOT_AVAILABLE.code(), partitions.get(1).errorCode());
            assertTrue(WARNINGS.list.toString().contains("set kafka.port on every broker"), WARNINGS.list::toString);
        }
    }

    @Test
    void shouldReadAnEmptyListAsAllTopicsOnlyInVersionZero() {
        assertNotNull(call(1, request(), 0).topics().find("orders"));
        assertEquals(0, call(1, request(), 1).topics().size());
        assertNotNull(call(1, request().setTopics(null), 1).topics().find("orders"));
    }

    @Test
    void shouldFindTopicsById() {
        MetadataRequestTopic byId = new MetadataRequestTopic().setName(null);
        MetadataRequestData request = request().setTopics(List.of(byId));
        byId.setTopicId(topic(1, request("orders")).topicId());
        assertEquals("orders", topic(1, request).name());
        byId.setTopicId(new Uuid(7, 7));
        assertEquals(Errors.UNKNOWN_TOPIC_ID.code(), topic(1, request).errorCode());
        assertEquals("", topic(1, request).name());
    }

    @Test
    void shouldCreateTopicsThroughAnyBrokerOnlyIfBothSidesAllowIt() {
        short unknown = Errors.UNKNOWN_TOPIC_OR_PARTITION.code();
        KafkaFixture.await("an unknown topic", () -> topic(3, request("absent")).errorCode() == unknown);
        assertEquals(
                unknown,
                topic(1, request("absent").setAllowAutoTopicCreation(false)).errorCode());
        assertEquals(unknown, topic(1, request("__groups")).errorCode());
        for (int broker : new int[] {1, 2}) {
            KafkaFixture.await(
                    "the topic",
                    () -> topic(broker, request("new" + broker)).partitions().size() == 5);
        }
    }

    @Test
    void shouldNotCreateKafkasInternalTopicsByUse() {
        for (String name :
                List.of("__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata")) {
            assertEquals(
                    Errors.UNKNOWN_TOPIC_OR_PARTITION.code(),
                    topic(1, request(name)).errorCode());
        }
        for (String name : List.of("_schemas", "__debezium-heartbeat.x")) {
            KafkaFixture.await(name, () -> topic(1, request(name)).errorCode() == Errors.NONE.code());
        }
    }

    @Test
    void shouldServeAnExistingTopicWithTheNameOfAnInternalOne() {
        String name = "__remote_log_metadata";
        cluster.client()
                .admin()
                .createTopic(
                        NewTopic.builder(name).assignment(List.of(List.of(1))).build());
        KafkaFixture.await(name, () -> topic(1, request(name)).errorCode() == Errors.NONE.code());
        assertFalse(topic(1, request(name)).isInternal());
        cluster.client().admin().deleteTopic(name);
        KafkaFixture.await(
                "the deletion", () -> topic(1, request(name)).errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
    }

    @Test
    void shouldReplyInOrderBehindASlowRequest() {
        try (KafkaSocket socket = cluster.connect(2)) {
            socket.send(request("slow"), 12);
            for (int i = 0; i < 500; i++) {
                socket.send(new ApiVersionsRequestData(), 0);
            }
            assertNotNull(socket.receive(MetadataResponseData.class).topics().find("slow"));
            for (int i = 0; i < 500; i++) {
                assertEquals(0, socket.receive(ApiVersionsResponseData.class).errorCode());
            }
        }
    }

    @Test
    void shouldDescribeTheClusterToKafkasAdminClient() throws Exception {
        try (Admin admin = Admin.create(cluster.properties())) {
            assertEquals(
                    cluster.client().admin().describeCluster().clusterId(),
                    admin.describeCluster().clusterId().get());
        }
    }
}
