package io.tidemark.kafka;

import static io.tidemark.kafka.RecordRequests.assertError;
import static io.tidemark.kafka.RecordRequests.batch;
import static io.tidemark.kafka.RecordRequests.consumer;
import static io.tidemark.kafka.RecordRequests.createTopic;
import static io.tidemark.kafka.RecordRequests.deleteRecords;
import static io.tidemark.kafka.RecordRequests.endOfEpoch;
import static io.tidemark.kafka.RecordRequests.fetch;
import static io.tidemark.kafka.RecordRequests.first;
import static io.tidemark.kafka.RecordRequests.idempotent;
import static io.tidemark.kafka.RecordRequests.listOffset;
import static io.tidemark.kafka.RecordRequests.poll;
import static io.tidemark.kafka.RecordRequests.produce;
import static io.tidemark.kafka.RecordRequests.producer;
import static io.tidemark.kafka.RecordRequests.send;
import static io.tidemark.kafka.RecordRequests.values;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.broker.Broker;
import io.tidemark.client.NewTopic;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Broker 1 is the controller, 2 the first leader, and 3 its follower. */
class LeaderChangeTest {
    private static final String TOPIC = "events";

    @TempDir
    Path root;

    private KafkaFixture cluster;
    private KafkaSocket leader;

    private void start(int minIsr) {
        cluster = KafkaFixture.start(
                root,
                3,
                config -> config.controller(controller -> controller.withLeaderElectionWaitTime(Duration.ZERO)));
        createTopic(
                cluster,
                NewTopic.builder(TOPIC).assignment(List.of(List.of(2, 3))).minIsr(minIsr));
        leader = cluster.connect(2);
        assertEquals(0, send(leader, produce(TOPIC, batch("a", "b"))).baseOffset());
    }

    @AfterEach
    void stop() {
        leader.close();
        cluster.close();
    }

    private void restartAndConnect(int id) {
        leader.close();
        var broker = cluster.add(root, config -> config.brokerId(id).dataDirectory(root.resolve("broker-" + id)));
        leader = new KafkaSocket(broker.kafkaAddress().orElseThrow());
    }

    private void awaitOffsets(Errors error) {
        KafkaFixture.await(error.name(), () -> listOffset(leader, TOPIC, -1, 6).errorCode() == error.code());
    }

    @Test
    @Tag("slow")
    void uncommittedRecordsAreNeitherAcknowledgedNorRead() {
        start(2);
        cluster.broker(3).close();
        assertEquals(
                2,
                send(leader, produce(TOPIC, idempotent(0, 0, "c")).setAcks((short) 1))
                        .baseOffset());
        assertNotEquals(
                0,
                send(leader, produce(TOPIC, idempotent(0, 0, "c")).setTimeoutMs(50))
                        .errorCode());
        for (int replicaId : new int[] {3, -2, -1}) {
            assertEquals(
                    2, send(leader, fetch(TOPIC, 3).setReplicaId(replicaId)).highWatermark());
            assertEquals(List.of("a", "b"), values(send(leader, fetch(TOPIC, 0).setReplicaId(replicaId))));
        }

        cluster.broker(2).close();
        restartAndConnect(2);
        awaitOffsets(Errors.OFFSET_NOT_AVAILABLE);
        assertError(Errors.NOT_LEADER_OR_FOLLOWER, send(leader, fetch(TOPIC, 0)).errorCode());
        assertError(
                Errors.NOT_LEADER_OR_FOLLOWER, listOffset(leader, TOPIC, -1, 4).errorCode());
    }

    @Test
    @Tag("slow")
    void aStoppingLeaderLosesNothingThatItAcknowledgedWithAcks1() {
        start(1);
        Map<Long, String> acknowledged = new ConcurrentHashMap<>();
        int sent = 0;
        try (var producer = producer(cluster, "acks", "1", "linger.ms", 0)) {
            CompletableFuture<Void> stopped = new CompletableFuture<>();
            for (; !stopped.isDone(); sent++) {
                String value = Integer.toString(sent);
                var last = producer.send(
                        new ProducerRecord<>(TOPIC, value), (stored, e) -> acknowledged.put(stored.offset(), value));
                if (sent % 20 == 0) {
                    assertDoesNotThrow(() -> last.get());
                }
                if (sent == 200) {
                    stopped = CompletableFuture.runAsync(cluster.broker(2)::close);
                }
            }
        }

        // A lost record would share its offset with a later one.
        assertEquals(sent, acknowledged.size());
        try (var consumer = consumer(cluster, TOPIC, 1)) {
            poll(consumer, 2 + sent).forEach(record -> acknowledged.remove(record.offset(), record.value()));
        }
        assertEquals(Map.of(), acknowledged);
    }

