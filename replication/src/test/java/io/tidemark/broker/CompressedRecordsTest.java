package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Compression;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordHeaders;
import io.tidemark.log.TimestampType;
import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.ErrorCode;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Headers and compressed batches, from a producer through real brokers to a consumer. */
class CompressedRecordsTest {
    private static final int RECORDS = 300;

    @TempDir
    Path root;

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static RecordBatch firstBatch(Path directory) throws IOException {
        byte[] stored = Files.readAllBytes(directory.resolve("orders-0").resolve("00000000000000000000.log"));
        return new RecordBatch().wrap(Buffers.wrap(stored), 0, stored.length);
    }

    private static List<ConsumedRecord> read(Client client, int count) {
        List<ConsumedRecord> records = new ArrayList<>();
        try (var consumer = client.consumer()) {
            consumer.assign("orders", 0);
            while (records.size() < count) {
                List<ConsumedRecord> more = consumer.poll(DEADLINE);
                assertTrue(!more.isEmpty(), "read=" + records.size());
                records.addAll(more);
            }
        }
        return records;
    }

    // R=2: records with headers, keys and none arrive as they were sent; leader and follower store the batches
    // compressed, as the producer made them.
    @ParameterizedTest
    @EnumSource(Compression.class)
    @Tag("slow")
    void shouldCarryHeadersThroughEveryCodec(Compression compression) throws IOException {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(2);
            try (Client client = Client.connect(cluster.addresses())) {
                client.admin().createTopic("orders", 1, 2);
                cluster.awaitSettled("orders");
                try (Producer producer = client.producer(
                        ProducerConfig.builder().compression(compression).build())) {
                    RecordHeaders headers = new RecordHeaders();
                    for (int i = 0; i < RECORDS; i++) {
                        headers.clear().add("number", bytes("h" + i)).add("none", null);
                        byte[] value = bytes("v".repeat(200) + i);
                        producer.send("orders", 0, bytes("k" + i), value, headers, (position, failure) -> {});
                    }
                    producer.send("orders", 0, null, null).join();
                }
                List<ConsumedRecord> records = read(client, RECORDS + 1);
                for (int i = 0; i < RECORDS; i++) {
                    ConsumedRecord each = records.get(i);
                    assertEquals(i, each.offset());
                    assertArrayEquals(bytes("k" + i), each.key());
                    assertArrayEquals(bytes("v".repeat(200) + i), each.value());
                    assertEquals(2, each.headers().size());
                    assertEquals("number", each.headers().get(0).key());
                    assertArrayEquals(bytes("h" + i), each.headers().get(0).value());
                    assertEquals("none", each.headers().get(1).key());
                    assertNull(each.headers().get(1).value());
                }
                assertEquals(List.of(), records.get(RECORDS).headers());
            }
            cluster.close(1);
            cluster.close(2);
            assertEquals(compression, firstBatch(cluster.directory(1)).compression());
            assertEquals(compression, firstBatch(cluster.directory(2)).compression());
        }
    }

    // The producer's timestamp is kept unless the broker is configured for append time.
    @Test
    void shouldStampRecordsWithTheLeadersTimeWhenAsked() throws IOException {
        for (TimestampType type : TimestampType.values()) {
            try (Cluster cluster = new Cluster(root.resolve(type.name()))) {
                if (type == TimestampType.APPEND_TIME) {
                    cluster.timestamps(config -> config.withType(type));
                }
                cluster.start(1);
                long beganMs = System.currentTimeMillis();
                try (Client client = Client.connect(cluster.addresses())) {
                    client.admin().createTopic("orders", 1, 1);
                    try (Producer producer = client.producer()) {
                        producer.send("orders", 0, null, bytes("v")).join();
                    }
                    assertTrue(read(client, 1).get(0).timestamp() >= beganMs);
                }
                cluster.close(1);
                assertEquals(type, firstBatch(cluster.directory(1)).timestampType());
            }
        }
    }

    private static MutableDirectBuffer built(Compression compression, byte[] value) {
        BatchBuilder builder = new BatchBuilder(value.length + 200).compression(compression);
        builder.append(1, null, value);
        byte[] copy = new byte[builder.build(-1, (short) -1, -1)];
        builder.buffer().getBytes(0, copy);
        return Buffers.wrap(copy);
    }

    /** Recomputes the checksum after the batch was modified. */
    private static MutableDirectBuffer summed(MutableDirectBuffer batch) {
        java.util.zip.CRC32C checksum = new java.util.zip.CRC32C();
        checksum.update(batch.byteArray(), 21, batch.capacity() - 21);
        batch.putInt(17, (int) checksum.getValue(), java.nio.ByteOrder.BIG_ENDIAN);
        return batch;
    }

    // Batches that cannot be decompressed or expand beyond the limit are rejected with a reason. Nothing is stored, and
    // the broker keeps serving.
    @Test
    @Tag("slow")
    void shouldRejectHostileCompressedBatches() {
        try (Cluster cluster = new Cluster(root)) {
            Broker broker = cluster.start(1);
            try (Client client = Client.connect(cluster.addresses())) {
                client.admin().createTopic("orders", 1, 1);
            }
            // The log opens after the topic is created, and the raw client does not retry.
            Cluster.await("the leadership", () -> !broker.leaderships().isEmpty());
            UUID topicId = cluster.states("orders").keySet().iterator().next().topicId();
            try (RawClient raw = new RawClient(broker.address())) {
                for (Compression codec :
                        List.of(Compression.GZIP, Compression.SNAPPY, Compression.LZ4, Compression.ZSTD)) {
                    MutableDirectBuffer garbage = built(codec, new byte[1000]);
                    garbage.setMemory(61, garbage.capacity() - 61, (byte) 0x7f);
                    RawClient.Produced rejected = raw.produce(topicId, 0, 1, summed(garbage));
                    assertEquals(ErrorCode.INVALID_REQUEST, rejected.code(), codec + ": " + rejected.message());
                    assertTrue(rejected.message().contains("decompress"), codec + ": " + rejected.message());
                }
                MutableDirectBuffer bomb = built(Compression.ZSTD, new byte[Compression.DECOMPRESSED_BYTES_MAX + 1]);
                assertTrue(bomb.capacity() < 1 << 20, "bytes=" + bomb.capacity());
                RawClient.Produced rejected = raw.produce(topicId, 0, 1, bomb);
                assertEquals(ErrorCode.INVALID_REQUEST, rejected.code(), rejected.message());
                assertTrue(rejected.message().contains("67108864"), rejected.message());
            }
            try (Client client = Client.connect(cluster.addresses())) {
                try (Producer producer = client.producer()) {
                    assertEquals(
                            0,
                            producer.send("orders", 0, null, bytes("good"))
                                    .join()
                                    .offset());
                }
                assertArrayEquals(bytes("good"), read(client, 1).get(0).value());
            }
        }
    }

    // Without the codec library, broker, consumer and producer each name the artifact. The broker stores nothing, and
    // the consumer stops at the first unreadable batch.
    @Test
    @Tag("slow")
    @Tag("long")
    void shouldNameTheArtifactThatIsMissing() throws Exception {
        String classPath = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !entry.contains("zstd"))
                .collect(Collectors.joining(File.pathSeparator));
        Process process = Processes.java(
                        List.of("-cp", classPath),
                        WithoutCodecsMain.class.getName(),
                        root.resolve("other").toString())
                .redirectErrorStream(true)
                .start();
        try (Cluster cluster = new Cluster(root);
                BufferedReader output = process.inputReader();
                BufferedWriter input = process.outputWriter()) {
            cluster.start(1);
            ProducerConfig zstd =
                    ProducerConfig.builder().compression(Compression.ZSTD).build();
            try (Client client = Client.connect(cluster.addresses())) {
                client.admin().createTopic("orders", 1, 1);
                try (Producer producer = client.producer()) {
                    producer.send("orders", 0, null, bytes("plain")).join();
                }
                try (Producer producer = client.producer(zstd)) {
                    producer.send("orders", 0, null, bytes("z".repeat(1000))).join();
                }
            }
            String address = lineWith(output, "address ");
            try (Client client = Client.connect(address)) {
                client.admin().createTopic("orders", 1, 1);
                try (Producer producer = client.producer(zstd)) {
                    CompletionException rejected = assertThrows(
                            CompletionException.class,
                            () -> producer.send("orders", 0, null, bytes("z".repeat(1000)))
                                    .join());
                    String text = String.valueOf(rejected.getMessage());
                    assertTrue(text.contains("artifact=com.github.luben:zstd-jni"), text);
                    assertTrue(text.contains("on the broker that leads the partition"), text);
                    String logged = output.lines()
                            .filter(line -> line.contains("the broker rejects compressed batches"))
                            .findFirst()
                            .orElseThrow();
                    assertTrue(logged.contains("artifact=com.github.luben:zstd-jni"), logged);
                }
                try (Producer producer = client.producer()) {
                    assertEquals(
                            0,
                            producer.send("orders", 0, null, bytes("a")).join().offset());
                }
            }
            input.write(cluster.addresses() + "\n");
            input.flush();
            assertEquals("0", lineWith(output, "record "));
            for (int i = 0; i < 2; i++) {
                String consumer = lineWith(output, "consumer ");
                assertTrue(consumer.contains("artifact=com.github.luben:zstd-jni"), consumer);
            }
            assertEquals("1", lineWith(output, "position "));
            String producer = lineWith(output, "producer ");
            assertTrue(producer.contains("artifact=com.github.luben:zstd-jni"), producer);
            input.write("\n");
            input.flush();
            lineWith(output, "end");
        } finally {
            process.destroyForcibly();
        }
    }

    /** Returns the rest of the next line with this prefix, skipping log output. */
    private static String lineWith(BufferedReader output, String beginning) throws IOException {
        List<String> passed = new ArrayList<>();
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith(beginning)) {
                return line.substring(beginning.length());
            }
            passed.add(line);
        }
        throw new AssertionError("the process ended without a line '" + beginning + "': " + passed);
    }
}
