package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.metadata.MetadataKeys;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A failed start gives a one-line reason and leaks nothing. */
class BrokerStartTest {
    @TempDir
    Path root;

    private final LocalStore store = LocalStore.create();
    private final Coordination client =
            store.connect(CoordinationConfig.builder().clientName("test").build());

    @AfterEach
    void close() {
        client.close();
        store.close();
        assertEquals(Set.of(), Leftovers.threads());
        assertEquals(Set.of(), Leftovers.files(root));
    }

    @Test
    void shouldReportThatThePortIsInUse() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String text = rejection(config(1).port(taken.getLocalPort()));

            assertTrue(text.contains("127.0.0.1:" + taken.getLocalPort()), text);
            assertTrue(text.contains("in use"), text);
        }
    }

    @Test
    void shouldReportThatTheDirectoryBelongsToAnotherBroker() {
        Broker.start(config(1).build(), client).close();

        String text = rejection(config(2).dataDirectory(root.resolve("broker-1")));

        assertEquals(
                "data directory belongs to another broker: dataDirectory=" + root.resolve("broker-1")
                        + ", directoryBrokerId=1, brokerId=2; start broker 1 with it,"
                        + " or give broker 2 its own directory",
                text);
    }

    @Test
    void shouldReportThatTheDirectoryBelongsToAnotherCluster() {
        Broker.start(config(1).build(), client).close();
        try (LocalStore otherStore = LocalStore.create();
                Coordination other = otherStore.connect(CoordinationConfig.defaults())) {
            assertTrue(other.commit(Txn.builder()
                            .create(MetadataKeys.CLUSTER_ID, "another".getBytes(StandardCharsets.UTF_8))
                            .build())
                    .toCompletableFuture()
                    .join()
                    .isCommitted());

            String text = String.valueOf(assertThrows(
                            BrokerStartException.class,
                            () -> Broker.start(config(1).build(), other))
                    .getMessage());

            assertTrue(text.startsWith("data directory belongs to another cluster: dataDirectory="), text);
            assertTrue(text.contains("storeClusterId=another; check the coordination URI"), text);
        }
    }

    @Test
    void shouldReportThatTheDirectoryIsInUse() {
        try (Broker running = Broker.start(config(1).build(), client)) {
            String text = rejection(config(1));

            assertTrue(text.contains("data directory is in use: directory=" + root.resolve("broker-1")), text);
            assertEquals(1, running.brokerId());
        }
    }

    @Test
    void shouldReportThatTheDirectoryCannotBeWritten() throws IOException {
        Path file = Files.writeString(root.resolve("a-file"), "not a directory");

        String text = rejection(config(1).dataDirectory(file));

        assertTrue(text.contains("data directory cannot be opened"), text);
        assertTrue(text.contains(file.toString()), text);
    }

    @Test
    void shouldReportThatTheSchemeIsUnknown() {
        String text = String.valueOf(assertThrows(
                        BrokerStartException.class,
                        () -> Broker.start(config(1).coordination("paxos://h:1").build()))
                .getMessage());

        assertTrue(text.contains("no coordination back end serves this scheme: scheme=paxos"), text);
        assertTrue(text.contains("known=[local"), text);
    }

    @Test
    @Tag("slow")
    void shouldReportThatCoordinationCannotBeReached() {
        store.faults().disconnect(client);

        String text = rejection(config(1).coordination("zk://h1:2181/x").startTimeout(Duration.ofSeconds(4)));

        assertTrue(
                text.startsWith("broker could not register in time: brokerId=1, coordination=zk://h1:2181/x,"
                        + " waited=PT4S; check that the coordination service is up and can be reached from here"),
                text);
        assertTrue(text.contains("last failure: "), text);
    }

    @Test
    @Tag("slow")
    void shouldNameTheStepThatARegisteredBrokerWaitsFor() {
        InvocationHandler withoutCheckpoints = (proxy, method, arguments) -> arguments != null
                        && arguments[0] instanceof Txn txn
                        && touches(txn, MetadataKeys.brokerCheckpoint(1))
                        && !touches(txn, MetadataKeys.brokerIncarnation(1))
                ? new CompletableFuture<>()
                : method.invoke(client, arguments);
        Coordination slow = (Coordination) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Coordination.class}, withoutCheckpoints);
        BrokerConfig config = config(1).startTimeout(Duration.ofSeconds(4)).build();

        String text = String.valueOf(assertThrows(
                        BrokerStartException.class,
                        () -> Broker.start(config, slow).close())
                .getMessage());

        assertTrue(text.startsWith("broker could not write its checkpoint to the coordination store in time"), text);
        assertTrue(text.contains("raise start.timeout.ms"), text);
    }

    @Test
    void shouldReportThatTheIdIsInUse() {
        try (Broker running = Broker.start(config(1).build(), client)) {
            String text = rejection(config(1).dataDirectory(root.resolve("other-folder")));

            assertTrue(
                    text.startsWith("broker id is in use by another data directory: brokerId=1, host=127.0.0.1"), text);
            assertTrue(text.contains("give each broker its own id"), text);
            assertTrue(running.address().startsWith("127.0.0.1:"), running.address());
        }
    }

    @Test
    @Tag("slow")
    void shouldStartInAnEmptyDirectoryOnceTheSessionOfItsPredecessorHasEnded() {
        Coordination old = store.connect(CoordinationConfig.defaults());
        Broker before = Broker.start(config(1).sessionTtl(Duration.ofSeconds(4)).build(), old);
        int port = Integer.parseInt(before.address().substring(before.address().indexOf(':') + 1));
        // The session outlives the broker, as after a kill.
        store.faults().disconnect(old);
        before.abort();
        BrokerConfig.Builder wiped = config(1).port(port).dataDirectory(root.resolve("empty"));

        try (Broker after = Broker.start(wiped.build(), client)) {
            assertEquals("registered: incarnation=2", after.state().reason());
        } finally {
            old.close();
        }
    }

    // A failed start must not block the next one.
    @Test
    void shouldStartWhenTheReasonIsGone() {
        store.faults().disconnect(client);
        rejection(config(1).startTimeout(Duration.ofSeconds(1)));
        store.faults().heal(client);

        try (Broker broker = Broker.start(config(1).build(), client)) {
            assertEquals(1, broker.brokerId());
        }
    }

    private static boolean touches(Txn txn, Key key) {
        return txn.ops().stream().anyMatch(op -> op.key().equals(key));
    }

    private String rejection(BrokerConfig.Builder config) {
        String text =
                String.valueOf(assertThrows(BrokerStartException.class, () -> Broker.start(config.build(), client))
                        .getMessage());
        assertEquals(1, text.lines().count(), text);
        return text;
    }

    private BrokerConfig.Builder config(int id) {
        return BrokerConfig.builder()
                .brokerId(id)
                .dataDirectory(root.resolve("broker-" + id))
                .coordination("local:")
                .sessionTtl(Duration.ofSeconds(2))
                .startTimeout(Duration.ofSeconds(20));
    }
}
