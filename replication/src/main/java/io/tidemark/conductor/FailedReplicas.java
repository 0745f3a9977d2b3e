package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.conductor.session.BrokerDirectory;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.image.BrokerRegistration;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Recovers replicas whose logs failed or could not be opened, without a process restart. Each log is reopened with
 * exponential backoff and then catches up from the leader. The cluster must first stop relying on it:
 * <ul>
 * <li>A leader persists the loss and registers under a new incarnation, which triggers a failover and makes its old ISR
 * and ELR entries ineligible.
 * <li>A member of the ISR or ELR waits for the leader to remove it, and registers again if that takes too long
 * or cannot happen.
 * <li>An out-of-sync follower only waits for the backoff.
 * </ul>
 *
 * <p>A log that could not be opened has lost no acknowledged data and is simply retried. The broker registers again
 * only if it leads the partition and another ISR or ELR member is available.
 *
 * <p>Reopening does not repair corruption. Once the replica is ineligible and another broker leads, a corrupt log is
 * quarantined and fetched again. Otherwise it may be the only copy and is left to the operator.
 *
 * <p>A replica that may have lost data resumes only in a later leader epoch, so that a delayed ISR write cannot add it
 * on the strength of earlier fetches. If no election starts such an epoch, this broker bumps the epoch itself.
 */
final class FailedReplicas {
    static final long PAUSE_MIN_NS = TimeUnit.SECONDS.toNanos(1);

    static final long PAUSE_MAX_NS = TimeUnit.MINUTES.toNanos(1);

    /** How long the leader may take to drop a member that does not fetch. */
    static final long DROP_MAX_NS = TimeUnit.SECONDS.toNanos(60);

    /** The backoff is reset after this long without a failure. */
    static final long BACKOFF_RESET_NS = TimeUnit.HOURS.toNanos(1);

    private final ClusterView view;
    private final RoleDriver roles;
    private final CoordinationCalls calls;
    private final Coordination coordination;
    private final BrokerDirectory directory;
    private final Consumer<String> newIncarnation;
    private final Map<PartitionId, Recovery> recoveries = new HashMap<>();
    private Consumer<StoredPartition> onWritten = partition -> {};
    private boolean isLeaving;

    private static final class Recovery {
        private boolean isBroken;
        private boolean isWriting;
        /** The latest leader epoch in which the log may have been used. */
        private int leaderEpoch;

        private long sinceNs;
        private long dueNs;
        private long pauseNs = PAUSE_MIN_NS;
    }

    FailedReplicas(
            ClusterView view,
            RoleDriver roles,
            CoordinationCalls calls,
            Coordination coordination,
            BrokerDirectory directory,
            Consumer<String> newIncarnation) {
        this.view = view;
        this.roles = roles;
        this.calls = calls;
        this.coordination = coordination;
        this.directory = directory;
        this.newIncarnation = newIncarnation;
    }

    /** Sets the receiver of the partition states that this class writes. */
    void onWritten(Consumer<StoredPartition> action) {
        onWritten = action;
    }

    int tick(long nowNs) {
        List<PartitionId> broken = roles.broken();
        Replica self = roles.self();
        if (broken.isEmpty() || self.isNone() || isLeaving) {
            return 0;
        }
        int count = 0;
        for (PartitionId id : broken) {
            StoredPartition partition = view.partition(id);
            if (partition == null) {
                continue;
            }
            PartitionState state = partition.state();
            Recovery recovery = recoveries.computeIfAbsent(id, key -> new Recovery());
            if (!recovery.isBroken) {
                begin(recovery, nowNs);
                recovery.leaderEpoch = state.leaderEpoch();
            }
            if (needsFailover(partition, recovery, self, nowNs)) {
                // The new incarnation starts with a backoff, during which it learns the new leader.
                recovery.isBroken = false;
                reregister("the log of a leader or electable replica has failed: partition=" + view.nameOf(id));
                return count + 1;
            }
            if (recovery.dueNs - nowNs <= 0 && !recovery.isWriting && !isElectable(state, id, self)) {
                if (!hasLost(id) || state.leaderEpoch() > recovery.leaderEpoch) {
                    recover(id, recovery, state);
                } else if (!state.lacksLossOffset()) {
                    beginEpoch(partition, recovery, nowNs);
                }
                count++;
            }
        }
        return count;
    }

