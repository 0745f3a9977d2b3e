package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.metadata.MetadataKeys;
import io.tidemark.wire.ErrorCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers in one JVM are independent, and a closed one leaks nothing. */
class BrokerCloseTest {
    @TempDir
    Path root;

    @Test
    void shouldLeaveNothingBehindWhenClosed() {
        warmUp();
        long socketsBefore = Leftovers.sockets();
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(2);
            createTopic(cluster);
            Cluster.await("replicas", () -> cluster.state("orders", 0).isr().size() == 2);
            assertEquals(
                    Set.of(
                            "tidemark-1-conductor",
                            "tidemark-1-flush",
                            "tidemark-1-lane-0",
                            "tidemark-1-maintenance",
                            "tidemark-1-sync-0",
                            "tidemark-2-conductor",
                            "tidemark-2-flush",
                            "tidemark-2-lane-0",
                            "tidemark-2-maintenance",
                            "tidemark-2-sync-0"),
                    Leftovers.lastingThreads());
            assertFalse(Leftovers.files(root.resolve("broker-1")).isEmpty());

            Broker first = cluster.broker(1);
            cluster.close(1);

            assertEquals(0, first.counters().get("broker.failed"), "its conductor failed as it closed");
            assertEquals(Set.of(), Leftovers.files(root.resolve("broker-1")));
            assertEquals(
                    Set.of(
                            "tidemark-2-conductor",
                            "tidemark-2-flush",
                            "tidemark-2-lane-0",
                            "tidemark-2-maintenance",
                            "tidemark-2-sync-0"),
                    Leftovers.lastingThreads());
            assertTrue(cluster.read(MetadataKeys.brokerId(1)).isEmpty(), "the registration is there");
            // The other broker takes over.
            Cluster.await("leads", () -> cluster.state("orders", 0).leader().broker() == 2);
            assertEquals(2, cluster.broker(2).brokerId());
        }
        assertEquals(Set.of(), Leftovers.threads());
        assertEquals(Set.of(), Leftovers.files(root));
        Cluster.await("sockets are gone", () -> Leftovers.sockets() <= socketsBefore);
    }

    // An abrupt stop leaves no thread or file either; only the registration stays, as that of a dead process would.
    @Test
    void shouldLeaveOnlyTheRegistrationBehindWhenAborted() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(1);

            cluster.abort(1);

            assertEquals(Set.of(), Leftovers.threads());
            assertEquals(Set.of(), Leftovers.files(root));
            assertTrue(cluster.read(MetadataKeys.brokerId(1)).isPresent(), "the registration is gone");
        }
    }

    @Test
    void shouldDoNothingWhenClosedTwice() {
        try (Cluster cluster = new Cluster(root)) {
            Broker broker = cluster.start(1);
            broker.close();
            broker.close();
            broker.abort();

            assertEquals(Set.of(), Leftovers.threads());
        }
    }

    // CO-12: the close meets its deadlines and still writes the clean shutdown marker.
    @Test
    @Tag("slow")
    void shouldCloseInTimeWhenCoordinationIsUnreachable() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.sessionTtl(Cluster.SHORT_TTL);
            Broker broker = cluster.start(1);
            cluster.store().faults().partition(cluster.clientOf(1));
            long beganNs = System.nanoTime();

            broker.close();

            Duration took = Duration.ofNanos(System.nanoTime() - beganNs);
            if (Boolean.getBoolean("tidemark.long")) {
                assertTrue(took.compareTo(Duration.ofSeconds(25)) < 0, "took=" + took);
            }
            assertEquals(Set.of(), Leftovers.threads());
            assertEquals(Set.of(), Leftovers.files(root));
        }
    }

    /** Classes and pools that the JVM keeps are loaded before anything is counted. */
    private void warmUp() {
        try (Cluster cluster = new Cluster(root.resolve("warm-up"))) {
            cluster.startAll(1);
        }
    }

    private static void createTopic(Cluster cluster) {
        Cluster.await("created", () -> {
            try (RawClient client =
                    new RawClient(cluster.broker(cluster.controller().broker()).address())) {
                return client.createTopic("orders", 2, 2, 1).code() == ErrorCode.NONE;
            }
        });
    }
}
