package io.tidemark.client.internal.producer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Acks;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.log.Compression;
import io.tidemark.wire.ErrorCode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ProducerOnBrokerTest {
    private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();
    private static final int LIMIT = 200_000;

    private final Broker broker;
    private final Client client;

    ProducerOnBrokerTest(@TempDir Path directory) {
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory)
                .coordination("local:")
                .segmentBytes(16 << 20)
                .batchBytesMax(LIMIT)
                .build());
        client = Client.connect(
                broker.address(),
                ClientConfig.builder()
                        .connectTimeout(FOREVER)
                        .requestTimeout(FOREVER)
                        .build());
        client.admin().createTopic("t", 1, 1);
    }

    @AfterEach
    void close() {
        client.close();
        broker.close();
    }

    private static TidemarkException failure(CompletableFuture<?> send) {
        return assertInstanceOf(
                TidemarkException.class,
                assertThrows(CompletionException.class, send::join).getCause());
    }

    private List<ConsumedRecord> read(int count) {
        List<ConsumedRecord> records = new ArrayList<>();
        try (Consumer consumer = client.consumer()) {
            consumer.assign("t");
            while (records.size() < count) {
                records.addAll(consumer.poll(Duration.ofSeconds(1)));
            }
        }
        return records;
    }

    @Test
    void shouldStoreTimestampAndHeadersAlsoFromACallback() {
        client.admin().createTopic("first", 1, 1);
        try (Client other = broker.client()) {
            Producer producer = other.producer();
            ProducerRecord record = new ProducerRecord("t", new byte[] {1}, new byte[] {2})
                    .withTimestamp(4_000_000_000_000L)
                    .withHeader("h", new byte[] {3});
            producer.send(new ProducerRecord("first", null))
                    .thenCompose(done -> producer.send(record))
                    .join();
            producer.send(record.withPartition(0)).join();
        }
        for (ConsumedRecord record : read(2)) {
            assertEquals(4_000_000_000_000L, record.timestamp());
            assertArrayEquals(new byte[] {1}, record.key());
            assertArrayEquals(new byte[] {2}, record.value());
            assertArrayEquals(new byte[] {3}, record.headers().get(0).value());
        }
    }

    @Test
    void shouldDeliverWhatTheBrokerAcceptsWithAnySettings() {
        List<Integer> stored = new ArrayList<>();
        for (ProducerConfig.Builder config : List.of(
                ProducerConfig.builder(),
                ProducerConfig.builder().batchBytes(1024).bufferBytes(1024),
                ProducerConfig.builder().batchBytes(1024).bufferBytes(100_000).linger(FOREVER),
                ProducerConfig.builder().batchBytes(8 << 20).linger(FOREVER).acks(Acks.NONE))) {
            try (Producer producer = client.producer(
                    config.deliveryTimeout(FOREVER).blockTimeout(FOREVER).build())) {
                TidemarkException failure = failure(producer.send("t", null, new byte[LIMIT - 71]));
                assertEquals(ErrorCode.BATCH_TOO_LARGE, failure.reason());
                assertTrue(failure.toString().contains("sizeBytes=200001, batchBytesMax=200000"), failure::toString);
                for (int size : new int[] {1, 70_000, 70_000, 70_000, 2, LIMIT - 72, 3}) {
                    var unused = producer.send("t", null, new byte[size]);
                    stored.add(size);
                }
            }
        }
        assertEquals(
                stored,
                read(stored.size()).stream()
                        .map(record -> record.value().length)
                        .toList());
        Producer compressing = client.producer(
                ProducerConfig.builder().compression(Compression.GZIP).build());
        assertEquals(
                stored.size(),
                compressing.send("t", null, new byte[2 * LIMIT]).join().offset());
    }

    @Test
    void shouldDeliverEverythingWhenTheClientCloses() {
        long end = 0;
        for (Acks acks : Acks.values()) {
            for (Client closing : List.of(Client.connect(broker.address()), broker.client())) {
                Producer producer = closing.producer(
                        ProducerConfig.builder().acks(acks).linger(FOREVER).build());
                int count = acks == Acks.NONE ? 2000 : 10;
                for (int i = 0; i < count; i++) {
                    var unused = producer.send("t", null, new byte[10_000]);
                }
                closing.close(FOREVER);
                end += count;
                assertEquals(
                        end++, client.producer().send("t", null, null).join().offset(), acks::name);
            }
        }
    }

    @Test
    @SuppressWarnings("NullAway")
    void shouldFailOnlyTheCallWithABadArgument() {
        Producer producer = client.producer();
        Admin admin = client.admin();
        for (String name : List.of("", "a/b", "..", "n".repeat(17 << 20))) {
            assertInstanceOf(UnknownTopicException.class, failure(producer.send(name, null, null)));
            assertThrows(UnknownTopicException.class, () -> admin.describeTopic(name));
            assertThrows(RuntimeException.class, () -> admin.createTopic(name, 1, 1));
        }
        assertThrows(NullPointerException.class, () -> producer.send((String) null, null, null));
        assertThrows(NullPointerException.class, () -> producer.close(null));
        assertThrows(NullPointerException.class, () -> ProducerConfig.builder().acks(null));
        assertThrows(NullPointerException.class, () -> admin.deleteTopic(null));
        assertThrows(
                NullPointerException.class,
                () -> admin.alterTopic("t", Collections.singletonMap("retention.ms", null)));
        assertThrows(NullPointerException.class, () -> broker.client(null));
        assertThrows(NullPointerException.class, () -> broker.addListener(null));
        assertThrows(IllegalArgumentException.class, () -> client.close(Duration.ofSeconds(Long.MIN_VALUE)));
        assertThrows(IllegalArgumentException.class, () -> producer.send("t", Integer.MAX_VALUE, null, null));
        assertThrows(TidemarkException.class, () -> admin.electPreferred(Collections.nCopies(70_000, "t")));
        assertThrows(TidemarkException.class, () -> admin.electPreferred(Collections.nCopies(5000, "t".repeat(4000))));
        assertThrows(TidemarkException.class, () -> admin.createTopic("u", Integer.MAX_VALUE, Integer.MAX_VALUE));
        assertThrows(TidemarkException.class, () -> admin.addPartitions("t", Integer.MAX_VALUE));
        admin.setReplicationThrottle(Long.MAX_VALUE);
        assertEquals(
                0,
                producer.send(new ProducerRecord("t", null).withTimestamp(Long.MAX_VALUE))
                        .join()
                        .offset());
        assertEquals(List.of("t"), admin.listTopics());
    }

    @Test
    void shouldKeepBatchesWithinTheSegmentSizeOfTheTopic() {
        client.admin()
                .createTopic(NewTopic.builder("small")
                        .partitions(1)
                        .setting("segment.bytes", "16384")
                        .build());
        Producer producer = client.producer(ProducerConfig.builder()
                .linger(FOREVER)
                .deliveryTimeout(FOREVER)
                .build());
        CompletableFuture<RecordPosition> first = producer.send("small", null, new byte[10_000]);
        CompletableFuture<RecordPosition> second = producer.send("small", null, new byte[10_000]);
        assertEquals(0, first.join().offset(), "sent without a flush, because its batch is full");
        producer.flush();
        assertEquals(1, second.join().offset());
    }
}
