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

import io.tidemark.client.NewTopic;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Produce requests that are larger than a frame, and fetch sessions. */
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
    @ValueSource(ints = {7, 9})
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

    private FetchResponseData next(int session, int epoch) {
        return socket.call(
                new FetchRequestData().setSessionId(session).setSessionEpoch(epoch), 12, FetchResponseData.class);
    }
}
