package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.CommitFailedException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerFencedException;
import io.tidemark.client.TransactionDescription;
import io.tidemark.log.Compression;
import io.tidemark.log.TopicPartition;
import io.tidemark.testing.TestSeed;
import io.tidemark.wire.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The native API for transactions, on one embedded broker. */
class TransactionsTest extends TransactionCase {
    private static final TopicPartition IN = new TopicPartition("in", 0);
    private static final TopicPartition OUT = new TopicPartition("out", 0);

    @BeforeEach
    void startBroker() {
        start(1);
    }

    @Test
    void shouldShowOnlyCommittedRecordsUpToTheOldestOpenTransaction() {
        try (Producer first = producer("first");
                Producer second = producer("second");
                Producer plain = client.producer();
                Consumer consumer = client.consumer(committed().build())) {
            commit(first, "out", 0, "a");
            abort(first, "out", 0, "aborted");
            first.beginTransaction();
            send(first, "out", 0, "b");
            send(first, "out", 1, "other");
            commit(second, "out", 0, "c");
            send(plain, "out", 0, "d");

            assertEquals(List.of("a"), read("out", 0));
            assertEquals(List.of(), read("out", 1));
            assertEquals(List.of("a", "aborted", "b", "c", "d"), read(uncommitted(), "out", 0));
            consumer.assign(List.of(OUT));
            consumer.seekToEnd();
            assertEquals(4, consumer.position(OUT));

            first.commitTransaction();
            assertEquals(List.of("a", "b", "c", "d"), read("out", 0));
            assertEquals(List.of("other"), read("out", 1));
            assertEquals(4, consumer.poll(DEADLINE).get(0).offset());
        }
    }

    @Test
    @Tag("slow")
    void shouldFindTheMarkersOfInterleavedTransactionsThatAreLongerThanARead() {
        long seed = TestSeed.get();
        Random random = new Random(seed);
        List<Producer> producers = Stream.of("a", "b", "c")
                .map(id -> client.producer(ProducerConfig.builder()
                        .transactionalId(id)
                        .compression(id.equals("a") ? Compression.GZIP : Compression.NONE)
                        .build()))
                .toList();
        List<String> expected = new ArrayList<>();
        Map<Producer, List<String>> open = new HashMap<>();
        for (int i = 0; i < 400 || !open.isEmpty(); i++) {
            Producer producer = producers.get(random.nextInt(producers.size()));
            if (!open.containsKey(producer) && i < 400) {
                producer.beginTransaction();
                open.put(producer, new ArrayList<>());
            }
            if (open.containsKey(producer) && random.nextInt(15) > 0) {
                String value = i + "x".repeat(300);
                send(producer, "out", 0, value);
                open.get(producer).add(value);
                expected.add(value);
            } else if (open.containsKey(producer) && random.nextBoolean()) {
                producer.commitTransaction();
                open.remove(producer);
            } else if (open.containsKey(producer)) {
                producer.abortTransaction();
                expected.removeAll(open.remove(producer));
            }
        }

        assertEquals(expected, read("out", 0));
        assertEquals(expected, read(committed().fetchMaxBytes(1024).build(), "out", 0));
    }

    @Test
    void shouldCommitOffsetsWithTheRecordsAndRewindAfterAnAbort() {
        try (Producer plain = client.producer();
                Producer producer = producer("copier");
                Consumer consumer = client.consumer(
                        committed().groupId("g").maxPollRecords(1).build());
                Consumer other = client.consumer(committed().groupId("g").build())) {
            send(plain, "in", 0, "a", "b");
            consumer.subscribe("in");
            copyOne(consumer, producer);
            assertEquals(Map.of(), client.admin().listConsumerGroupOffsets("g"));
            producer.commitTransaction();
            assertEquals(1, other.committed(List.of(IN)).get(IN).offset());

            copyOne(consumer, producer);
            producer.abortTransaction();
            consumer.seekToCommitted();
            assertEquals(1, consumer.position(IN));

            copyOne(consumer, producer);
            other.assign(List.of(IN));
            assertEquals(List.of(), other.poll(Duration.ofMillis(100)), "it must wait for the outcome");
            producer.commitTransaction();
            assertEquals(2, other.position(IN));
            assertEquals(List.of("a", "b"), read("out", 0));
        }
    }

    private static void copyOne(Consumer consumer, Producer producer) {
        ConsumedRecord record = consumer.poll(DEADLINE).get(0);
        producer.beginTransaction();
        producer.send("out", 0, null, record.value(), (position, failure) -> {});
        producer.sendOffsets(consumer.groupPositions());
    }

