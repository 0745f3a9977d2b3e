package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Admin;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.Listener;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.ResendOptions;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.log.TopicPartition;
import io.tidemark.security.Principal;
import io.tidemark.security.Right;
import io.tidemark.security.SecurityConfig;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Denials as producers, consumers and admin clients see them. */
class ClientAuthorizationTest {
    private static final Duration WAIT = TestDeadline.DEADLINE;
    private static final TopicPartition SECRET = new TopicPartition("secret", 0);
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final String PARTIAL =
            "READ, topic=secret; only the offsets of the allowed topics were committed: notCommitted=[secret]";

    @TempDir
    Path root;

    private Broker broker;
    private Client trusted;
    private Client alice;
    private int revision;

    private void start(SecurityConfig.Builder security) {
        broker = Broker.start(SingleBroker.config(root.resolve("data"))
                .lanes(2)
                .security(security.build())
                .build());
        trusted = broker.client();
        trusted.admin().createTopic("orders", 1, 1);
        trusted.admin().createTopic("secret", 1, 1);
        alice = broker.client(ClientConfig.builder().build(), new Principal("alice"));
    }

    private void start(String... rules) throws IOException {
        start(SecurityConfig.builder()
                .rulesFile(Files.write(root.resolve("rules"), List.of(rules)))
                .reloadInterval(Duration.ofMillis(10)));
    }

    private void reload(String... rules) throws IOException {
        String marker = "revision" + ++revision;
        Files.writeString(root.resolve("rules"), String.join("\n", rules) + "\n" + marker + " read topic orders");
        try (Client probe = broker.client(ClientConfig.builder().build(), new Principal(marker))) {
            Cluster.await("the reload", () -> !probe.admin().listTopics().isEmpty());
        }
    }

    @AfterEach
    void close() {
        broker.close();
    }

