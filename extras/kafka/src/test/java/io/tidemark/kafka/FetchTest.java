package io.tidemark.kafka;

import static io.tidemark.kafka.RecordRequests.WAIT_MS;
import static io.tidemark.kafka.RecordRequests.assertError;
import static io.tidemark.kafka.RecordRequests.batch;
import static io.tidemark.kafka.RecordRequests.consumer;
import static io.tidemark.kafka.RecordRequests.createTopic;
import static io.tidemark.kafka.RecordRequests.deleteRecords;
import static io.tidemark.kafka.RecordRequests.endOfEpoch;
import static io.tidemark.kafka.RecordRequests.fetch;
import static io.tidemark.kafka.RecordRequests.listOffset;
import static io.tidemark.kafka.RecordRequests.partitions;
import static io.tidemark.kafka.RecordRequests.poll;
import static io.tidemark.kafka.RecordRequests.produce;
import static io.tidemark.kafka.RecordRequests.producer;
import static io.tidemark.kafka.RecordRequests.send;
import static io.tidemark.kafka.RecordRequests.values;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.NewTopic;
import io.tidemark.security.SecurityConfig;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class FetchTest {
    private static final Set<String> DENIED = ConcurrentHashMap.newKeySet();

    private static KafkaFixture cluster;
    private KafkaSocket socket;
    private String topic;

    @BeforeAll
    static void start(@TempDir Path root) {
        cluster = KafkaFixture.start(
                root,
                1,
                config -> config.security(SecurityConfig.builder()
                        .allowAnonymous(true)
                        .authorizer((principal, right, type, name) -> !DENIED.contains(right + " " + name))
                        .build()));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void connect(TestInfo test) {
        topic = test.getTestMethod().orElseThrow().getName();
        socket = cluster.connect(1);
    }

    @AfterEach
    void disconnect() {
        socket.close();
    }

    private void create(int partitions) {
        createTopic(cluster, NewTopic.builder(topic).assignment(Collections.nCopies(partitions, List.of(1))));
    }

    private void append(MemoryRecords... batches) {
        try (KafkaSocket writer = cluster.connect(1)) {
            partitions(writer.call(produce(topic, batches), 9, ProduceResponseData.class))
                    .forEach(partition -> assertError(Errors.NONE, partition.errorCode()));
        }
    }

    @Test
    void laterVersionsNameATopicByItsId() {
        create(1);
        append(batch("a"));
        UUID id = cluster.client().admin().describeTopic(topic).topicId();
        var request = fetch("", 0, 0);
        request.topics().get(0).setTopicId(new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()));
        for (int version = 13; version <= 17; version++) {
            var reply = socket.call(request, version, FetchResponseData.class);
            assertEquals(
                    request.topics().get(0).topicId(), reply.responses().get(0).topicId());
            assertEquals(List.of("a"), values(partitions(reply).get(0)));
            assertError(
                    Errors.UNKNOWN_TOPIC_OR_PARTITION, partitions(reply).get(1).errorCode());
        }

        DENIED.add("READ " + topic);
        var denied = socket.call(request, 13, FetchResponseData.class);
        assertError(Errors.TOPIC_AUTHORIZATION_FAILED, partitions(denied).get(0).errorCode());
        DENIED.remove("READ " + topic);

        cluster.client().admin().deleteTopic(topic);
        create(1);
        append(batch("b"));
        var stale = socket.call(request, 13, FetchResponseData.class);
        assertError(Errors.UNKNOWN_TOPIC_ID, partitions(stale).get(0).errorCode());
    }

    @Test
    void everyVersionReturnsRecordsAndOffsets() {
        create(1);
        append(batch("a", "b"));
        for (int version = 4; version <= 12; version++) {
            var reply = socket.call(fetch(topic, 1, 0).setIsolationLevel((byte) 1), version, FetchResponseData.class);
            assertEquals(0, reply.sessionId());
            assertEquals(List.of("a", "b"), values(partitions(reply).get(0)));
            assertEquals(2, partitions(reply).get(0).lastStableOffset());
            assertError(
                    Errors.UNKNOWN_TOPIC_OR_PARTITION, partitions(reply).get(1).errorCode());
        }
        for (int version = 1; version <= 6; version++) {
            assertEquals(0, listOffset(socket, topic, -2, version).offset());
            assertEquals(2, listOffset(socket, topic, -1, version).offset());
            assertEquals(0, listOffset(socket, topic, 1, version).offset());
            assertEquals(-1, listOffset(socket, topic, Long.MAX_VALUE, version).offset());
        }
        assertError(Errors.UNSUPPORTED_VERSION, listOffset(socket, topic, -3, 6).errorCode());
        assertError(
                Errors.OFFSET_OUT_OF_RANGE,
                send(socket, fetch(topic, 3).setMaxWaitMs(WAIT_MS)).errorCode());
        assertError(
                Errors.FETCH_SESSION_ID_NOT_FOUND,
                socket.call(fetch(topic, 0).setSessionId(5).setSessionEpoch(1), 12, FetchResponseData.class)
                        .errorCode());
    }

    @Test
    void waitsForTheMinimumSizeOrTheDeadline() {
        create(1);
        append(batch("a"));
        FetchRequestData request = fetch(topic, 0).setMinBytes(3 * batch("a").sizeInBytes());
        assertEquals(List.of("a"), values(send(socket, request.setMaxWaitMs(10))));

        socket.send(request.setMaxWaitMs(WAIT_MS), 12);
        append(batch("b"));
        append(batch("c"));
        assertEquals(
                List.of("a", "b", "c"),
                values(partitions(socket.receive(FetchResponseData.class)).get(0)));
    }

    @Test
    void aConsumerClosesWithoutWaitingForItsFetch() {
        create(1);
        socket.send(fetch(topic, 0).setMaxWaitMs(Integer.MAX_VALUE), 12);
        socket.send(new FetchRequestData().setSessionEpoch(-1).setMinBytes(1).setMaxWaitMs(Integer.MAX_VALUE), 12);

        assertEquals(List.of(), nextValues());
        assertEquals(List.of(), socket.receive(FetchResponseData.class).responses());
    }

    @Test
    void twoConsumersOnOneConnectionEndOnlyEightWaitsInARow() {
        create(1);
        for (int offset = 0; offset < 2; offset++) {
            FetchRequestData waiting = fetch(topic, offset).setMaxWaitMs(Integer.MAX_VALUE);
            socket.send(waiting, 12);
            for (int ended = 0; ended < 8; ended++) {
                socket.send(waiting, 12);
                assertEquals(List.of(), nextValues());
            }
            socket.send(waiting, 12);
            append(batch("a"));
            assertEquals(List.of("a"), nextValues());
            assertEquals(List.of("a"), nextValues());

            // A whole wait with no request behind it allows eight more.
            assertEquals(List.of(), allValues(fetch(topic, offset + 1).setMaxWaitMs(200)));
        }
    }

    private List<String> nextValues() {
        return partitions(socket.receive(FetchResponseData.class)).stream()
                .flatMap(partition -> values(partition).stream())
                .toList();
    }

    @Test
    void onlyTheFirstBatchMayExceedALimit() {
        create(2);
        append(batch("a"), batch("b"));
        append(batch("c"), batch("d"));
        FetchRequestData request = fetch(topic, 0, 0);
        request.topics().get(0).partitions().forEach(partition -> partition.setPartitionMaxBytes(1));
        assertEquals(List.of("a"), allValues(request));
        assertEquals(List.of("b"), allValues(request));
        assertEquals(List.of("a"), allValues(fetch(topic, 0, 0).setMaxBytes(0)));
        assertEquals(
                List.of("a", "b", "d"),
                allValues(fetch(topic, 0, 0).setMaxBytes(3 * batch("a").sizeInBytes())));
    }

    private List<String> allValues(FetchRequestData request) {
        socket.send(request, 12);
        return nextValues();
    }

    @Test
    void servesThreeHundredPartitionsInTurn() {
        create(300);
        FetchRequestData request = fetch(topic, new long[300]);
        // Parking new reads for each request would exceed the lanes' limit.
        for (int i = 0; i < 100; i++) {
            assertEquals(List.of(), allValues(request.setMaxWaitMs(1)));
        }
        append(IntStream.range(100, 400).mapToObj(index -> batch("" + index)).toArray(MemoryRecords[]::new));

        Set<String> served = new HashSet<>();
        request.setMaxWaitMs(0).setMaxBytes(30 * batch("100").sizeInBytes() + 10);
        for (int round = 1; round <= 10; round++) {
            served.addAll(allValues(request));
            assertEquals(30 * round, served.size());
        }
        partitions(socket.call(request, 12, FetchResponseData.class))
                .forEach(partition -> assertEquals(1, partition.highWatermark()));
        try (var consumer = consumer(cluster, topic, 300, "fetch.max.bytes", 4096)) {
            assertEquals(300, poll(consumer, 300).size());
        }
    }

    @Test
    void aWatchHidesNeitherASeekNorARecreatedTopic() {
        create(1);
        append(batch("old"));
        assertEquals(List.of(), allValues(fetch(topic, 1).setMaxWaitMs(1)));
        assertEquals(List.of("old"), allValues(fetch(topic, 0).setMaxWaitMs(WAIT_MS)));

        socket.send(fetch(topic, 1).setMaxWaitMs(WAIT_MS), 12);
        cluster.client().admin().deleteTopic(topic);
        assertNotEquals(
                0, partitions(socket.receive(FetchResponseData.class)).get(0).errorCode());
        create(1);
        assertError(
                Errors.OFFSET_OUT_OF_RANGE,
                send(socket, fetch(topic, 1).setMaxWaitMs(WAIT_MS)).errorCode());
    }

    @Test
    void readsPastBatchesThatCompactionEmptied() {
        createTopic(
                cluster,
                NewTopic.builder(topic)
                        .partitions(1)
                        .replicationFactor(1)
                        .setting("cleanup.policy", "compact")
                        .setting("max.compaction.lag.ms", "100"));
        for (String value : List.of("old", "new")) {
            append(MemoryRecords.withRecords(
                    Compression.NONE,
                    new SimpleRecord(System.currentTimeMillis(), new byte[1], value.getBytes(UTF_8))));
        }
        KafkaFixture.await("compaction", () -> !allValues(fetch(topic, 0)).contains("old"));
        assertEquals(List.of("new"), allValues(fetch(topic, 0).setMaxBytes(1)));
        assertError(
                Errors.INVALID_RECORD,
                send(socket, produce(topic, batch("no key"))).errorCode());
        assertError(Errors.POLICY_VIOLATION, deleteRecords(socket, topic, 1, 2).errorCode());
    }

    // KafkaJS does not move past a batch without records, and repeats its request as soon as it has the reply.
    @Test
    void aRepeatedFetchOfEmptyBatchesWaitsForARecord() {
        createTopic(
                cluster,
                NewTopic.builder(topic)
                        .partitions(1)
                        .replicationFactor(1)
                        .setting("cleanup.policy", "compact")
                        .setting("delete.retention.ms", "0")
                        .setting("max.compaction.lag.ms", "100"));
        append(MemoryRecords.withRecords(
                Compression.NONE, new SimpleRecord(System.currentTimeMillis(), new byte[1], null)));
        KafkaFixture.await(
                "compaction",
                () -> send(socket, fetch(topic, 0)).records().sizeInBytes()
                        == DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
        FetchRequestData request = fetch(topic, 0).setMaxWaitMs(WAIT_MS);

        socket.send(request, 12);
        try (KafkaSocket other = cluster.connect(1)) {
            // A connection's first such reply does not wait.
            assertEquals(
                    DefaultRecordBatch.RECORD_BATCH_OVERHEAD,
                    send(other, request).records().sizeInBytes());
        }
        append(MemoryRecords.withRecords(
                Compression.NONE, new SimpleRecord(System.currentTimeMillis(), new byte[1], "new".getBytes(UTF_8))));

        assertEquals(
                List.of("new"),
                values(partitions(socket.receive(FetchResponseData.class)).get(0)));
    }

    @Test
    void eachRequestNeedsItsRight() {
        create(1);
        append(batch("a"));
        Errors denied = Errors.TOPIC_AUTHORIZATION_FAILED;
        for (String name : List.of(topic, "missing")) {
            DENIED.add("ADMIN " + name);
            assertError(denied, deleteRecords(socket, name, 1, 2).errorCode());
            DENIED.add("WRITE " + name);
            assertError(denied, send(socket, produce(name, batch("b"))).errorCode());
            DENIED.add("READ " + name);
            assertError(denied, send(socket, fetch(name, 0).setReplicaId(1)).errorCode());
            assertNotEquals(denied.code(), listOffset(socket, name, -1, 6).errorCode());
            DENIED.add("DESCRIBE " + name);
            assertError(denied, listOffset(socket, name, -1, 6).errorCode());
            assertError(denied, endOfEpoch(socket, name, 0, 4).errorCode());
        }
        DENIED.remove("READ " + topic);
        try (var producer = producer(cluster)) {
            var failure = assertThrows(ExecutionException.class, producer.send(new ProducerRecord<>(topic, "b"))::get);
            assertInstanceOf(TopicAuthorizationException.class, failure.getCause());
        }
        assertEquals(List.of("a"), allValues(fetch(topic, 0)));
    }

    @Test
    void aWaitingFetchGetsNothingAfterItsRightIsRevoked() {
        create(1);
        socket.send(fetch(topic, 0).setMinBytes(1000).setMaxWaitMs(WAIT_MS), 12);
        append(batch("a"));
        DENIED.add("READ " + topic);
        append(batch("secret"));
        PartitionData reply =
                partitions(socket.receive(FetchResponseData.class)).get(0);
        assertError(Errors.TOPIC_AUTHORIZATION_FAILED, reply.errorCode());
        assertEquals(List.of(), values(reply));
    }
}
