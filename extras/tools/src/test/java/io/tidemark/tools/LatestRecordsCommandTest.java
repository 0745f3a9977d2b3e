package io.tidemark.tools;

import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code consume --last}, and {@code --from} with a time that is relative to now. */
@Tag("slow")
final class LatestRecordsCommandTest {
    @TempDir
    Path directory;

    private Broker broker;
    private Client client;
    private Producer producer;

    @BeforeEach
    void start() {
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory.resolve("data"))
                .coordination("local:memory")
                .build());
        client = broker.client();
        producer = client.producer();
    }

    @AfterEach
    void stop() {
        broker.close();
    }

    @Test
    void shouldPrintTheLatestRecordsOfAllPartitions() throws IOException {
        client.admin().createTopic("events", 4, 1);
        assertEquals(List.of(), succeed("consume events --last 3"));
        // Partition 3 stays empty, and partition 0 has most of the latest records.
        IntStream.range(0, 100).forEach(i -> send(producer, "events", i < 60 || i % 10 == 0 ? 1 + i % 2 : 0, i, i));

        for (int count : List.of(1, 2, 11, 41, 100, 1000, Integer.MAX_VALUE)) {
            assertEquals(numbers(Math.max(0, 100 - count), 100), succeed("consume events --last " + count));
        }
        assertEquals(List.of("57", "59"), succeed("consume events --last 2 --partition 2"));
        client.admin().deleteRecords("events", 2, 29);
        assertEquals(List.of("59"), succeed("consume events --last 2 --partition 2"));

        Path file = Files.writeString(directory.resolve("client"), "group.id=g\nauto.offset.reset=none\n");
        assertEquals(List.of("99"), succeed("consume events --last 1 --command-config " + file));
        assertEquals(List.of(), client.admin().listConsumerGroups());
    }

    @Test
    void shouldKeepTheOrderOfAPartitionWhoseTimestampsGoBack() {
        client.admin().createTopic("events", 2, 1);
        send(producer, "events", 0, 0, 90);
        send(producer, "events", 0, 1, 500);
        send(producer, "events", 0, 2, 95);
        send(producer, "events", 1, 3, 99);

        assertEquals(numbers(0, 4), succeed("consume events --last 4"));
        assertEquals(numbers(2, 4), succeed("consume events --last 2"));
    }

    @Test
    void shouldCountRecordsInACompactedTopic() {
        client.admin()
                .createTopic(NewTopic.builder("users")
                        .partitions(1)
                        .setting("cleanup.policy", "compact")
                        .setting("segment.bytes", "1024")
                        .setting("min.cleanable.dirty.ratio", "0")
                        .build());
        for (int i = 0; i < 200; i++) {
            String key = i < 3 ? "kept-" + i : "replaced";
            producer.send("users", key.getBytes(UTF_8), (i + " ".repeat(600)).getBytes(UTF_8))
                    .join();
        }
        await("compaction", () -> succeed("consume users --timeout 0.1").size() <= 5);

        List<String> latest = succeed("consume users --last 4");
        assertEquals(4, latest.size());
        assertTrue(latest.contains("2"), latest.toString());
        assertEquals("199", latest.get(3));
    }

    @Test
    void shouldCountRecordsInATransactionalTopic() {
        client.admin().createTopic("orders", 2, 1);
        try (Producer writer =
                client.producer(ProducerConfig.builder().transactionalId("t").build())) {
            for (int i = 0; i < 30; i++) {
                writer.beginTransaction();
                send(writer, "orders", i % 2, i, i);
                if (i < 10) {
                    writer.commitTransaction();
                } else {
                    writer.abortTransaction();
                }
            }
            writer.beginTransaction();
            send(writer, "orders", 0, 30, 30);

            assertEquals(numbers(26, 31), succeed("consume orders --last 5 --read-uncommitted"));
            assertEquals(numbers(5, 10), succeed("consume orders --last 5"));
            assertEquals(numbers(5, 10), succeed("consume orders --last 5 --read-committed"));
            assertFails("consume orders --read-committed --read-uncommitted", 2, "specify either");
        }
    }

    @Test
    void shouldFailIfATimeoutEndsTheOutputAtAnOpenTransaction() {
        client.admin().createTopic("orders", 2, 1);
        try (Producer writer =
                client.producer(ProducerConfig.builder().transactionalId("t").build())) {
            writer.beginTransaction();
            send(writer, "orders", 1, 0, 0);
            send(producer, "orders", 1, 1, 1);

            assertFails("consume orders --timeout 0.1", 1, "partitions=[1]");
            writer.abortTransaction();
        }
        await("the marker", () -> succeed("consume orders --last 2").equals(List.of("1")));
        assertEquals(List.of("1"), succeed("consume orders --timeout 0.1"));
    }

    @Test
    void shouldStartAtATimeAgo() {
        client.admin().createTopic("events", 1, 1);
        long nowMs = System.currentTimeMillis();
        send(producer, "events", 0, 0, nowMs - Duration.ofHours(3).toMillis());
        send(producer, "events", 0, 1, nowMs - Duration.ofHours(1).toMillis());
        send(producer, "events", 0, 2, nowMs);

        assertEquals(List.of("2"), succeed("consume events --from 15m --max 1"));
        assertEquals(List.of("1"), succeed("consume events --from -1h30m --max 1"));
        assertEquals(List.of("1"), succeed("consume events --from 2h-ago --max 1"));
        assertEquals(List.of("0"), succeed("consume events --from 99999999999999999999w --max 1"));
        assertEquals(
                List.of("reset topic=events partition=0 previous=none offset=1"),
                succeed("group reset-offsets g --topic events --to 2h"));
    }

    @Test
    void shouldRejectWhatContradictsTheOptions() {
        client.admin().createTopic("events", 1, 1);

        assertFails("consume events --from 15", 2, "an offset requires a partition");
        assertFails("consume events --from 15M", 2, "or 15m: from=15M");
        assertFails("consume events --from 15x", 2, "or 15m: from=15x");
        assertFails("consume events --last 0", 2, "--last must be 1 or more");
        for (String other : List.of("--group g", "--from end", "--max 1")) {
            assertFails("consume events --last 1 " + other, 2, "leave out --from, --group and --max");
        }
        assertFails("consume events --last 1 --partition 1", 1, "unknown partition");
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(Integer::toString).toList();
    }

    private static void send(Producer to, String topic, int partition, int number, long timestamp) {
        to.send(new ProducerRecord(topic, Integer.toString(number).getBytes(UTF_8))
                        .withPartition(partition)
                        .withTimestamp(timestamp))
                .join();
    }

    private void assertFails(String command, int exitCode, String message) {
        CommandRun run = run(command);
        assertEquals(exitCode, run.exitCode(), run.describe());
        assertTrue(run.err().contains(message), run.describe());
    }

    private List<String> succeed(String command) {
        CommandRun run = run(command);
        assertEquals(0, run.exitCode(), run.describe());
        return run.outLines().stream().map(String::strip).toList();
    }

    private CommandRun run(String command) {
        return CommandRun.of((command + " --brokers " + broker.address()).split(" ", -1));
    }
}
