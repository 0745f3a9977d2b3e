package io.tidemark.kafka;

import static io.tidemark.kafka.RecordRequests.assertError;
import static io.tidemark.kafka.RecordRequests.batch;
import static io.tidemark.kafka.RecordRequests.createTopic;
import static io.tidemark.kafka.RecordRequests.deleteRecords;
import static io.tidemark.kafka.RecordRequests.fetch;
import static io.tidemark.kafka.RecordRequests.idempotent;
import static io.tidemark.kafka.RecordRequests.listOffset;
import static io.tidemark.kafka.RecordRequests.produce;
import static io.tidemark.kafka.RecordRequests.producer;
import static io.tidemark.kafka.RecordRequests.send;
import static io.tidemark.kafka.RecordRequests.values;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.AppendCondition;
import io.tidemark.client.FailedSendsException;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkException;
import io.tidemark.wire.ErrorCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** A topic's size limit, timestamp settings and record errors, for Kafka and native producers. */
class TopicRecordRulesTest {
    private static final long HOUR_MS = 3_600_000;
    private static final byte[] KEY = {1};
    private static KafkaFixture cluster;
    private final long now = System.currentTimeMillis();
    private KafkaSocket socket;
    private String topic;

    @BeforeAll
    static void start(@TempDir Path root) {
        cluster = KafkaFixture.start(
                root,
                2,
                config ->
                        config.batchBytesMax(64 << 10).timestamps(time -> time.withDifferenceMax(Duration.ofDays(1))));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void connect(TestInfo test) {
        topic = test.getTestMethod().orElseThrow().getName();
        socket = cluster.connect(1);
    }

    @AfterEach
    void disconnect() {
        socket.close();
    }

    private void create(String... settings) {
        NewTopic.Builder builder = NewTopic.builder(topic).assignment(List.of(List.of(1, 2)));
        for (int i = 0; i < settings.length; i += 2) {
            builder.setting(settings[i], settings[i + 1]);
        }
        createTopic(cluster, builder.minIsr(2));
    }

    private void alter(String setting, String value) {
        cluster.client().admin().alterTopic(topic, Map.of(setting, value));
        // A client may take its metadata from either broker.
        for (int id = 1; id <= 2; id++) {
            try (KafkaSocket asked = cluster.connect(id)) {
                var request = new DescribeConfigsRequestData()
                        .setResources(List.of(new DescribeConfigsResource()
                                .setResourceType(ConfigResource.Type.TOPIC.id())
                                .setResourceName(topic)
                                .setConfigurationKeys(List.of(setting))));
                KafkaFixture.await(
                        setting + " on broker " + id,
                        () ->
                                asked
                                        .call(request, 4, DescribeConfigsResponseData.class)
                                        .results()
                                        .get(0)
                                        .configs()
                                        .stream()
                                        .anyMatch(config -> value.equals(config.value())));
            }
        }
    }

    private PartitionProduceResponse write(MemoryRecords records) {
        return send(socket, produce(topic, records));
    }

    private static MemoryRecords timed(long... timestamps) {
        return MemoryRecords.withRecords(
                Compression.gzip().build(),
                Arrays.stream(timestamps)
                        .mapToObj(timestamp -> new SimpleRecord(timestamp, KEY, KEY))
                        .toArray(SimpleRecord[]::new));
    }

    private static List<Integer> indexes(PartitionProduceResponse reply) {
        return reply.recordErrors().stream()
                .map(BatchIndexAndErrorMessage::batchIndex)
                .toList();
    }

    private static void assertFails(ErrorCode reason, String text, CompletableFuture<?> send) {
        TidemarkException failure = assertInstanceOf(
                TidemarkException.class,
                assertThrows(CompletionException.class, send::join).getCause());
        assertEquals(reason, failure.reason());
        assertTrue(failure.getMessage().contains(text), failure.getMessage());
    }

    private void assertLargest(long offset, long timestamp) {
        var found = listOffset(socket, topic, -3, 7);
        assertError(Errors.NONE, found.errorCode());
        assertEquals(List.of(offset, timestamp), List.of(found.offset(), found.timestamp()));
    }

    @Test
    void listsTheLargestTimestampAndTheOtherSpecialOffsets() {
        create();
        assertLargest(-1, -1);
        write(timed(now, now + 9, now + 5, now + 9, now + 7));
        write(timed(now + 7, now + 1));
        assertLargest(1, now + 9);
        deleteRecords(socket, topic, 4, 2);
        assertLargest(4, now + 7);

        assertEquals(4, listOffset(socket, topic, -4, 8).offset());
        for (long remote = -5; remote >= -6; remote--) {
            assertError(Errors.NONE, listOffset(socket, topic, remote, 11).errorCode());
            assertEquals(-1, listOffset(socket, topic, remote, 11).offset());
        }
        for (long unknown : new long[] {-6, -7, Long.MIN_VALUE}) {
            assertError(
                    Errors.UNSUPPORTED_VERSION,
                    listOffset(socket, topic, unknown, 10).errorCode());
        }
    }

    @Test
    void namesTheRecordsWithoutKeys() {
        create("cleanup.policy", "compact");
        SimpleRecord keyed = new SimpleRecord(now, KEY, KEY);
        SimpleRecord keyless = new SimpleRecord(now, KEY);
        for (Compression codec : List.of(Compression.NONE, Compression.gzip().build())) {
            var reply = write(MemoryRecords.withRecords(codec, keyed, keyless, keyed, keyless));
            assertError(Errors.INVALID_RECORD, reply.errorCode());
            assertEquals(List.of(1, 3), indexes(reply));
            assertTrue(reply.recordErrors().get(1).batchIndexErrorMessage().contains("requires keys"));
        }
        var many = write(batch(Collections.nCopies(3000, "").toArray(String[]::new)));
        assertEquals(1024, many.recordErrors().size());
        assertTrue(many.errorMessage().contains("invalidRecords=3000"), many.errorMessage());
        assertEquals(0, write(timed(now)).baseOffset());
    }

    @Test
    void rejectsTimestampsOutsideTheLimitsOfTheTopic() {
        create(
                "message.timestamp.difference.max.ms", Long.toString(HOUR_MS),
                "message.timestamp.before.max.ms", Long.toString(72 * HOUR_MS));
        var reply = write(timed(now, now - 73 * HOUR_MS, -1, now + 2 * HOUR_MS, now - 2 * HOUR_MS));
        assertError(Errors.INVALID_TIMESTAMP, reply.errorCode());
        assertEquals(List.of(1, 3), indexes(reply));

        // The broker's limit of one day would replace this timestamp.
        assertEquals(0, write(timed(now - 48 * HOUR_MS)).baseOffset());
        assertLargest(0, now - 48 * HOUR_MS);
        try (var producer = cluster.client().producer()) {
            ProducerRecord late = new ProducerRecord(topic, KEY, KEY).withTimestamp(Long.MAX_VALUE);
            assertFails(ErrorCode.INVALID_TIMESTAMP, "message.timestamp.after.max.ms=3600000", producer.send(late));
            assertFails(
                    ErrorCode.INVALID_TIMESTAMP,
                    "firstIndex=0",
                    producer.appendIf(topic, 0, AppendCondition.atOffset(1), List.of(late)));
            assertEquals(1, producer.send(topic, KEY, KEY).join().offset());
        }

        alter("message.timestamp.type", "LogAppendTime");
        KafkaFixture.await("the append time", () -> write(timed(0)).logAppendTimeMs() >= now);
    }

    @Test
    void reportsAReplacedTimestampAgainForADuplicate() {
        create();
        MemoryRecords old =
                MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) 0, 0, new SimpleRecord(5, KEY));
        long time = write(old).logAppendTimeMs();
        assertTrue(time >= now);
        assertEquals(time, write(old).logAppendTimeMs());
    }

    @Test
    void keepsTheAppendTimeForDuplicatesAndOnTheNextLeader() {
        create("message.timestamp.type", "LogAppendTime");
        MemoryRecords records = idempotent(0, 0, "a", "b");
        long time = write(records).logAppendTimeMs();
        assertTrue(time >= now);
        KafkaFixture.await("a later time", () -> System.currentTimeMillis() > time);
        assertEquals(time, write(records).logAppendTimeMs());

        cluster.client().admin().reassign(List.of(new PartitionMove(topic, 0, List.of(2, 1))));
        socket.close();
        socket = cluster.connect(2);
        KafkaFixture.await("the next leader", () -> {
            cluster.client().admin().electPreferred(List.of(topic));
            return listOffset(socket, topic, -1, 7).errorCode() == 0;
        });
        assertEquals(time, write(records).logAppendTimeMs());
        assertEquals(List.of("a", "b"), values(send(socket, fetch(topic, 0))));
        assertLargest(0, time);

        alter("message.timestamp.type", "CreateTime");
        KafkaFixture.await("the create time", () -> {
            var reply = write(timed(now));
            return reply.errorCode() == 0 && reply.logAppendTimeMs() == -1;
        });
    }

    @Test
    void acceptsBatchesAboveTheLimitOfTheBroker() {
        create("segment.bytes", "65536");
        String large = "x".repeat(2 << 20);
        try (var producer = cluster.client().producer()) {
            byte[] value = new byte[large.length()];
            assertFails(ErrorCode.BATCH_TOO_LARGE, "batch.bytes.max=65536", producer.send(topic, null, value));
            alter("max.message.bytes", Integer.toString(Integer.MAX_VALUE));
            KafkaFixture.await("the higher limit", () -> write(batch(large)).errorCode() == 0);
            assertEquals(1, producer.send(topic, null, value).join().offset());
            var conditional = List.of(new ProducerRecord(topic, null, value));
            producer.appendIf(topic, 0, AppendCondition.atOffset(2), conditional)
                    .join();
        }

        alter("max.message.bytes", "100");
        KafkaFixture.await(
                "the lower limit", () -> write(batch("x".repeat(100))).errorCode() == Errors.MESSAGE_TOO_LARGE.code());
        assertEquals(List.of(large), values(send(socket, fetch(topic, 0))));
    }

    // The limit is set at creation, because a client learns of a later change only with its next metadata.
    @Test
    void fillsNativeBatchesUpToAKnownLimit() {
        create("max.message.bytes", "1000");
        byte[] value = new byte[100];
        var lingering = ProducerConfig.builder().linger(KafkaFixture.WAIT).build();
        try (var producer = cluster.client().producer(lingering)) {
            var first = producer.send(topic, null, value);
            producer.flush();
            assertEquals(0, first.join().offset());
            IntStream.range(0, 50).forEach(i -> producer.send(topic, null, value, (position, failure) -> {}));
        }
        var stored = (MemoryRecords) send(socket, fetch(topic, 1)).records();
        stored.batches().forEach(each -> assertTrue(each.sizeInBytes() <= 1000));
        assertEquals(51, listOffset(socket, topic, -1, 7).offset());
    }

    @Test
    void storesSmallRecordsUnderASmallLimit() throws Exception {
        create();
        byte[] value = new byte[100];
        var lingering = ProducerConfig.builder().linger(KafkaFixture.WAIT).build();
        try (var producer = cluster.client().producer(lingering)) {
            // This batch is filled before the producer can know the limit.
            var sends = IntStream.range(0, 50)
                    .mapToObj(i -> producer.send(topic, null, value))
                    .toList();
            alter("max.message.bytes", "1000");
            KafkaFixture.await(
                    "the limit",
                    () -> write(batch("x".repeat(70_000))).errorMessage().contains("max.message.bytes=1000"));
            producer.flush();
            assertEquals(49, sends.get(49).join().offset());

            var large = producer.send(topic, null, new byte[1000]);
            assertThrows(FailedSendsException.class, producer::flush);
            assertFails(ErrorCode.BATCH_TOO_LARGE, "max.message.bytes=1000", large);
            var atomic = Collections.nCopies(10, new ProducerRecord(topic, null, value));
            assertFails(
                    ErrorCode.BATCH_TOO_LARGE,
                    "max.message.bytes=1000",
                    producer.appendIf(topic, 0, AppendCondition.atOffset(50), atomic));

            IntStream.range(0, 50).forEach(i -> producer.send(topic, null, value, (position, failure) -> {}));
        }
        assertEquals(100, listOffset(socket, topic, -1, 7).offset());

        // The Java producer splits a rejected batch.
        try (var producer = producer(cluster, "linger.ms", 10_000, "batch.size", 4000)) {
            var record = new org.apache.kafka.clients.producer.ProducerRecord<String, String>(topic, "x".repeat(100));
            var sends =
                    IntStream.range(0, 12).mapToObj(i -> producer.send(record)).toList();
            producer.flush();
            assertEquals(111, sends.get(11).get().offset());
        }
    }
}
