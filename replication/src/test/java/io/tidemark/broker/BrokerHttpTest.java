package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicUsage;
import io.tidemark.log.TopicPartition;
import io.tidemark.metrics.Metric;
import io.tidemark.security.ClientAuth;
import io.tidemark.security.internal.DevelopmentCa;
import io.tidemark.transport.http.HttpAddress;
import io.tidemark.transport.http.RawHttp;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** The HTTP endpoints of real brokers. */
class BrokerHttpTest {
    private static final String ANY_PORT = "127.0.0.1:0";
    private static final String HOSTILE = "<b>\"\nERROR\177";

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.tidemark");
    private final List<String> lines = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            lines.add(event.getFormattedMessage());
        }
    };

    @TempDir
    Path root;

    @BeforeEach
    void captureLog() {
        appender.start();
        logger.addAppender(appender);
        logger.setAdditive(false);
        logger.setLevel(Level.WARN);
    }

    @AfterEach
    void checkThreadsHaveEnded() {
        logger.detachAppender(appender);
        logger.setAdditive(true);
        logger.setLevel(null);
        assertEquals(
                List.of(),
                Leftovers.threads().stream()
                        .filter(name -> name.contains("-http"))
                        .toList());
    }

    @ParameterizedTest
    @EnumSource(ThreadingMode.class)
    void shouldServeEveryEndpoint(ThreadingMode mode) {
        try (Broker broker = Broker.start(config(ANY_PORT)
                .threading(mode)
                .sessionTtl(Duration.ofMinutes(1))
                .replicaLagMax(Duration.ofMinutes(1))
                .build())) {
            RawHttp http = http(broker);
            SingleBroker.serve(broker, mode, () -> {
                long offset = SingleBroker.createAndSend(broker.address());
                awaitBody(
                        http,
                        "/api/cluster",
                        "\"highWatermark\":1,\"replicaLag\":0",
                        "\"problems\":[],\"warnings\":[],\"incomplete\":[]");
                return offset;
            });

            // An INVOKER broker is not being invoked here.
            assertEquals(200, http.get("/health").status());
            assertEquals(200, http.get("/api/cluster").status());
            awaitBody(http, "/metrics", "\ntidemark_records_in_total 1\n");
            assertTrue(http.get("/").head().contains("Content-Security-Policy: default-src 'none'"));
            assertEquals(404, http.get("/../status.js").status());
            assertFalse(isLogged("HTTP beyond loopback"));
        }
    }

    @Test
    @Tag("slow")
    void shouldShowLagAndFailoverOfOtherBrokersInASecuredCluster() throws IOException {
        var security = DevelopmentCa.create(Files.createDirectory(root.resolve("ca")))
                .config("broker")
                .clientAuth(ClientAuth.REQUIRED)
                .build();
        try (Cluster cluster = new Cluster(root)) {
            for (int id = 1; id <= 3; id++) {
                cluster.start(
                        id, config -> config.security(security).rack(HOSTILE).httpListen(ANY_PORT));
            }
            RawHttp http = http(cluster.broker(1));
            Client client = cluster.broker(1).client();
            client.admin()
                    .createTopic(NewTopic.builder("t")
                            .assignment(List.of(List.of(3, 2)))
                            .minIsr(1)
                            .build());
            client.admin()
                    .alterConsumerGroupOffsets(HOSTILE, Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(0)));
            client.producer().send("t", null, new byte[1]).join();
            String name = "\"\\u003Cb\\u003E\\\"\\nERROR\\u007F\"";
            awaitBody(
                    http,
                    "/api/cluster",
                    "\"id\":" + name,
                    "\"rack\":" + name,
                    "\"topics\":[\"t\"],\"lag\":1,\"topicLags\":{\"t\":1}");
            // Broker 1 has no replica of the topic, so these come from its leader.
            TopicUsage usage = client.admin().topicUsage(List.of("t")).get(0);
            long sentMs = usage.latestRecord().toEpochMilli();
            awaitBody(
                    http,
                    "/api/cluster",
                    "\"sizeBytes\":" + usage.sizeBytes() + ",\"latestRecordTimeMs\":" + sentMs,
                    "\"oldestUnreadTimeMs\":" + sentMs);
            checkTopicFigures(http, http(cluster.broker(3)));
            int coordinator = client.admin().describeConsumerGroup(HOSTILE).coordinator();
            awaitBody(
                    http(cluster.broker(coordinator)),
                    "/metrics",
                    "{group=\"<b>\\\"\\nERROR\177\",partition=\"0\",topic=\"t\"} 1\n");

            cluster.close(3);
            client.producer().send("t", null, new byte[1]).join();

            awaitBody(
                    http,
                    "/api/cluster",
                    "a broker is down: broker=3",
                    "\"isr\":[2],\"highWatermark\":2,\"replicaLag\":1,\"groupLag\":2",
                    "\"topic\":\"t\",\"partitions\":[0],\"from\":3");
            assertEquals(200, http.get("/health").status());
            client.admin().deleteRecords("t", 0, 1);
            awaitBody(http, "/api/cluster", "\"logStartOffset\":1,");
            checkGroupWithoutCommits(client, http);
        }
    }

    @Test
    @Tag("slow")
    @Tag("long")
    void shouldShowARegisteredBrokerThatCannotBeReached() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                Cluster cluster = new Cluster(root)) {
            RawHttp http = http(cluster.start(1, config -> config.httpListen(ANY_PORT)));
            cluster.start(2, config -> config.advertisedPort(silent.getLocalPort()));

            awaitBody(http, "/api/cluster", "state: broker=2, address=127.0.0.1:" + silent.getLocalPort());
        }
    }

    @Test
    @Tag("slow")
    void shouldBeDegradedFromTheExpiryOfItsCertificateUntilTheRenewal() {
        DevelopmentCa ca = DevelopmentCa.create(root.resolve("ca"));
        var security = ca.config("broker").reloadInterval(Duration.ofMillis(10)).build();
        try (Broker broker = Broker.start(config(ANY_PORT).security(security).build())) {
            RawHttp http = http(broker);
            // The broker loads only a valid certificate, so there is a fresh one in the file until it has done so.
            AtomicLong issuedSecond = new AtomicLong();
            Cluster.await("a certificate that expires soon", () -> {
                long second = Instant.now().getEpochSecond();
                if (issuedSecond.getAndSet(second) != second) {
                    ca.issue("broker", List.of("127.0.0.1"), Duration.ofSeconds(2));
                }
                return broker.counters().get("certificate.expiry.seconds") <= 2;
            });

            awaitBody(http, "/health", "DEGRADED", "subject=CN=broker");
            awaitBody(http, "/metrics", "\ntidemark_certificate_expiry_seconds -");
            awaitBody(http, "/api/cluster", "a certificate has expired");
            Cluster.await("the warning", () -> isLogged("new TLS connections fail"));

            ca.issue("broker");
            Cluster.await("a ready broker", () -> broker.health().isReady());
        }
    }

    private static void checkGroupWithoutCommits(Client client, RawHttp http) {
        try (Consumer consumer =
                client.consumer(ConsumerConfig.builder().groupId("new").build())) {
            consumer.subscribe("t");
            Cluster.await("the subscription in the status", () -> {
                consumer.poll(Duration.ofMillis(50));
                return http.get("/api/cluster")
                        .body()
                        .contains("\"topics\":[],\"lag\":1,\"topicLags\":{\"t\":1},\"stuck\":null");
            });
        }
    }

    /** Topic "t" has one record, and no replica on the first broker. */
    private static void checkTopicFigures(RawHttp other, RawHttp leader) {
        awaitBody(other, "/api/cluster", "\"groupLag\":1,\"logStartOffset\":0,\"localSizeBytes\":null");
        String body = other.get("/api/cluster").body();
        assertTrue(body.contains("\"topics\":[{\"name\":\"t\""), "internal topics come last: " + body);
        assertTrue(body.contains("\"internal\":false,\"partitions\":1,\"replicationFactor\":2,\"minIsr\":1"), body);
        assertTrue(
                body.contains("\"settings\":{\"cleanup.policy\":\"compact\""),
                "the internal topic's settings: " + body);
        awaitBody(
                leader,
                "/api/cluster",
                "\"localRecordsIn\":1,\"localBytesIn\":69,\"localRecordsOut\":",
                "\"groupLag\":1,\"logStartOffset\":0,\"localSizeBytes\":69");
    }

    @Test
    @Tag("slow")
    void shouldReportAFullCoordinatorAndScrapeWhatTheSampleHolds() {
        try (Broker broker =
                Broker.start(config(ANY_PORT).groupMemoryBytes(1 << 20).build())) {
            Admin admin = broker.client().admin();
            admin.createTopic("t", 100, 1);
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            for (int partition = 0; partition < 100; partition++) {
                offsets.put(new TopicPartition("t", partition), new OffsetAndMetadata(0, 0, ""));
            }
            String error = assertThrows(TidemarkException.class, () -> {
                        for (int i = 0; i < 1000; i++) {
                            admin.alterConsumerGroupOffsets("g" + i, offsets);
                        }
                    })
                    .getMessage();
            assertTrue(error.contains("raise group.memory.bytes"), error);
            assertTrue(isLogged("running out of memory for new") && isLogged(error), lines::toString);

            RawHttp http = http(broker);
            awaitBody(http, "/api/cluster", "Groups left out", "\"id\":\"g0\"");
            awaitBody(
                    http,
                    "/metrics",
                    "tidemark_memory_rejections_total{budget=\"groups\"} 1\n",
                    "tidemark_group_lag_records{group=\"g0\",partition=\"99\",topic=\"t\"} 0\n");
            List<Metric> metrics = broker.metrics();
            long sampled = count(metrics, "group.members");
            long unsampled = metrics.stream()
                    .filter(metric -> metric.name().equals("groups.unsampled"))
                    .mapToLong(Metric::value)
                    .sum();
            assertEquals(admin.listConsumerGroups().size(), sampled + unsampled);
            assertEquals(100 * sampled, count(metrics, "group.committed.offset"));
        }
    }

    private static long count(List<Metric> metrics, String name) {
        return metrics.stream().filter(metric -> metric.name().equals(name)).count();
    }

    @Test
    @Tag("slow")
    void shouldFailHealthChecksWhileCoordinationIsUnreachable() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.sessionTtl(Cluster.SHORT_TTL);
            cluster.operationTimeout(Cluster.SHORT_TTL);
            RawHttp http = http(cluster.start(1, config -> config.httpListen(ANY_PORT)));
            cluster.store().faults().partition(cluster.clientOf(1));
            awaitBody(http, "/health", "FENCED");
            assertEquals(503, http.get("/health").status());
            awaitBody(http, "/api/cluster", "\"stale\":true");
            awaitBody(http, "/metrics", "\ntidemark_broker_running 0\n");
            awaitBody(http, "/metrics", "\ntidemark_broker_serving 0\n");

            cluster.store().faults().heal(cluster.clientOf(1));
            Cluster.await("a healthy broker", () -> http.get("/health").status() == 200);
        }
    }

    @Test
    void shouldReleaseEverythingWhenAPortIsTaken() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + taken.getLocalPort();
            String message = assertThrows(
                            BrokerStartException.class,
                            () -> Broker.start(config(address).build()))
                    .getMessage();
            assertTrue(message.startsWith("cannot listen for HTTP: address=" + address), message);
            assertFalse(Files.exists(root.resolve("data")));

            assertThrows(
                    BrokerStartException.class,
                    () -> Broker.start(
                            config(ANY_PORT).port(taken.getLocalPort()).build()));
        }
    }

    @Test
    void shouldWarnBeyondLoopback() {
        Broker.start(config("0.0.0.0:0").build()).abort();
        assertTrue(isLogged("HTTP beyond loopback"), lines::toString);
    }

    @Test
    void shouldListenOnIpv6() throws IOException {
        assumeTrue(NetworkInterface.getByInetAddress(InetAddress.getAllByName("::1")[0]) != null, "no IPv6 loopback");
        try (Broker broker = Broker.start(config("[::1]:0").build())) {
            assertEquals(200, http(broker).get("/health").status());
        }
    }

    @Test
    void shouldBeOffByDefault() {
        try (Broker broker = Broker.start(SingleBroker.config(root).build())) {
            assertEquals(Optional.empty(), broker.httpAddress());
        }
    }

    @Test
    void shouldEscapeGroupNamesInTheLog() {
        try (Broker broker = Broker.start(SingleBroker.config(root).build());
                Consumer consumer = broker.client()
                        .consumer(ConsumerConfig.builder().groupId(HOSTILE).build())) {
            consumer.subscribe("missing");
            Cluster.await(
                    "the warning",
                    () -> consumer.poll(Duration.ofMillis(10)).isEmpty() && isLogged("group=<b>\"\\nERROR"));
            assertFalse(isLogged("\n"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"8080", ":8080", "localhost", "localhost:65536", "::1:8080", "http://localhost:8080"})
    void shouldRejectAMalformedAddress(String address) {
        String message = assertThrows(IllegalArgumentException.class, config(address)::build)
                .getMessage();
        assertTrue(message.contains("=" + address + "; use HOST:PORT"), message);
    }

    private BrokerConfig.Builder config(String address) {
        return SingleBroker.config(root.resolve("data")).httpListen(address);
    }

    private boolean isLogged(String text) {
        return lines.stream().anyMatch(line -> line.contains(text));
    }

    private static RawHttp http(Broker broker) {
        HttpAddress address = HttpAddress.parse(broker.httpAddress().orElseThrow());
        return new RawHttp(new InetSocketAddress(address.host(), address.port()));
    }

    private static void awaitBody(RawHttp http, String path, String... parts) {
        try {
            Cluster.await(
                    path + " with " + List.of(parts),
                    () -> Stream.of(parts).allMatch(http.get(path).body()::contains));
        } catch (AssertionError late) {
            throw new AssertionError(late.getMessage() + " in " + http.get(path).body(), late);
        }
    }
}
