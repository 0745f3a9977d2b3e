package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.AppendCondition;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.log.TopicPartition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What applications see of three brokers with the default policy that lose the coordination store (R10a). */
@Tag("slow")
final class CoordinationOutageTest {
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final byte[] VALUE = {1};

    private Cluster cluster;
    private Client client;

    @BeforeEach
    void start(@TempDir Path root) {
        cluster = new Cluster(root);
        cluster.sessionTtl(Cluster.SHORT_TTL);
        cluster.operationTimeout(Cluster.SHORT_TTL);
        cluster.startAll(3);
        client = cluster.broker(1).client();
        client.admin().createTopic(ledByFirst("t").build());
        cluster.awaitSettled("t");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private static NewTopic.Builder ledByFirst(String topic) {
        return NewTopic.builder(topic).assignment(List.of(List.of(1, 2, 3)));
    }

    private void beginOutage() {
        cluster.running().forEach(broker -> cluster.store().faults().disconnect(cluster.clientOf(broker.brokerId())));
        Cluster.await(
                "the end of the sessions",
                () -> cluster.running().stream()
                        .noneMatch(broker -> broker.state().isRunning()));
    }

    private static void poll(Consumer consumer, int count) {
        List<ConsumedRecord> read = new ArrayList<>();
        Cluster.await("the records", () -> read.addAll(consumer.poll(Duration.ofMillis(50))) && read.size() == count);
    }

    private static CompletableFuture<?> appendIf(Producer producer, AppendCondition condition) {
        return producer.appendIf("t", 0, condition, List.of(new ProducerRecord("t", VALUE)));
    }

    @Test
    void shouldServeNewClientsAndStayReadyButReportNoLeadership() {
        client.admin().createTopic("single", 1, 1);
        client.admin().alterConsumerGroupOffsets("g", Map.of(PARTITION, new OffsetAndMetadata(0)));
        client.admin().listConsumerGroups();
        // Each broker receives the states in order, so the followers then know the topics above.
        client.admin().createTopic("last", 1, 3);
        client.producer().send("last", null, VALUE).join();
        beginOutage();

        try (Client late = Client.connect(cluster.addresses());
                Consumer member = late.consumer(ConsumerConfig.builder()
                        .groupId("g")
                        .isolationLevel(IsolationLevel.READ_COMMITTED)
                        .build());
                Producer transactional = late.producer(
                        ProducerConfig.builder().transactionalId("x").build())) {
            late.producer().send("t", null, VALUE).join();
            appendIf(late.producer(), AppendCondition.atOffset(1)).join();
            assertEquals(Map.of(PARTITION, 2L), member.endOffsets(List.of(PARTITION)));
            assertEquals(Map.of(PARTITION, 2L), member.readBarrier(List.of(PARTITION)));
            member.subscribe("t");
            poll(member, 2);
            member.commit();
            assertEquals(2, member.committed(List.of(PARTITION)).get(PARTITION).offset());
            transactional.beginTransaction();
            transactional.send("t", null, VALUE).join();
            transactional.commitTransaction();
            poll(member, 1);
        }
        for (Broker broker : cluster.running()) {
            assertEquals(List.of(), broker.leaderships());
            assertTrue(broker.health().isReady(), broker.health()::reason);
            assertTrue(
                    broker.health().reason().contains("topics=[single]"),
                    broker.health().reason());
            assertEquals(1, new Series(broker::metrics).value("broker.serving"));
        }

        crashAndAwaitReports(3);
    }

    private void crashAndAwaitReports(int id) {
        cluster.abort(id);
        for (Broker broker : cluster.running()) {
            Cluster.await(
                    "the blocked topic",
                    () -> broker.health().reason().contains("t], unreachable brokers=[" + id + "]"));
            assertTrue(broker.health().isReady(), broker.health()::reason);
        }
    }

    // Broker 2 asks only brokers 3 to 7 for their metadata.
    @Test
    @Tag("long")
    void shouldReportACrashOnEveryBrokerOfALargeCluster() {
        List.of(4, 5, 6, 7).forEach(cluster::start);
        cluster.awaitSettled("t");
        beginOutage();

        crashAndAwaitReports(1);
    }

    // For all that brokers 1 and 2 know, broker 3 reaches the store and has been elected.
    @Test
    void shouldHoldWhatAnUncleanElectionCouldInvalidate() {
        client.admin()
                .createTopic(ledByFirst("unclean")
                        .setting("unclean.leader.election.enable", "true")
                        .build());
        cluster.awaitSettled("unclean");
        cluster.close(3);
        Producer producer = client.producer();
        List.of("t", "unclean")
                .forEach(topic -> producer.send(topic, null, VALUE).join());
        beginOutage();

        List<CompletableFuture<?>> held = List.of(
                client.producer().send("unclean", null, VALUE),
                client.consumer().readBarrierAsync(List.of(PARTITION)),
                appendIf(client.producer(), AppendCondition.atOffset(1)));
        for (int offset = 1; offset < 200; offset++) {
            assertEquals(offset, producer.send("t", null, VALUE).join().offset());
        }
        held.forEach(request -> assertFalse(request.isDone(), held::toString));
        assertTrue(
                cluster.broker(1).health().reason().contains("topics=[unclean]"),
                cluster.broker(1).health().reason());

        List.of(1, 2).forEach(id -> cluster.store().faults().heal(cluster.clientOf(id)));
        CompletableFuture.allOf(held.get(0), held.get(1)).join();
    }

    @Test
    void shouldHoldNothingIfThePolicyIsSetExplicitly() {
        for (int id : List.of(1, 2)) {
            cluster.close(id);
            cluster.start(id, config -> config.onCoordinationLoss(OnCoordinationLoss.CONTINUE_ACKS_ALL));
            cluster.awaitSettled("t");
        }
        cluster.close(3);
        client = cluster.broker(1).client();
        client.producer().send("t", null, VALUE).join();

        beginOutage();

        appendIf(client.producer(), AppendCondition.atOffset(1)).join();
        assertEquals(Map.of(PARTITION, 2L), client.consumer().readBarrier(List.of(PARTITION)));
    }

    @Test
    void shouldNotWaitForTheControllersOldSessionWhenTheStoreReturns() {
        cluster.running().forEach(broker -> cluster.store().faults().disconnect(cluster.clientOf(broker.brokerId())));
        awaitWhileSessionsLast(() ->
                cluster.running().stream().noneMatch(broker -> broker.state().isRunning()));
        cluster.running().forEach(broker -> cluster.store().faults().heal(cluster.clientOf(broker.brokerId())));

        awaitWhileSessionsLast(() ->
                cluster.running().stream().allMatch(broker -> broker.state().isRunning()));
        var created = CompletableFuture.runAsync(() -> client.admin().createTopic("next", 1, 3));
        awaitWhileSessionsLast(created::isDone);
        created.join();
        Cluster.await(
                "the leadership",
                () -> cluster.broker(1).leaderships().stream()
                        .anyMatch(led -> led.topic().equals("t")));
    }

    @Test
    void shouldEndTheEpochOfALeadershipThatAPollHasMissed() {
        client.admin()
                .createTopic(
                        NewTopic.builder("own").assignment(List.of(List.of(1))).build());
        cluster.awaitSettled("own");
        beginOutage();
        assertEquals(List.of(), cluster.broker(1).leaderships());

        cluster.running().forEach(broker -> cluster.store().faults().heal(cluster.clientOf(broker.brokerId())));

        Cluster.await(
                "a later epoch",
                () -> cluster.broker(1).leaderships().stream()
                        .anyMatch(led -> led.topic().equals("own") && led.leaderEpoch() > 0));
    }

    @Test
    void shouldEndTheEpochOfALeadershipThatAListenerHasLost() {
        client.admin()
                .createTopic(
                        NewTopic.builder("own").assignment(List.of(List.of(1))).build());
        cluster.awaitSettled("own");
        RecordingListener listener = new RecordingListener();
        cluster.broker(1).addListener(listener);
        beginOutage();

        cluster.running().forEach(broker -> cluster.store().faults().heal(cluster.clientOf(broker.brokerId())));

        Cluster.await(
                "the second gain",
                () -> listener.events.stream()
                                .filter(event -> event.startsWith("+own"))
                                .count()
                        > 1);
        assertEquals(1, Collections.frequency(listener.events, "+own-0@0"), listener.events::toString);
    }

    /** A store that restarts gives every session a new timeout. */
    private void awaitWhileSessionsLast(BooleanSupplier condition) {
        Cluster.await("the next step", () -> {
            cluster.store().faults().extendSessions();
            return condition.getAsBoolean();
        });
    }

    @Test
    @Tag("long")
    void shouldSendReadersAwayFromABrokerThatAloneHasLostTheStore() {
        Consumer consumer = client.consumer();
        consumer.assign("t");
        consumer.seek(PARTITION, 0);
        client.producer().send("t", null, VALUE).join();
        poll(consumer, 1);
        cluster.store().faults().disconnect(cluster.clientOf(1));
        Cluster.await("a failed probe", () -> !cluster.broker(1).health().isHealthy());

        cluster.broker(2).client().producer().send("t", null, VALUE).join();
        poll(consumer, 1);
    }
}
