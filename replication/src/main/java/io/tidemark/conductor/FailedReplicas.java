package io.tidemark.conductor;

import io.tidemark.conductor.RoleDriver.Fault;
import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.controller.LeaderSelector;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Recovers replicas whose logs failed or could not be opened, without a process restart and without touching other
 * partitions. First the cluster must stop relying on records that the log may lack; see {@link LogFaults}. A
 * leader also hands its partition to another member. The log is then reopened with
 * exponential backoff, and catches up from the leader.
 *
 * <p>Reopening does not repair corruption. Once the replica is marked and another broker leads, a corrupt log is
 * quarantined and fetched again. Otherwise it may be the only copy and is left to the operator.
 *
 * <p>A replica that had a role resumes only in a later leader epoch, which this broker starts (R5). Suppose that it has
 * fetched up to the HW 100, and that the leader's write which adds it to the ISR is delayed. Its log then fails, and is
 * recovered up to 90. If that write succeeded, the replica would be electable without ten committed records. The new
 * epoch makes it conflict.
 */
final class FailedReplicas {
    static final long PAUSE_MIN_NS = TimeUnit.SECONDS.toNanos(1);

    static final long PAUSE_MAX_NS = TimeUnit.MINUTES.toNanos(1);

    /** The backoff is reset after this long without a failure. */
    static final long BACKOFF_RESET_NS = TimeUnit.HOURS.toNanos(1);

    /** The pause between two attempts to write a partition state. */
    private static final long WRITE_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(200);

    private final ClusterView view;
    private final RoleDriver roles;
    private final PartitionStore store;
    private final LogFaults faults;
    private final Map<PartitionId, Recovery> recoveries = new HashMap<>();
    private Consumer<StoredPartition> onWritten = partition -> {};

    private static final class Recovery {
        private boolean isBroken;
        private boolean isWriting;
        /** Allows one handover for each attempt to reopen, or two broken replicas would keep electing each other. */
        private boolean hasHandedOver;

        private long writeNs;
        private long sinceNs;
        private long dueNs;
        private long pauseNs = PAUSE_MIN_NS;
    }

    FailedReplicas(ClusterView view, RoleDriver roles, PartitionStore store, MaintenanceAgent disk) {
        this.view = view;
        this.roles = roles;
        this.store = store;
        this.faults = new LogFaults(roles.brokerId(), store);
        disk.beforeIncarnation(faults);
    }

    /** Sets the receiver of the partition states that this class reads and writes. */
    void onWritten(Consumer<StoredPartition> action) {
        onWritten = action;
    }

    int tick(long nowNs) {
        List<PartitionId> broken = roles.broken();
        if (broken.isEmpty() || roles.self().isNone()) {
            return 0;
        }
        recoveries.keySet().retainAll(view.partitions());
        int count = 0;
        for (PartitionId id : broken) {
            StoredPartition partition = view.partition(id);
            if (partition == null) {
                continue;
            }
            Recovery recovery = recoveries.computeIfAbsent(id, key -> new Recovery());
            if (!recovery.isBroken) {
                begin(recovery, nowNs);
            }
            if (recovery.isWriting) {
                continue;
            }
            if (nextState(partition, recovery).isPresent()) {
                if (recovery.writeNs - nowNs <= 0 && mayBeginEpoch(partition.state())) {
                    beginEpoch(partition, recovery, nowNs);
                    count++;
                }
            } else if (recovery.dueNs - nowNs <= 0) {
                recover(id, recovery, partition.state());
                count++;
            }
        }
        return count;
    }

