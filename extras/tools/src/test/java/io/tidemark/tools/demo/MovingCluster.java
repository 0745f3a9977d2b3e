package io.tidemark.tools.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.testing.TestDeadline;
import io.tidemark.tools.Tidemark;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.cluster.Server;
import io.tidemark.tools.system.Machine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Three broker processes, a ZooKeeper server and an etcd server, one of which holds the metadata. */
final class MovingCluster implements AutoCloseable {
    static final Duration SESSION_TTL = Duration.ofSeconds(6);
    static final Duration TIMEOUT = TestDeadline.DEADLINE;

    private final Launcher launcher;
    private final Map<Integer, Integer> ports = Ports.forBrokers(3);
    private final Map<Integer, Server> brokers = new TreeMap<>();
    private Ensemble current;
    private Ensemble other;

    MovingCluster(Path directory, boolean startsOnEtcd) {
        launcher = Launcher.of(directory, Tidemark.class);
        current = new Ensemble(startsOnEtcd ? Ensemble.Backend.ETCD : Ensemble.Backend.ZK, launcher, 1);
        other = new Ensemble(startsOnEtcd ? Ensemble.Backend.ZK : Ensemble.Backend.ETCD, launcher, 1);
    }

    void start() {
        other.member(1).start();
        current.start();
        ports.keySet().forEach(id -> start(id, current));
        other.awaitServing(1);
        brokers.values().forEach(broker -> broker.awaitReady(Server.TIMEOUT));
    }

    private void start(int id, Ensemble store) {
        List<String> command = List.of("broker", "--set=session.ttl.ms=" + SESSION_TTL.toMillis());
        Path data = launcher.home(Launcher.brokerName(id));
        brokers.put(id, launcher.broker(id, data, store.uri(), ports.get(id), command));
        broker(id).start();
    }

    /** Starts a killed broker with the URI of the store that the cluster does not use. */
    void restartWithTheOtherUri(int id) {
        start(id, other);
        broker(id).awaitReady(TIMEOUT);
    }

    /** Adds partitions whose brokers do not run, so that they have metadata but no logs. */
    void addOfflinePartitions(int count) {
        List<Integer> absent = List.of(101, 102, 103);
        List<Replica> isr = absent.stream().map(id -> new Replica(id, 1)).toList();
        try (Coordination store = open(current)) {
            for (int first = 0; first < count; first += 20) {
                String name = "offline-" + first;
                int partitions = Math.min(20, count - first);
                UUID topicId = new UUID(1, first);
                Txn.Builder txn = Txn.builder()
                        .create(
                                MetadataKeys.topic(name),
                                MetadataJson.encode(
                                        new TopicState(name, topicId, partitions, 3, 2, Durability.REPLICATED)));
                for (int partition = 0; partition < partitions; partition++) {
                    txn.create(
                            MetadataKeys.partitionState(name, new PartitionId(topicId, partition)),
                            MetadataJson.encode(PartitionState.initial(absent, isr, 2, Durability.REPLICATED, 1)));
                }
                assertTrue(
                        store.commit(txn.build()).toCompletableFuture().join().isCommitted());
            }
        }
    }

    /** Returns the store that held the metadata at the last {@link #awaitOneUsableStore}, or at the start. */
    Ensemble current() {
        return current;
    }

    Ensemble other() {
        return other;
    }

    /** Waits until a store admits brokers, checks that only one does, and returns whether it is the other one. */
    boolean awaitOneUsableStore() {
        try (Coordination source = open(current);
                Coordination target = open(other)) {
            Machine.await("a usable store", TIMEOUT, () -> isUsable(target) || isUsable(source), () -> "");
            boolean hasMoved = isUsable(target);
            assertEquals(!hasMoved, isUsable(source), "the source is usable");
            if (hasMoved) {
                Ensemble left = current;
                current = other;
                other = left;
            }
            return hasMoved;
        }
    }

    private static boolean isUsable(Coordination store) {
        return store.get(MetadataKeys.CLUSTER_ID, ReadMode.LINEARIZABLE)
                .thenApply(id -> id.isPresent() && StoreMarker.of(id).isEmpty())
                .toCompletableFuture()
                .join();
    }

    static Coordination open(Ensemble store) {
        return Coordinations.open(store.uri(), CoordinationConfig.builder().build());
    }

    Server broker(int id) {
        return brokers.get(id);
    }

    String addresses() {
        return ports.values().stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
    }

    void requireNoCrash() {
        brokers.values().forEach(Server::requireNoCrash);
        Stream.of(current, other).forEach(Ensemble::requireNoCrash);
    }

    @Override
    public void close() {
        launcher.close();
    }
}