    /** The write conflicts if the known state is stale: the leader may since have added this replica to the ISR. */
    private void beginEpoch(StoredPartition partition, Recovery recovery, long nowNs) {
        recovery.isWriting = true;
        recovery.dueNs = nowNs + PAUSE_MIN_NS;
        PartitionState next = partition.state().withNextEpoch();
        Txn write = Txn.builder()
                .update(
                        MetadataKeys.partitionState(partition.topic().name(), partition.id()),
                        MetadataJson.encode(next),
                        partition.expected())
                .build();
        calls.then(
                coordination.commit(write),
                result -> {
                    recovery.isWriting = false;
                    if (result instanceof TxnResult.Committed committed) {
                        recovery.dueNs = nowNs;
                        onWritten.accept(
                                partition.with(next, committed.versions().get(0)));
                    }
                },
                failure -> recovery.isWriting = false);
    }

    private void recover(PartitionId id, Recovery recovery, PartitionState state) {
        recovery.isBroken = false;
        if (roles.isCorrupt(id) && isLedByAnother(state, roles.self())) {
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
        recovery.sinceNs = nowNs;
        recovery.dueNs = nowNs + recovery.pauseNs;
        recovery.pauseNs = Math.min(2 * recovery.pauseNs, PAUSE_MAX_NS);
    }

    /** Returns whether the broker must register again to trigger a failover. */
    private boolean needsFailover(StoredPartition partition, Recovery recovery, Replica self, long nowNs) {
        PartitionState state = partition.state();
        PartitionId id = partition.id();
        if (roles.failedIn(id) >= 0) {
            return isElectable(state, id, self)
                    && (state.leader().equals(self)
                            || staysEligible(state, self)
                            || nowNs - recovery.sinceNs > DROP_MAX_NS);
        }
        // The log was never opened. A failover helps only if another complete replica is registered.
        return (state.leader().equals(self) || isElectable(state, id, self))
                && Stream.concat(state.isr().stream(), state.elr().stream())
                        .anyMatch(member -> member.broker() != self.broker()
                                && view.registrations().containsKey(member.broker()));
    }

    /** A member leaves the ELR only when the ISR meets min ISR, which the other replicas may be too few for. */
    private static boolean staysEligible(PartitionState state, Replica self) {
        return state.elrIncarnation(self.broker()) == self.incarnation()
                && state.adding().isEmpty()
                && state.assignment().size() == state.effectiveMinIsr();
    }

    /**
     * Returns whether the replica is still electable on the strength of data that it may have lost. A persisted loss
     * takes effect only with the next registration.
     */
    private boolean isElectable(PartitionState state, PartitionId id, Replica self) {
        if (!hasLost(id)) {
            return false;
        }
        BrokerRegistration registration = view.registrations().get(self.broker());
        long trustedSince = registration == null ? 0 : registration.keptSince(state.durability());
        return Math.max(state.isrIncarnation(self.broker()), state.elrIncarnation(self.broker())) >= trustedSince;
    }

    /** A log that failed to open is intact unless it is corrupt. */
    private boolean hasLost(PartitionId id) {
        return roles.failedIn(id) >= 0 || roles.isCorrupt(id);
    }

    private boolean isLedByAnother(PartitionState state, Replica self) {
        BrokerRegistration leader = view.registrations().get(state.leader().broker());
        return leader != null
                && leader.broker() != self.broker()
                && leader.incarnation() == state.leader().incarnation();
    }

    /** Persists the loss first, so that the next registration declares this incarnation's data unreliable. */
    private void reregister(String reason) {
        isLeaving = true;
        calls.then(
                directory.recordLoss(),
                noted -> {
                    isLeaving = false;
                    newIncarnation.accept(reason);
                },
                failure -> {
                    isLeaving = false;
                    newIncarnation.accept(reason);
                });
    }
}
