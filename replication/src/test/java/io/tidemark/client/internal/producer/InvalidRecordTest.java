package io.tidemark.client.internal.producer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Acks;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.FailedSendsException;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.Compression;
import io.tidemark.log.RecordHeaders;
import io.tidemark.wire.ErrorCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class InvalidRecordTest {
    private static final long SEED = Long.getLong("seed", 1);

    private Broker broker;
    private Client client;
    private int topics;

    @BeforeAll
    void start(@TempDir Path directory) {
        System.out.println("seed=" + SEED + "; replay with -Dseed=" + SEED);
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory)
                .coordination("local:")
                .segmentBytes(16 << 20)
                .build());
        client = Client.connect(broker.address());
    }

    @AfterAll
    void close() {
        client.close();
        broker.close();
    }

    private String topic(Map<String, String> settings) {
        final String name = "t" + topics++;
        final NewTopic.Builder topic = NewTopic.builder(name).partitions(1);
        settings.forEach(topic::setting);
        client.admin().createTopic(topic.build());
        return name;
    }

    // Many batches are in flight, and each share of invalid records hits first, last and adjacent positions.
    @ParameterizedTest
    @CsvSource({"ALL, NONE, 1", "ALL, GZIP, 30", "ALL, NONE, 99", "LEADER, NONE, 1", "LEADER, GZIP, 30"})
    @Tag("slow")
    void shouldStoreTheOtherRecordsOnceAndInOrder(Acks acks, Compression compression, int invalidPercent) {
        final String topic = topic(Map.of(
                "cleanup.policy", "compact",
                "message.timestamp.after.max.ms", "3600000",
                "message.timestamp.before.max.ms", "3600000"));
        final Random random = new Random(SEED);
        final long now = System.currentTimeMillis();
        final List<ProducerRecord> records = new ArrayList<>();
        final List<ErrorCode> expected = new ArrayList<>();
        for (int i = 0; i < 5000; i++) {
            final int fault = random.nextInt(100) < invalidPercent ? random.nextInt(3) : -1;
            final byte[] text = ("record " + i).getBytes(UTF_8);
            records.add(new ProducerRecord(
                    topic,
                    0,
                    fault == 0 ? now * 1000 : fault == 1 ? now / 1000 : now - i,
                    fault == 2 ? null : text,
                    i % 7 == 0 ? null : text,
                    i % 3 == 0 ? new RecordHeaders().add("a", text).add("b", null) : null));
            expected.add(
                    fault < 0 ? ErrorCode.NONE : fault == 2 ? ErrorCode.INVALID_REQUEST : ErrorCode.INVALID_TIMESTAMP);
        }
        try (Producer producer = client.producer(ProducerConfig.builder()
                .acks(acks)
                .compression(compression)
                .batchBytes(8192)
                .build())) {
            check(records, records.stream().map(producer::send).toList(), expected);
        }
    }

    @Test
    void shouldFailMoreRecordsOfOneBatchThanTheBrokerLists() {
        final String topic = topic(Map.of("cleanup.policy", "compact"));
        final List<ProducerRecord> records = IntStream.range(0, 3000)
                .mapToObj(
                        i -> new ProducerRecord(topic, 0, 1L, i % 1400 == 5 ? new byte[] {(byte) i} : null, null, null))
                .toList();
        try (Producer producer = client.producer(lingering().build())) {
            final var sends = records.stream().map(producer::send).toList();
            assertThrows(FailedSendsException.class, producer::flush);
            check(
                    records,
                    sends,
                    records.stream()
                            .map(record -> record.key() == null ? ErrorCode.INVALID_REQUEST : ErrorCode.NONE)
                            .toList());
        }
    }

    // The producer learns of the limit only after it has filled the batch.
    @ParameterizedTest
    @CsvSource({"NONE", "GZIP"})
    void shouldFailOnlyTheRecordsAboveALoweredSizeLimit(Compression compression) {
        final String topic = topic(Map.of());
        final Random random = new Random(SEED);
        final List<ProducerRecord> records = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            final byte[] value = new byte[i % 29 == 0 ? 5000 : 100];
            random.nextBytes(value);
            records.add(new ProducerRecord(topic, 0, 1L, null, value, null));
        }
        try (Producer producer =
                client.producer(lingering().compression(compression).build())) {
            final var sends = records.stream().map(producer::send).toList();
            client.admin().alterTopic(topic, Map.of("max.message.bytes", "2000"));
            assertThrows(FailedSendsException.class, producer::flush);
            check(
                    records,
                    sends,
                    records.stream()
                            .map(record -> record.value().length > 2000 ? ErrorCode.BATCH_TOO_LARGE : ErrorCode.NONE)
                            .toList());
            final var next = producer.send(topic, null, null);
            producer.flush();
            assertEquals(57, next.join().offset());
        }
    }

    // The controller waits for the broker, and its reply must arrive in the timeout's last quarter.
    @Test
    @Tag("slow")
    void shouldReportTooFewBrokersAsRetriable() {
        final String topic = topic(Map.of());
        try (Client impatient = Client.connect(
                broker.address(),
                ClientConfig.builder().requestTimeout(Duration.ofSeconds(12)).build())) {
            final TidemarkException failure = assertThrows(
                    TidemarkException.class, () -> impatient.admin().createTopic(topic + "x", 1, 2));
            assertEquals(ErrorCode.TOO_FEW_BROKERS, failure.reason());
            assertTrue(failure.retriable());
            assertFalse(failure.outcomeUnknown());
        }
    }

    private static ProducerConfig.Builder lingering() {
        return ProducerConfig.builder().linger(Duration.ofSeconds(50)).batchBytes(65536);
    }

    private void check(
            List<ProducerRecord> records, List<CompletableFuture<RecordPosition>> sends, List<ErrorCode> expected) {
        final List<ProducerRecord> valid = new ArrayList<>();
        for (int i = 0; i < sends.size(); i++) {
            if (expected.get(i) == ErrorCode.NONE) {
                assertEquals(valid.size(), sends.get(i).join().offset(), "record " + i);
                valid.add(records.get(i));
            } else {
                final TidemarkException failure = assertInstanceOf(
                        TidemarkException.class,
                        assertThrows(CompletionException.class, sends.get(i)::join)
                                .getCause());
                assertEquals(expected.get(i), failure.reason(), failure.getMessage());
                assertFalse(failure.outcomeUnknown());
            }
        }
        final List<ConsumedRecord> stored = new ArrayList<>();
        try (Consumer consumer = client.consumer()) {
            consumer.assign(records.get(0).topic());
            while (stored.size() < valid.size()) {
                stored.addAll(consumer.poll(Duration.ofSeconds(1)));
            }
        }
        assertEquals(valid.size(), stored.size());
        for (int i = 0; i < valid.size(); i++) {
            final ProducerRecord record = valid.get(i);
            assertArrayEquals(record.key(), stored.get(i).key());
            assertArrayEquals(record.value(), stored.get(i).value());
            assertEquals(record.timestamp(), stored.get(i).timestamp());
            assertEquals(
                    record.headers() == null ? 0 : 2, stored.get(i).headers().size());
        }
    }
}
