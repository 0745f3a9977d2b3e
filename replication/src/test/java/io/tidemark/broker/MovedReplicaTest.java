package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.PartitionOutcome;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.AcceptedRecords;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.RepairOutcome;
import io.tidemark.partition.Replica;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Log cleanup after a reassignment. minIsr=1, acks ALL. */
class MovedReplicaTest {
    private static final String TOPIC = "orders";

    @TempDir
    Path root;

    private Cluster cluster;

    @BeforeEach
    void open() {
        cluster = new Cluster(root);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private Client create(Integer... replicas) {
        Client client = Client.connect(cluster.addresses());
        client.admin()
                .createTopic(NewTopic.builder(TOPIC)
                        .assignment(List.of(List.of(replicas)))
                        .minIsr(1)
                        .build());
        cluster.awaitSettled(TOPIC);
        send(client, 10);
        Cluster.await("whole", () -> cluster.state(TOPIC, 0).isr().size() == replicas.length);
        return client;
    }

    private static void send(Client client, int count) {
        try (Producer producer = client.producer()) {
            for (int i = 0; i < count; i++) {
                producer.send(TOPIC, 0, null, new byte[1000]).join();
            }
        }
    }

    private static int read(Client client, int count) {
        try (var consumer = client.consumer()) {
            consumer.assign(TOPIC, 0);
            consumer.seekToBeginning();
            int[] found = new int[1];
            Cluster.await("read", () -> {
                found[0] += consumer.poll(Duration.ofMillis(100)).size();
                return found[0] >= count;
            });
            return found[0];
        }
    }

    private static void move(Client client, Integer... replicas) {
        List<PartitionOutcome> outcomes =
                client.admin().reassign(List.of(new PartitionMove(TOPIC, 0, List.of(replicas))));
        assertTrue(outcomes.get(0).isMet(), outcomes.toString());
    }

    private void awaitOn(Integer... replicas) {
        Cluster.await("moved", () -> {
            PartitionState state = cluster.state(TOPIC, 0);
            return !state.isReassigning()
                    && state.assignment().equals(List.of(replicas))
                    && state.isr().size() == replicas.length;
        });
    }

    /** Returns a broker's directories whose names start with the topic name. */
    private List<String> directories(int id) {
        try (Stream<Path> paths = Files.list(cluster.directory(id))) {
            return paths.map(path -> path.getFileName().toString())
                    .filter(name -> name.startsWith(TOPIC))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    // CP-09: brokers 1 and 2 delete their logs; 3 keeps its own. A move back without a restart, and a recreated topic,
    // both start from empty logs.
    @Test
    @Tag("slow")
    void shouldFreeTheSpaceWhenAReplicaWasMovedAway() {
        cluster.startAll(4);
        try (Client client = create(1, 2, 3)) {
            move(client, 3, 4);
            awaitOn(3, 4);
            Cluster.await(
                    "space freed",
                    () -> directories(1).isEmpty() && directories(2).isEmpty());
            assertEquals(List.of("orders-0"), directories(3));
            assertEquals(List.of("orders-0"), directories(4));

            send(client, 5);
            move(client, 1, 2);
            awaitOn(1, 2);
            Cluster.await(
                    "space freed",
                    () -> directories(3).isEmpty() && directories(4).isEmpty());
            assertEquals(15, read(client, 15));

            client.admin().deleteTopic(TOPIC);
            try (Client other = create(1, 3)) {
                assertEquals(10, read(other, 10));
            }
        }
    }

    // CP-09: a cancelled move deletes only the added replicas and stops their fetches.
    @Test
    @Tag("slow")
    void shouldDeleteOnlyTheNewReplicasWhenCancelled() throws IOException {
        cluster.startAll(4);
        // Blocks the move: broker 4 cannot create its log directory.
        Files.writeString(cluster.directory(4).resolve("orders-0"), "in the way");
        try (Client client = create(1, 2)) {
            move(client, 3, 4);
            Cluster.await("half", () -> cluster.state(TOPIC, 0).isr().size() == 3);
            int epoch = cluster.state(TOPIC, 0).leaderEpoch();
            assertEquals(List.of("orders-0"), directories(3));

            List<PartitionOutcome> cancelled = client.admin().cancelReassignments(List.of(TOPIC));

            assertTrue(cancelled.get(0).isMet(), cancelled.toString());
            Cluster.await("space freed", () -> directories(3).isEmpty());
            assertEquals(epoch + 1, cluster.state(TOPIC, 0).leaderEpoch());
            assertEquals(List.of("orders-0"), directories(1));
            assertEquals(List.of("orders-0"), directories(2));
            send(client, 5);
            assertEquals(15, read(client, 15));
            assertEquals("in the way", Files.readString(cluster.directory(4).resolve("orders-0")));
        }
    }

    // CP-09: a broker that was away while its replica was moved deletes the log when it is back.
    @Test
    void shouldDeleteALogThatWasMovedAwayWhileTheBrokerWasDown() {
        cluster.startAll(3);
        try (Client client = create(1, 2)) {
            cluster.abort(2);
            cluster.expireSession(2);
            move(client, 1, 3);
            awaitOn(1, 3);
            assertEquals(List.of("orders-0"), directories(2));

            cluster.start(2);

            Cluster.await("space freed", () -> directories(2).isEmpty());
            assertEquals(10, read(client, 10));
        }
    }

    // After an old backup is restored, the partition state names other brokers in a leader epoch that the log already
    // has. The log is quarantined as a stray.
    @Test
    void shouldQuarantineALogNewerThanThePartitionState() {
        cluster.startAll(2);
        try (Client client = create(1, 2)) {
            cluster.close(2);
            Cluster.await("smaller ISR", () -> cluster.state(TOPIC, 0).isr().size() == 1);
            setBackTo(List.of(1));

            cluster.start(2);

            Cluster.await(
                    "set aside",
                    () -> directories(2).size() == 1 && directories(2).get(0).endsWith("-stray"));
            assertEquals(10, read(client, 10));
        }
    }

    private void setBackTo(List<Integer> assignment) {
        var states = cluster.states(TOPIC);
        PartitionId id = states.keySet().iterator().next();
        Entry entry = cluster.read(MetadataKeys.partitionState(TOPIC, id)).orElseThrow();
        PartitionState now = cluster.state(TOPIC, 0);
        PartitionState old = new PartitionState(
                assignment,
                List.of(),
                List.of(),
                now.leader(),
                now.leaderEpoch(),
                now.partitionEpoch() + 1,
                List.of(new Replica(1, now.leader().incarnation())),
                List.of(),
                1,
                now.durability(),
                now.controllerEpoch(),
                List.of(),
                RecordLoss.NONE,
                Replica.NONE,
                AcceptedRecords.NONE,
                RepairOutcome.NONE);
        Txn txn = Txn.builder()
                .update(entry.key(), MetadataJson.encode(old), entry.version())
                .build();
        assertTrue(cluster.clientOf(1).commit(txn).toCompletableFuture().join().isCommitted());
    }
}
