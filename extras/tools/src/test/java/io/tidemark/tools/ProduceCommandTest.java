package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.log.RecordHeaders;
import io.tidemark.testing.TestDeadline;
import io.tidemark.testing.TestSeed;
import io.tidemark.tools.system.Terminal;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.SequenceInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** What {@code produce} stores for its input. Latin-1 strings stand for bytes. */
@Tag("slow")
final class ProduceCommandTest {
    private static final String MARK = "\u00EF\u00BB\u00BF";

    @TempDir
    static Path directory;

    private static Broker broker;
    private static Client client;
    private static int topics;

    @BeforeAll
    static void start() {
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .lanes(1)
                .dataDirectory(directory)
                .coordination("local:")
                .build());
        client = Client.connect(broker.address());
    }

    @AfterAll
    static void stop() {
        client.close();
        broker.close();
    }

    @Test
    void shouldCopyRandomRecordsExactlyAndInOrder() {
        Random random = new Random(TestSeed.get());
        String source = topic(3);
        int count = 1000;
        try (Producer producer = client.producer()) {
            for (int i = 0; i < count; i++) {
                RecordHeaders headers = new RecordHeaders();
                for (int left = random.nextInt(4); left > 0; left--) {
                    headers.add(bytes(random, 2), bytesOrNull(random, 8));
                }
                long timestamp = random.nextLong(1L << random.nextInt(41));
                byte[] value = bytesOrNull(random, i % 200 == 0 ? 200_000 : 40);
                producer.send(
                        new ProducerRecord(source, null, timestamp, bytesOrNull(random, 3), value, headers),
                        (position, failure) -> {});
            }
        }
        List<ConsumedRecord> original = stored(source);
        assertEquals(count, original.size());
        CommandRun printed =
                CommandRun.of("consume", source, "--json", "--max=" + count, "--brokers", broker.address());
        String json = new String(printed.out().getBytes(UTF_8), ISO_8859_1);

        assertEquals(grouped(original, ConsumedRecord::partition), grouped(copy(json, 3), ConsumedRecord::partition));
        for (int partitions : new int[] {2, 7}) {
            List<ConsumedRecord> copied = copy(json, partitions);
            assertEquals(
                    grouped(keyed(original), ProduceCommandTest::key), grouped(keyed(copied), ProduceCommandTest::key));
            assertEquals(count, copied.size());
            for (int i = 0; i < 3; i++) {
                List<String> expected = keyless(original, i);
                List<String> found = keyless(copied, i % partitions);
                assertTrue(isSubsequence(expected, found), "the records without a key of partition " + i);
            }
        }
    }

    @Test
    void shouldPutACopiedKeyWhereAProducerPutsIt() {
        String topic = topic(7);
        String json = IntStream.range(0, 20)
                .mapToObj(i -> "{\"partition\":0,\"key\":\"" + i + "\",\"value\":null}\n")
                .collect(joining());
        assertEquals(0, produce(json, topic, "--json").exitCode());

        try (Producer producer = client.producer()) {
            for (ConsumedRecord copied : stored(topic)) {
                assertEquals(producer.send(topic, copied.key(), null).join().partition(), copied.partition());
            }
        }
    }

    @Test
    void shouldReadJsonAsPeopleAndJqWriteIt() {
        String topic = topic(3);
        String json = MARK + "{\r\n \"value\": \"a\",\r\n \"timestamp\": 5,\"headers\":[{\"key\":\"h\"}]\r\n}\r\n\r\n"
                + "{\"value\":null,\"timestamp\":-1,\"headers\":null,\"partition\":null,\"deadLetter\":{\"a\":1}}";

        assertEquals(0, produce(json, topic, "--json", "--header=i=j").exitCode());

        List<ConsumedRecord> records = stored(topic);
        assertEquals("5 null 61 68=null,69=6a", describe(records.get(0)));
        assertTrue(describe(records.get(1)).matches("\\d{13} null null 69=6a"), describe(records.get(1)));
        assertEquals(2, produce("", topic, "--json", "--key-separator=:").exitCode());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '^', textBlock = """
            plain text                                | Unrecognized token
            [1]                                       | not an object
            {"key":"k"}                               | it has no value
            {"Key":"k","value":"v"}                   | unknown field 'Key'
            {"value":{"a":1}}                         | must be a string or null
            {"value":"a","value":"b"}                 | Duplicate field
            {"value":"a","valueBase64":"Yg=="}        | both as text and as base64
            {"valueBase64":"?"}                       | base64
            {"value":"\\ud800"}                       | half a surrogate pair
            {"value":"caf\u00E9 noir"}                | Invalid UTF-8
            {"value":"v","timestamp":1.5}             | whole numbers
            {"value":"v","timestamp":-2}              | must not be negative
            {"value":"v","headers":{"a":"b"}}         | headers must be an array
            {"value":"v","headers":[null]}            | headers must be an array
            {"value":"v","headers":[{"value":"b"}]}   | headers must be an array
            {"value":"cut                             | Illegal unquoted character
            """)
    void shouldStoreAllBeforeABadRecordAndNothingAfterIt(String bad, String cause) {
        String topic = topic(1);

        CommandRun run = produce("{\"value\":\"a\"}\n\n" + bad + "\n{\"value\":\"b\"}\n", topic, "--json");

        assertFails(run, "sent 1, acknowledged 1", "line=3", cause);
        assertEquals(List.of("a"), values(topic));
    }

    @Test
    void shouldNameTheEarliestLineThatFailed() {
        String small = "{\"value\":\"a\"}\n";
        String rejected = "{\"value\":\"" + "x".repeat(2 << 20) + "\"}\n";

        assertFails(produce(small + rejected + "bad", topic(1), "--json"), "sent 2, acknowledged 1", "line=2");
        assertFails(produce("a\n" + "x".repeat(16 << 20), topic(1)), "sent 1, acknowledged 1", "line=2");
    }

    @Test
    @Tag("long")
    void shouldBoundAValue() {
        for (String field : List.of("value", "valueBase64")) {
            assertFails(produce("{\"" + field + "\":\"" + "x".repeat(24 << 20) + "\"}", topic(1), "--json"), "line=1");
        }
    }

    @Test
    void shouldKeepTheOrderOfLinesWithoutAKey() {
        String topic = topic(3);
        List<String> lines = IntStream.range(0, 5000).mapToObj(i -> i + ",250").toList();

        assertEquals(0, produce(String.join("\n", lines), topic).exitCode());

        assertEquals(1, grouped(stored(topic), ConsumedRecord::partition).size());
        assertEquals(lines, values(topic));
    }

    static Stream<Arguments> files() {
        return Stream.of(
                Arguments.of(MARK + "a\r\n\r\n \nb\r\n\r\n \t\n", List.of("a", "", " ", "b"), false),
                Arguments.of(MARK + "a\r\n\r\n \t\n\n", List.of(MARK + "a\r", "\r", " \t", ""), true),
                Arguments.of(MARK, List.of(), false),
                Arguments.of("\u00FF\u00FE\0\0a\0\0\0\n\0\0\0", List.of("a"), false),
                Arguments.of("\0\0\u00FE\u00FF\0\0\0a", List.of("a"), false),
                Arguments.of("\u00FE\u00FF\0a\0\n\0\n", List.of("a"), false),
                Arguments.of("\u00FF\u00FEa\0", List.of("\u00FF\u00FEa\0"), true),
                Arguments.of("\u00FF\n\u00E9" + MARK, List.of("\u00FF", "\u00E9" + MARK), false),
                Arguments.of("a\rb\nc\r", List.of("a\rb", "c"), false),
                Arguments.of("a\rb\r", List.of("a\rb\r"), true),
                // The limit of the blank lines that are held back, and one more.
                Arguments.of("\n".repeat(1 << 16), List.of(), false),
                Arguments.of("\n".repeat((1 << 16) + 1), List.of(""), false));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("files")
    void shouldDropWhatEditorsAddUnlessAskedForExactBytes(String input, List<String> expected, boolean isExact) {
        String topic = topic(1);

        CommandRun run = isExact ? produce(input, topic, "--keep-cr") : produce(input, topic);

        assertEquals(0, run.exitCode(), run::describe);
        assertEquals(expected, values(topic));
    }

    @Test
    void shouldRejectInputWhoseLinesEndWithCarriageReturns() {
        assertFails(produce("a\rb\r", topic(1)), "sent 0", "end with CR alone", "tr '\\r' '\\n'");
        assertFails(produce("a\rb\r\n", topic(1)), "sent 0", "end with CR alone");
    }

    @Test
    void shouldDropTheMarksOfJoinedFilesFromKeys() {
        String topic = topic(1);

        produce(MARK + "k:1\n" + MARK + "k:2\n", topic, "--key-separator", ":");

        assertEquals(
                List.of("k", "k"),
                stored(topic).stream()
                        .map(record -> new String(record.key(), UTF_8))
                        .toList());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"a | --acks=all", "{\"value\":\"a\"} | --json"})
    void shouldSendALineBeforeTheNextArrives(String line, String option) {
        String topic = topic(1);
        InputStream pause = new InputStream() {
            @Override
            public int read() {
                assertEquals(List.of("a"), values(topic));
                return -1;
            }

            @Override
            public int read(byte[] target, int offset, int length) {
                return read();
            }
        };

        CommandRun run = produce(new SequenceInputStream(stream(line + "\n"), pause), topic, option);

        assertEquals(0, run.exitCode(), run::describe);
    }

    /** Returns arbitrary bytes, or text with what JSON and terminals treat specially. */
    private static byte[] bytes(Random random, int lengthMax) {
        int length = random.nextInt(lengthMax);
        if (random.nextBoolean()) {
            byte[] bytes = new byte[length];
            random.nextBytes(bytes);
            return bytes;
        }
        int[] signs = "a \"\\/\0\n\r\u001B\u007F\u0085é\u2028\u202E\uFEFF\uFFFD\uFFFF🍐\uDB40\uDC01"
                .codePoints()
                .toArray();
        int[] text = random.ints(length, 0, signs.length).map(i -> signs[i]).toArray();
        return new String(text, 0, length).getBytes(UTF_8);
    }

    private static byte @Nullable [] bytesOrNull(Random random, int lengthMax) {
        return random.nextInt(4) == 0 ? null : bytes(random, lengthMax);
    }

    private static List<ConsumedRecord> copy(String json, int partitions) {
        String target = topic(partitions);
        CommandRun run = produce(json, target, "--json");
        assertEquals(0, run.exitCode(), run::describe);
        return stored(target);
    }

    private static List<ConsumedRecord> keyed(List<ConsumedRecord> records) {
        return records.stream().filter(record -> record.key() != null).toList();
    }

    private static List<String> keyless(List<ConsumedRecord> records, int partition) {
        return records.stream()
                .filter(record -> record.key() == null && record.partition() == partition)
                .map(ProduceCommandTest::describe)
                .toList();
    }

    private static boolean isSubsequence(List<String> part, List<String> whole) {
        int found = 0;
        for (String each : whole) {
            found += found < part.size() && each.equals(part.get(found)) ? 1 : 0;
        }
        return found == part.size();
    }

    private static <K> Map<K, List<String>> grouped(List<ConsumedRecord> records, Function<ConsumedRecord, K> by) {
        return records.stream().collect(groupingBy(by, mapping(ProduceCommandTest::describe, toList())));
    }

    private static String key(ConsumedRecord record) {
        return hex(record.key());
    }

    private static String describe(ConsumedRecord record) {
        return record.timestamp() + " " + key(record) + " " + hex(record.value()) + " "
                + record.headers().stream()
                        .map(header -> hex(header.keyBytes()) + "=" + hex(header.value()))
                        .collect(joining(","));
    }

    private static String hex(byte @Nullable [] bytes) {
        return bytes == null ? "null" : HexFormat.of().formatHex(bytes);
    }

    private static List<String> values(String topic) {
        return stored(topic).stream()
                .map(record -> new String(HexFormat.of().parseHex(hex(record.value())), ISO_8859_1))
                .toList();
    }

    private static List<ConsumedRecord> stored(String topic) {
        List<ConsumedRecord> records = new ArrayList<>();
        try (Consumer consumer = client.consumer()) {
            consumer.assign(topic);
            consumer.seekToBeginning();
            long count = consumer.endOffsets(consumer.assignment()).values().stream()
                    .mapToLong(Long::longValue)
                    .sum();
            TestDeadline.await("the records of " + topic, () -> {
                records.addAll(consumer.poll(Duration.ofMillis(10)));
                return records.size() == count;
            });
        }
        return records;
    }

    private static String topic(int partitions) {
        String name = "topic-" + topics++;
        client.admin().createTopic(NewTopic.builder(name).partitions(partitions).build());
        return name;
    }

    private static void assertFails(CommandRun run, String... expected) {
        assertEquals(1, run.exitCode(), run::describe);
        for (String each : expected) {
            assertTrue(run.err().contains(each), run::describe);
        }
    }

    private static InputStream stream(String bytes) {
        return new ByteArrayInputStream(bytes.getBytes(ISO_8859_1));
    }

    private static CommandRun produce(String input, String topic, String... options) {
        return produce(stream(input), topic, options);
    }

    private static CommandRun produce(InputStream input, String topic, String... options) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream both = new PrintStream(printed, true, UTF_8);
        List<String> args = new ArrayList<>(List.of("produce", topic, "--brokers", broker.address()));
        args.addAll(List.of(options));
        int exitCode =
                Tidemark.run(new Terminal(input, both, both, false, /* isPiped= */ false), args.toArray(String[]::new));
        return new CommandRun(exitCode, "", printed.toString(UTF_8));
    }
}
