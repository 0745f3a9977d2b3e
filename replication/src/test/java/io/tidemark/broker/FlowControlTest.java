package io.tidemark.broker;

import static java.util.concurrent.CompletableFuture.runAsync;
import static java.util.concurrent.CompletableFuture.supplyAsync;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Acks;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.coordination.CoordinationConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Producer back pressure and the replication throttle on real brokers. */
@Tag("slow")
class FlowControlTest {
    private static final String TOPIC = "orders";
    private static final int RECORDS = 200;

    @TempDir
    Path root;

    private static void send(Client client, Acks acks) {
        try (Producer producer =
                client.producer(ProducerConfig.builder().acks(acks).build())) {
            byte[] value = new byte[50_000];
            for (int i = 0; i < RECORDS; i++) {
                var unused = producer.send(TOPIC, 0, null, value);
            }
            producer.flush();
        }
    }

    private static long appended(Broker broker) {
        return broker.counters().getOrDefault("records.appended", 0L);
    }

    @Test
    void shouldReplicateEveryRecordOfAFlood() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(2);
            try (Client remote = Client.connect(cluster.addresses())) {
                remote.admin().createTopic(TOPIC, 1, 2);
                cluster.awaitSettled(TOPIC);
                int leader = cluster.state(TOPIC, 0).leader().broker();
                try (Client embedded = cluster.broker(leader).client()) {
                    List.of(remote, embedded).parallelStream().forEach(client -> {
                        send(client, Acks.NONE);
                        send(client, Acks.LEADER);
                    });
                }
                Cluster.await("replication", () -> appended(cluster.broker(3 - leader)) == 4 * RECORDS);
                assertEquals(0, cluster.broker(leader).counters().get("isr.shrinks"));
            }
        }
    }

    @Test
    void shouldStoreEveryRecordWithAcksNoneAcrossAHandover() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(2);
            try (Client client = Client.connect(cluster.addresses());
                    Producer producer = client.producer(
                            ProducerConfig.builder().acks(Acks.NONE).build())) {
                client.admin().createTopic(TOPIC, 1, 2, 1);
                cluster.awaitSettled(TOPIC);
                int leader = cluster.state(TOPIC, 0).leader().broker();
                producer.send(TOPIC, 0, null, new byte[1]).join();
                Cluster.await("replication", () -> appended(cluster.broker(3 - leader)) == 1);
                try (Client other = Client.connect(cluster.addresses())) {
                    other.admin().reassign(List.of(new PartitionMove(TOPIC, 0, List.of(3 - leader))));
                }
                Cluster.await(
                        "the move", () -> cluster.broker(leader).leaderships().isEmpty());
                for (int i = 0; i < RECORDS; i++) {
                    var unused = producer.send(TOPIC, 0, null, new byte[1]);
                }
                producer.flush();
                assertEquals(1 + RECORDS, appended(cluster.broker(3 - leader)));
            }
        }
    }

    // A duty cycle runs the lane before the conductor, and a lane reads its sockets before its commands. Between two
    // cycles, records can therefore get ahead of a role change that the broker has already reported.
    @Test
    void shouldNotAcknowledgeRecordsThatOvertakeTheEndOfALeadership() {
        try (Cluster cluster = new Cluster(root);
                Broker former = Broker.start(
                        cluster.config(1).threading(ThreadingMode.INVOKER).build(),
                        cluster.store().connect(CoordinationConfig.defaults()));
                Client client = invokeUntil(former, supplyAsync(() -> Client.connect(former.address())));
                Producer producer =
                        client.producer(ProducerConfig.builder().acks(Acks.NONE).build())) {
            invokeUntil(former, runAsync(() -> {
                client.admin().createTopic(TOPIC, 1, 1);
                cluster.start(2);
                producer.send(TOPIC, 0, null, new byte[1]).join();
            }));
            assertEquals(1, former.leaderships().size());
            CompletableFuture<?> reassigned = runAsync(() ->
                    cluster.broker(2).client().admin().reassign(List.of(new PartitionMove(TOPIC, 0, List.of(2)))));
            invokeUntil(former, "the move", () -> former.leaderships().isEmpty());

            // The first record is in the socket by the time that the second is sent.
            producer.send(TOPIC, 0, null, new byte[1]).join();
            producer.send(TOPIC, 0, null, new byte[1]).join();
            invokeUntil(former, runAsync(producer::flush));
            invokeUntil(former, reassigned);

            assertEquals(3, appended(cluster.broker(2)));
            assertEquals(1, appended(former));
        }
    }

    private static <T> T invokeUntil(Broker broker, CompletableFuture<T> call) {
        invokeUntil(broker, "the call returns", call::isDone);
        return call.join();
    }

    private static void invokeUntil(Broker broker, String what, BooleanSupplier condition) {
        Cluster.await(what, () -> {
            broker.invoke();
            return condition.getAsBoolean();
        });
    }

    @Test
    void shouldServeNewPartitionsWhenTheirCreationReturns() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(2);
            try (Client client = Client.connect(cluster.addresses())) {
                client.admin().createTopic(TOPIC, 30, 2);
                cluster.awaitSettled(TOPIC);
                assertEquals(30, leaderEpochs(cluster));
                client.admin().addPartitions(TOPIC, 60);
                assertEquals(60, leaderEpochs(cluster));
            }
        }
    }

    private static long leaderEpochs(Cluster cluster) {
        return cluster.running().stream()
                .mapToLong(broker -> broker.counters().get("leader.epochs"))
                .sum();
    }

    @Test
    void shouldKeepTheThrottleAcrossARestartUntilItIsCleared() {
        try (Cluster cluster = new Cluster(root)) {
            try (Client client = cluster.start(1).client()) {
                client.admin().createTopic(TOPIC, 1, 1);
                assertThrows(
                        IllegalArgumentException.class, () -> client.admin().setReplicationThrottle(0));
                client.admin().setReplicationThrottle(1);
                send(client, Acks.ALL);
            }
            cluster.close(1);
            cluster.start(2);
            try (Client client = cluster.start(1).client()) {
                Admin admin = client.admin();
                assertEquals(OptionalLong.of(1), admin.replicationThrottle());
                send(client, Acks.ALL);
                assertTrue(admin.reassign(List.of(new PartitionMove(TOPIC, 0, List.of(2))))
                        .get(0)
                        .isMet());
                Cluster.await("the first batch", () -> appended(cluster.broker(2)) > 0);
                send(client, Acks.LEADER);
                assertTrue(appended(cluster.broker(2)) < 10);

                admin.clearReplicationThrottle();
                Cluster.await(
                        "the move", () -> cluster.state(TOPIC, 0).assignment().equals(List.of(2)));
                assertEquals(OptionalLong.empty(), admin.replicationThrottle());
            }
        }
    }
}
