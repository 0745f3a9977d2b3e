package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.partition.PartitionState;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Broker threads exit unexpectedly while the ten-minute session is still renewed, so failover depends on the broker
 * deregistering itself.
 */
class LostThreadTest {
    private static final String TOPIC = "orders";

    @TempDir
    Path root;

    // PL-02, R=3, minIsr=2: each kind of thread of the leader is interrupted. Then that broker is closed, and started.
    @Test
    @Tag("slow")
    void shouldHandOverWhenAnyThreadOfTheLeaderEnds() throws Exception {
        try (Cluster cluster = new Cluster(root)) {
            cluster.sessionTtl(Duration.ofMinutes(10));
            cluster.startAll(3);
            try (Client client = Client.connect(cluster.addresses());
                    Producer producer = client.producer()) {
                client.admin().createTopic(TOPIC, 1, 3, 2);
                cluster.awaitSettled(TOPIC);
                for (String kind : List.of("lane-0", "sync-0", "conductor", "maintenance")) {
                    Cluster.await(
                            "whole before the end of " + kind,
                            () -> cluster.states(TOPIC).size() == 1
                                    && cluster.state(TOPIC, 0).isr().size() == 3);
                    PartitionState before = cluster.state(TOPIC, 0);
                    int leader = before.leader().broker();

                    interrupt("tidemark-" + leader + "-" + kind);
                    // A lane that waits for its network notices with the next message.
                    var unused = producer.send(TOPIC, 0, null, new byte[] {1});

                    Cluster.await(
                            "another leader after the end of " + kind,
                            () -> cluster.state(TOPIC, 0).leaderEpoch() > before.leaderEpoch());
                    assertNotEquals(leader, cluster.state(TOPIC, 0).leader().broker(), kind);
                    producer.send(TOPIC, 0, null, new byte[] {2}).get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
                    assertEquals(1, cluster.broker(leader).counters().get("broker.failed"), kind);
                    cluster.close(leader);
                    cluster.start(leader);
                }
            }
        }
    }

    @Test
    void shouldFailWhenItsLocalStoreCannotResume() {
        AtomicBoolean isBroken = new AtomicBoolean();
        CoordinationConfig breaking = CoordinationConfig.builder()
                .callbackExecutor(task -> {
                    task.run();
                    if (isBroken.getAndSet(false)) {
                        throw new StackOverflowError("injected");
                    }
                })
                .callbackErrorHandler(thrown -> {
                    throw new StackOverflowError("injected");
                })
                .build();
        try (LocalStore store = LocalStore.open(root.resolve("store"));
                Broker broker = Broker.start(
                        SingleBroker.config(root.resolve("data")).build(),
                        store.connect(CoordinationConfig.defaults()))) {
            Coordination other = store.connect(breaking);
            isBroken.set(true);
            var unused = other.list(Key.ROOT, ReadMode.LINEARIZABLE);

            Cluster.await("the failure", () -> broker.state().status() == BrokerState.Status.FAILED);
            assertTrue(
                    broker.state().reason().contains("close and reopen the store"),
                    broker.state().reason());
        }
    }

    // A ZooKeeper or etcd client closes itself after an Error on its threads.
    @Test
    void shouldFailWhenItsCoordinationClientHasClosed() {
        try (Cluster cluster = new Cluster(root)) {
            Broker broker = cluster.start(1);

            cluster.clientOf(1).close();

            Cluster.await("the failure", () -> broker.state().status() == BrokerState.Status.FAILED);
            String reason = broker.state().reason();
            assertTrue(reason.startsWith("the coordination client was closed"), reason);
        }
    }

    private static void interrupt(String name) {
        List<Thread> found = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals(name))
                .toList();
        assertEquals(1, found.size(), name);
        found.get(0).interrupt();
    }
}
