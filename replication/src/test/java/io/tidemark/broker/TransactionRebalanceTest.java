package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.Client;
import io.tidemark.client.CommitFailedException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerRebalanceListener;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A consumer copies the records a and b in transactions while its group rebalances. Each must be copied once. */
@Tag("slow")
class TransactionRebalanceTest extends TransactionCase {
    private static final TopicPartition IN = new TopicPartition("in", 0);

    private final List<String> topics = new ArrayList<>(List.of("in"));
    private Producer producer;
    private Consumer consumer;
    private Runnable onRevoked = () -> {};
    private int assignments;
    private int losses;

    private final ConsumerRebalanceListener listener = new ConsumerRebalanceListener() {
        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            onRevoked.run();
            onRevoked = () -> {};
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            assignments++;
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            losses++;
        }
    };

    @BeforeEach
    void startCopying() {
        start(1);
        producer = producer("copier");
        commit(producer, "in", 0, "a", "b");
        consumer = client.consumer(committed().groupId("g").maxPollRecords(1).build());
        consumer.subscribe(topics, listener);
    }

    /** Polls one record, and then looks at the positions as a monitor would. */
    private ConsumedRecord copy(Producer to) {
        ConsumedRecord record = consumer.poll(DEADLINE).get(0);
        to.send("out", 0, null, record.value()).join();
        assertEquals(consumer.groupPositions(), consumer.groupPositions());
        return record;
    }

    private void beginAndCopy(Producer to) {
        to.beginTransaction();
        copy(to);
    }

    /** Makes the next poll rebalance. */
    private void rebalance() {
        topics.add("missing" + topics.size());
        consumer.subscribe(topics, listener);
    }

    /** Rebalances without delivering a record. */
    private void rebalanceNow() {
        int before = assignments;
        consumer.pause(List.of(IN));
        rebalance();
        Cluster.await("an assignment", () -> consumer.poll(Duration.ofMillis(5)).isEmpty() && assignments > before);
        consumer.resume(List.of(IN));
    }

    private void commitPositions(Producer from) {
        from.sendOffsets(consumer.groupPositions());
        from.commitTransaction();
    }

    private void assertRejected(Producer from, GroupPositions positions) {
        assertThrows(CommitFailedException.class, () -> from.sendOffsets(positions));
        assertEquals(ErrorCode.TRANSACTION_ABORTED, reasonOf(from::commitTransaction));
        from.abortTransaction();
    }

    /** Copies the remaining records, none of which may fail. */
    private void finish() {
        producer.beginTransaction();
        long offset;
        do {
            offset = copy(producer).offset();
        } while (offset < 1);
        commitPositions(producer);
        assertEquals(List.of("a", "b"), read("out", 0));
    }

    private static Map<TopicPartition, OffsetAndMetadata> at(long offset) {
        return Map.of(IN, new OffsetAndMetadata(offset));
    }

    @ParameterizedTest
    @ValueSource(strings = {"current", "withOffsets", "none", "copied"})
    void shouldRejectRedeliveredRecordsHoweverOftenThePositionsWereRead(String kind) {
        beginAndCopy(producer);
        rebalance();
        copy(producer);
        GroupPositions now = consumer.groupPositions();

        assertRejected(
                producer,
                switch (kind) {
                    case "current" -> now;
                    case "withOffsets" -> now.withOffsets(at(1));
                    case "none" -> now.withOffsets(Map.of());
                    default -> new GroupPositions("g", now.memberId(), "", now.generation(), at(1), Map.of());
                });

        consumer.seekToCommitted();
        finish();
    }

    @Test
    void shouldRejectRecordsThatWerePolledBeforeTheTransactionBegan() {
        consumer.poll(DEADLINE);
        rebalance();
        consumer.poll(DEADLINE);
        producer.beginTransaction();
        assertRejected(producer, consumer.groupPositions());
    }

    @Test
    void shouldKeepRejectingAfterAnAbortUntilTheApplicationSeeks() {
        beginAndCopy(producer);
        rebalance();
        copy(producer);
        assertRejected(producer, consumer.groupPositions());

        // This commit would skip the record a.
        beginAndCopy(producer);
        assertRejected(producer, consumer.groupPositions());

        consumer.seek(IN, new OffsetAndMetadata(0));
        finish();
    }

    @Test
    void shouldNeedNoSeekIfNothingWasDeliveredAfterTheRebalance() {
        beginAndCopy(producer);
        rebalanceNow();
        assertRejected(producer, consumer.groupPositions());

        // A retry with the records in memory.
        producer.beginTransaction();
        assertRejected(producer, consumer.groupPositions());

        finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"transaction", "withOffsets", "otherClient", "plain"})
    void shouldAcceptARebalanceBetweenTwoTransactions(String kind) {
        try (Client other = Client.connect(cluster.addresses())) {
            Producer first = kind.equals("otherClient")
                    ? other.producer(
                            ProducerConfig.builder().transactionalId("other").build())
                    : producer;
            beginAndCopy(first);
            switch (kind) {
                case "plain" -> consumer.commit();
                case "withOffsets" ->
                    first.sendOffsets(consumer.groupPositions().withOffsets(at(1)));
                default -> first.sendOffsets(consumer.groupPositions());
            }
            first.commitTransaction();
        }
        rebalance();
        finish();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldLetTheListenerEndTheTransaction(boolean commits) {
        beginAndCopy(producer);
        onRevoked = () -> {
            if (commits) {
                commitPositions(producer);
            } else {
                producer.abortTransaction();
                consumer.seekToCommitted();
            }
            producer.beginTransaction();
        };
        rebalance();
        if (copy(producer).offset() == 0) {
            copy(producer);
        }
        commitPositions(producer);
        assertEquals(List.of("a", "b"), read("out", 0));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldAcceptASecondSendOffsetsOnlyIfTheFirstCoveredAllRecords(boolean coversAll) {
        beginAndCopy(producer);
        producer.sendOffsets(consumer.groupPositions());
        if (!coversAll) {
            copy(producer);
        }
        rebalanceNow();

        if (coversAll) {
            commitPositions(producer);
        } else {
            assertRejected(producer, consumer.groupPositions());
            consumer.seekToCommitted();
        }
        finish();
    }

    @Test
    void shouldNotCountTheOffsetsOfAnAbortedTransaction() {
        beginAndCopy(producer);
        producer.sendOffsets(consumer.groupPositions());
        producer.abortTransaction();
        producer.beginTransaction();
        send(producer, "out", 0, "a");
        rebalance();
        copy(producer);

        assertRejected(producer, consumer.groupPositions());
        consumer.seekToCommitted();
        finish();
    }

    @Test
    void shouldRejectBothTransactionsOfTwoProducers() {
        Producer second = producer("second");
        beginAndCopy(producer);
        beginAndCopy(second);
        rebalanceNow();
        assertRejected(producer, consumer.groupPositions());
        consumer.seekToCommitted();

        assertRejected(second, consumer.groupPositions());
        finish();
    }

    @Test
    void shouldRejectTheRecordsOfLostPartitions() {
        consumer.close();
        consumer = client.consumer(committed()
                .groupId("g")
                .maxPollRecords(1)
                .heartbeatInterval(Duration.ofMillis(50))
                .maxPollInterval(Duration.ofSeconds(2))
                .build());
        consumer.subscribe(topics, listener);
        beginAndCopy(producer);
        Cluster.await(
                "the member's removal",
                () -> client.admin().describeConsumerGroup("g").members().isEmpty());
        copy(producer);
        assertEquals(1, losses);

        assertRejected(producer, consumer.groupPositions());
    }
}