    /** Returns the state that must be stored before the log may be reopened; empty if there is none (R7e). */
    private Optional<PartitionState> nextState(StoredPartition partition, Recovery recovery) {
        PartitionState state = partition.state();
        Fault fault = roles.faultOf(partition.id());
        if (fault != null && faults.mustMark(fault, partition)) {
            return Optional.of(state.withLostReplica(roles.brokerId()));
        }
        if (isLedByAnother(state) && state.isr().contains(roles.self())) {
            // In a new epoch, the leader would wait for this follower until its lag limit, and commit nothing.
            return Optional.of(state.withoutFollower(roles.self()));
        }
        Optional<PartitionState> handedOver = recovery.hasHandedOver ? Optional.empty() : handOver(state);
        return handedOver.or(
                () -> roles.needsEpoch(partition.id()) ? Optional.of(state.withNextEpoch()) : Optional.empty());
    }

    /**
     * The successor's log may have failed too, as on shared storage (R7f). With marks, the last of three such replicas
     * would remain the only member. If its disk never recovered, the two complete logs would need an unclean election.
     */
    private Optional<PartitionState> handOver(PartitionState state) {
        if (!state.leader().equals(roles.self())) {
            return Optional.empty();
        }
        Map<Integer, BrokerRegistration> others = new HashMap<>(view.registrations());
        others.remove(roles.brokerId());
        return LeaderSelector.afterLogFailure(state, others);
    }

    /**
     * After an unclean election in epoch 5, the leader can store where the loss began only in that epoch. If this
     * broker began epoch 6 first, that offset would stay unknown. Nor may it touch an entry of a later incarnation,
     * which belongs to a process that has replaced this one.
     */
    private boolean mayBeginEpoch(PartitionState state) {
        return !(state.lacksLossOffset() && isLedByAnother(state))
                && state.entryOf(roles.brokerId()) <= roles.self().incarnation();
    }

    /** Reads the state first, because the controller may be unable to send it. */
    private void beginEpoch(StoredPartition known, Recovery recovery, long nowNs) {
        recovery.isWriting = true;
        recovery.writeNs = nowNs + WRITE_PAUSE_NS;
        Consumer<Throwable> retry = failure -> recovery.isWriting = false;
        store.read(
                known.topic(),
                known.id(),
                found -> {
                    // An older state comes from a restored coordination store, on which the broker will stop.
                    Optional<StoredPartition> current =
                            found.filter(read -> !known.state().isNewerThan(read.state()));
                    current.ifPresent(onWritten);
                    Optional<PartitionState> next = current.filter(read -> mayBeginEpoch(read.state()))
                            .flatMap(read -> nextState(read, recovery));
                    if (next.isEmpty()) {
                        recovery.isWriting = false;
                        return;
                    }
                    store.write(
                            current.orElseThrow(),
                            next.get(),
                            written -> written(current.orElseThrow().state(), written, recovery),
                            retry);
                },
                retry);
    }

    private void written(PartitionState before, Optional<StoredPartition> written, Recovery recovery) {
        recovery.isWriting = false;
        written.ifPresent(partition -> {
            recovery.hasHandedOver |= !partition.state().leader().equals(before.leader());
            roles.epochBegun(partition.id(), partition.state());
            onWritten.accept(partition);
        });
    }

    private void recover(PartitionId id, Recovery recovery, PartitionState state) {
        recovery.isBroken = false;
        if (roles.isCorrupt(id) && isLedByAnother(state)) {
            roles.renew(id);
        } else {
            roles.reopen(id);
        }
    }

    private static void begin(Recovery recovery, long nowNs) {
        if (recovery.sinceNs != 0 && nowNs - recovery.sinceNs > BACKOFF_RESET_NS) {
            recovery.pauseNs = PAUSE_MIN_NS;
        }
        recovery.isBroken = true;
        recovery.hasHandedOver = false;
        recovery.sinceNs = nowNs;
        recovery.writeNs = nowNs;
        recovery.dueNs = nowNs + recovery.pauseNs;
        recovery.pauseNs = Math.min(2 * recovery.pauseNs, PAUSE_MAX_NS);
    }

    private boolean isLedByAnother(PartitionState state) {
        BrokerRegistration leader = view.registrations().get(state.leader().broker());
        return leader != null
                && leader.broker() != roles.brokerId()
                && leader.incarnation() == state.leader().incarnation();
    }
}
