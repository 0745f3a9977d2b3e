package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordPosition;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.Replica;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A host stops invoking its broker, whose sockets stay open and whose session has ten minutes left. */
class SilentBrokerTest {
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 3;
    private static final Duration LIMIT = Duration.ofMillis(200);

    @TempDir
    Path root;

    @Test
    void shouldCommitWithoutASilentControllerAndTakeItBack() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.sessionTtl(Duration.ofMinutes(10));
            Broker frozen = Broker.start(
                    cluster.config(1)
                            .brokerSilenceMax(LIMIT)
                            .threading(ThreadingMode.INVOKER)
                            .closeTimeout(Duration.ofMillis(200))
                            .build(),
                    cluster.store().connect(CoordinationConfig.builder().build()));
            try (frozen) {
                invokeUntil(frozen, () -> cluster.read(MetadataKeys.CONTROLLER).isPresent());
                Replica process = cluster.controller();
                CompletableFuture<Void> created = CompletableFuture.runAsync(() -> {
                    cluster.start(2, config -> config.brokerSilenceMax(LIMIT));
                    cluster.start(3, config -> config.brokerSilenceMax(LIMIT));
                    cluster.broker(2).client().admin().createTopic(TOPIC, PARTITIONS, 3, 2);
                });
                invokeUntil(frozen, created::isDone);
                created.join();
                invokeUntil(frozen, () -> isWhole(cluster));

                try (Client remote = Client.connect(cluster.addresses())) {
                    commitEverywhere(remote.producer(), 0);
                }
                commitEverywhere(cluster.broker(2).client().producer(), 1);

                assertNotEquals(process, cluster.controller());
                assertTrue(cluster.isAlive(process), "its registration has not ended");
                assertTrue(cluster.broker(2).counters().get("broker.suspicions") > 0);
                invokeUntil(frozen, () -> isWhole(cluster));
            }
        }
    }

    @Test
    void shouldRejectALimitBelowTheMinimum() {
        try (Cluster cluster = new Cluster(root)) {
            BrokerConfig.Builder config = cluster.config(1).brokerSilenceMax(Duration.ofMillis(99));

            String message =
                    assertThrows(IllegalArgumentException.class, config::build).getMessage();

            assertTrue(message.contains("brokerSilenceMax"), message);
        }
    }

    private static void commitEverywhere(Producer producer, long expectedOffset) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            CompletableFuture<RecordPosition> sent = producer.send(TOPIC, partition, null, new byte[] {1});
            Cluster.await("an acknowledgement", sent::isDone);
            assertEquals(expectedOffset, sent.join().offset());
        }
    }

    private static boolean isWhole(Cluster cluster) {
        return cluster.states(TOPIC).values().stream()
                .allMatch(state -> state.isr().size() == 3);
    }

    private static void invokeUntil(Broker broker, BooleanSupplier condition) {
        Cluster.await("the invoked broker makes progress", () -> {
            broker.invoke();
            return condition.getAsBoolean();
        });
    }
}
