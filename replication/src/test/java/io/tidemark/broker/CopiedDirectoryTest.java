package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Entry;
import io.tidemark.metadata.MetadataKeys;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** F05: real brokers on copies of their data directories. */
@EnabledOnOs(OS.LINUX)
final class CopiedDirectoryTest {
    private static final String TOPIC = "orders";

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

    // With two restored, the only complete replica is in neither the ISR nor the ELR.
    @ParameterizedTest
    @CsvSource({"replicated, 1, true", "fsynced, 1, false", "fsynced, 2, false"})
    @Tag("slow")
    void shouldKeepRecordsThatAnotherReplicaHas(String durability, int restored, boolean isKilled) throws IOException {
        cluster.startAll(3);
        create(durability, List.of(1, 2, 3));
        send(10);
        for (int id = 1; id <= restored; id++) {
            copy(cluster.directory(id), snapshot(id));
        }
        assertEquals(29, send(20));
        for (int id = 3; id >= 1; id--) {
            if (isKilled) {
                cluster.abort(id);
            } else {
                cluster.close(id);
            }
        }
        for (int id = 1; id <= 3; id++) {
            if (isKilled) {
                cluster.expireSession(id);
            }
            if (id <= restored) {
                Files.move(cluster.directory(id), root.resolve("discarded-" + id));
                Files.move(snapshot(id), cluster.directory(id));
            }
        }

        cluster.startAll(3);

        assertEquals(30, send(1));
    }

    // Copying over the directory leaves the clean shutdown marker of the later stop in place.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void shouldDeclareTheLossWhenTheOnlyReplicaIsRestoredInPlace(boolean isKilled) throws IOException {
        cluster.start(1);
        create("fsynced", List.of(1));
        send(10);
        copy(cluster.directory(1), snapshot(1));
        send(20);
        if (isKilled) {
            cluster.abort(1);
            cluster.expireSession(1);
        } else {
            cluster.close(1);
        }
        copy(snapshot(1), cluster.directory(1));

        cluster.start(1);

        assertEquals(10, send(1));
        Cluster.await(
                "the loss is declared", () -> cluster.state(TOPIC, 0).loss().fromOffset() == 10);
    }

    @Test
    void shouldDeclareNoLossWhenAStoppedBrokerIsMoved() throws IOException {
        cluster.start(1);
        create("replicated", List.of(1));
        send(10);
        cluster.close(1);
        Files.move(cluster.directory(1), snapshot(1));
        copy(snapshot(1), cluster.directory(1));

        cluster.start(1);

        assertEquals(10, send(1));
        assertTrue(cluster.state(TOPIC, 0).loss().isNone());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldRejectASecondBrokerOnACopy(boolean isCurrent) throws IOException {
        cluster.start(1);
        create("replicated", List.of(1));
        if (!isCurrent) {
            cluster.close(1);
        }
        copy(cluster.directory(1), snapshot(1));
        if (!isCurrent) {
            cluster.start(1);
        }
        Entry registration = cluster.read(MetadataKeys.brokerId(1)).orElseThrow();
        BrokerConfig second =
                cluster.config(1).dataDirectory(snapshot(1)).port(0).build();

        try (Coordination client =
                cluster.store().connect(CoordinationConfig.builder().build())) {
            String message = String.valueOf(assertThrows(BrokerStartException.class, () -> Broker.start(second, client))
                    .getMessage());
            assertTrue(message.contains("broker id is in use by another copy of this data directory"), message);
        }

        assertEquals(
                registration.version(),
                cluster.read(MetadataKeys.brokerId(1)).orElseThrow().version());
        assertEquals(0, send(1));
    }

    private Path snapshot(int id) {
        return root.resolve("snapshot-" + id);
    }

    private void create(String durability, List<Integer> replicas) {
        try (Client client = Client.connect(cluster.addresses())) {
            client.admin()
                    .createTopic(NewTopic.builder(TOPIC)
                            .assignment(List.of(replicas))
                            .setting("durability", durability)
                            .build());
            cluster.awaitSettled(TOPIC);
        }
        Cluster.await("all are in sync", () -> cluster.state(TOPIC, 0).isr().size() == replicas.size());
    }

    /** Returns the offset of the last record. */
    private long send(int count) {
        long offset = -1;
        try (Client client = Client.connect(cluster.addresses());
                Producer producer = client.producer()) {
            for (int i = 0; i < count; i++) {
                offset = producer.send(TOPIC, 0, null, new byte[] {1}).join().offset();
            }
        }
        return offset;
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        for (File file : Objects.requireNonNull(from.toFile().listFiles())) {
            if (file.isDirectory()) {
                copy(file.toPath(), to.resolve(file.getName()));
                continue;
            }
            try {
                Files.copy(file.toPath(), to.resolve(file.getName()), StandardCopyOption.REPLACE_EXISTING);
            } catch (NoSuchFileException temporary) {
                // The running broker has renamed it.
            }
        }
    }
}
