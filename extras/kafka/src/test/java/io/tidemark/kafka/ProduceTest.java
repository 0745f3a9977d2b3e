package io.tidemark.kafka;

import static io.tidemark.kafka.RecordRequests.assertError;
import static io.tidemark.kafka.RecordRequests.batch;
import static io.tidemark.kafka.RecordRequests.consumer;
import static io.tidemark.kafka.RecordRequests.createTopic;
import static io.tidemark.kafka.RecordRequests.edited;
import static io.tidemark.kafka.RecordRequests.fetch;
import static io.tidemark.kafka.RecordRequests.idempotent;
import static io.tidemark.kafka.RecordRequests.listOffset;
import static io.tidemark.kafka.RecordRequests.partitions;
import static io.tidemark.kafka.RecordRequests.poll;
import static io.tidemark.kafka.RecordRequests.produce;
import static io.tidemark.kafka.RecordRequests.producer;
import static io.tidemark.kafka.RecordRequests.send;
import static io.tidemark.kafka.RecordRequests.values;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.NewTopic;
import io.tidemark.kafka.message.Api;
import io.tidemark.log.TimestampType;
import io.tidemark.partition.ProducerTable;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

class ProduceTest {
    private static KafkaFixture cluster;
    private KafkaSocket socket;
    private String topic;

