package io.tidemark.examples;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.BrokerState;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.OffsetAndMetadata;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs each example through its broker failure. */
@Tag("slow")
final class ExamplesTest {
    private ExampleCluster cluster;
    private Client client;

    @BeforeEach
    void start() throws IOException {
        cluster = new ExampleCluster();
        client = cluster.connect();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        cluster.close();
    }

    @Test
    void shouldShareAndCommitEveryJob() throws Exception {
        List<List<String>> processed = new WorkQueue(cluster).run();

        assertEquals(3, processed.stream().filter(jobs -> !jobs.isEmpty()).count());
        assertEquals(
                IntStream.range(0, WorkQueue.JOBS).mapToObj(job -> "job-" + job).collect(Collectors.toSet()),
                processed.stream().flatMap(List::stream).collect(Collectors.toSet()));
        assertEquals(
                WorkQueue.JOBS,
                client.admin().listConsumerGroupOffsets(WorkQueue.GROUP).values().stream()
                        .mapToLong(OffsetAndMetadata::offset)
                        .sum());
        assertEquals(List.of(WorkQueue.GROUP), client.admin().listConsumerGroups());
        assertOneBrokerFailed();
    }

    @Test
    void shouldWithdrawExactlyTheDeposit() throws Exception {
        List<Integer> withdrawn = EventStore.run(cluster);

        assertEquals(
                EventStore.DEPOSIT,
                withdrawn.stream().mapToInt(Integer::intValue).sum());
        try (var account = new EventStore(client)) {
            assertEquals(0, account.balance());
        }
        assertOneBrokerFailed();
    }

    @Test
    void shouldBuildTheSameMapBeforeAndAfterCompaction() {
        Map<String, String> expected = Map.of("pear", "200", "plum", "7");
        assertEquals(List.of(expected, expected, expected), ReplicatedMap.run(cluster));

        try (Consumer consumer = client.consumer()) {
            consumer.assign(ReplicatedMap.TOPIC);
            // The first record that compaction keeps is the last price of pears.
            while (consumer.poll(DEADLINE).get(0).offset() < 199) {
                consumer.seekToEnd();
                assertEquals(List.of(), consumer.poll(Duration.ofMillis(100)));
                consumer.seekToBeginning();
            }
        }
        try (var map = new ReplicatedMap(client)) {
            assertEquals(expected, map.read());
        }
        assertOneBrokerFailed();
    }

    private void assertOneBrokerFailed() {
        assertEquals(
                1,
                cluster.brokers().stream()
                        .filter(broker -> broker.state().status() == BrokerState.Status.CLOSED)
                        .count());
    }
}
