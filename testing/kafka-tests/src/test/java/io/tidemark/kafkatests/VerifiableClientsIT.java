package io.tidemark.kafkatests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.PartitionDescription;
import io.tidemark.tools.system.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.tools.VerifiableConsumer;
import org.apache.kafka.tools.VerifiableProducer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The clients of Kafka's system tests while brokers are killed. */
@Tag("slow")
@Tag("long")
class VerifiableClientsIT extends BrokerProcessesCase {
    private static final String TOPIC = "numbers";
    private static final String GROUP = "verifiers";
    private static final int PARTITIONS = 6;

    private final Map<Position, Integer> acknowledged = new HashMap<>();
    private final Map<Position, Integer> consumed = new HashMap<>();
    private final List<JsonNode> sendErrors = new ArrayList<>();
    private final long[] committed = new long[PARTITIONS];
    private final List<VerifiableClient> clients = new ArrayList<>();

    private record Position(int partition, long offset) {
        static Position of(JsonNode event) {
            return new Position(
                    event.get("partition").asInt(), event.get("offset").asLong());
        }
    }

    @Test
    void nothingIsLostOrStoredTwiceWhenALeaderAndTheCoordinatorAreKilled() throws Exception {
        try (Client client = startCluster()) {
            var admin = client.admin();

            admin.createTopic(TOPIC, PARTITIONS, 3);
            // VerifiableProducer disables retries by default.
            Files.writeString(directory.resolve("producer.properties"), "enable.idempotence=true\nretries=2147483647");
            startClient(VerifiableConsumer.class, "--verbose --group-id " + GROUP);
            ChildProcess producer = startClient(
                    VerifiableProducer.class,
                    "--throughput 300 --repeating-keys 100 --command-config @producer.properties");
            awaitProgress(client);

            awaitInSync(client);
            int coordinator = admin.describeConsumerGroup(GROUP).coordinator();
            int leader = admin.describeTopic(TOPIC).partitions().stream()
                    .map(PartitionDescription::leader)
                    .filter(id -> id != coordinator)
                    .findFirst()
                    .orElse(coordinator);
            kill(leader);
            awaitProgress(client);
            startBrokers(leader);

            awaitInSync(client);
            kill(admin.describeConsumerGroup(GROUP).coordinator());
            awaitProgress(client);

            // Checked now, because the producer's last send can race with its own shutdown.
            assertEquals(List.of(), sendErrors);
            producer.terminate();
            assertTrue(producer.awaitEnd(Clients.WAIT), producer::tail);
            awaitCommits(endOffsets(client), 0);
            verify(Clients.stored(client, TOPIC));
        }
    }

    private void verify(List<ConsumedRecord> records) {
        Map<Position, Integer> stored = new HashMap<>();
        Map<Integer, Integer> lastByPartition = new HashMap<>();
        for (ConsumedRecord record : records) {
            int value = Integer.parseInt(new String(record.value(), UTF_8));
            stored.put(new Position(record.partition(), record.offset()), value);
            Integer previous = lastByPartition.put(record.partition(), value);
            assertTrue(previous == null || previous < value, () -> "duplicate or reordered: " + record);
        }
        assertArrayEquals(
                IntStream.range(0, records.size()).toArray(),
                stored.values().stream().mapToInt(value -> value).sorted().toArray());
        stored.forEach((position, value) -> {
            assertEquals(value, acknowledged.remove(position), () -> "acknowledged at " + position);
            assertEquals(value, consumed.remove(position), () -> "consumed at " + position);
        });
        assertEquals(Map.of(), acknowledged, "acknowledged, but not stored");
        assertEquals(Map.of(), consumed, "consumed, but not stored");
    }

    private void onEvent(JsonNode event) {
        switch (event.path("name").asText()) {
            case "producer_send_success" ->
                assertNull(
                        acknowledged.put(Position.of(event), event.get("value").asInt()), event::toString);
            case "producer_send_error" -> sendErrors.add(event);
            case "record_data" -> {
                Position position = Position.of(event);
                int value = event.get("value").asInt();
                assertEquals(value, consumed.computeIfAbsent(position, absent -> value), event::toString);
                assertTrue(position.offset() >= committed[position.partition()], () -> "a commit was lost: " + event);
            }
            case "offsets_committed" -> {
                if (event.get("success").asBoolean()) {
                    for (JsonNode offset : event.get("offsets")) {
                        Position position = Position.of(offset);
                        committed[position.partition()] = position.offset();
                    }
                }
            }
            default -> {}
        }
    }

    /** Waits until new records of every partition have been produced, consumed and committed. */
    private void awaitProgress(Client client) {
        awaitCommits(endOffsets(client), 30);
    }

    private void awaitCommits(long[] offsets, int margin) {
        await("commits " + margin + " past " + Arrays.toString(offsets), () -> {
            clients.forEach(client -> client.readEvents(this::onEvent));
            return IntStream.range(0, PARTITIONS).allMatch(i -> committed[i] >= offsets[i] + margin);
        });
    }

    private static long[] endOffsets(Client client) {
        long[] ends = new long[PARTITIONS];
        try (var consumer = client.consumer()) {
            consumer.assign(TOPIC);
            consumer.endOffsets(consumer.assignment()).forEach((partition, end) -> ends[partition.partition()] = end);
        }
        return ends;
    }

    private ChildProcess startClient(Class<?> tool, String options) throws IOException {
        String events = tool.getSimpleName() + ".json";
        clients.add(new VerifiableClient(directory.resolve(events)));
        return start(
                tool.getSimpleName(),
                VerifiableClient.class,
                String.join(
                        " ",
                        "@" + events,
                        tool.getName(),
                        "--topic",
                        TOPIC,
                        "--bootstrap-server",
                        addresses(3),
                        options));
    }
}
