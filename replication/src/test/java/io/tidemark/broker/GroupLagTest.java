package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.internal.admin.ClientAdmin;
import io.tidemark.log.TopicPartition;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The lag of groups in the metrics, and the search for a partition's last record. */
class GroupLagTest extends ListenerCase {
    private static final TopicPartition FIRST = new TopicPartition("in", 0);

    @Test
    @Tag("slow")
    void shouldReportAGroupWithoutACommit() {
        send(1, "a", "b", "c");
        client.admin().deleteRecords("in", 1, 1);
        try (Consumer consumer =
                client.consumer(ConsumerConfig.builder().groupId("g").build())) {
            consumer.subscribe("in");
            assertFalse(consumer.poll(DEADLINE).isEmpty());

            Series metrics = new Series(broker::metrics);
            metrics.await(2, "group.lag.records", "partition", "1");
            metrics.await(0, "group.lag.records", "partition", "0");
            assertEquals(Optional.empty(), metrics.find("group.committed.offset"));
        }
    }

    @Test
    @Tag("slow")
    void shouldNotCountWhatFollowsTheLastRecord() {
        Series metrics = new Series(broker::metrics);
        try (Producer shop =
                client.producer(ProducerConfig.builder().transactionalId("shop").build())) {
            TransactionCase.commit(shop, "in", 0, "a", "b");
            abort(shop, 30);
            client.admin().alterConsumerGroupOffsets("g", Map.of(FIRST, new OffsetAndMetadata(2)));
            metrics.await(0, "group.lag.records", "partition", "0");

            client.admin().alterConsumerGroupOffsets("g", Map.of(FIRST, new OffsetAndMetadata(1)));
            metrics.await(1, "group.lag.records", "partition", "0");
        }
        client.admin().createTopic("later", 1, 1);
        producer.send("later", null, new byte[1]).join();
        client.admin().alterConsumerGroupOffsets("g", Map.of(new TopicPartition("later", 0), new OffsetAndMetadata(0)));
        metrics.await(1, "group.lag.records", "topic", "later");
    }

    @Test
    void shouldFindTheLastRecordThatWasNotAborted() {
        try (Producer shop =
                client.producer(ProducerConfig.builder().transactionalId("shop").build())) {
            TransactionCase.commit(shop, "in", 0, "a", "b");
            abort(shop, 500);
            shop.beginTransaction();
            TransactionCase.send(shop, "in", 0, "open");

            shop.flush();

            assertEquals(Map.of(FIRST, 2L), search(504));
            assertEquals(Map.of(FIRST, 505L), search(505));
        }
    }

    private Map<TopicPartition, Long> search(long highWatermark) {
        return ((ClientAdmin) client.admin()).reader().recordEnds(Map.of(FIRST, highWatermark));
    }

    private static void abort(Producer shop, int records) {
        shop.beginTransaction();
        TransactionCase.send(
                shop, "in", 0, Collections.nCopies(records, "aborted").toArray(String[]::new));
        shop.abortTransaction();
    }
}
