package io.tidemark.client.internal.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Acks;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.FailedSendsException;
import io.tidemark.client.Partitioner;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.FakeCluster;
import io.tidemark.client.internal.FakeCluster.Act;
import io.tidemark.client.internal.FakePartition;
import io.tidemark.log.Compression;
import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.ErrorCode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ProducerOptionsTest {
    private final FakeCluster cluster = new FakeCluster(1);
    private final List<FakePartition> topic = cluster.createTopic("t", 3);
    private final Client client = Client.connect(properties(Map.of("bootstrap.servers", List.of(cluster.addresses()))));

    /** Selects the partition by the first byte of the key. */
    public static final class FirstByte implements Partitioner {
        @Override
        public int partition(String name, byte @Nullable [] key, int count) {
            return key == null ? count - 1 : key[0];
        }
    }

    @AfterEach
    void close() {
        client.close(Duration.ZERO);
        cluster.close();
    }

    private static Properties properties(Map<String, Object> values) {
        Properties properties = new Properties();
        properties.putAll(values);
        return properties;
    }

    private static TidemarkException failure(CompletableFuture<?> send) {
        return assertInstanceOf(
                TidemarkException.class,
                assertThrows(CompletionException.class, send::join).getCause());
    }

    @Test
    void shouldReadProperties() {
        Properties all = properties(Map.of(
                "acks",
                1,
                "linger.ms",
                " 5 ",
                "batch.size",
                2048,
                "buffer.memory",
                4096L,
                "max.block.ms",
                6,
                "delivery.timeout.ms",
                7,
                "enable.idempotence",
                false,
                "compression.type",
                "gzip",
                "message.send.max.retries",
                3,
                "request.timeout.ms",
                8));
        assertEquals(
                new ProducerConfig(
                        Acks.LEADER,
                        Duration.ofMillis(7),
                        Duration.ofMillis(5),
                        2048,
                        4096,
                        Duration.ofMillis(6),
                        false,
                        Compression.GZIP,
                        3,
                        null,
                        false,
                        null,
                        Duration.ofMinutes(1)),
                ProducerConfig.from(all));
        assertEquals(Duration.ofMillis(8), ClientConfig.from(all).requestTimeout());
        Map<String, Object> bad =
                Map.of("acks", 2, "linger.ms", "soon", "retries", -1, "partitioner.class", "java.lang.String");
        String message = assertThrows(IllegalArgumentException.class, () -> ProducerConfig.from(properties(bad)))
                .toString();
        bad.forEach((key, value) -> assertTrue(message.contains(key + "=" + value), message));
    }

    @Test
    void shouldAskThePartitionerUnlessAPartitionIsGiven() {
        Producer producer = client.producer(
                ProducerConfig.from(properties(Map.of("partitioner.class", FirstByte.class.getName()))));
        byte[] value = {'v'};
        assertThrows(IllegalArgumentException.class, () -> producer.send("t", new byte[] {3}, value));
        assertThrows(IndexOutOfBoundsException.class, () -> producer.send("t", new byte[0], value));
        assertEquals(2, producer.send("t", null, value).join().partition());
        assertEquals(0, producer.send("t", 0, new byte[] {1}, value).join().partition());
        assertEquals(
                1,
                producer.send(new ProducerRecord("t", new byte[] {1}, value))
                        .join()
                        .partition());
        producer.sendBuffer("t", ByteBuffer.wrap(new byte[] {0, 1}, 1, 1), ByteBuffer.wrap(value), (t, p, o, e) -> {});
        producer.sendBuffer("t", Buffers.wrap(new byte[] {1}), Buffers.wrap(value), (t, p, o, e) -> {});
        producer.flush();
        assertEquals(3, cluster.values(topic.get(1)).size());
    }

    @Test
    void shouldSpreadTheRecordsOfShortLivedProducers() {
        Set<Integer> used = new HashSet<>();
        for (int i = 0; i < 1000 && used.size() < 3; i++) {
            try (Producer producer = client.producer()) {
                used.add(producer.send("t", null, new byte[1]).join().partition());
            }
        }
        assertEquals(Set.of(0, 1, 2), used);
    }

    @Test
    void shouldStopAtTheRetryLimitAndContinue() {
        Producer producer = client.producer(ProducerConfig.builder().retries(2).build());
        cluster.on(() -> cluster.rejection = ErrorCode.BACK_PRESSURE);
        for (Act act : List.of(Act.REJECT, Act.APPEND_AND_CLOSE)) {
            cluster.on(() -> cluster.produceRequests = 0);
            cluster.on(() -> cluster.script = (broker, partition, batch) -> act);
            TidemarkException failure = failure(producer.send("t", 0, null, new byte[] {'a'}));
            assertTrue(failure.toString().contains("retries=2"), failure::toString);
            assertEquals(act != Act.REJECT, failure.outcomeUnknown());
            assertEquals(3, cluster.on(() -> cluster.produceRequests));
        }
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.SERVE);
        producer.send("t", 0, null, new byte[] {'b'}).join();
        assertEquals(List.of("a", "b"), cluster.values(topic.get(0)));
    }

    @Test
    void shouldFailIncompleteSendsAtTheCloseTimeout() {
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.IGNORE);
        Producer producer = client.producer();
        CompletableFuture<RecordPosition> send = producer.send("t", null, new byte[1]);
        assertThrows(FailedSendsException.class, () -> producer.close(Duration.ofMillis(50)));
        assertInstanceOf(ClientClosedException.class, failure(send));
        assertEquals(List.of("t"), client.admin().listTopics());
    }

    @Test
    void shouldCloseButNotWaitInACallback() {
        Producer producer = client.producer();
        CompletableFuture<CompletableFuture<?>> deferred = new CompletableFuture<>();
        producer.send("t", null, new byte[1], (position, failure) -> {
            CompletableFuture<?> send = producer.send("missing", null, new byte[1]);
            assertThrows(IllegalStateException.class, send::join);
            assertThrows(IllegalStateException.class, () -> client.admin().createTopic("u", 1, 1));
            producer.close(Duration.ZERO);
            deferred.complete(send);
        });
        assertInstanceOf(ClientClosedException.class, failure(deferred.join()));
        assertEquals(List.of("t"), client.admin().listTopics());
    }

    @Test
    @Tag("slow")
    void shouldReturnFromCloseWhileACallbackBlocks() {
        Producer producer = client.producer();
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        producer.send("t", null, new byte[1], (position, failure) -> release.join());
        producer.close(Duration.ofMillis(1));
        assertThrows(ClientClosedException.class, () -> producer.send("t", null, new byte[1]));
        release.complete(true);
    }

    /** The late send passes the check for a close, and creates its queue while the others are being failed. */
    @Test
    void shouldRejectASendToANewTopicThatRacesWithTheClose() {
        cluster.createTopic("late", 1);
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.IGNORE);
        CompletableFuture<Boolean> routing = new CompletableFuture<>();
        CompletableFuture<Boolean> failing = new CompletableFuture<>();
        Producer producer = client.producer(ProducerConfig.builder()
                .partitioner((name, key, count) -> {
                    routing.complete(true);
                    failing.join();
                    return 0;
                })
                .build());
        CompletableFuture<?> late = CompletableFuture.runAsync(
                () -> producer.send("late", null, new byte[1], (position, failure) -> {}),
                task -> new Thread(task).start());
        routing.join();
        producer.send("t", 0, null, new byte[1], (position, failure) -> {
            failing.complete(true);
            late.handle((send, rejection) -> true).join();
        });

        producer.close(Duration.ZERO);

        assertInstanceOf(ClientClosedException.class, failure(late));
    }
}
