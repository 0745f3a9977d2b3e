package io.tidemark.backup.internal.write;

import static io.tidemark.backup.internal.Store.renew;
import static io.tidemark.backup.internal.Store.round;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.Cluster;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.Store;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster returns to a copy of its data directory. The inherited cluster receives the restores. */
@Tag("slow")
class TwoHistoriesTest extends OneBroker {
    private Broker broker;
    private Client client;
    private int port;

    @AfterEach
    void stopSource() {
        if (broker != null) {
            client.close();
            broker.close();
        }
    }

    private void startOn(String directory) {
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(root.resolve(directory))
                .coordination("local:")
                .lanes(1)
                .port(port)
                .build());
        if (client == null) {
            port = Integer.parseInt(broker.address().replaceAll(".*:", ""));
            client = Client.connect(broker.address());
        }
    }

    /** Leaves a copy with three records, and a running cluster with six. */
    private void startAndCopy() throws IOException {
        startOn("data");
        try (Client application = broker.client()) {
            application.admin().createTopic("events", 1, 1);
        }
        send("early", 3);
        broker.close();
        for (Path file : Store.files(root.resolve("data"))) {
            final Path copy = root.resolve("copy").resolve(root.resolve("data").relativize(file));
            Files.createDirectories(copy.getParent());
            Files.copy(file, copy);
        }
        startOn("data");
        send("undone", 3);
    }

    private void returnToCopy() {
        broker.close();
        startOn("copy");
    }

    /** All records have the same timestamp, so only the checksum tells their batches apart. */
    private void send(String value, int count) {
        try (Client sender = broker.client();
                Producer producer = sender.producer()) {
            for (int i = 0; i < count; i++) {
                producer.send(new ProducerRecord("events", 0, 1_000L, null, Cluster.bytes(value), null))
                        .join();
            }
        }
    }

    private long restored(BackupDescription point, String value) {
        return store.restored(cluster, "events", point).stream()
                .filter(line -> line.contains(value))
                .count();
    }

    /** Returns the point that follows the operator's choice. */
    private BackupDescription chooseAndBackUp() throws InterruptedException {
        Backup.choose(store.location, store.describe().clusterId());
        final BackupDescription mended = store.backup().runOnce(client);
        assertEquals(List.of(), mended.behind());
        return mended;
    }

    @Test
    void shouldMakeNoPointIfAnIdleLogHasTheSameEndWhileTheWriterRuns() throws IOException, InterruptedException {
        startAndCopy();
        final BackupDescription earlier;
        try (Writer writer = store.writer(client)) {
            earlier = round(writer);
            returnToCopy();
            send("kept", 3);

            assertThrows(Comparison.OlderState.class, () -> round(writer));
        }
        assertEquals(earlier.lastPoint(), store.describe().lastPoint());

        assertEquals(3, restored(chooseAndBackUp(), "kept"));
        assertEquals(3, restored(earlier, "undone"));
    }

    @Test
    @Tag("long")
    void shouldMakeNoPointIfTheEpochIsLowerWhileTheWriterRuns() throws IOException, InterruptedException {
        startAndCopy();
        for (int restart = 0; restart < 2; restart++) {
            broker.close();
            startOn("data");
        }
        send("undone", 1);
        try (Writer writer = store.writer(client)) {
            round(writer);
            returnToCopy();
            send("kept", 5);

            assertThrows(Comparison.OlderState.class, () -> round(writer));
        }

        assertEquals(5, restored(chooseAndBackUp(), "kept"));
    }

    @Test
    @Tag("long")
    void shouldContinueAfterAFailover() throws InterruptedException {
        try (Cluster large = new Cluster(root.resolve("large"), 3);
                Writer writer = store.writer(large)) {
            large.admin()
                    .createTopic(NewTopic.builder("events")
                            .assignment(List.of(List.of(2, 3, 1)))
                            .build());
            large.fill("events", "a", 30);
            round(writer);
            large.brokers.stop(2);
            large.fill("events", "b", 30);

            assertEquals(List.of(), round(writer).behind());
            assertFalse(renew(writer));
        }
    }

    @Test
    void shouldMakeNoPointIfTheLogIsLongerAndLacksAPartition() throws IOException, InterruptedException {
        startAndCopy();
        client.admin().addPartitions("events", 2);
        final BackupDescription earlier = store.backup().runOnce(client);
        returnToCopy();
        send("kept", 5);

        assertThrows(BackupException.class, () -> store.backup().runOnce(client));

        assertEquals(5, restored(chooseAndBackUp(), "kept"));
        assertEquals(3, restored(earlier, "undone"));
    }

    @Test
    void shouldContinueAfterCompactionTrimmingAndTransactions() throws InterruptedException {
        cluster.admin().createTopic(Cluster.compacted("users", 1).build());
        cluster.admin().createTopic("payments", 1, 1);
        cluster.fill("users", "key", 15);
        cluster.fill("orders", "a", 15);
        try (Producer producer = cluster.client()
                .producer(ProducerConfig.builder().transactionalId("aborts").build())) {
            producer.beginTransaction();
            producer.send("payments", null, new byte[1]).join();
            producer.abortTransaction();
        }
        store.backup().runOnce(cluster.client());
        cluster.admin().deleteRecords("orders", 0, 14);
        await("a compaction", () -> {
            cluster.fill("users", "key", 5);
            cluster.fill("users", "filler", 50);
            return !cluster.dump("users").toString().contains("0@14 ");
        });

        try (Writer writer = store.writer(cluster)) {
            assertEquals(List.of(), round(writer).behind());
            assertFalse(renew(writer));
        }
    }

    @Test
    @Tag("long")
    void shouldWriteNoPointOfAnotherClusterAtTheSameAddress() throws InterruptedException {
        startOn("data");
        client.close();
        client = Client.connect(
                broker.address(),
                ClientConfig.builder().requestTimeout(Duration.ofSeconds(1)).build());
        client.admin().createTopic("events", 1, 1);
        try (Writer writer = store.writer(client)) {
            final BackupDescription last = round(writer);
            broker.close();
            startOn("empty");

            assertThrows(TidemarkException.class, () -> round(writer));

            assertEquals(last.lastPoint(), store.describe().lastPoint());
        }
    }
}