    @Test
    void shouldKeepAProducerUsable() throws IOException {
        start("alice write topic orders");
        Producer producer = alice.producer();
        assertDenied("WRITE, topic=secret", send(producer, "secret")::join);
        assertDenied("WRITE, topic=missing", send(producer, "missing")::join);
        for (String revoked : List.of("alice read topic orders", "")) {
            long last = send(producer, "orders").join().offset();
            reload(revoked);
            List<CompletableFuture<RecordPosition>> sends = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                sends.add(producer.send("orders", null, new byte[50_000]));
            }
            sends.forEach(sent -> assertDenied("WRITE, topic=orders", sent::join));
            reload("alice write topic orders");
            assertEquals(last + 1, send(producer, "orders").join().offset());
        }
    }

    @Test
    void shouldDenyConditionalAppends() throws IOException {
        start("alice read topic orders");
        for (String topic : List.of("orders", "secret")) {
            List<ProducerRecord> records = List.of(new ProducerRecord(topic, 0, null, null, new byte[1], null));
            assertDenied("WRITE, topic=" + topic, alice.producer().appendIf(topic, 0, 0, records)::join);
        }
    }

    @Test
    void shouldResumeAConsumerWhereItWasDenied() throws IOException {
        start("alice read topic orders");
        Consumer consumer = alice.consumer();
        assertDenied("DESCRIBE, topic=secret", () -> consumer.assign("secret"));
        consumer.assign("orders");
        send(trusted.producer(), "orders").join();
        assertEquals(1, consumer.poll(WAIT).size());
        reload();
        send(trusted.producer(), "orders").join();
        assertDenied("READ, topic=orders", () -> consumer.poll(WAIT));
        reload("alice read topic orders");
        Cluster.await("the second record", () -> {
            try {
                return consumer.poll(WAIT).get(0).offset() == 1;
            } catch (AuthorizationException queued) {
                return false;
            }
        });
    }

    @Test
    void shouldNeedTheGroupAndTheTopic() throws IOException {
        start("alice read topic orders", "alice read group mine");
        send(trusted.producer(), "orders").join();
        assertDenied("READ, group=other", () -> consume("other", "orders"));
        assertDenied("READ, topic=secret", () -> consume("mine", "secret"));
        assertEquals(List.of(), trusted.admin().describeInternalTopics());
        consume("mine", "orders");
        try (Consumer consumer =
                alice.consumer(ConsumerConfig.builder().groupId("other").build())) {
            consumer.assign("orders");
            assertDenied("DESCRIBE, group=other", () -> consumer.poll(WAIT));
            assertDenied("READ, group=other", () -> consumer.commit(Map.of(ORDERS, new OffsetAndMetadata(0))));
        }

        Map<TopicPartition, OffsetAndMetadata> secret = Map.of(SECRET, new OffsetAndMetadata(0));
        trusted.admin().alterConsumerGroupOffsets("other", secret);
        trusted.admin().alterConsumerGroupOffsets("mine", secret);
        assertEquals(List.of("mine"), alice.admin().listConsumerGroups());
        assertEquals(
                Set.of(ORDERS), alice.admin().listConsumerGroupOffsets("mine").keySet());
        assertDenied("ADMIN, group=mine", () -> alice.admin().deleteConsumerGroup("mine"));

        reload("alice write topic secret", "alice all topic __*", "alice read group mine");
        assertDenied("READ, topic=secret", () -> alice.admin().alterConsumerGroupOffsets("mine", secret));
        Consumer internal = alice.consumer();
        internal.assign("__groups", 0);
        assertDenied("READ, topic=__groups", () -> internal.poll(WAIT));
    }

    @Test
    @Tag("slow")
    void shouldReadTheOtherTopicsOfASubscriptionWhileOneIsDenied() throws IOException {
        start("alice read topic orders", "alice read group mine");
        send(trusted.producer(), "orders").join();
        send(trusted.producer(), "secret").join();
        Consumer consumer =
                alice.consumer(ConsumerConfig.builder().groupId("mine").build());
        consumer.subscribe(List.of("orders", "secret"));
        List<String> seen = new ArrayList<>();
        pollUntil(consumer, seen, "orders", "not authorized: principal=alice, right=READ, topic=secret");
        consumer.commit();
        reload("alice read topic *", "alice read group mine");
        pollUntil(consumer, seen, "secret");
        assertEquals(1, Collections.frequency(seen, "orders"));
    }

    @Test
    @Tag("slow")
    void shouldNotLetALeaderKeepATopicThatItCannotSeeFromOtherMembers() throws IOException {
        start("alice read topic orders", "alice read group mine");
        send(trusted.producer(), "orders").join();
        send(trusted.producer(), "secret").join();
        ConsumerConfig config = ConsumerConfig.builder().groupId("mine").build();
        Consumer leader = alice.consumer(config);
        leader.subscribe(List.of("orders", "secret"));
        List<String> seen = new ArrayList<>();
        pollUntil(leader, seen, "orders");
        Consumer other = trusted.consumer(config);
        other.subscribe(List.of("orders", "secret"));
        Cluster.await("the other member reads the topic", () -> {
            poll(leader, seen);
            poll(other, seen);
            return seen.contains("secret");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"sync", "async", "automatic", "rebalance", "close"})
    @Tag("slow")
    void shouldCommitTheOtherTopicsWhileOneIsDenied(String way) throws IOException {
        start("alice read topic *", "alice read group mine");
        Consumer consumer = readBoth(ConsumerConfig.builder()
                .enableAutoCommit(!way.endsWith("sync"))
                .autoCommitInterval(way.equals("automatic") ? Duration.ofMillis(10) : Duration.ofHours(1)));
        reload("alice read topic orders", "alice read group mine");
        send(trusted.producer(), "orders").join();
        pollUntil(consumer, new ArrayList<>(), "orders");

        switch (way) {
            case "sync" -> assertDenied(PARTIAL, consumer::commit);
            case "async" -> assertDenied(PARTIAL, consumer.commitAsync()::join);
            case "rebalance" -> consumer.subscribe("orders");
            case "close" -> consumer.close();
            default -> {}
        }

        Cluster.await("the commit", () -> {
            if (!way.equals("close")) {
                poll(consumer, new ArrayList<>());
            }
            return committed(ORDERS) == 2;
        });
    }

    // Commits that wait behind another are merged into one request.
    @Test
    @Tag("slow")
    void shouldFailOnlyTheCommitsThatHaveADeniedTopic() throws IOException {
        start("alice read topic orders", "alice write topic secret", "alice read group mine");
        Consumer consumer =
                alice.consumer(ConsumerConfig.builder().groupId("mine").build());
        List<CompletableFuture<?>> commits = new ArrayList<>();
        for (int i = 0; i <= 20; i++) {
            commits.add(consumer.commitAsync(Map.of(i % 2 == 0 ? ORDERS : SECRET, new OffsetAndMetadata(i))));
        }

        for (int i = 1; i < 20; i += 2) {
            assertDenied("READ, topic=secret", commits.get(i)::join);
            commits.get(i + 1).join();
        }
        assertEquals(List.of(20L, -1L), List.of(committed(ORDERS), committed(SECRET)));
    }

    @Test
    @Tag("slow")
    void shouldCommitNothingInATransactionOrForADeniedGroup() throws IOException {
        start("alice read topic *", "alice read group mine");
        Consumer consumer = readBoth(ConsumerConfig.builder());
        reload("alice read topic orders", "alice read group mine", "alice write transaction t");
        Producer producer =
                alice.producer(ProducerConfig.builder().transactionalId("t").build());
        producer.beginTransaction();

        String message = assertThrows(TidemarkException.class, () -> producer.sendOffsets(consumer.groupPositions()))
                .getMessage();
        assertTrue(message.contains("topic=secret") && !message.contains("were committed"), message);
        assertThrows(TidemarkException.class, producer::commitTransaction);
        reload("alice read topic orders");
        assertDenied("READ, group=mine", consumer::commit);

        assertEquals(-1, committed(ORDERS));
    }

    private Consumer readBoth(ConsumerConfig.Builder config) {
        send(trusted.producer(), "orders").join();
        send(trusted.producer(), "secret").join();
        Consumer consumer = alice.consumer(config.groupId("mine").build());
        consumer.subscribe("orders", "secret");
        pollUntil(consumer, new ArrayList<>(), "orders", "secret");
        return consumer;
    }

    private long committed(TopicPartition partition) {
        OffsetAndMetadata stored =
                trusted.admin().listConsumerGroupOffsets("mine").get(partition);
        return stored == null ? -1 : stored.offset();
    }

    private static void pollUntil(Consumer consumer, List<String> seen, String... expected) {
        Cluster.await(String.join(" and ", expected), () -> {
            poll(consumer, seen);
            return seen.containsAll(List.of(expected));
        });
    }

    /** Adds the topic of each record, or the message of a denial. */
    private static void poll(Consumer consumer, List<String> seen) {
        try {
            consumer.poll(Duration.ofMillis(20)).forEach(record -> seen.add(record.topic()));
        } catch (AuthorizationException denial) {
            seen.add(denial.getMessage());
        }
    }

    @Test
    void shouldLimitAdministration() throws IOException {
        start("alice admin topic team-*", "alice read,write topic orders");
        Admin admin = alice.admin();
        admin.createTopic("team-a", 1, 1);
        assertEquals(List.of("orders", "team-a"), admin.listTopics());
        assertDenied("ADMIN, topic=secret", () -> admin.createTopic("secret", 1, 1));
        assertDenied("ADMIN, topic=orders", () -> admin.deleteRecords("orders", 0, -1));
        assertDenied("DESCRIBE, topic=secret", () -> admin.describeTopic("secret"));
        assertDenied("DESCRIBE, topic=missing", () -> admin.describeTopic("missing"));
        assertDenied("DESCRIBE, resource=cluster", () -> admin.brokerCounters(1));
        assertDenied("ADMIN, resource=cluster", admin::clearReplicationThrottle);
        assertTrue(broker.counters().get("requests.denied") >= 5);
    }

    @Test
    void shouldSurviveAnAuthorizerThatThrows() {
        start(SecurityConfig.builder().authorizer((principal, right, type, name) -> {
            if (name.equals("secret") && right == Right.WRITE) {
                Thread.currentThread().interrupt();
                throw new NoClassDefFoundError("planted");
            }
            return true;
        }));
        assertDenied("WRITE, topic=secret", send(alice.producer(), "secret")::join);
        assertEquals(0, send(alice.producer(), "orders").join().offset());
        assertEquals(0, send(trusted.producer(), "secret").join().offset());
    }

    private void consume(String group, String topic) {
        try (Consumer consumer =
                alice.consumer(ConsumerConfig.builder().groupId(group).build())) {
            consumer.subscribe(List.of(topic));
            assertEquals(1, consumer.poll(WAIT).size());
            consumer.commit();
        }
    }

    private static CompletableFuture<RecordPosition> send(Producer producer, String topic) {
        return producer.send(topic, null, new byte[1]);
    }

    private static void assertDenied(String expected, Executable call) {
        Throwable thrown = assertThrows(RuntimeException.class, call);
        AuthorizationException denial = assertInstanceOf(
                AuthorizationException.class, thrown instanceof CompletionException ? thrown.getCause() : thrown);
        assertTrue(denial.getMessage().contains("principal=alice, right=" + expected), denial.getMessage());
        assertFalse(denial.outcomeUnknown());
    }

    @Test
    @Tag("slow")
    void shouldKeepAListenersRecordUntilItMayStoreTheDeadLetter() throws IOException {
        String rules = "alice read topic orders\nalice read group g\nalice write transaction g-*";
        start(rules);
        trusted.admin().createTopic("dead", 1, 1);
        trusted.producer().send("orders", null, new byte[1]).join();
        Listener listener = alice.listen(Topic.of("orders", ValueCodec.bytes()), "g")
                .attempts(1, Duration.ZERO)
                .deadLetters("dead")
                .transactional()
                .start(message -> {
                    throw new IOException("no bank");
                });
        assertInstanceOf(
                AuthorizationException.class, ListenerCase.awaitStuck(listener).error());

        reload(rules, "alice write topic dead");
        Cluster.await("the dead letter", () -> listener.status().deadLetters() == 1);
        assertEquals(1, ListenerCase.read(trusted, "dead").size());
    }

    @Test
    void shouldResendNothingWithoutTheRightToDelete() throws IOException {
        start("alice read topic secret", "alice write topic orders");
        DeadLetter letter = new DeadLetter("orders", 0, 0, 0, "g", 1, "failed");
        trusted.producer()
                .send(new ProducerRecord("secret", null, new byte[1]).withHeaders(letter.toHeaders()))
                .join();

        assertDenied("ADMIN, topic=secret", () -> alice.resendDeadLetters("secret", ResendOptions.ALL));
        assertEquals(List.of(), ListenerCase.read(trusted, "orders"));
        assertEquals(1, alice.resendDeadLetters("secret", new ResendOptions(null, true, 10)));
    }
}
