package io.tidemark.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import io.tidemark.security.Right;
import io.tidemark.security.SecurityConfig;
import io.tidemark.wire.WireFormatException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Bad requests end only their own connection. {@code -Dseed} and {@code -Drounds} vary the random ones. */
class MalformedRequestTest {
    private static final int[] NUMBERS = {0, 0, 0, 1, 1, 2, -1, -2, 127, Integer.MAX_VALUE, Integer.MIN_VALUE};
    private static final String[] TEXTS = {"orders", "orders", "orders", "", "1", "__groups", "consumer", "a\nb"};
    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger(KafkaConnection.class);
    private static final Queue<String> UNEXPECTED = new ConcurrentLinkedQueue<>();

    private static KafkaFixture cluster;
    private static KafkaSocket bystander;

    @BeforeAll
    static void start(@TempDir Path root) {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (!event.getThrowableProxy().getClassName().equals(WireFormatException.class.getName())) {
                    UNEXPECTED.add(ThrowableProxyUtil.asString(event.getThrowableProxy()));
                }
            }
        };
        appender.start();
        LOGGER.addAppender(appender);
        LOGGER.setAdditive(false);
        LOGGER.setLevel(Level.DEBUG);
        // Without ADMIN, random requests cannot delete the topic or create thousands of partitions.
        SecurityConfig security = SecurityConfig.builder()
                .authorizer((principal, right, type, name) -> right != Right.ADMIN)
                .build();
        cluster = KafkaFixture.start(root, 1, config -> config.security(security));
        cluster.client().admin().createTopic("orders", 2, 1);
        bystander = cluster.connect(1);
    }

    @AfterAll
    static void stop() {
        LOGGER.detachAndStopAllAppenders();
        LOGGER.setAdditive(true);
        LOGGER.setLevel(null);
        bystander.close();
        cluster.close();
    }

    @AfterEach
    void checkOthersAreServed() {
        assertEquals(
                1,
                bystander
                        .call(MetadataApiTest.request(), 12, MetadataResponseData.class)
                        .controllerId());
        assertEquals(Optional.empty(), cluster.broker(1).state().cause());
        assertEquals(Set.of(), Set.copyOf(UNEXPECTED));
    }

    private static void assertCloses(byte[] request) {
        try (KafkaSocket socket = cluster.connect(1)) {
            socket.writeFrame(request);
            assertTrue(socket.isClosedByBroker());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, -1, Integer.MIN_VALUE, Integer.MAX_VALUE, (256 << 20) + 1})
    void shouldRejectAnInvalidSize(int size) {
        try (KafkaSocket socket = cluster.connect(1)) {
            socket.write(ByteBuffer.allocate(Integer.BYTES).putInt(size).array());
            assertTrue(socket.isClosedByBroker());
        }
    }

    // Only a Produce request may be this large. The broker decides when it has the first part, which is 4 KiB.
    @Test
    void shouldRejectALargeRequestAfterItsFirstPart() {
        ByteBuffer start = ByteBuffer.allocate(8 << 10).putInt((16 << 20) + 1);
        start.put(KafkaSocket.encode(MetadataApiTest.request("orders"), 12, 0));
        try (KafkaSocket socket = cluster.connect(1)) {
            socket.write(start.array());
            assertTrue(socket.isClosedByBroker());
        }
    }

    @Test
    void shouldRejectEveryTruncation() {
        byte[] request = KafkaSocket.encode(MetadataApiTest.request("orders"), 12, 0);
        for (int length = 1; length < request.length; length++) {
            assertCloses(Arrays.copyOf(request, length));
        }
    }

    @Test
    void shouldRejectHugeArrays() {
        byte[] request = KafkaSocket.encode(MetadataApiTest.request(), 1, 0);
        assertCloses(ByteBuffer.wrap(request)
                .putInt(request.length - Integer.BYTES, Integer.MAX_VALUE)
                .array());
        assertCloses(KafkaSocket.encode(
                new MetadataRequestData().setTopics(Collections.nCopies(600_000, new MetadataRequestTopic())), 9, 0));
    }

    @Test
    void shouldRejectWhatIsNotAdvertised() {
        assertCloses(KafkaSocket.encode(new EndTxnRequestData(), 5, 0));
        assertCloses(KafkaSocket.encode(new MetadataRequestData(), 13, 0));
    }

    @Test
    @Tag("slow")
    void shouldSurviveRandomRequestsOfEveryVersion() {
        long seed = Long.getLong("seed", 1);
        System.out.println("MalformedRequestTest: seed=" + seed);
        Random random = new Random(seed);
        for (ApiVersion range : bystander
                .call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class)
                .apiKeys()) {
            ApiMessageType type = ApiMessageType.fromApiKey(range.apiKey());
            for (short version = type.lowestSupportedVersion(); version <= range.maxVersion(); version++) {
                for (int round = Integer.getInteger("rounds", 8); round > 0; round--) {
                    byte[] request = randomRequest(type, version, random);
                    for (int changes = random.nextInt(5) - 1; changes > 0; changes--) {
                        request[random.nextInt(Integer.BYTES, request.length)] = (byte) random.nextInt();
                    }
                    try (KafkaSocket socket = cluster.connect(1)) {
                        socket.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class);
                        // A valid request may wait for a long time, so its reply is not awaited.
                        socket.writeFrame(request);
                        checkOthersAreServed();
                    }
                }
            }
        }
    }

    private static byte[] randomRequest(ApiMessageType type, short version, Random random) {
        ByteBuffer bytes = ByteBuffer.allocate(16 * 1024);
        new RequestHeaderData()
                .setRequestApiKey(type.apiKey())
                .setRequestApiVersion(version)
                .setClientId(null)
                .write(
                        new ByteBufferAccessor(bytes),
                        new ObjectSerializationCache(),
                        type.requestHeaderVersion(version));
        Schema schema = type.requestSchemas()[version];
        schema.write(bytes, randomValue(schema, random));
        return Arrays.copyOf(bytes.array(), bytes.position());
    }

    private static Object randomValue(Type type, Random random) {
        if (type instanceof TaggedFields) {
            return new TreeMap<>();
        } else if (type.isNullable() && random.nextBoolean()) {
            return null;
        } else if (type instanceof Schema schema) {
            Struct struct = new Struct(schema);
            for (BoundField field : schema.fields()) {
                struct.set(field, randomValue(field.def.type, random));
            }
            return struct;
        } else if (type.isArray()) {
            Object[] elements = new Object[random.nextInt(4)];
            Arrays.setAll(elements, i -> randomValue(type.arrayElementType().orElseThrow(), random));
            return elements;
        }
        int number = NUMBERS[random.nextInt(NUMBERS.length)];
        return switch (type.toString().replaceAll(".*_", "")) {
            case "BOOLEAN" -> random.nextBoolean();
            case "INT8" -> (byte) number;
            case "INT16" -> (short) number;
            case "INT32" -> number;
            case "INT64" -> (long) number << (random.nextBoolean() ? 0 : 32);
            case "UUID" -> new Uuid(0, number);
            case "STRING" -> TEXTS[random.nextInt(TEXTS.length)];
            case "BYTES" -> ByteBuffer.allocate(random.nextInt(12));
            case "RECORDS" -> MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(number & 1, new byte[3]));
            default -> throw new AssertionError("unknown type: " + type);
        };
    }
}
