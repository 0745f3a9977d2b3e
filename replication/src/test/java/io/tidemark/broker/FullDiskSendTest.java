package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkException;
import io.tidemark.security.Principal;
import io.tidemark.security.SecurityConfig;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What sends and probes report if the reserve is larger than the disk. */
@Tag("slow")
class FullDiskSendTest {
    private static final long RESERVE = 1L << 50;
    private static final ProducerConfig FEW_RETRIES =
            ProducerConfig.builder().retries(5).build();

    @TempDir
    Path root;

    @Test
    void shouldSayOfEveryWaitingBatchThatItWasNotStored() {
        ProducerConfig config =
                ProducerConfig.builder().deliveryTimeout(Duration.ofSeconds(1)).build();
        try (Broker broker = Broker.start(
                        SingleBroker.config(root).reserveBytes(RESERVE).build());
                Producer producer = broker.client().producer(config)) {
            broker.client().admin().createTopic("orders", 1, 1);
            var sends = Stream.generate(() -> producer.send("orders", 0, null, new byte[300_000]))
                    .limit(12)
                    .toList();
            var record = new ProducerRecord("orders", 0, null, null, new byte[1], null);
            var conditional = producer.appendIf("orders", 0, 0, List.of(record));
            Stream.concat(sends.stream(), Stream.of(conditional))
                    .forEach(send -> assertContains("the disk of broker 1 is full", notStored(send)));
        }
    }

    // With three replicas, the first leader hands the partition over, and its successor cannot.
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void shouldNameTheDiskInTheErrorTheStatusPageAndTheProbes(int replicas) throws IOException {
        List<Integer> ids = IntStream.rangeClosed(1, replicas).boxed().toList();
        try (Cluster cluster = new Cluster(root)) {
            ids.forEach(id ->
                    cluster.start(id, config -> config.reserveBytes(RESERVE).httpListen("127.0.0.1:0")));
            try (Producer producer = producerOf(cluster, ids)) {
                notStored(producer.send("orders", 0, null, new byte[1]));
                Cluster.await(
                        "the handover", () -> cluster.state("orders", 0).isr().size() == Math.min(2, replicas));
                cluster.running()
                        .forEach(broker ->
                                Cluster.await("readiness", () -> broker.health().isReady()));
                Broker leader =
                        cluster.broker(cluster.state("orders", 0).leader().broker());
                Cluster.await("the topic", () -> leader.health().reason().contains("topics=[orders]"));
                String cause = "the disk of broker " + leader.brokerId() + " is full";

                assertContains("is full", notStored(producer.send("orders", 0, null, new byte[1])));
                assertContains("rejects writes: broker=" + leader.brokerId(), get(leader, "/api/cluster", 200));
                assertContains("DISK_FULL", get(leader, "/health", 503));
                assertContains(cause, get(leader, "/ready", 200));
                assertContains("\"unwritableTopics\":[\"orders\"]", get(leader, "/ready", 200));
            }
        }
    }

    private static String get(Broker broker, String path, int code) throws IOException {
        URI uri = URI.create("http://" + broker.httpAddress().orElseThrow() + path);
        HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
        assertEquals(code, connection.getResponseCode());
        try (InputStream body = code == 200 ? connection.getInputStream() : connection.getErrorStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void shouldNameTheFullDisksOfFollowers() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.start(1);
            cluster.start(2, config -> config.reserveBytes(RESERVE));
            try (Producer producer = producerOf(cluster, List.of(1, 2))) {
                // The leader stores this record, which cannot commit.
                var stored = producer.send("orders", 0, null, new byte[1]).handle((position, failure) -> failure);
                Cluster.await("the ISR", () -> cluster.broker(1).counters().get("isr.shrinks") > 0);
                try (Producer other = cluster.broker(1).client().producer(FEW_RETRIES)) {
                    assertContains(
                            "the disks of brokers [2] are full", notStored(other.send("orders", 0, null, new byte[1])));
                }
                producer.close(Duration.ZERO);
                assertTrue(
                        assertInstanceOf(TidemarkException.class, stored.join()).outcomeUnknown());
            }
        }
    }

    @Test
    void shouldNameTheLargestTopicOnlyToWhoMayDescribeIt() throws IOException {
        Path rules = Files.write(root.resolve("rules"), List.of("alice write topic orders", "bob write topic *"));
        BrokerConfig.Builder config = SingleBroker.config(root.resolve("data"))
                .security(SecurityConfig.builder().rulesFile(rules).build());
        try (Broker broker = Broker.start(config.build());
                Producer producer = broker.client().producer()) {
            broker.client().admin().createTopic("orders", 1, 1);
            broker.client().admin().createTopic("secret", 1, 1);
            producer.send("secret", 0, null, new byte[1000]).join();
        }
        try (Broker broker = Broker.start(config.reserveBytes(RESERVE).build())) {
            Cluster.await("the largest topic", () -> broker.health().reason().contains("largestTopic=secret"));
            assertContains("Admin.alterTopic(\"secret\"", errorOf(broker, "bob"));
            // The topic has one segment, so only a limit of 0 frees space.
            assertContains("--reset retention.bytes", broker.health().reason());
            String hidden = errorOf(broker, "alice");
            assertContains("retention.bytes", hidden);
            assertFalse(hidden.contains("secret"), hidden);
            assertEquals(
                    List.of(false, true),
                    List.of(broker.health().isHealthy(), broker.health().isReady()));
        }
    }

    private static Producer producerOf(Cluster cluster, List<Integer> replicas) {
        cluster.awaitBrokersKnown();
        Client client = cluster.broker(1).client();
        client.admin()
                .createTopic(
                        NewTopic.builder("orders").assignment(List.of(replicas)).build());
        cluster.awaitSettled("orders");
        return client.producer(FEW_RETRIES);
    }

    private static String errorOf(Broker broker, String user) {
        try (Client client = broker.client(ClientConfig.builder().build(), new Principal(user));
                Producer producer = client.producer(FEW_RETRIES)) {
            return notStored(producer.send("orders", 0, null, new byte[1]));
        }
    }

    private static String notStored(CompletableFuture<?> send) {
        TidemarkException failure = failureOf(send);
        assertFalse(failure.outcomeUnknown(), failure::getMessage);
        return String.valueOf(failure.getMessage());
    }

    private static TidemarkException failureOf(CompletableFuture<?> send) {
        return assertInstanceOf(
                TidemarkException.class,
                assertThrows(CompletionException.class, send::join).getCause());
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
