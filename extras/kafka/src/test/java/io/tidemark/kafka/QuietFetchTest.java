package io.tidemark.kafka;

import static io.tidemark.kafka.RecordRequests.WAIT_MS;
import static io.tidemark.kafka.RecordRequests.assertError;
import static io.tidemark.kafka.RecordRequests.batch;
import static io.tidemark.kafka.RecordRequests.createTopic;
import static io.tidemark.kafka.RecordRequests.fetch;
import static io.tidemark.kafka.RecordRequests.partitions;
import static io.tidemark.kafka.RecordRequests.produce;
import static io.tidemark.kafka.RecordRequests.send;
import static io.tidemark.kafka.RecordRequests.values;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.NewTopic;
import io.tidemark.security.Right;
import io.tidemark.security.SecurityConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** Each test starts with a fetch session whose only partition has one record, and is quiet at its end. */
@Tag("slow")
class QuietFetchTest {
    private static final Set<String> DENIED = ConcurrentHashMap.newKeySet();
    private static final AtomicInteger READ_CHECKS = new AtomicInteger();

    private static KafkaFixture cluster;
    private KafkaSocket socket;
    private String topic;
    private int session;
    private int epoch;

    @BeforeAll
    static void start(@TempDir Path root) {
        cluster = KafkaFixture.start(
                root,
                1,
                config -> config.security(SecurityConfig.builder()
                        .allowAnonymous(true)
                        .authorizer((principal, right, type, name) -> {
                            READ_CHECKS.addAndGet(right == Right.READ ? 1 : 0);
                            return right != Right.READ || !DENIED.contains(name);
                        })
                        .build()));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void becomeQuiet(TestInfo test) {
        topic = test.getTestMethod().orElseThrow().getName();
        createTopic(cluster, NewTopic.builder(topic).assignment(List.of(List.of(1))));
        append("old");
        socket = cluster.connect(1);
        session = socket.call(fetch(topic, 1).setSessionEpoch(0).setMaxWaitMs(1), 12, FetchResponseData.class)
                .sessionId();
        assertEquals(List.of(), next(unchanged(1)));
    }

    @AfterEach
    void disconnect() {
        socket.close();
    }

    private void append(String value) {
        try (KafkaSocket writer = cluster.connect(1)) {
            assertError(Errors.NONE, send(writer, produce(topic, batch(value))).errorCode());
        }
    }

    private static FetchRequestData unchanged(int waitMs) {
        return new FetchRequestData().setMinBytes(1).setMaxWaitMs(waitMs);
    }

    private void begin(FetchRequestData request) {
        socket.send(request.setSessionId(session).setSessionEpoch(++epoch), 12);
    }

    private List<PartitionData> receive() {
        FetchResponseData reply = socket.receive(FetchResponseData.class);
        assertError(Errors.NONE, reply.errorCode());
        return reply.responses().isEmpty() ? List.of() : partitions(reply);
    }

    private List<PartitionData> next(FetchRequestData request) {
        begin(request);
        return receive();
    }

    // A Fetch checks the right to each topic that it looks at. The watch may end a few times on a slow machine.
    @Test
    void leavesThePartitionOutOfLaterFetches() {
        int before = READ_CHECKS.get();
        for (int i = 0; i < 100; i++) {
            assertEquals(List.of(), next(unchanged(1)));
        }
        assertTrue(READ_CHECKS.get() - before < 10, "checks=" + (READ_CHECKS.get() - before));
    }

    @Test
    void aRecordEndsTheFetchThatWaitsAndIsSentUntilTheClientMoves() {
        begin(unchanged(WAIT_MS));
        append("new");

        PartitionData woken = receive().get(0);
        assertEquals(List.of("new"), values(woken));
        assertEquals(2, woken.highWatermark());
        assertEquals(List.of("new"), values(next(unchanged(WAIT_MS)).get(0)));
        assertEquals(List.of(), next(fetch(topic, 2).setMaxWaitMs(1)));
    }

    @Test
    void aFetchWithoutAWaitSeesWhatWasAcknowledged() {
        append("new");

        assertEquals(List.of("new"), values(next(unchanged(0)).get(0)));
    }

    @Test
    void aSeekIsServed() {
        assertEquals(
                List.of("old"),
                values(next(fetch(topic, 0).setMaxWaitMs(WAIT_MS)).get(0)));
    }

    @Test
    void aForgottenPartitionDoesNotReturn() {
        var forgotten = new FetchRequestData.ForgottenTopic().setTopic(topic).setPartitions(List.of(0));
        assertEquals(List.of(), next(unchanged(1).setForgottenTopicsData(List.of(forgotten))));
        append("new");

        assertEquals(List.of(), next(unchanged(0)));
    }

    @Test
    void aRevokedRightKeepsTheNextRecordBack() {
        DENIED.add(topic);
        begin(unchanged(WAIT_MS));
        append("secret");

        PartitionData denied = receive().get(0);
        assertError(Errors.TOPIC_AUTHORIZATION_FAILED, denied.errorCode());
        assertEquals(List.of(), values(denied));
    }

    @Test
    void aDeletionEndsTheFetchThatWaits() {
        begin(unchanged(WAIT_MS));
        cluster.client().admin().deleteTopic(topic);

        assertNotEquals(0, receive().get(0).errorCode());
    }
}
