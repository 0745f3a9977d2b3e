package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.log.Compression;
import io.tidemark.log.TopicPartition;
import io.tidemark.testing.TestDeadline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Consumers whose backlog is many times their client's prefetch limit, embedded and over TCP. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PrefetchLimitTest {
    private static final int LIMIT = 128 * 1024;
    private static final int PARTITIONS = 16;
    private static final int RECORDS = 200;
    private static final Duration WAIT = TestDeadline.DEADLINE;
    private static final String USED = "consumer.prefetch.used.bytes";
    private static final String DISCARDS = "consumer.prefetch.discards";

    private Broker broker;
    private Client client;
    private Series metrics;

    @BeforeAll
    void start(@TempDir Path root) {
        broker = Broker.start(SingleBroker.config(root).build());
        fill("backlog", PARTITIONS, RECORDS, 1000, ProducerConfig.builder().batchBytes(8 * 1024));
        fill("large", 3, 2, 3 * LIMIT, ProducerConfig.builder());
        fill("packed", 1, 60, 100_000, ProducerConfig.builder().compression(Compression.GZIP));
    }

    private void fill(String topic, int partitions, int records, int bytes, ProducerConfig.Builder config) {
        try (Client writer = broker.client();
                Producer producer =
                        writer.producer(config.linger(Duration.ofMinutes(1)).build())) {
            writer.admin().createTopic(topic, partitions, 1);
            for (int i = 0; i < partitions * records; i++) {
                producer.send(topic, i % partitions, null, new byte[bytes], (position, failure) -> {});
            }
        }
    }

    private void connect(boolean embedded) {
        ClientConfig config = ClientConfig.builder().prefetchBytes(LIMIT).build();
        client = embedded ? broker.client(config) : Client.connect(broker.address(), config);
        metrics = new Series(client::metrics);
    }

    @AfterEach
    void disconnect() {
        if (client != null) {
            client.close();
            metrics.await(0, USED);
        }
    }

    @AfterAll
    void stop() {
        broker.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldServeEveryPartitionInTurnWithinTheLimit(boolean embedded) {
        connect(embedded);
        Reader reader = new Reader("backlog", 20);
        while (reader.total() < PARTITIONS * RECORDS / 2) {
            reader.poll(WAIT);
            assertTrue(metrics.value(USED) <= LIMIT);
        }
        assertTrue(Arrays.stream(reader.next).allMatch(next -> next > 0), Arrays.toString(reader.next));
        reader.readTo(PARTITIONS * RECORDS);
        assertEquals(0, metrics.value(DISCARDS));
        assertEquals(LIMIT, metrics.value("consumer.prefetch.limit.bytes"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDeliverBatchesAboveTheLimitBesideAConsumerThatDoesNotPoll(boolean embedded) {
        connect(embedded);
        Reader stopped = new Reader("backlog", 1);
        stopped.readTo(1);
        new Reader("large", 1).readTo(6);
        assertTrue(metrics.value(DISCARDS) > 0);
        stopped.readTo(PARTITIONS * RECORDS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReadPastPausedPartitionsAndResumeThemInPlace(boolean embedded) {
        connect(embedded);
        Reader paused = new Reader("backlog", 1);
        paused.readTo(1);
        Cluster.await("a full budget", () -> metrics.value(USED) > LIMIT / 2);
        for (int partition = PARTITIONS - 1; partition >= 0; partition--) {
            paused.consumer.pause(paused.consumer.assignment());
            paused.consumer.resume(List.of(new TopicPartition("backlog", partition)));
            paused.readTo(paused.total() + RECORDS - paused.next[partition]);
            assertEquals(RECORDS, paused.next[partition]);
        }
        assertTrue(metrics.value(DISCARDS) > 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldServeAConsumerFromTheHandlerOfOneThatHoldsAllMemory(boolean embedded) {
        connect(embedded);
        Reader outer = new Reader("large", 1);
        outer.consumer.poll(WAIT, record -> {
            new Reader("backlog", 500).readTo(PARTITIONS * RECORDS);
            assertEquals(3 * LIMIT, record.value().length);
            outer.next[record.partition()]++;
        });
        outer.readTo(6);
    }

    @Test
    void shouldServeManyConsumersThatOneThreadPollsWithoutWaiting() {
        connect(false);
        List<Reader> readers = new ArrayList<>();
        IntStream.range(0, 40).forEach(i -> readers.add(new Reader("backlog", 500)));
        Cluster.await("records for every consumer", () -> {
            readers.forEach(reader -> reader.poll(Duration.ZERO));
            assertTrue(metrics.value(USED) <= LIMIT);
            return readers.stream().allMatch(reader -> reader.total() >= 30);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepTheLimitWhenAllWaitingReadsAreAnsweredAtOnce(boolean embedded) {
        connect(embedded);
        String topic = "burst-" + embedded;
        client.admin().createTopic(topic, PARTITIONS, 1);
        Reader reader = new Reader(topic, 500);
        Cluster.await(
                "a read of each partition",
                () -> client.metrics().stream()
                                .filter(metric -> metric.name().endsWith("consumer.lag.records"))
                                .count()
                        == PARTITIONS);
        Producer producer = client.producer();
        IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> producer.send(topic, partition, null, new byte[LIMIT / 3]))
                .toList()
                .forEach(CompletableFuture::join);
        Cluster.await("a discarded reply", () -> metrics.value(DISCARDS) > 0);
        assertTrue(metrics.value(USED) <= LIMIT);
        reader.readTo(PARTITIONS);
    }

    @Test
    void shouldShortenListsWhenTheLimitIsSmall() {
        connect(false);
        try (Consumer consumer = client.consumer()) {
            consumer.assign("packed");
            for (int read = 0; read < 60; ) {
                int count = consumer.poll(WAIT).size();
                assertTrue(count > 0 && count * 100_000 < 4 * LIMIT + 100_000, "count=" + count);
                read += count;
            }
        }
    }

    @Test
    void shouldReadTheLimitFromKafkasKey() {
        Properties properties = new Properties();
        properties.putAll(Map.of("fetch.max.bytes", "1000", "fetch.min.bytes", "1"));
        assertEquals(1000, ClientConfig.from(properties).prefetchBytes());
        properties.put("fetch.max.bytes", "-1");
        assertThrows(IllegalArgumentException.class, () -> ClientConfig.from(properties));
    }

    /** A consumer that checks that it gets each offset once and in order. */
    private final class Reader {
        private final long[] next = new long[PARTITIONS];
        private final Consumer consumer;

        Reader(String topic, int recordsPerPoll) {
            consumer = client.consumer(
                    ConsumerConfig.builder().maxPollRecords(recordsPerPoll).build());
            consumer.assign(topic);
        }

        long total() {
            return Arrays.stream(next).sum();
        }

        int poll(Duration timeout) {
            return consumer.poll(timeout, record -> assertEquals(next[record.partition()]++, record.offset()));
        }

        void readTo(long total) {
            while (total() < total) {
                assertFalse(poll(WAIT) == 0, "no records in time");
            }
        }
    }
}
