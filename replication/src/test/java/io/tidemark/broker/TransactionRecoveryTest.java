package io.tidemark.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.TransactionMarker;
import io.tidemark.partition.TransactionTable;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions across restarts, failovers and a lack of memory, on real logs. */
class TransactionRecoveryTest extends TransactionCase {
    private static final TopicPartition IN = new TopicPartition("in", 0);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void shouldContinueAnOpenTransactionAfterARestart(boolean crashes) {
        start(1);
        client.close();
        client = Client.connect(cluster.addresses());
        try (Producer producer = producer("p")) {
            abort(producer, "out", 0, "aborted");
            producer.beginTransaction();
            send(producer, "out", 0, "a");
            producer.sendOffsets(new GroupPositions("g", "", "", -1, Map.of(IN, new OffsetAndMetadata(5)), Map.of()));
            if (crashes) {
                cluster.abort(1);
                cluster.expireSession(1);
            } else {
                cluster.close(1);
            }
            cluster.start(1);

            assertEquals(List.of(), read("out", 0));
            assertEquals(Map.of(), client.admin().listConsumerGroupOffsets("g"));
            send(producer, "out", 0, "b");
            producer.commitTransaction();
            commit(producer, "out", 0, "c");
        }
        assertEquals(List.of("a", "b", "c"), read("out", 0));
        assertEquals(5, client.admin().listConsumerGroupOffsets("g").get(IN).offset());
    }

    @Test
    @Tag("slow")
    void shouldCommitAfterTheCoordinatorHasFailed() {
        start(3);
        try (Producer producer = producer("p")) {
            producer.beginTransaction();
            send(producer, "out", 0, "a");
            send(producer, "out", 1, "b");
            Cluster.await(
                    "full ISRs",
                    () -> Stream.of("out", "__groups")
                            .flatMap(topic -> cluster.states(topic).values().stream())
                            .allMatch(state -> state.isr().size() == 3));
            int coordinator = client.admin().describeTransaction("p").coordinator();
            cluster.abort(coordinator);
            cluster.expireSession(coordinator);

            send(producer, "out", 0, "c");
            producer.commitTransaction();
        }
        assertEquals(List.of("a", "c"), read("out", 0));
        assertEquals(List.of("b"), read("out", 1));
    }

    @Test
    void shouldSkipTheAbortedAndUnfinishedTransactionsOfALogFromKafka() {
        editLog(log -> {
            append(log, 1, "aborted");
            append(log, 2, "committed");
            append(log, 3, "unfinished");
            append(log, new TransactionMarker(1, (short) 0, false, 0, -1));
            append(log, new TransactionMarker(2, (short) 0, true, 0, -1));
        });
        try (Producer producer = producer("p")) {
            commit(producer, "out", 0, "later");
        }

        assertEquals(List.of("committed", "later"), read("out", 0));
    }

    // As after a salvage that could not keep the first marker.
    @Test
    void shouldNotCommitRecordsWithTheMarkerOfTheNextTransaction() {
        long id = TransactionTable.PRODUCER_ID_MIN;
        editLog(log -> {
            append(log, id, "without a marker");
            append(log, id, "committed");
            append(log, new TransactionMarker(id, (short) 0, true, 2, 1));
        });

        assertEquals(List.of("committed"), read("out", 0));
    }

    @Test
    @Tag("long")
    void shouldAbortATransactionThatItsCoordinatorHasLost() {
        editLog(log -> append(log, TransactionTable.PRODUCER_ID_MIN, "hanging"));
        try (Producer producer = producer("p")) {
            commit(producer, "out", 0, "later");
        }

        Cluster.await("the abort", () -> read("out", 0).equals(List.of("later")));
    }

    /** Starts one broker, with a partition 0 of "out" that was changed while the broker was stopped. */
    private void editLog(java.util.function.Consumer<Log> edit) {
        start(1);
        assertEquals(List.of(), read(committed().build(), "out", 0));
        UUID topicId = client.admin().describeTopic("out").topicId();
        client.close();
        cluster.close(1);
        try (LogStore store =
                LogStore.open(cluster.directory(1), LogStoreConfig.builder().build())) {
            edit.accept(store.openLog(
                    new TopicPartition("out", 0), topicId, LogConfig.builder().build()));
        }
        client = cluster.start(1).client();
    }

    private static void append(Log log, long producerId, String value) {
        BatchBuilder batch = new BatchBuilder(256).transactional(true);
        batch.append(System.currentTimeMillis(), null, value.getBytes(UTF_8));
        int length = batch.build(producerId, (short) 0, (int) log.logEndOffset());
        log.replica().append(batch.buffer(), 0, length, 0);
    }

    private static void append(Log log, TransactionMarker marker) {
        BatchBuilder batch = new BatchBuilder(TransactionMarker.BATCH_BYTES_MAX);
        marker.build(batch, System.currentTimeMillis());
        log.replica().append(batch.buffer(), 0, batch.length(), 0);
    }
}
