package io.tidemark.kafka;

import static io.tidemark.kafka.RecordRequests.assertError;
import static io.tidemark.kafka.RecordRequests.batch;
import static io.tidemark.kafka.RecordRequests.createTopic;
import static io.tidemark.kafka.RecordRequests.fetch;
import static io.tidemark.kafka.RecordRequests.partitions;
import static io.tidemark.kafka.RecordRequests.produce;
import static io.tidemark.kafka.RecordRequests.send;
import static io.tidemark.kafka.RecordRequests.values;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.NewTopic;
import io.tidemark.testing.TestDeadline;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.errors.GroupMaxSizeReachedException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests that are larger than a frame or a field, and fetch sessions. */
final class WideRequestsTest {
    private static final String TOPIC = "t";
    private static final int PARTITIONS = 20;

    private KafkaFixture cluster;
    private KafkaSocket socket;

    @BeforeEach
    void start(@TempDir Path root) {
        cluster = KafkaFixture.start(root, 1);
        createTopic(cluster, NewTopic.builder(TOPIC).partitions(PARTITIONS).replicationFactor(1));
        socket = cluster.connect(1);
    }

    @AfterEach
    void stop() {
        socket.close();
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 9, 12})
    @Tag("slow")
    void aLargeRequestStoresEveryBatchThatFits(int version) {
        MemoryRecords[] batches = new MemoryRecords[PARTITIONS];
        Arrays.setAll(batches, i -> batch("x".repeat(i == 3 ? 17 << 20 : 900_000)));

        var results = partitions(socket.call(produce(TOPIC, batches), version, ProduceResponseData.class));

        assertEquals(PARTITIONS, results.size());
        results.forEach(result ->
                assertError(result.index() == 3 ? Errors.MESSAGE_TOO_LARGE : Errors.NONE, result.errorCode()));
        assertEquals(1, send(socket, produce(TOPIC, batch("next"))).baseOffset());
    }

    @Test
    void aSessionReportsOnlyThePartitionsThatChanged() {
        var full = socket.call(fetch(TOPIC, new long[PARTITIONS]).setSessionEpoch(0), 12, FetchResponseData.class);
        assertEquals(PARTITIONS, partitions(full).size());
        assertEquals(List.of(), next(full.sessionId(), 1).responses());

        send(socket, produce(TOPIC, batch("new")));

        var changed = partitions(next(full.sessionId(), 2));
        assertEquals(1, changed.size());
        assertEquals(List.of("new"), values(changed.get(0)));
        assertError(
                Errors.INVALID_FETCH_SESSION_EPOCH, next(full.sessionId(), 2).errorCode());
        assertError(
                Errors.FETCH_SESSION_ID_NOT_FOUND, next(full.sessionId() + 1, 3).errorCode());
    }

    @Test
    void aJoinOrSyncAboveTheLimitGetsAnError() {
        byte[] large = new byte[(1 << 20) + 1];
        var join = new JoinGroupRequestData().setGroupId("g").setProtocolType("consumer");
        join.protocols().add(new JoinGroupRequestProtocol().setName("range").setMetadata(large));
        assertError(
                Errors.GROUP_MAX_SIZE_REACHED,
                socket.call(join, 9, JoinGroupResponseData.class).errorCode());

        var sync = new SyncGroupRequestData().setGroupId("g").setMemberId("m");
        sync.assignments().add(new SyncGroupRequestAssignment().setMemberId("m").setAssignment(large));
        assertError(
                Errors.GROUP_MAX_SIZE_REACHED,
                socket.call(sync, 5, SyncGroupResponseData.class).errorCode());
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    @Tag("long")
    void kafkasConsumerFailsWithASubscriptionAboveTheLimit(String protocol) {
        var properties =
                cluster.properties("group.id", "g", "group.protocol", protocol, "allow.auto.create.topics", false);
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(
                    IntStream.range(0, 4200).mapToObj("%0249d"::formatted).toList());
            assertThrows(GroupMaxSizeReachedException.class, () -> consumer.poll(TestDeadline.DEADLINE));
        }
    }

    private FetchResponseData next(int session, int epoch) {
        return socket.call(
                new FetchRequestData().setSessionId(session).setSessionEpoch(epoch), 12, FetchResponseData.class);
    }
}
