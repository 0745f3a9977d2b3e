package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.BrokersUnreachableException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.coordination.fixture.LinkProxy;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.testing.Sampled;
import io.tidemark.transport.http.HttpAddress;
import io.tidemark.transport.http.RawHttp;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.GroupsTopic;
import io.tidemark.wire.Role;
import io.tidemark.wire.sbe.HelloDecoder;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The health and readiness of real brokers, over HTTP and in Java. */
final class ReadinessTest {
    private static final String ANY_PORT = "127.0.0.1:0";
    private static final int ROLE_INDEX =
            FrameDescriptor.HEADER_OFFSET + FrameDescriptor.HEADER_LENGTH_MIN + HelloDecoder.roleEncodingOffset();

    @TempDir
    Path root;

    private final List<LinkProxy> proxies = new ArrayList<>();
    private volatile boolean areFetchesHeld;

    @AfterEach
    void closeProxies() {
        proxies.forEach(LinkProxy::close);
    }

    /** Starts a broker behind a proxy that can hold the requests of its followers. */
    private Broker startHoldable(Cluster cluster, int id) {
        int port = FreePorts.next();
        LinkProxy proxy = new LinkProxy(
                FreePorts.next(),
                port,
                ROLE_INDEX + 1,
                hello -> new LinkProxy.Link(
                        () -> !areFetchesHeld || hello[ROLE_INDEX] != Role.FOLLOWER.code(), () -> true));
        proxies.add(proxy);
        proxy.listen();
        return cluster.start(id, config -> config.port(port).advertisedPort(proxy.port()));
    }

    @Test
    @Tag("slow")
    void shouldNameTheTopicsThatRejectWritesAndStayReady() {
        try (Cluster cluster = new Cluster(root)) {
            Broker survivor = cluster.start(1, config -> config.httpListen(ANY_PORT));
            cluster.start(2);
            cluster.awaitBrokersKnown();
            List<String> topics =
                    "abcdefghijk".chars().mapToObj(Character::toString).toList();
            topics.forEach(topic -> survivor.client().admin().createTopic(topic, 1, 2));
            cluster.close(2);

            Cluster.await(
                    "the topics",
                    () -> survivor.health().reason().contains("count=11, topics=" + topics.subList(0, 10)));
            assertProbes(survivor, "200 RUNNING", "200 READY");
            cluster.start(2);
            Cluster.await("min ISR", () -> !survivor.health().reason().contains("reject writes"));
        }
    }

    @Test
    void shouldBeReadyFromTheStartUntilTheCloseBegins() {
        Broker broker =
                Broker.start(SingleBroker.config(root).httpListen(ANY_PORT).build());
        CompletableFuture<List<String>> whileStopping = new CompletableFuture<>();
        try (broker) {
            assertProbes(broker, "200 RUNNING", "200 READY");
            broker.client().admin().createTopic("t", 1, 1);
            Cluster.await("the leadership", () -> !broker.leaderships().isEmpty());
            broker.addListener(new BrokerListener() {
                @Override
                public void onLeadershipLost(PartitionLeadership lost) {
                    whileStopping.complete(List.of(probe(broker, "/health"), probe(broker, "/ready")));
                }
            });
        }
        assertEquals(List.of("503 STOPPING", "503 STOPPING"), whileStopping.getNow(List.of()));
        assertEquals(new BrokerHealth(false, false, "the broker is closed"), broker.health());
    }

