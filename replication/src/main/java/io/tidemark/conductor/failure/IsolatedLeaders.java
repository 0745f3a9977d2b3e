package io.tidemark.conductor.failure;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.controller.LeaderSelector;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Replaces a registered leader that its followers cannot reach, once its ISR is below the minimum (R13b). A follower
 * makes the decision, because only it knows which replicas it can fetch from, and the controller may be the isolated
 * broker. It names a replica that it can reach, never itself, so leadership stays where it is if all links are down.
 *
 * <p>A broker is probed after a lost connection, and while it has a replica of an affected partition. Probes continue
 * until it replies or its registration ends.
 */
public final class IsolatedLeaders {
    private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long READ_PAUSE_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long READ_PAUSE_PER_PARTITION_NS = TimeUnit.MILLISECONDS.toNanos(1);

    /** The time before this broker moves a partition again that has not met min ISR since. */
    private static final long MOVE_PAUSE_NS = TimeUnit.MINUTES.toNanos(1);

    private static final int WRITES_MAX = 512;

    private final PeerContext context;
    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final Events events;
    private final MessageWriter writer = new MessageWriter();
    private final MessageReader reader = new MessageReader();
    private final Map<Integer, Reachability> probes = new TreeMap<>();
    private final Set<Integer> wanted = new TreeSet<>();
    private final Map<PartitionId, Long> movedNs = new HashMap<>();
    private final Set<PartitionId> writing = new HashSet<>();
    private long checkedNs;
    private long readNs;

    /** Receives the results. */
    public interface Events {
        /** This broker has replaced the leader of a partition. */
        void replaced(Replica leader, StoredPartition written);

        /** The suspected or unreachable processes in the cluster view have changed. */
        void peersChanged();

        /** The controller's updates may not arrive, so the partition states must be read from the store. */
        void readStates();

        void attemptFailed(Throwable cause);
    }

    public IsolatedLeaders(
            PeerContext context, Coordination coordination, CoordinationCalls calls, Events events, long nowNs) {
        this.context = context;
        this.coordination = coordination;
        this.calls = calls;
        this.events = events;
        this.checkedNs = nowNs;
        this.readNs = nowNs;
    }

    public void connectionLost(int broker) {
        if (context.view().broker(broker) != null) {
            wanted.add(broker);
        }
    }

    public void tick(long nowNs) {
        if (nowNs - checkedNs < CHECK_INTERVAL_NS) {
            return;
        }
        checkedNs = nowNs;
        movedNs.values().removeIf(atNs -> nowNs - atNs >= MOVE_PAUSE_NS);
        Map<Integer, BrokerRegistration> peers = context.peers();
        closeProbes(probe -> !PeerContext.isRegistered(PeerContext.processOf(probe.peer), peers));
        boolean mayBeOutdated = false;
        if (!peers.isEmpty()) {
            for (StoredPartition partition : context.view().states()) {
                mayBeOutdated |= check(partition, peers);
            }
        }
        long pauseNs = READ_PAUSE_NS + context.view().partitions().size() * READ_PAUSE_PER_PARTITION_NS;
        if (mayBeOutdated && nowNs - readNs >= pauseNs) {
            readNs = nowNs;
            events.readStates();
        }
        probe(peers, nowNs);
    }

    /** Returns whether the partition may change without this broker being told. */
    private boolean check(StoredPartition partition, Map<Integer, BrokerRegistration> peers) {
        PartitionState state = partition.state();
        int self = context.handshakes().brokerId();
        boolean isStalled =
                !state.hasMinIsr() && state.elr().stream().anyMatch(member -> peers.containsKey(member.broker()));
        if (state.hasMinIsr()) {
            movedNs.remove(partition.id());
        }
        if (state.leader().broker() == self) {
            return isStalled;
        }
        if (isStalled && (state.isReplica(self) || context.view().controllerBroker() == self)) {
            wanted.add(state.leader().broker());
        }
        Reachability leader = probes.get(state.leader().broker());
        if (leader == null
                || !leader.isUnreachable()
                || !state.isReplica(self)
                || !PeerContext.isRegistered(state.leader(), peers)) {
            return false;
        }
        wanted.addAll(state.assignment());
        wanted.addAll(state.adding());
        if (!movedNs.containsKey(partition.id()) && writing.size() < WRITES_MAX && !writing.contains(partition.id())) {
            LeaderSelector.afterIsolation(state, self, reached(peers)).ifPresent(next -> write(partition, next));
        }
        return true;
    }

    private Map<Integer, BrokerRegistration> reached(Map<Integer, BrokerRegistration> peers) {
        Map<Integer, BrokerRegistration> reached = new TreeMap<>();
        probes.forEach((broker, probe) -> {
            if (probe.isReached()) {
                reached.put(broker, peers.get(broker));
            }
        });
        return reached;
    }

    /** After a conflict or an unknown outcome, a later check decides again, from the state that is read meanwhile. */
    private void write(StoredPartition partition, PartitionState next) {
        PartitionId id = partition.id();
        Replica leader = partition.state().leader();
        writing.add(id);
        Txn txn = Txn.builder()
                .update(
                        MetadataKeys.partitionState(partition.topic().name(), id),
                        MetadataJson.encode(next),
                        partition.expected())
                .build();
        calls.then(
                coordination.commit(txn),
                result -> {
                    writing.remove(id);
                    if (result instanceof TxnResult.Committed committed) {
                        movedNs.put(id, checkedNs);
                        events.replaced(
                                leader,
                                partition.with(next, committed.versions().get(0)));
                        if (context.view().controllerBroker() == leader.broker()) {
                            // It could not publish states, and would return the leadership to itself.
                            context.eviction().evict(leader, Set.of(), checkedNs);
                        }
                    }
                },
                failure -> {
                    writing.remove(id);
                    events.attemptFailed(failure);
                });
    }

    private void probe(Map<Integer, BrokerRegistration> peers, long nowNs) {
        closeProbes(probe -> probe.isReached() && !wanted.contains(probe.peer.broker()));
        for (int broker : wanted) {
            BrokerRegistration peer = peers.get(broker);
            if (peer != null) {
                probes.computeIfAbsent(broker, id -> new Reachability(peer, context, writer, reader));
            }
        }
        wanted.clear();
        Set<Replica> unreachable = new HashSet<>();
        for (Reachability probe : probes.values()) {
            probe.attempt(nowNs);
            if (probe.isUnreachable()) {
                unreachable.add(PeerContext.processOf(probe.peer));
            }
        }
        if (!unreachable.equals(context.view().unreachable())) {
            context.view().unreachable(unreachable);
            events.peersChanged();
        }
    }

    private void closeProbes(Predicate<Reachability> isDone) {
        for (Reachability probe : new ArrayList<>(probes.values())) {
            if (isDone.test(probe)) {
                probes.remove(probe.peer.broker());
                probe.disconnect();
            }
        }
    }
}