    @Test
    @Tag("slow")
    void aConsumerDetectsTheRecordsThatAnUncleanElectionLost() {
        start(1);
        cluster.client().admin().alterTopic(TOPIC, Map.of("unclean.leader.election.enable", "true"));
        // Each failed connection to the old leader postpones the consumer's Metadata request by the retry backoff.
        // That must stay below the reconnect backoff, or the consumer may never ask another broker.
        try (var consumer = consumer(cluster, TOPIC, 1, "retry.backoff.ms", 10, "retry.backoff.max.ms", 10)) {
            cluster.stop(3, Broker::close);
            assertEquals(2, send(leader, produce(TOPIC, batch("lost"))).baseOffset());
            int epoch = poll(consumer, 3).get(2).leaderEpoch().orElseThrow();
            cluster.stop(2, Broker::close);
            restartAndConnect(3);
            awaitOffsets(Errors.NONE);
            assertEquals(2, send(leader, produce(TOPIC, batch("x", "y"))).baseOffset());

            var truncation = assertThrows(LogTruncationException.class, () -> poll(consumer, 1));
            assertEquals(
                    2,
                    truncation
                            .divergentOffsets()
                            .get(new TopicPartition(TOPIC, 0))
                            .offset());

            FetchRequestData request = fetch(TOPIC, 3);
            first(request).setLastFetchedEpoch(epoch);
            assertEquals(2, send(leader, request).divergingEpoch().endOffset());
            first(request).setCurrentLeaderEpoch(epoch);
            assertError(Errors.FENCED_LEADER_EPOCH, send(leader, request).errorCode());
            first(request).setCurrentLeaderEpoch(1000);
            assertError(Errors.UNKNOWN_LEADER_EPOCH, send(leader, request).errorCode());
            assertEquals(-1, endOfEpoch(leader, TOPIC, 1000, 2).endOffset());
        }
    }

    @Test
    @Tag("slow")
    void aDeletionBelowMinIsrFailsWithAnErrorThatClientsDoNotRetry() {
        start(2);
        cluster.broker(3).close();
        KafkaFixture.await(
                "a smaller ISR",
                () -> cluster.broker(2)
                        .client()
                        .admin()
                        .describeTopic(TOPIC)
                        .partitions()
                        .get(0)
                        .isBelowMinIsr());

        assertError(Errors.NONE, deleteRecords(leader, TOPIC, 0, 2).errorCode());
        assertError(
                Errors.UNKNOWN_SERVER_ERROR, deleteRecords(leader, TOPIC, 1, 2).errorCode());
        assertEquals(1, deleteRecords(leader, TOPIC, 1, 2).lowWatermark());
    }

    @Test
    @Tag("slow")
    void deletedRecordsStayDeletedUnderTheNextLeader() {
        start(1);
        int epoch = listOffset(leader, TOPIC, -1, 6).leaderEpoch();
        assertError(
                Errors.OFFSET_OUT_OF_RANGE, deleteRecords(leader, TOPIC, 3, 0).errorCode());
        assertEquals(1, deleteRecords(leader, TOPIC, 1, 1).lowWatermark());
        assertError(Errors.NONE, deleteRecords(leader, TOPIC, -1, 2).errorCode());

        cluster.broker(2).close();
        leader.close();
        leader = cluster.connect(3);
        awaitOffsets(Errors.NONE);
        assertEquals(2, listOffset(leader, TOPIC, -2, 6).offset());
        assertError(Errors.OFFSET_OUT_OF_RANGE, send(leader, fetch(TOPIC, 1)).errorCode());
        assertEquals(new EpochEndOffset().setLeaderEpoch(epoch).setEndOffset(2), endOfEpoch(leader, TOPIC, epoch, 3));
    }
}
