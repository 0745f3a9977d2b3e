package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.BackPressureException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.NotEnoughReplicasException;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.Producer;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.WakeupException;
import io.tidemark.coordination.TcpProxy;
import io.tidemark.log.TopicPartition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Read barriers on real brokers, through embedded and TCP clients. */
@Tag("slow")
class ReadBarrierTest {
    private static final String TOPIC = "orders";
    private static final TopicPartition FIRST = new TopicPartition(TOPIC, 0);
    private static final List<TopicPartition> ONLY_FIRST = List.of(FIRST);

    @TempDir
    Path root;

    private static long commit(Producer producer) {
        return producer.send(TOPIC, 0, null, new byte[1]).join().offset();
    }

    private static Throwable failureOf(CompletableFuture<?> future) {
        return assertThrows(CompletionException.class, future::join).getCause();
    }

    // Broker 1 keeps its session, but no other broker can reach it, so it does not learn of the election.
    @Test
    void shouldCoverAWriteThatAReplacedLeaderDoesNotKnow() {
        try (Cluster cluster = new Cluster(root);
                TcpProxy proxy = TcpProxy.to(cluster.config(1).build().port())) {
            int port = cluster.config(1).build().port();
            Client admin = cluster.start(3).client();
            Consumer atOld = cluster.start(1, config -> config.advertisedPort(proxy.port()))
                    .client()
                    .consumer();
            cluster.start(2);
            admin.admin()
                    .createTopic(NewTopic.builder(TOPIC)
                            .assignment(List.of(List.of(2, 1, 3)))
                            .build());
            cluster.awaitSettled(TOPIC);
            cluster.close(2);
            cluster.start(2);
            Cluster.await("a full ISR", () -> cluster.state(TOPIC, 0).isr().size() == 3);
            commit(admin.producer());
            assertEquals(1, cluster.state(TOPIC, 0).leader().broker());
            assertEquals(Map.of(FIRST, 1L), atOld.readBarrier(ONLY_FIRST));

            proxy.partition();
            admin.admin().electPreferred(List.of(TOPIC));
            Cluster.await(
                    "broker 2 leads", () -> !cluster.broker(2).leaderships().isEmpty());
            // Otherwise the next write would wait until broker 1 leaves the ISR for its lag.
            admin.admin().reassign(List.of(new PartitionMove(TOPIC, 0, List.of(2, 3))));
            assertEquals(1, commit(admin.producer()));

            try (RawClient raw = new RawClient("127.0.0.1:" + port)) {
                UUID topicId = admin.admin().describeTopic(TOPIC).topicId();
                assertEquals(1, raw.consume(topicId, 0, 0).highWatermark(), "broker 1 reports a stale end");
            }
            assertEquals(Map.of(FIRST, 2L), atOld.readBarrier(ONLY_FIRST));
            proxy.heal();
        }
    }

    @Test
    @Tag("long")
    void shouldServeAnyThreadThroughFailures() throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try (Cluster cluster = new Cluster(root)) {
            cluster.lanes(2);
            cluster.startAll(3);
            try (Client remote = Client.connect(cluster.addresses())) {
                remote.admin()
                        .createTopic(NewTopic.builder(TOPIC)
                                .assignment(List.of(List.of(3, 2, 1), List.of(1, 2, 3)))
                                .build());
                cluster.awaitSettled(TOPIC);
                Consumer consumer = remote.consumer();
                consumer.assign(TOPIC, 1);
                var polling = CompletableFuture.runAsync(() -> consumer.poll(Duration.ofMinutes(5)), threads);
                Producer producer = remote.producer();
                for (Consumer reader : List.of(
                        consumer,
                        cluster.broker(1).client().consumer(),
                        cluster.broker(3).client().consumer())) {
                    IntStream.range(0, 4)
                            .mapToObj(i -> CompletableFuture.runAsync(() -> writeAndRead(producer, reader), threads))
                            .toList()
                            .forEach(CompletableFuture::join);
                }
                consumer.wakeup();
                TopicPartition second = new TopicPartition(TOPIC, 1);
                assertEquals(Map.of(FIRST, 300L, second, 0L), consumer.readBarrier(List.of(FIRST, second, FIRST)));
                assertInstanceOf(WakeupException.class, failureOf(polling));
                checkBadArguments(consumer);

                cluster.abort(3);
                assertEquals(Map.of(FIRST, 300L), consumer.readBarrier(ONLY_FIRST));
                cluster.expireSession(3);
                cluster.abort(2);
                cluster.expireSession(2);
                checkBelowMinIsr(cluster, consumer);
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private static void writeAndRead(Producer producer, Consumer consumer) {
        for (int i = 0; i < 25; i++) {
            long offset = commit(producer);
            assertTrue(consumer.readBarrier(ONLY_FIRST).getOrDefault(FIRST, -1L) > offset);
        }
    }

    private static void checkBadArguments(Consumer consumer) {
        var unknown = consumer.readBarrierAsync(List.of(FIRST, new TopicPartition("missing", 0)));
        assertEquals(Map.of(), consumer.readBarrier(List.of()));
        assertEquals(
                "no such partition: topic=orders, partition=2, partitionCount=2",
                assertThrows(
                                IllegalArgumentException.class,
                                () -> consumer.readBarrier(List.of(new TopicPartition(TOPIC, 2))))
                        .getMessage());
        assertInstanceOf(UnknownTopicException.class, failureOf(unknown));
    }

    private static void checkBelowMinIsr(Cluster cluster, Consumer consumer) {
        Cluster.await(
                "broker 1 leads alone",
                () -> cluster.broker(1).leaderships().size() == 2
                        && cluster.state(TOPIC, 0).isr().size() == 1);
        ClientConfig config =
                ClientConfig.builder().requestTimeout(Duration.ofSeconds(1)).build();
        try (Client impatient = Client.connect(cluster.addresses(), config)) {
            Consumer other = impatient.consumer();
            // The time may be up before the new client has reached the leader.
            Cluster.await(
                    "the leader's reason",
                    () -> failureOf(other.readBarrierAsync(ONLY_FIRST)) instanceof NotEnoughReplicasException reason
                            && reason.getMessage().contains("isrSize=1, minIsr=2"));
        }
        List<CompletableFuture<?>> waiting = new ArrayList<>();
        for (int i = 0; i < 65_536; i++) {
            waiting.add(consumer.readBarrierAsync(ONLY_FIRST));
        }
        assertInstanceOf(BackPressureException.class, failureOf(consumer.readBarrierAsync(ONLY_FIRST)));
        consumer.close();
        assertInstanceOf(
                ClientClosedException.class,
                failureOf(CompletableFuture.allOf(waiting.toArray(CompletableFuture[]::new))));
        assertThrows(ClientClosedException.class, () -> consumer.readBarrier(ONLY_FIRST));
    }
}
