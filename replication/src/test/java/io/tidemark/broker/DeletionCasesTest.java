package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.TidemarkException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Deletions while brokers die. R=3, minIsr=1, broker 1 is controller. */
class DeletionCasesTest {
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

    private void create(Client client, String topic, int replicas) {
        client.admin()
                .createTopic(NewTopic.builder(topic)
                        .partitions(2)
                        .replicationFactor(replicas)
                        .minIsr(1)
                        .build());
        cluster.awaitSettled(topic);
    }

    private static void send(Client client, String topic) {
        try (Producer producer = client.producer()) {
            producer.send(topic, 0, null, new byte[100]).join();
        }
    }

    private List<String> directories(int id) {
        try (Stream<Path> paths = Files.list(cluster.directory(id))) {
            return paths.map(path -> path.getFileName().toString())
                    .filter(name -> name.startsWith("orders"))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Ends a dead broker's session once the deletion is stored, so that the reply may be waiting for that broker. */
    private void expireSessionDuring(CompletableFuture<Void> deletion, int broker) {
        Cluster.await(
                "the deletion is stored",
                () -> deletion.isDone() || cluster.states("orders").isEmpty());
        cluster.expireSession(broker);
    }

    private boolean isGone(Client client) {
        return client.admin().listTopics().isEmpty();
    }

    // CP-03 b: broker 3 dies while the topic is being deleted. The deletion ends without it, and it removes its part
    // when it is back, before it serves anything.
    @Test
    void shouldEndTheDeletionWhenABrokerDiesDuringIt() {
        cluster.startAll(3);
        try (Client client = Client.connect(cluster.addresses())) {
            create(client, "orders", 3);
            send(client, "orders");
            CompletableFuture<Void> deletion =
                    CompletableFuture.runAsync(() -> client.admin().deleteTopic("orders"));
            cluster.abort(3);
            expireSessionDuring(deletion, 3);
            deletion.join();
            assertTrue(isGone(client));
            Cluster.await(
                    "space freed",
                    () -> directories(1).isEmpty() && directories(2).isEmpty());

            cluster.start(3);

            Cluster.await("space freed on the third", () -> directories(3).isEmpty());
        }
    }

    // CP-03 c: it never comes back. Nothing waits for it: the name is free, and other topics can be made, changed and
    // deleted.
    @Test
    void shouldHoldUpNothingWhenABrokerNeverReturns() {
        cluster.startAll(3);
        try (Client client = Client.connect(cluster.addresses())) {
            create(client, "orders", 3);
            send(client, "orders");
            cluster.abort(3);
            cluster.expireSession(3);

            client.admin().deleteTopic("orders");
            create(client, "orders", 2);
            client.admin().alterTopic("orders", Map.of("retention.ms", "1000"));
            send(client, "orders");
            create(client, "others", 2);
            client.admin().deleteTopic("orders");

            assertEquals(List.of("others"), client.admin().listTopics());
            Cluster.await(
                    "space freed",
                    () -> directories(1).isEmpty() && directories(2).isEmpty());
        }
    }

    // CP-03 d: whatever the client sees, the topic is intact or deleted, and a retry on the next controller succeeds.
    @Test
    void shouldEndTheDeletionWhenTheControllerDiesDuringIt() {
        cluster.startAll(3);
        try (Client client = Client.connect(cluster.addresses())) {
            create(client, "orders", 3);
            send(client, "orders");
            int controller = cluster.controller().broker();
            CompletableFuture<Void> deletion =
                    CompletableFuture.runAsync(() -> client.admin().deleteTopic("orders"));
            cluster.abort(controller);
            expireSessionDuring(deletion, controller);
            Throwable told = deletion.handle((done, failure) -> failure).join();
            Cluster.await(
                    "another controller",
                    () -> cluster.controller().broker() >= 0
                            && cluster.controller().broker() != controller);
            if (told != null) {
                assertTrue(told.getCause() instanceof TidemarkException, told.toString());
                Cluster.await("deleted in the end", () -> {
                    try {
                        client.admin().deleteTopic("orders");
                    } catch (TidemarkException goneOrNotYet) {
                        // Checked below.
                    }
                    return isGone(client);
                });
            }
            cluster.start(controller);
            Cluster.await(
                    "space freed on all",
                    () -> directories(1).isEmpty()
                            && directories(2).isEmpty()
                            && directories(3).isEmpty());
        }
    }

    // CP-05: many freshly written topics are deleted and some are recreated immediately. All space is freed, and the
    // new topics are intact.
    @Test
    @Tag("slow")
    void shouldFreeAllSpaceWhenManyTopicsAreDeleted() {
        cluster.start(1);
        try (Client client = Client.connect(cluster.addresses())) {
            for (int i = 0; i < 30; i++) {
                create(client, "orders-" + i, 1);
                send(client, "orders-" + i);
            }
            for (int i = 0; i < 30; i++) {
                client.admin().deleteTopic("orders-" + i);
                if (i % 10 == 0) {
                    create(client, "orders-" + i, 1);
                    send(client, "orders-" + i);
                }
            }
            List<String> kept =
                    List.of("orders-0-0", "orders-0-1", "orders-10-0", "orders-10-1", "orders-20-0", "orders-20-1");
            Cluster.await("space freed", () -> directories(1).equals(kept));
            cluster.close(1);
            cluster.start(1);
            assertEquals(
                    List.of("orders-0", "orders-10", "orders-20"),
                    client.admin().listTopics());
            send(client, "orders-10");
            assertEquals(kept, directories(1));
        }
    }
}
