package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.log.TopicPartition;
import io.tidemark.testing.TestDeadline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** A real broker and the topic "t", whose two partitions have ten records each, one second apart. */
abstract class ConsumerFixture {
    static final Duration WAIT = TestDeadline.DEADLINE;
    static final TopicPartition P0 = new TopicPartition("t", 0);
    static final TopicPartition P1 = new TopicPartition("t", 1);
    static final long FIRST_MS = 1_700_000_000_000L;

    @TempDir
    Path root;

    Cluster cluster;
    Client client;

    @BeforeEach
    void start() {
        cluster = new Cluster(root);
        client = Client.connect(cluster.start(1).address());
        client.admin().createTopic("t", 2, 1);
        produce(P0, 10);
        produce(P1, 10);
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    /** Writes one batch. */
    void produce(TopicPartition to, int count) {
        try (Producer producer = client.producer(
                ProducerConfig.builder().linger(Duration.ofMinutes(1)).build())) {
            for (int i = 0; i < count; i++) {
                producer.send(
                        new ProducerRecord(to.topic(), to.partition(), null, new byte[1])
                                .withTimestamp(FIRST_MS + 1000L * i),
                        (position, failure) -> {});
            }
        }
    }

    static List<ConsumedRecord> read(Consumer consumer, int count) {
        List<ConsumedRecord> records = new ArrayList<>();
        while (records.size() < count) {
            assertTrue(records.addAll(consumer.poll(WAIT)), "no records in time");
        }
        assertEquals(count, records.size());
        return records;
    }

    static List<Long> offsets(List<ConsumedRecord> records) {
        return records.stream().map(ConsumedRecord::offset).toList();
    }

    static void pollUntil(BooleanSupplier condition, Consumer... consumers) {
        Cluster.await("the consumers' state", () -> {
            for (Consumer consumer : consumers) {
                consumer.poll(Duration.ZERO);
            }
            return condition.getAsBoolean();
        });
    }
}