    @ParameterizedTest
    @ValueSource(strings = {"stopped", "crashed", "wiped"})
    @Tag("slow")
    @Sampled
    void shouldBeReadyOnlyWhenTheNextBrokerMayStop(String how) throws IOException {
        try (Cluster cluster = new Cluster(root)) {
            Client client = startHoldable(cluster, 1).client();
            cluster.start(2);
            cluster.start(3);
            create(cluster, client, "t", 2, List.of(1, 2, 3));
            client.admin().alterConsumerGroupOffsets("g", Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(0)));
            if (how.equals("crashed")) {
                cluster.abort(3);
                cluster.expireSession(3);
            } else {
                cluster.close(3);
            }
            if (how.equals("wiped")) {
                Files.move(cluster.directory(3), root.resolve("lost"));
            }
            Producer producer = client.producer();
            writeBacklog(producer);

            Broker restarted = cluster.start(3, config -> config.httpListen(ANY_PORT));
            assertProbes(restarted, "200 RUNNING", "503 CATCHING_UP");
            // The reason names any five replicas, and some of the groups' topic are held too.
            Cluster.await("the reason", () -> restarted.health().reason().matches(".*(t-0|, \\.{3}).*"));
            cluster.states("t").values().forEach(state -> assertFalse(state.isrIncarnation(3) >= 0));
            areFetchesHeld = false;
            awaitReady(restarted);

            for (String topic : List.of("t", GroupsTopic.NAME)) {
                cluster.states(topic)
                        .values()
                        .forEach(state -> assertEquals(3, state.isr().size(), topic));
            }
            cluster.close(2);
            producer.send("t", null, new byte[1]).join();
            assertProbes(restarted, "200 RUNNING", "200 READY");
        }
    }

    // Only the last broker to start has all records of t, and only the first has those of u.
    @Test
    @Tag("slow")
    void shouldLetBrokersStartOneAfterTheOther() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(3);
            Client client = cluster.broker(3).client();
            create(cluster, client, "t", 1, List.of(3, 2, 1));
            create(cluster, client, "u", 1, List.of(1));
            List.of(1, 2).forEach(cluster::close);
            writeBacklog(client.producer());
            cluster.close(3);

            for (int id = 1; id <= 3; id++) {
                awaitReady(id == 3 ? startHoldable(cluster, id) : cluster.start(id));
                if (id < 3) {
                    String reason = cluster.broker(id).health().reason();
                    assertTrue(reason.contains("skipped as offline: count=1, partitions=[t-0]; topics reject"), reason);
                }
            }
            Cluster.await(
                    "a follower to copy t", () -> !cluster.broker(1).health().isReady());
            areFetchesHeld = false;
            cluster.running().forEach(ReadinessTest::awaitReady);
            assertEquals(3, cluster.state("t", 0).isr().size());
        }
    }

    @Test
    @Tag("slow")
    void shouldBeUnhealthyWhileItsWatchesAreRejected() {
        AtomicReference<Throwable> rejection = new AtomicReference<>();
        try (LocalStore store = LocalStore.create();
                Coordination real = store.connect(CoordinationConfig.defaults());
                Broker broker = Broker.start(
                        SingleBroker.config(root)
                                .httpListen(ANY_PORT)
                                .sessionTtl(Cluster.SHORT_TTL)
                                .build(),
                        interruptedBy(rejection, real))) {
            rejection.set(new AccessDeniedException("the certificate has expired"));
            Cluster.await("the report", () -> broker.health().reason().contains("the certificate has expired"));
            assertProbes(broker, "503 DEGRADED", "503 DEGRADED");
            assertEquals(0, broker.counters().get("coordination.connected"));

            rejection.set(null);
            awaitReady(broker);
            assertProbes(broker, "200 RUNNING", "200 READY");
        }
    }

    @Test
    @Tag("slow")
    void shouldDescribeNoClusterBeforeItHasReadTheTopics() {
        int port = FreePorts.next();
        String address = "127.0.0.1:" + port;
        BrokerConfig config = SingleBroker.config(root).port(port).build();
        ClientConfig impatient =
                ClientConfig.builder().connectTimeout(Duration.ofSeconds(1)).build();
        CompletableFuture<Void> release = new CompletableFuture<>();
        try (LocalStore store = LocalStore.create();
                Coordination real = store.connect(CoordinationConfig.defaults())) {
            try (Broker first = Broker.start(config, real)) {
                first.client().admin().createTopic("t", 3, 1);
            }
            CompletableFuture<Broker> starting =
                    CompletableFuture.supplyAsync(() -> Broker.start(config, withTopicsHeld(release, real)));
            try {
                Cluster.await("the read of the topics", () -> release.getNumberOfDependents() > 0);
                Cluster.await(
                        "an error that names the start",
                        () -> assertThrows(
                                        BrokersUnreachableException.class,
                                        () -> Client.connect(address, impatient).close())
                                .getMessage()
                                .contains("still starting"));

                release.complete(null);
                try (Client client = Client.connect(address)) {
                    assertEquals(List.of("t"), client.admin().listTopics());
                    assertEquals(
                            3, client.admin().describeTopic("t").partitions().size());
                }
            } finally {
                release.complete(null);
                starting.join().close();
            }
        }
    }

    private static Coordination withTopicsHeld(CompletableFuture<Void> release, Coordination real) {
        return proxy(Coordination.class, (client, method, arguments) -> {
            if (!method.getName().equals("watch") || !arguments[0].equals(MetadataKeys.TOPICS)) {
                return method.invoke(real, arguments);
            }
            WatchListener listener = (WatchListener) arguments[1];
            return real.watch(MetadataKeys.TOPICS, new WatchListener() {
                private CompletableFuture<Void> previous = release;

                @Override
                public void onSnapshot(Listing state) {
                    previous = previous.thenRun(() -> listener.onSnapshot(state));
                }

                @Override
                public void onChanges(List<Change> changes, long revision) {
                    previous = previous.thenRun(() -> listener.onChanges(changes, revision));
                }
            });
        });
    }

    private static Coordination interruptedBy(AtomicReference<Throwable> cause, Coordination real) {
        return proxy(Coordination.class, (client, method, arguments) -> {
            Object result = method.invoke(real, arguments);
            return !(result instanceof Watch)
                    ? result
                    : proxy(
                            Watch.class,
                            (watch, call, none) -> call.getName().equals("interruption")
                                    ? Optional.ofNullable(cause.get())
                                    : call.invoke(result, none));
        });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static void create(Cluster cluster, Client client, String topic, int minIsr, List<Integer> brokers) {
        client.admin()
                .createTopic(NewTopic.builder(topic)
                        .assignment(List.of(brokers))
                        .minIsr(minIsr)
                        .build());
        cluster.awaitSettled(topic);
    }

    /** No replica copies these records until the fetches are released. */
    private void writeBacklog(Producer producer) {
        for (int i = 0; i < 20; i++) {
            producer.send("t", null, new byte[500_000]).join();
        }
        areFetchesHeld = true;
    }

    private static void awaitReady(Broker broker) {
        Cluster.await(
                "broker " + broker.brokerId() + " is ready",
                () -> broker.health().isReady());
    }

    private static void assertProbes(Broker broker, String health, String readiness) {
        assertEquals(health, probe(broker, "/health"));
        assertEquals(readiness, probe(broker, "/ready"));
        BrokerHealth both = broker.health();
        assertEquals(health.startsWith("200"), both.isHealthy());
        assertEquals(readiness.startsWith("200"), both.isReady());
        assertFalse(both.reason().isEmpty());
    }

    /** Returns the HTTP status and the field {@code status}. */
    private static String probe(Broker broker, String path) {
        HttpAddress address = HttpAddress.parse(broker.httpAddress().orElseThrow());
        var reply = new RawHttp(new InetSocketAddress(address.host(), address.port())).get(path);
        return reply.status() + " " + reply.body().split("\"", -1)[3];
    }
}
