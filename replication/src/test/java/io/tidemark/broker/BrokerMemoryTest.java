package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.AppendCondition;
import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.TimestampType;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.ErrorCode;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A real broker at its budgets for partitions and producers. */
class BrokerMemoryTest {
    /** More than the smallest budget has room for. */
    private static final int THROWAWAYS = 3_000;

    @TempDir
    Path root;

    private final BatchBuilder builder = new BatchBuilder(256);
    private long nextId = 1_000;

    private Broker start(long memoryMib, TimestampType type) {
        return Broker.start(SingleBroker.config(root)
                .memoryBytes(memoryMib << 20)
                .timestamps(timestamps -> timestamps.withType(type))
                .build());
    }

    private DirectBuffer firstBatch(long producerId, long timestamp) {
        builder.reset();
        builder.append(timestamp, null, new byte[1]);
        builder.build(producerId, (short) 0, 0);
        return Buffers.wrap(builder.buffer(), 0, builder.length());
    }

    @Test
    @Tag("slow")
    @Tag("long")
    void shouldRejectPartitionsAboveTheBudgetButOpenExistingOnes() {
        try (Broker broker = start(64, TimestampType.CREATE_TIME)) {
            Series metrics = new Series(broker::metrics);
            String message = assertThrows(
                            TidemarkException.class,
                            () -> broker.client().admin().createTopic("large", 10_000, 1))
                    .getMessage();
            assertTrue(message.contains("memory.bytes"), message);
            assertEquals(0, metrics.value("memory.used.bytes", "budget", "partitions"));
            broker.client().admin().createTopic("t", 700, 1);
        }
        try (Broker broker = start(16, TimestampType.CREATE_TIME)) {
            Series metrics = new Series(broker::metrics);
            Client client = broker.client();
            assertEquals(
                    0,
                    client.producer().send("t", 699, null, new byte[1]).join().offset());
            assertTrue(metrics.value("memory.used.bytes", "budget", "partitions")
                    > metrics.value("memory.limit.bytes", "budget", "partitions"));
            assertThrows(TidemarkException.class, () -> client.admin().createTopic("small", 1, 1));

            client.admin().deleteTopic("t");

            metrics.await(0, "memory.used.bytes", "budget", "partitions");
            metrics.await(0, "memory.used.bytes", "budget", "producers");
            client.admin().createTopic("small", 1, 1);
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void shouldNotStoreTheRetryOfAnEvictedProducerAgain(TimestampType type) {
        long ahead = System.currentTimeMillis() + 3_600_000;
        UUID topicId;
        try (Broker broker = start(16, type);
                RawClient raw = new RawClient(broker.address())) {
            topicId = createTopic(broker);
            assertEquals(
                    ErrorCode.NONE,
                    raw.produce(topicId, 0, -1, firstBatch(1, ahead)).code());
            throwaways(raw, topicId);

            RawClient.Produced retry = raw.produce(topicId, 0, -1, firstBatch(1, ahead));

            assertEquals(ErrorCode.UNKNOWN_PRODUCER, retry.code());
            assertTrue(retry.message().contains("memory.bytes"), retry.message());
            assertTrue(new Series(broker::metrics).value("memory.rejections", "budget", "producers") > 0);
        }
        try (Broker broker = start(16, type);
                RawClient raw = new RawClient(broker.address())) {
            // Waits for the leader, because a send that got NOT_LEADER counts as possibly stored.
            broker.client().consumer().endOffsets(List.of(new TopicPartition("t", 0)));
            // This producer may be rejected once, and then continues in a new epoch.
            long offset = broker.client().producer().send(record()).join().offset();

            assertEquals(
                    ErrorCode.UNKNOWN_PRODUCER,
                    raw.produce(topicId, 0, -1, firstBatch(1, ahead)).code());
            assertEquals(
                    offset + 1, broker.client().producer().send(record()).join().offset());
        }
    }

    @Test
    void shouldLetEvictedProducersContinue() {
        try (Broker broker = start(16, TimestampType.CREATE_TIME);
                RawClient raw = new RawClient(broker.address())) {
            UUID topicId = createTopic(broker);
            Producer producer = broker.client().producer();
            AppendCondition inEpoch = AppendCondition.inLeaderEpoch(0);
            producer.send(record()).join();
            producer.appendIf("t", 0, inEpoch, List.of(record())).join();
            throwaways(raw, topicId);

            long offset = producer.send(record()).join().offset();
            Throwable rejected = assertThrows(
                            CompletionException.class, producer.appendIf("t", 0, inEpoch, List.of(record()))::join)
                    .getCause();

            assertTrue(String.valueOf(rejected).contains("may be a duplicate"), String.valueOf(rejected));
            assertEquals(
                    offset + 1,
                    producer.appendIf("t", 0, inEpoch, List.of(record())).join().offset());
        }
    }

    /** Its timestamp is older than any evicted one. */
    private static ProducerRecord record() {
        return new ProducerRecord("t", new byte[1]).withTimestamp(1);
    }

    private static UUID createTopic(Broker broker) {
        broker.client().admin().createTopic("t", 1, 1);
        return broker.client().admin().describeTopic("t").topicId();
    }

    private void throwaways(RawClient raw, UUID topicId) {
        for (int i = 0; i < THROWAWAYS; i++) {
            raw.produce(topicId, 0, -1, firstBatch(nextId++, 1_000 + i));
        }
    }
}
