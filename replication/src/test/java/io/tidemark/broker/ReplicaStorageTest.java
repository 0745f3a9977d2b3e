package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One broker's storage differs from the others'. Sessions and the lag limit are too long to have any effect. */
class ReplicaStorageTest {
    private static final String TOPIC = "orders";

    @TempDir
    Path root;

    @Test
    void shouldMoveLeadershipOffAFullDisk() throws Exception {
        try (Cluster cluster = start(ReplicaStorageTest::fullDisk, List.of(1, 2, 3))) {
            produce(cluster, List.of(100));
            assertNotEquals(1, cluster.state(TOPIC, 0).leader().broker());
            assertEquals(-1, cluster.state(TOPIC, 0).isrIncarnation(1));
            assertReads(cluster, List.of(100));
        }
    }

    @Test
    void shouldCommitWithoutAFollowerWhoseDiskIsFull() throws Exception {
        try (Cluster cluster = start(ReplicaStorageTest::fullDisk, List.of(2, 1, 3))) {
            produce(cluster, List.of(100));
            assertEquals(-1, cluster.state(TOPIC, 0).isrIncarnation(1));
        }
    }

    @Test
    void shouldCommitWithoutAFollowerWhoseLogFailed() throws Exception {
        try (Cluster cluster = start(ReplicaStorageTest::lowLimits, List.of(2, 1, 3))) {
            produce(cluster, List.of(3000));
            // The next segment cannot be created.
            Files.createDirectories(cluster.directory(1).resolve(TOPIC + "-0/00000000000000000001.log/occupied"));
            produce(cluster, List.of(3000));
            assertNotEquals(0L, cluster.broker(2).counters().get("isr.shrinks"));
        }
    }

    @Test
    void shouldServeReadsFromASoleReplicaWhoseDiskIsFull() throws Exception {
        try (Cluster cluster = start(ReplicaStorageTest::lowLimits, List.of(1))) {
            produce(cluster, List.of(100));
            cluster.close(1);
            cluster.start(1, ReplicaStorageTest::fullDisk);
            assertReads(cluster, List.of(100));
            try (Client client = Client.connect(cluster.addresses());
                    Producer producer = client.producer(ProducerConfig.builder()
                            .deliveryTimeout(Duration.ofMillis(500))
                            .build())) {
                assertThrows(
                        Exception.class,
                        () -> producer.send(TOPIC, 0, null, new byte[100]).get());
            }
            assertReads(cluster, List.of(100));
        }
    }

    @Test
    void shouldReplicateRecoverAndServeBatchesAboveTheFollowersLimits() throws Exception {
        List<Integer> sizes = List.of(500_000, 10, 20_000, 300_000);
        try (Cluster cluster = start(ReplicaStorageTest::lowLimits, List.of(2, 1, 3))) {
            produce(cluster, sizes);
            cluster.abort(1);
            long incarnation = cluster.state(TOPIC, 0).isrIncarnation(1);
            cluster.start(1, ReplicaStorageTest::lowLimits);
            Cluster.await("rejoined", () -> cluster.state(TOPIC, 0).isrIncarnation(1) > incarnation);
            cluster.close(2);
            Cluster.await(
                    "broker 1 leads", () -> cluster.state(TOPIC, 0).leader().broker() == 1);
            assertReads(cluster, sizes);
        }
    }

    @Test
    void shouldAdvanceTheRecoveryPointOfAFollowerByFlushBytes() throws Exception {
        try (Cluster cluster = start(config -> config.flushBytes(100_000), List.of(2, 1, 3))) {
            produce(cluster, List.of(60_000, 60_000));
            Path checkpoint = root.resolve("broker-1").resolve("recovery-point-offset-checkpoint");
            Cluster.await("the recovery point", () -> linesOf(checkpoint).contains(TOPIC + " 0 2"));
            assertReads(cluster, List.of(60_000, 60_000));
        }
    }

    private static List<String> linesOf(Path file) {
        try {
            return Files.exists(file) ? Files.readAllLines(file) : List.of();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts three brokers, broker 1 with the given settings. Broker 3 is the controller. */
    private Cluster start(UnaryOperator<BrokerConfig.Builder> settings, List<Integer> assignment) {
        Cluster cluster = new Cluster(root);
        cluster.sessionTtl(Duration.ofMinutes(10));
        cluster.start(3);
        cluster.start(2);
        cluster.start(1, settings);
        try (Client client = Client.connect(cluster.broker(3).address())) {
            client.admin()
                    .createTopic(NewTopic.builder(TOPIC)
                            .assignment(List.of(assignment))
                            .build());
            cluster.awaitSettled(TOPIC);
        }
        return cluster;
    }

    private static void produce(Cluster cluster, List<Integer> sizes) throws Exception {
        try (Client client = Client.connect(cluster.addresses());
                Producer producer = client.producer(
                        ProducerConfig.builder().batchBytes(1 << 20).build())) {
            for (int size : sizes) {
                producer.send(TOPIC, 0, null, new byte[size]).get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
            }
        }
    }

    private static void assertReads(Cluster cluster, List<Integer> sizes) {
        try (Client client = Client.connect(cluster.addresses());
                Consumer consumer = client.consumer()) {
            consumer.assign(TOPIC, 0);
            List<Integer> read = new ArrayList<>();
            Cluster.await("all records are read", () -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> read.add(Objects.requireNonNull(record.value()).length));
                return read.size() >= sizes.size();
            });
            assertEquals(sizes, read);
        }
    }

    private static BrokerConfig.Builder fullDisk(BrokerConfig.Builder config) {
        return config.reserveBytes(1L << 50);
    }

    private static BrokerConfig.Builder lowLimits(BrokerConfig.Builder config) {
        return config.batchBytesMax(1024).segmentBytes(4096);
    }
}
