package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordPosition;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.PartitionLanes;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers whose partitions are spread among several lanes, with real threads and sockets. */
class SeveralLanesTest {
    private static final int PARTITIONS = 12;
    private static final int ROUNDS = 50;

    @TempDir
    Path root;

    private Cluster cluster;

    @BeforeEach
    void open() {
        cluster = new Cluster(root);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    // R=3, brokers with 1, 2 and 3 lanes: each partition commits, on whichever lane its replicas are.
    @Test
    @Tag("slow")
    void shouldCommitOnEveryLaneOfBrokersThatDiffer() {
        startWithLanes(1, 1);
        startWithLanes(2, 2);
        startWithLanes(3, 3);
        try (Client client = Client.connect(cluster.addresses())) {
            client.admin().createTopic("orders", PARTITIONS, 3);
            Set<Integer> used = cluster.states("orders").keySet().stream()
                    .map(id -> laneOf(id, 3))
                    .collect(Collectors.toSet());
            assertEquals(Set.of(0, 1, 2), used);

            sendRounds(client, 0, ROUNDS);

            assertEquals(
                    PARTITIONS * ROUNDS, readAll(client, PARTITIONS * ROUNDS).size());
        }
        for (Broker broker : cluster.running()) {
            Cluster.await(
                    "every replica has every record",
                    () -> broker.counters().getOrDefault("records.appended", 0L) == PARTITIONS * ROUNDS);
        }
    }

    // A broker comes back with another number of lanes: clients and followers find its partitions where they are now.
    @Test
    @Tag("slow")
    @Tag("long")
    void shouldFindPartitionsAfterABrokerCameBackWithOtherLanes() {
        for (int id = 1; id <= 3; id++) {
            startWithLanes(id, 3);
        }
        try (Client client = Client.connect(cluster.addresses())) {
            client.admin().createTopic("orders", PARTITIONS, 3);
            int sent = 0;
            for (int lanes : new int[] {1, 2, 4}) {
                for (int id = 1; id <= 3; id++) {
                    sendRounds(client, sent, 1);
                    sent++;
                    cluster.close(id);
                    sendRounds(client, sent, 1);
                    sent++;
                    startWithLanes(id, lanes);
                    Cluster.await(
                            "all are in sync again",
                            () -> cluster.states("orders").values().stream()
                                    .allMatch(state -> state.isr().size() == 3));
                }
            }
            Map<String, Integer> counts = new HashMap<>();
            readAll(client, PARTITIONS * sent).forEach(value -> counts.merge(value, 1, Integer::sum));
            assertEquals(PARTITIONS * sent, counts.size());
            assertTrue(counts.values().stream().allMatch(count -> count == 1), counts::toString);
        }
    }

    private void startWithLanes(int id, int lanes) {
        cluster.lanes(lanes);
        cluster.start(id);
    }

    private static int laneOf(PartitionId id, int lanes) {
        return PartitionLanes.laneOf(
                id.topicId().getMostSignificantBits(), id.topicId().getLeastSignificantBits(), id.partition(), lanes);
    }

    /** Sends one record to each partition in each round, and waits for all of them. */
    private static void sendRounds(Client client, int from, int rounds) {
        try (Producer producer = client.producer()) {
            List<CompletableFuture<RecordPosition>> sends = new ArrayList<>();
            for (int round = from; round < from + rounds; round++) {
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    byte[] value = (partition + ":" + round).getBytes(StandardCharsets.UTF_8);
                    sends.add(producer.send("orders", partition, new byte[] {1}, value));
                }
            }
            sends.forEach(CompletableFuture::join);
        }
    }

    /** Reads all expected records, then polls briefly to detect duplicates. */
    private static List<String> readAll(Client client, int expected) {
        List<String> values = new ArrayList<>();
        try (Consumer consumer = client.consumer()) {
            consumer.assign("orders");
            consumer.seekToBeginning();
            Cluster.await("everything is read", () -> {
                take(consumer, values);
                return values.size() >= expected;
            });
            take(consumer, values);
        }
        return values;
    }

    private static void take(Consumer consumer, List<String> values) {
        for (ConsumedRecord record : consumer.poll(Duration.ofMillis(200))) {
            values.add(new String(record.value(), StandardCharsets.UTF_8));
        }
    }
}