    @Test
    void shouldRejectTheOffsetsOfAConsumerThatHasLostItsAssignment() {
        try (Producer producer = producer("copier");
                Consumer consumer = client.consumer(committed().groupId("g").build())) {
            commit(producer, "in", 0, "a");
            consumer.subscribe("in");
            consumer.poll(DEADLINE);
            GroupPositions stale = consumer.groupPositions();
            consumer.unsubscribe();
            Cluster.await(
                    "an empty group",
                    () -> client.admin().describeConsumerGroup("g").members().isEmpty());

            producer.beginTransaction();
            assertThrows(CommitFailedException.class, () -> producer.sendOffsets(stale));
            assertEquals(ErrorCode.TRANSACTION_ABORTED, reasonOf(producer::commitTransaction));
            producer.abortTransaction();
            assertEquals(Map.of(), client.admin().listConsumerGroupOffsets("g"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldFenceAnOlderProducerAndAbortItsTransaction(boolean sendsAgain) {
        try (Producer older = producer("same")) {
            older.beginTransaction();
            send(older, "out", 0, "older");
            try (Producer newer = producer("same")) {
                commit(newer, "out", 0, "newer");
            }
            if (sendsAgain) {
                assertThrows(CompletionException.class, () -> send(older, "out", 0, "late"));
            }

            assertThrows(ProducerFencedException.class, older::commitTransaction);
            assertThrows(ProducerFencedException.class, older::abortTransaction);
            assertThrows(ProducerFencedException.class, () -> send(older, "out", 0, "never"));
        }
        assertEquals(List.of("newer"), read("out", 0));
    }

    @Test
    void shouldAbortAfterTheTimeoutAndLetTheProducerContinue() {
        try (Producer producer = client.producer(ProducerConfig.builder()
                .transactionalId("slow")
                .transactionTimeout(Duration.ofMillis(1))
                .build())) {
            producer.beginTransaction();
            producer.send("out", 0, null, new byte[1], (position, failure) -> {});
            Cluster.await(
                    "the abort",
                    () -> client.admin().describeTransaction("slow").state().equals("CompleteAbort"));

            assertEquals(ErrorCode.TRANSACTION_ABORTED, reasonOf(producer::commitTransaction));
            producer.abortTransaction();
            producer.beginTransaction();
        }
        assertEquals(List.of(), read("out", 0));
    }

    @Test
    @Tag("slow")
    void shouldListDescribeAndAbortATransaction() {
        assertEquals(List.of(), client.admin().listTransactions());
        assertEquals(List.of(), client.admin().describeInternalTopics());
        try (Producer producer = producer("stuck")) {
            producer.beginTransaction();
            send(producer, "out", 1, "a");
            TransactionDescription open = client.admin().describeTransaction("stuck");
            assertEquals("Ongoing", open.state());
            assertEquals(List.of(new TopicPartition("out", 1)), open.partitions());
            assertEquals(
                    open.startedAt(), client.admin().listTransactions().get(0).startedAt());
            Series series = new Series(cluster.broker(1)::metrics);
            Cluster.await(
                    "an age",
                    () -> series.find("transaction.age.max.seconds")
                                    .orElseThrow()
                                    .value()
                            > 0);

            client.admin().abortTransaction("stuck");
            assertEquals(ErrorCode.TRANSACTION_ABORTED, reasonOf(producer::commitTransaction));
            producer.abortTransaction();
            commit(producer, "out", 1, "b");
        }
        assertEquals(List.of("b"), read("out", 1));
        assertEquals(
                ErrorCode.INVALID_TRANSACTION_STATE,
                reasonOf(() -> client.admin().abortTransaction("stuck")));
        assertEquals(
                ErrorCode.UNKNOWN_TRANSACTIONAL_ID,
                reasonOf(() -> client.admin().describeTransaction("none")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "out"})
    @Tag("slow")
    void shouldNotCommitAfterAFailedSend(String topic) {
        try (Producer producer = producer("p")) {
            producer.beginTransaction();
            send(producer, "out", 0, "a");
            producer.send(topic, 0, null, new byte[2 << 20], (position, failure) -> {});

            assertEquals(ErrorCode.TRANSACTION_ABORTED, reasonOf(producer::commitTransaction));
            assertThrows(IllegalStateException.class, producer::beginTransaction);
            producer.abortTransaction();
            commit(producer, "out", 0, "b");
        }
        assertEquals(List.of("b"), read("out", 0));
    }

    @Test
    void shouldAbortOnCloseAndRejectCallsOutOfOrder() {
        try (Producer producer = producer("p");
                Producer plain = client.producer()) {
            assertThrows(IllegalStateException.class, plain::beginTransaction);
            assertThrows(IllegalStateException.class, () -> send(producer, "out", 0, "outside"));
            assertThrows(IllegalStateException.class, producer::commitTransaction);
            assertThrows(IllegalStateException.class, () -> producer.appendIf("out", 0, 0, List.of()));
            commit(producer, "out", 0);
            producer.commitTransaction();
            assertThrows(IllegalStateException.class, producer::abortTransaction);
            producer.beginTransaction();
            send(producer, "out", 0, "open");
        }
        Cluster.await(
                "the abort",
                () -> !client.admin().describeTransaction("p").state().equals("Ongoing"));
        assertEquals(List.of(), read("out", 0));
    }

    @Test
    void shouldCommitAlthoughATopicWasDeletedMeanwhile() {
        try (Producer producer = producer("p")) {
            producer.beginTransaction();
            send(producer, "in", 0, "gone");
            send(producer, "out", 0, "a");
            client.admin().deleteTopic("in");
            producer.commitTransaction();
            commit(producer, "out", 0, "b");
        }
        assertEquals(List.of("a", "b"), read("out", 0));
    }

    @Test
    void shouldDeleteRecordsOfAnOpenTransactionOnRequest() {
        try (Producer producer = producer("p")) {
            producer.beginTransaction();
            send(producer, "out", 0, "a");
            send(producer, "out", 0, "b");
            client.admin().deleteRecords("out", 0, 1);
            assertEquals(List.of(), read("out", 0));
            producer.commitTransaction();
        }
        assertEquals(List.of("b"), read("out", 0));
    }

    @Test
    void shouldLetALaterPlainCommitWinOverAPendingOffset() {
        try (Producer producer = producer("p")) {
            producer.beginTransaction();
            producer.sendOffsets(new GroupPositions(
                    "g", "", "", -1, Map.of(IN, new OffsetAndMetadata(5), OUT, new OffsetAndMetadata(6)), Map.of()));
            client.admin().alterConsumerGroupOffsets("g", Map.of(IN, new OffsetAndMetadata(7)));
            assertEquals(
                    ErrorCode.NON_EMPTY_GROUP, reasonOf(() -> client.admin().deleteConsumerGroup("g")));
            producer.commitTransaction();
        }
        awaitMarkers();
        Map<TopicPartition, OffsetAndMetadata> offsets = client.admin().listConsumerGroupOffsets("g");
        assertEquals(
                List.of(7L, 6L),
                List.of(offsets.get(IN).offset(), offsets.get(OUT).offset()));
    }

    @Test
    void shouldNotCommitRecordsThatARebalanceDeliversAgain() {
        try (Producer producer = producer("copier");
                Consumer consumer = client.consumer(committed().groupId("g").build())) {
            commit(producer, "in", 0, "a");
            consumer.subscribe("in");
            producer.beginTransaction();
            assertEquals(1, consumer.poll(DEADLINE).size());
            consumer.subscribe("in", "out");
            assertEquals(1, consumer.poll(DEADLINE).size());

            assertThrows(CommitFailedException.class, () -> producer.sendOffsets(consumer.groupPositions()));

            producer.abortTransaction();
            consumer.seekToCommitted();
            assertEquals(1, consumer.poll(DEADLINE).size());
            producer.beginTransaction();
            producer.sendOffsets(consumer.groupPositions());
            producer.commitTransaction();
        }
    }

    @Test
    void shouldRejectThePositionsOfAConsumerThatCommitsAutomatically() {
        try (Consumer consumer =
                client.consumer(committed().groupId("g").enableAutoCommit(true).build())) {
            assertThrows(IllegalStateException.class, consumer::groupPositions);
        }
    }

    @Test
    void shouldNotCommitAfterACallHasThrown() {
        var oversized = Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(0, "x".repeat(65_536)));
        try (Producer producer = producer("p")) {
            for (Executable call : List.<Executable>of(
                    () -> producer.send("out", 0, null, new byte[17 << 20]).join(),
                    () -> send(producer, "out", -5, "b"),
                    () -> producer.sendOffsets(new GroupPositions("g", "", "", -1, oversized, Map.of())))) {
                producer.beginTransaction();
                send(producer, "out", 0, "a");
                assertThrows(RuntimeException.class, call);
                assertEquals(ErrorCode.TRANSACTION_ABORTED, reasonOf(producer::commitTransaction));
                producer.abortTransaction();
            }
        }
        assertEquals(List.of(), read("out", 0));
    }
}
