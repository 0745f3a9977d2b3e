package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.log.Log;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.testing.Sampled;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The loss of one log on real brokers affects no other partition (R7e). */
@Tag("slow")
final class LostLogTest {
    /** Enough for a closed segment. */
    private static final int RECORDS = 6;

    private static final String FIRST_SEGMENT = "00000000000000000000.log";

    @TempDir
    Path root;

    private Cluster cluster;

    enum Loss {
        MISSING_DIRECTORY,
        SALVAGED,
        /** The running broker has rejected the log, and tries to open it again. */
        REMOVED_AFTER_REJECTION
    }

    @BeforeEach
    void open() {
        cluster = new Cluster(root);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void shouldRepairACorruptLeaderOnEveryBrokerAndLeaveTheOtherPartitions() throws IOException {
        List<Integer> brokers = List.of(1, 2, 3);
        brokers.forEach(id -> cluster.start(id, config -> config.scrubInterval(Duration.ofMillis(200))));
        for (int id : brokers) {
            fill("shared" + id, List.of(id, id % 3 + 1, (id + 1) % 3 + 1));
            fill("single" + id, List.of(id));
        }
        List<PartitionState> before =
                brokers.stream().map(id -> cluster.state("single" + id, 0)).toList();

        for (int id : brokers) {
            corrupt(log(id, "shared" + id));
        }

        for (int id : brokers) {
            Cluster.await("a failover", () -> cluster.state("shared" + id, 0).leaderEpoch() > 1);
            cluster.awaitSettled("shared" + id);
            assertTrue(cluster.state("shared" + id, 0).loss().isNone());
            assertEquals(RECORDS, send("shared" + id));
            assertEquals(RECORDS, send("single" + id));
            assertEquals(before.get(id - 1), cluster.state("single" + id, 0));
        }
    }

    @ParameterizedTest
    @EnumSource
    @Sampled
    void shouldNeedAnUncleanElectionOnlyForTheLostLog(Loss loss) throws IOException {
        cluster.start(1);
        fill("lost", List.of(1));
        fill("other", List.of(1));
        cluster.close(1);
        Path log = log(1, "lost");
        switch (loss) {
            case MISSING_DIRECTORY -> Files.move(log, root.resolve("moved"));
            case SALVAGED -> {
                corrupt(log);
                Log.salvage(log);
            }
            case REMOVED_AFTER_REJECTION -> Files.delete(log.resolve(FIRST_SEGMENT));
        }

        cluster.start(1);
        if (loss == Loss.REMOVED_AFTER_REJECTION) {
            Files.move(log, root.resolve("moved"));
            Cluster.await("the mark", () -> cluster.state("lost", 0).leader().isLost());
        }

        assertEquals(
                List.of(new Replica(1, Replica.LOST)), cluster.state("lost", 0).isr());
        assertEquals(RECORDS, send("other"));
        assertTrue(cluster.state("other", 0).loss().isNone());
        try (Client client = Client.connect(cluster.addresses())) {
            Cluster.await(
                    "the reason",
                    () -> client.admin()
                            .describeTopic("lost")
                            .partitions()
                            .get(0)
                            .offlineReason()
                            .contains("the logs on brokers [1] have failed or lost records"));
            client.admin().electUnclean("lost");
        }
        assertEquals(loss == Loss.SALVAGED ? RECORDS : 0, send("lost"));
        assertFalse(cluster.state("lost", 0).loss().isNone());
    }

    @Test
    void shouldLeadWithoutALossOnceTheOnlyCopyIsRestored() throws IOException {
        cluster.start(1);
        fill("t", List.of(1));
        cluster.close(1);
        Path segment = log(1, "t").resolve(FIRST_SEGMENT);
        Files.move(segment, root.resolve("moved"));
        cluster.start(1);
        assertTrue(cluster.broker(1).leaderships().isEmpty());

        Files.move(root.resolve("moved"), segment);

        assertEquals(RECORDS, send("t"));
        assertTrue(cluster.state("t", 0).loss().isNone());
    }

    private Path log(int broker, String topic) {
        return cluster.directory(broker).resolve(topic + "-0");
    }

    private static void corrupt(Path log) throws IOException {
        try (RandomAccessFile file =
                new RandomAccessFile(log.resolve(FIRST_SEGMENT).toFile(), "rw")) {
            file.seek(1000);
            file.write(1);
        }
    }

    private void fill(String topic, List<Integer> brokers) {
        try (Client client = Client.connect(cluster.addresses());
                Producer producer = client.producer()) {
            client.admin()
                    .createTopic(
                            NewTopic.builder(topic).assignment(List.of(brokers)).build());
            cluster.awaitSettled(topic);
            for (int i = 0; i < RECORDS; i++) {
                producer.send(topic, 0, null, new byte[250_000]).join();
            }
        }
    }

    private long send(String topic) {
        try (Client client = Client.connect(cluster.addresses());
                Producer producer = client.producer()) {
            return producer.send(topic, 0, null, new byte[1]).join().offset();
        }
    }
}
