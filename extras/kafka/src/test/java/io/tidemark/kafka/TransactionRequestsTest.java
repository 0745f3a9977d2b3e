package io.tidemark.kafka;

import static io.tidemark.kafka.RecordRequests.assertError;
import static io.tidemark.kafka.RecordRequests.createTopic;
import static io.tidemark.kafka.RecordRequests.fetch;
import static io.tidemark.kafka.RecordRequests.produce;
import static io.tidemark.kafka.RecordRequests.records;
import static io.tidemark.kafka.RecordRequests.send;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Admin;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionMove;
import io.tidemark.wire.GroupsTopic;
import java.nio.file.Path;
import java.util.List;
import org.agrona.CloseHelper;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Single requests of a transactional producer that come late or out of order. */
final class TransactionRequestsTest {
    private static final String ID = "writer";
    private static final String TOPIC = "t";

    @TempDir
    Path root;

    private KafkaFixture cluster;
    private KafkaSocket older;
    private KafkaSocket newer;
    private InitProducerIdResponseData producer;

    @BeforeEach
    void start() {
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
    void onlyALibrdkafkaProducerThatStallsAfterAddingOffsetsIsDisconnected() {
        addOffsetsAs(older, "apache-kafka-java");
        addOffsetsAs(newer, "librdkafka");
        end(newer, false);
        add(newer);
        assertError(Errors.NONE, write(newer, 0, "kept"));

        try (KafkaSocket stalled = cluster.connect(1)) {
            addOffsetsAs(stalled, "confluent-kafka-python");
            add(stalled);
            assertTrue(stalled.isClosedByBroker());
        }

        for (KafkaSocket open : List.of(older, newer)) {
            assertError(
                    Errors.NONE,
                    open.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class)
                            .errorCode());
        }
        try (KafkaSocket again = cluster.connect(1)) {
            end(again, true);
            add(again);
        }
        assertEquals(List.of("kept"), committed());
    }

    private void addOffsetsAs(KafkaSocket socket, String software) {
        var hello = new ApiVersionsRequestData().setClientSoftwareName(software).setClientSoftwareVersion("2.14.1");
        socket.call(hello, 3, ApiVersionsResponseData.class);
        var request = new AddOffsetsToTxnRequestData()
                .setTransactionalId(ID)
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.producerEpoch())
                .setGroupId("readers");
        assertError(
                Errors.NONE,
                socket.call(request, 0, AddOffsetsToTxnResponseData.class).errorCode());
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

    @Test
    void aWrongProducerIdAndAWrongEpochGetKafkasErrors() {
        add(older);
        short epoch = producer.producerEpoch();

        assertError(
                Errors.INVALID_PRODUCER_ID_MAPPING, errorOf(endRequest(false).setProducerId(12_345_678), 3));
        assertError(
                Errors.INVALID_PRODUCER_ID_MAPPING, errorOf(endRequest(false).setTransactionalId("other"), 3));
        assertError(Errors.PRODUCER_FENCED, errorOf(endRequest(true).setProducerEpoch((short) (epoch + 1)), 3));
        assertError(Errors.INVALID_PRODUCER_EPOCH, errorOf(endRequest(true).setProducerEpoch((short) (epoch + 1)), 1));
    }

    @Test
    void anOldClientContinuesInItsEpochOnceItHasAbortedToo() {
        add(older);
        assertError(Errors.NONE, write(older, 0, "aborted"));
        cluster.client().admin().abortTransaction(ID);

        add(older);
        assertError(Errors.INVALID_TXN_STATE, write(older, 1, "rejected"));
        assertError(Errors.UNKNOWN_PRODUCER_ID, errorOf(endRequest(true), 1));
        end(older, false);
        add(older);
        assertError(Errors.NONE, write(older, 1, "next"));
        end(older, true);
        add(older);

        assertEquals(List.of("next"), committed());
    }

    @Test
    @Tag("slow")
    void aConnectionOutlastsItsCoordinator() {
        add(older);
        assertError(Errors.NONE, write(older, 0, "once"));
        replaceCoordinator();

        end(older, true);
        add(older);

        assertEquals(List.of("once"), committed());
    }

    // The newer connection is not used here, as if the producer had continued at another broker.
    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    @Tag("slow")
    void aLateCommitOnAClosedConnectionDoesNotReachTheNextCoordinator(int requestsBehind) {
        add(older);
        assertError(Errors.NONE, write(older, 0, "partial"));
        replaceCoordinator();

        for (int i = 0; i <= requestsBehind; i++) {
            older.send(endRequest(true), 3);
        }
        older.shutdownOutput();
        older.readUntilClosed();

        assertEquals("Ongoing", cluster.client().admin().describeTransaction(ID).state());
    }

    /** Moves the coordinator to another broker and back, and leaves the connections open. */
    private void replaceCoordinator() {
        cluster.add(root, config -> {});
        Admin admin = cluster.client().admin();
        int partition = GroupsTopic.partitionOf(ID);
        for (List<Integer> replicas : List.of(List.of(2), List.of(1))) {
            KafkaFixture.await("the coordinator on " + replicas, () -> {
                admin.reassign(List.of(new PartitionMove(GroupsTopic.NAME, partition, replicas)));
                return admin.describeTransaction(ID).coordinator() == replicas.get(0);
            });
        }
    }

    private short errorOf(EndTxnRequestData request, int version) {
        return older.call(request, version, EndTxnResponseData.class).errorCode();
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
        return RecordRequests.committed(cluster, TOPIC, 1);
    }
}