    @BeforeAll
    static void start(@TempDir Path root) {
        cluster = KafkaFixture.start(
                root, 2, config -> config.batchBytesMax(64 << 10).autoCreateTopics(false));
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

    private void create(int partitions) {
        createTopic(cluster, NewTopic.builder(topic).assignment(Collections.nCopies(partitions, List.of(1, 2))));
    }

    @Test
    void kafkaAndNativeClientsReadEachOthersRecords() throws Exception {
        create(1);
        long time = System.currentTimeMillis() - 1000;
        List<String> keys = List.of("none", "gzip", "snappy", "lz4", "zstd", "native");
        for (String codec : keys.subList(0, 5)) {
            try (var producer = producer(cluster, "compression.type", codec)) {
                var record = new ProducerRecord<>(topic, 0, time, codec, "value");
                record.headers().add("a", codec.getBytes(UTF_8)).add("a", null);
                assertEquals(time, producer.send(record).get().timestamp());
            }
        }
        byte[] key = "native".getBytes(UTF_8);
        try (var producer = cluster.client().producer()) {
            producer.send(new io.tidemark.client.ProducerRecord(topic, key, "value".getBytes(UTF_8))
                            .withTimestamp(time)
                            .withHeader("a", key)
                            .withHeader("a", null))
                    .join();
        }
        List<String> expected = keys.stream()
                .map(each -> each + " value " + time + " [a=" + each + ", a=null]")
                .toList();

        try (var consumer = consumer(cluster, topic, 1, "isolation.level", "read_committed")) {
            assertEquals(
                    expected,
                    poll(consumer, 6).stream().map(ProduceTest::describe).toList());
        }
        try (var consumer = cluster.client().consumer()) {
            consumer.assign(topic, 0);
            consumer.seek(topic, 0, 0);
            List<ConsumedRecord> read = new ArrayList<>();
            KafkaFixture.await(
                    "all records", () -> read.addAll(consumer.poll(Duration.ofMillis(100))) && read.size() >= 6);
            assertEquals(expected, read.stream().map(ProduceTest::describe).toList());
        }
    }

    private static String describe(ConsumerRecord<String, String> record) {
        return record.key() + " " + record.value() + " " + record.timestamp() + " "
                + Arrays.stream(record.headers().toArray())
                        .map(header -> header.key() + "=" + text(header.value()))
                        .toList();
    }

    private static String describe(ConsumedRecord record) {
        return text(record.key()) + " " + text(record.value()) + " " + record.timestamp() + " "
                + record.headers().stream()
                        .map(header -> header.key() + "=" + text(header.value()))
                        .toList();
    }

    private static String text(byte[] bytes) {
        return bytes == null ? null : new String(bytes, UTF_8);
    }

    @Test
    @Tag("slow")
    void everyAcksSettingKeepsTheOrderAcrossLanes() {
        create(4);
        int sent = 0;
        try (var consumer = consumer(cluster, topic, 4)) {
            for (String acks : List.of("all", "1", "0")) {
                try (var producer = producer(cluster, "acks", acks, "batch.size", 200, "linger.ms", 0)) {
                    for (int i = 0; i < 4000; i++, sent++) {
                        var unused = producer.send(new ProducerRecord<>(topic, sent % 4, null, "" + sent));
                    }
                }
                poll(consumer, 4000)
                        .forEach(record ->
                                assertEquals("" + (record.offset() * 4 + record.partition()), record.value()));
            }
        }
    }

    @Test
    void pipelinedRetriesAreStoredOnce() {
        create(2);
        int[] sequences = {0, 1, 2, 0, 1, 2, 3};
        for (int i = 0; i < sequences.length; i++) {
            MemoryRecords batch = idempotent(0, sequences[i], "v" + sequences[i]);
            socket.send(produce(topic, batch, batch), 3 + i);
        }
        for (int sequence : sequences) {
            for (var partition : partitions(socket.receive(ProduceResponseData.class))) {
                assertError(Errors.NONE, partition.errorCode());
                assertEquals(sequence, partition.baseOffset());
            }
        }
        assertEquals(List.of("v0", "v1", "v2", "v3"), values(send(socket, fetch(topic, 0))));
    }

    @Test
    void sequenceErrorsNeverLookLikeSuccess() {
        create(1);
        expect(Errors.NOT_ENOUGH_REPLICAS, idempotent(0, 1, "x"));
        for (int sequence = 0; sequence < 7; sequence++) {
            expect(Errors.NONE, idempotent(0, sequence, "x"));
        }
        expect(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, idempotent(0, 0, "x"));
        expect(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, idempotent(0, 8, "x"));
        expect(Errors.NONE, idempotent(1, 0, "x"));
        expect(Errors.INVALID_PRODUCER_EPOCH, idempotent(0, 7, "x"));
        assertEquals(8, listOffset(socket, topic, -1, 6).offset());
    }

    @Test
    void aForgottenProducerContinuesAtItsOldestBatch() {
        create(1);
        // The batch with the sequence 40 is still in flight to the previous leader.
        expect(Errors.NOT_ENOUGH_REPLICAS, idempotent(0, 41, "b"));
        expect(Errors.NOT_ENOUGH_REPLICAS, idempotent(0, 42, "c"));
        // A rejection of the oldest batch holds back those behind it.
        MemoryRecords corrupt = idempotent(0, 40, "a");
        corrupt.buffer().putInt(17, 0);
        expect(Errors.CORRUPT_MESSAGE, corrupt);
        expect(Errors.NOT_ENOUGH_REPLICAS, idempotent(0, 41, "b"));
        for (int round = 0; round < 2; round++) {
            expect(Errors.NONE, idempotent(0, 40, "a"));
            expect(Errors.NONE, idempotent(0, 41, "b"));
            expect(Errors.NONE, idempotent(0, 42, "c"));
        }
        assertEquals(List.of("a", "b", "c"), values(send(socket, fetch(topic, 0))));
    }

    @Test
    void aForgottenKafkaJsProducerGetsNoErrorForAPartOfItsRequest() {
        create(2);
        var request = produce(topic, idempotent(0, 0, "new"), idempotent(0, 9, "forgotten"));
        for (var partition : partitions(socket.call(request, 7, ProduceResponseData.class))) {
            assertError(Errors.NONE, partition.errorCode());
        }
    }

    @Test
    @Tag("slow")
    void anEvictedProducerContinuesOnlyWithABatchThatCannotBeStoredAlready() {
        create(1);
        long time = System.currentTimeMillis() - 1000;
        for (int id = 0; id <= ProducerTable.PRODUCERS_MAX; id++) {
            socket.sendOneWay(produce(topic, stamped(id, 0, time)).setAcks((short) 0), 9);
        }
        expect(Errors.NOT_ENOUGH_REPLICAS, stamped(1, 1, time + 1));
        expect(Errors.NONE, stamped(1, 1, time + 1));
        for (int sequence : new int[] {1, 1, 0}) {
            var unknown = send(socket, produce(topic, stamped(2, sequence, time)));
            assertError(Errors.UNKNOWN_PRODUCER_ID, unknown.errorCode());
            assertEquals(0, unknown.logStartOffset());
        }
        expect(Errors.UNKNOWN_PRODUCER_ID, stamped(2, 1, time + 1));
    }

    private static MemoryRecords stamped(long producerId, int sequence, long time) {
        return MemoryRecords.withIdempotentRecords(
                Compression.NONE, producerId, (short) 0, sequence, new SimpleRecord(time, new byte[1]));
    }

    private void expect(Errors error, MemoryRecords batch) {
        assertError(error, send(socket, produce(topic, batch)).errorCode());
    }

    @Test
    void aProducerContinuesInARecreatedTopic() throws Exception {
        create(1);
        try (var producer = producer(cluster)) {
            producer.send(new ProducerRecord<>(topic, "old")).get();
            cluster.client().admin().deleteTopic(topic);
            create(1);
            assertEquals(
                    0, producer.send(new ProducerRecord<>(topic, "new")).get().offset());
        }
        assertEquals(List.of("new"), values(send(socket, fetch(topic, 0))));
    }

    @Test
    void acceptsTheHeadersOfKafkaJsAndSarama() {
        create(1);
        expect(
                Errors.NONE,
                edited(batch("kafkajs"), bytes -> bytes.putShort(51, (short) 0).putInt(53, 0)));
        long time = System.currentTimeMillis() + 60_000;
        for (Compression codec : List.of(Compression.NONE, Compression.gzip().build())) {
            for (long stated : new long[] {-1, time - 5}) {
                time++;
                var batch = MemoryRecords.withRecords(
                        codec, new SimpleRecord(time, new byte[1]), new SimpleRecord(time - 5, new byte[1]));
                expect(Errors.NONE, edited(batch, bytes -> bytes.putLong(35, stated)));
                assertEquals(time, listOffset(socket, topic, time, 6).timestamp());
            }
        }
        assertEquals(9, values(send(socket, fetch(topic, 0))).size());
    }

    @Test
    void storesNothingOfAnInvalidBatch() {
        create(2);
        SimpleRecord[] records = RecordRequests.records("x");
        MemoryRecords corrupt = batch("x");
        corrupt.buffer().putLong(35, -1);
        expect(Errors.CORRUPT_MESSAGE, corrupt);
        expect(Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT, MemoryRecords.withRecords((byte) 0, Compression.NONE, records));
        expect(Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT, MemoryRecords.withRecords((byte) 1, Compression.NONE, records));
        expect(
                Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
                MemoryRecords.withTransactionalRecords(Compression.NONE, 1, (short) 0, 0, records));
        // A control batch, a claimed append time, then records that are not in the stated codec.
        for (short attributes : new short[] {0x20, 8, 1, 2, 3, 4, 5}) {
            expect(Errors.INVALID_RECORD, edited(batch("x"), bytes -> bytes.putShort(21, attributes)));
        }
        expect(Errors.INVALID_RECORD, edited(batch("x"), bytes -> bytes.put(61, (byte) 100)));
        expect(Errors.INVALID_RECORD, null);
        expect(Errors.INVALID_RECORD, MemoryRecords.EMPTY);
        expect(
                Errors.INVALID_RECORD,
                MemoryRecords.readableRecords(ByteBuffer.allocate(200)
                        .put(batch("x").buffer())
                        .put(batch("y").buffer())
                        .flip()));
        assertError(
                Errors.INVALID_REQUIRED_ACKS,
                send(socket, produce(topic, batch("x")).setAcks((short) 256)).errorCode());

        var mixed = socket.call(
                produce(topic, batch("x".repeat(70_000)), batch("x"), batch("x")), 9, ProduceResponseData.class);
        assertEquals(
                List.of(Errors.MESSAGE_TOO_LARGE, Errors.NONE, Errors.UNKNOWN_TOPIC_OR_PARTITION),
                partitions(mixed).stream()
                        .map(partition -> Errors.forCode(partition.errorCode()))
                        .toList());
        assertEquals(0, send(socket, produce(topic, batch("valid"))).baseOffset());
    }

    @Test
    void theJavaProducerSplitsABatchThatIsTooLarge() throws Exception {
        create(1);
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        try (var producer = producer(cluster, "batch.size", 100_000, "linger.ms", 60_000)) {
            for (int i = 0; i < 9; i++) {
                sent.add(producer.send(new ProducerRecord<>(topic, "x".repeat(10_000))));
            }
        }
        for (int i = 0; i < sent.size(); i++) {
            assertEquals(i, sent.get(i).get().offset());
        }
    }

    @Test
    void anErrorWithAcksZeroClosesTheConnection() {
        create(1);
        socket.sendOneWay(produce("missing", batch("x")).setAcks((short) 0), 9);
        assertTrue(socket.isClosedByBroker());
        try (KafkaSocket other = cluster.connect(1)) {
            other.sendOneWay(produce(topic, idempotent(0, 5, "x")).setAcks((short) 0), 9);
            assertTrue(other.isClosedByBroker());
        }
    }

    @Test
    void aBrokerWithoutAReplicaIsNotTheLeader() {
        createTopic(cluster, NewTopic.builder(topic).assignment(List.of(List.of(2))));
        KafkaFixture.await(
                "the topic",
                () -> send(socket, fetch(topic, 0)).errorCode() != Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        expect(Errors.NOT_LEADER_OR_FOLLOWER, batch("x"));
    }

    @Test
    void everyIdempotentProducerGetsItsOwnId() {
        Set<Long> ids = new HashSet<>();
        for (int version = 0; version <= 4; version++) {
            var request = new InitProducerIdRequestData().setTransactionalId(null);
            long id = socket.call(request, version, InitProducerIdResponseData.class)
                    .producerId();
            assertTrue(id >= 0 && ids.add(id));
        }
    }

    @Test
    void reportsTheAppendTimeEvenForARetry(@TempDir Path root) {
        try (var stamping = KafkaFixture.start(
                        root, 2, config -> config.timestamps(times -> times.withType(TimestampType.APPEND_TIME)));
                var leader = stamping.connect(1)) {
            createTopic(stamping, NewTopic.builder(topic).assignment(List.of(List.of(1, 2))));
            var request = produce(
                    topic,
                    edited(idempotent(0, 0, "x"), bytes -> bytes.putLong(27, 5).putLong(35, 5)));
            long time = send(leader, request).logAppendTimeMs();
            assertTrue(time > 5);
            assertEquals(time, send(leader, request).logAppendTimeMs());
            assertEquals(time, listOffset(leader, topic, 0, 6).timestamp());
        }
    }

    @Test
    void everyVersionWithTopicNamesIsServedWithoutNegotiation() {
        create(1);
        for (int version = 3; version <= 12; version++) {
            var reply = socket.call(produce(topic, batch("v" + version)), version, ProduceResponseData.class);
            assertEquals(version - 3, partitions(reply).get(0).baseOffset());
        }
    }

    // Where version 12 is advertised, franz-go 1.19.1 no longer adds its partitions to a transaction.
    @Test
    void theVersionOfTheSecondTransactionProtocolIsNotAdvertised() {
        var apis = socket.call(new ApiVersionsRequestData(), 4, ApiVersionsResponseData.class)
                .apiKeys();
        assertEquals(11, apis.find(Api.PRODUCE.key()).maxVersion());
    }
}
