package io.tidemark.kafka;

import static io.tidemark.kafka.RecordRequests.assertError;
import static io.tidemark.kafka.RecordRequests.createTopic;
import static io.tidemark.kafka.RecordRequests.fetch;
import static io.tidemark.kafka.RecordRequests.produce;
import static io.tidemark.kafka.RecordRequests.records;
import static io.tidemark.kafka.RecordRequests.send;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.NewTopic;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.agrona.CloseHelper;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Single requests of a transactional producer that come late or out of order. */
final class TransactionRequestsTest {
    private static final String ID = "writer";
    private static final String TOPIC = "t";

    private KafkaFixture cluster;
    private KafkaSocket older;
    private KafkaSocket newer;
    private InitProducerIdResponseData producer;

    @BeforeEach
    void start(@TempDir Path root) {
        cluster = KafkaFixture.start(root, 1);
        createTopic(cluster, NewTopic.builder(TOPIC).partitions(1).replicationFactor(1));
        var init = new InitProducerIdRequestData().setTransactionalId(ID).setTransactionTimeoutMs(120_000);
        KafkaFixture.await("a producer id", () -> {
            CloseHelper.close(older);
            older = cluster.connect(1);
            older.call(
                    new FindCoordinatorRequestData().setKeyType((byte) 1).setKey(ID),
                    3,
                    FindCoordinatorResponseData.class);
            producer = older.call(init, 4, InitProducerIdResponseData.class);
            return producer.errorCode() == 0;
        });
        newer = cluster.connect(1);
    }

    @AfterEach
    void stop() {
        CloseHelper.closeAll(older, newer, cluster);
    }

    @Test
    void aLateCommitDoesNotEndTheNextTransaction() {
        add(older);
        assertError(Errors.NONE, write(older, 0, "first"));
        end(newer, true);
        add(newer);
        assertError(Errors.NONE, write(newer, 1, "second"));

        older.send(endRequest(true), 3);

        assertTrue(older.isClosedByBroker());
        end(newer, false);
        add(newer);
        assertEquals(List.of("first"), committed());
    }

    @Test
    void aLateBatchDoesNotJoinTheNextTransaction() {
        add(older);
        assertError(Errors.NONE, write(older, 0, "aborted"));
        end(newer, false);
        add(newer);

        assertError(Errors.NONE, write(newer, 1, "second"));

        older.send(produceRequest(2, "late"), 9);

        assertTrue(older.isClosedByBroker());
        end(newer, true);
        add(newer);
        assertEquals(List.of("second"), committed());
    }

    @Test
    void aBatchOutsideATransactionIsRejected() {
        assertError(Errors.INVALID_TXN_STATE, write(older, 0, "early"));
        add(older);
        assertError(Errors.NONE, write(older, 0, "inside"));
        end(older, true);
        assertError(Errors.INVALID_TXN_STATE, write(older, 1, "late"));
        add(older);

        assertEquals(List.of("inside"), committed());
        var partition = send(older, fetch(TOPIC, 0));
        assertEquals(partition.highWatermark(), partition.lastStableOffset());
    }

    @Test
    void anEndCanBeRepeatedButNotReversed() {
        add(older);
        assertError(Errors.NONE, write(older, 0, "once"));
        end(older, true);
        end(older, true);

        assertError(
                Errors.INVALID_TXN_STATE,
                older.call(endRequest(false), 3, EndTxnResponseData.class).errorCode());
    }

    /** Also waits for the markers of the previous transaction. */
    private void add(KafkaSocket socket) {
        var request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(ID)
                .setV3AndBelowProducerId(producer.producerId())
                .setV3AndBelowProducerEpoch(producer.producerEpoch());
        request.v3AndBelowTopics()
                .add(new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                        .setName(TOPIC)
                        .setPartitions(List.of(0)));
        var reply = socket.call(request, 3, AddPartitionsToTxnResponseData.class);
        assertError(
                Errors.NONE,
                reply.resultsByTopicV3AndBelow()
                        .find(TOPIC)
                        .resultsByPartition()
                        .find(0)
                        .partitionErrorCode());
    }

    private ProduceRequestData produceRequest(int sequence, String value) {
        return produce(
                        TOPIC,
                        MemoryRecords.withTransactionalRecords(
                                Compression.NONE,
                                producer.producerId(),
                                producer.producerEpoch(),
                                sequence,
                                records(value)))
                .setTransactionalId(ID);
    }

    private short write(KafkaSocket socket, int sequence, String value) {
        return send(socket, produceRequest(sequence, value)).errorCode();
    }

    private EndTxnRequestData endRequest(boolean commits) {
        return new EndTxnRequestData()
                .setTransactionalId(ID)
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.producerEpoch())
                .setCommitted(commits);
    }

    private void end(KafkaSocket socket, boolean commits) {
        assertError(
                Errors.NONE,
                socket.call(endRequest(commits), 3, EndTxnResponseData.class).errorCode());
    }

    private List<String> committed() {
        List<String> read = new ArrayList<>();
        try (var consumer = RecordRequests.consumer(cluster, TOPIC, 1, "isolation.level", "read_committed")) {
            var partition = consumer.assignment().iterator().next();
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            KafkaFixture.await("the end", () -> {
                consumer.poll(Duration.ofMillis(20)).forEach(record -> read.add(record.value()));
                return consumer.position(partition) >= end;
            });
        }
        return read;
    }
}
