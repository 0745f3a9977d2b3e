package io.tidemark.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.partition.RecordLoss;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** All three brokers of a fsynced partition lose power, and only some return. */
class PowerFailureTest {
    private static final String TOPIC = "orders";
    private static final String QUORUM = "recovery.quorum";

    @TempDir
    Path root;

    private Cluster cluster;

    @BeforeEach
    void open() {
        cluster = new Cluster(root);
        cluster.controller(config -> config.withLeaderElectionWaitTime(Duration.ofMillis(100)));
        cluster.startAll(3);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    // Broker 1 leads. The topic asks for a min ISR of 1, which would let a majority consist of former members.
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("slow")
    void shouldServeEveryRecordWithAnyMajority(int missing) throws IOException {
        create("majority", 1);
        assertEquals(2, partition(1).minIsr());
        int other = 4 - missing;

        cluster.cutPower(missing, 2, other);
        cluster.start(2);
        awaitReason(2, "waiting for ");
        cluster.start(other);

        assertEquals(5, send(2));
        cluster.cutPower(2, other);
        cluster.start(missing);
        cluster.start(other);
        assertEquals(6, send(other));
        assertEquals(RecordLoss.NONE, cluster.state(TOPIC, 0).loss());
    }

    // RP-30
    @Test
    void shouldNameTheMissingBrokerUntilTheTopicSettlesForAMajority() throws IOException {
        create("all", 2);
        cluster.cutPower(1, 2, 3);
        cluster.start(2);
        cluster.start(3);

        String reason = awaitReason(2, "waiting for brokers [1], because ");
        assertEquals(reason, awaitReason(3, "waiting for brokers [1], because "));
        try (Client client = Client.connect(cluster.addresses());
                Producer producer = client.producer(ProducerConfig.builder()
                        .deliveryTimeout(Duration.ofMillis(300))
                        .build())) {
            assertEquals(
                    Map.of(QUORUM, "all"), client.admin().describeTopic(TOPIC).settings());
            var sent = producer.send(TOPIC, 0, null, new byte[1]);
            String message = assertThrows(CompletionException.class, sent::join).getMessage();
            assertTrue(message.contains("the partition is offline: " + reason), message);

            client.admin().alterTopic(TOPIC, Map.of(QUORUM, "majority"));
        }
        assertEquals(5, send(2));
        assertEquals("", partition(2).offlineReason());
    }

    // Only the controller learns of the corruption, from the log ends.
    @Test
    @Tag("slow")
    void shouldTellEveryBrokerThatALogIsCorrupt() throws IOException {
        create("all", 2);
        cluster.cutPower(1, 2, 3);
        cluster.start(2);
        awaitReason(2, "waiting for brokers [1, 3]");
        try (var files = Files.walk(cluster.directory(3))) {
            Path segment = files.filter(file -> file.toString().endsWith(".log"))
                    .findFirst()
                    .orElseThrow();
            try (var file = new RandomAccessFile(segment.toFile(), "rw")) {
                file.seek(30);
                file.writeLong(-1);
            }
        }
        cluster.start(3);

        String reason = "waiting for brokers [1], because the logs on brokers [3] are corrupt";
        assertEquals(awaitReason(2, reason), awaitReason(3, reason));
        cluster.start(1);
        assertEquals(5, send(2));
    }

    private void create(String quorum, int minIsr) {
        cluster.broker(1)
                .client()
                .admin()
                .createTopic(NewTopic.builder(TOPIC)
                        .assignment(List.of(List.of(1, 2, 3)))
                        .durability(NewTopic.Durability.FSYNCED)
                        .minIsr(minIsr)
                        .setting(QUORUM, quorum)
                        .build());
        cluster.awaitSettled(TOPIC);
        for (int i = 0; i < 5; i++) {
            assertEquals(i, send(1));
        }
    }

    private long send(int through) {
        try (Producer producer = cluster.broker(through).client().producer()) {
            return producer.send(TOPIC, 0, null, "v".getBytes(UTF_8)).join().offset();
        }
    }

    private PartitionDescription partition(int broker) {
        return cluster.broker(broker)
                .client()
                .admin()
                .describeTopic(TOPIC)
                .partitions()
                .get(0);
    }

    private String awaitReason(int broker, String start) {
        // A second description could come from a broker that is behind.
        AtomicReference<String> reason = new AtomicReference<>();
        Cluster.await(start, () -> {
            reason.set(partition(broker).offlineReason());
            return reason.get().startsWith(start);
        });
        return reason.get();
    }
}
