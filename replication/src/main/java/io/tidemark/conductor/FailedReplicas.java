package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.VersionedRecord;
import io.tidemark.conductor.session.BrokerDirectory;
import io.tidemark.controller.BrokerRegistration;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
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
 * Brings back the replicas whose logs failed or could not be opened, without a restart of the process. Each log is
 * tried again, with longer pauses the more often it fails; what it lacks then is fetched from the leader.
 *
 * <p>Before that the cluster must not count on it any more. How it is told depends on what the record says:
 *
 * <table>
 *   <caption>What becomes of a broken replica</caption>
 *   <tr><th>the newest record</th><th>what is done</th></tr>
 *   <tr><td>has it as leader</td><td>this broker ends its registration, and begins a new life; the controller sees that
 *       as any death, and has others lead. The folder has noted the loss, so no entry of the old life is
 *       electable</td></tr>
 *   <tr><td>has it in ISR or ELR</td><td>its leader drops it, since it does not fetch; if that takes too long, a new
 *       life</td></tr>
 *   <tr><td>has it as a follower that is not in sync</td><td>the log is opened again when its pause is over</td></tr>
 * </table>
 *
 * <p>A log that could not even be opened has lost nothing that it had promised, and is simply tried again. Only if it
 * leads, and another member of ISR or ELR is there, this broker gives way.
 *
 * <p>Damaged bytes do not come back by opening the log again. As soon as nobody counts on such a replica, and another
 * broker leads, its log is set aside and an empty one filled from the leader. Where no other member of ISR or ELR is
 * there, nothing is given up: it may be the only copy, and an operator has to decide.
 *
 * <p>Whoever may have lost something comes back only in a later leader epoch than the one in which that happened. In it
 * this broker has fetched nothing yet; so no leader takes it into the ISR by what the log had before, however long the
 * write that does so was on its way. If no election begins such an epoch, this broker does, under the same leader.
 * Owned by the conductor.
 */
final class FailedReplicas {
    /** Pause before a log is tried for the first time. */
    static final long PAUSE_MIN_NS = TimeUnit.SECONDS.toNanos(1);

    /** Longest pause between two tries. */
    static final long PAUSE_MAX_NS = TimeUnit.MINUTES.toNanos(1);

    /** How long the leader may take to drop a member that does not fetch. */
    static final long DROP_MAX_NS = TimeUnit.SECONDS.toNanos(60);

    /** A log that worked for this long begins with the first pause again. */
    static final long FORGOTTEN_NS = TimeUnit.HOURS.toNanos(1);

    private final ClusterView view;
    private final RoleDriver roles;
    private final CoordinationCalls calls;
    private final Coordination coordination;
    private final BrokerDirectory directory;
    private final Consumer<String> newIncarnation;
    private final Map<PartitionId, Trouble> troubles = new HashMap<>();
    private Consumer<VersionedRecord> onRecord = record -> {};
    private boolean isLeaving;

    /** What is known of a log that failed. */
    private static final class Trouble {
        private boolean isBroken;
        private boolean isWriting;
        /** The latest leader epoch in which the log may have been used. */
        private int leaderEpoch;

        private long sinceNs;
        private long dueNs;
        private long pauseNs = PAUSE_MIN_NS;
    }

    /**
     * Begins with nothing broken.
     *
     * @param view the known records
     * @param roles has the replicas
     * @param calls continues calls on the conductor
     * @param coordination the service
     * @param directory notes losses
     * @param newIncarnation ends the registration, so that a new one begins; is given the reason
     */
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

    /**
     * Sets who takes the records that are written here.
     *
     * @param action run on the conductor
     */
    void onRecord(Consumer<VersionedRecord> action) {
        onRecord = action;
    }

    /**
     * Does what is due.
     *
     * @param nowNs now
     * @return count of things done
     */
    int tick(long nowNs) {
        List<PartitionId> broken = roles.broken();
        Replica self = roles.self();
        if (broken.isEmpty() || self.isNone() || isLeaving) {
            return 0;
        }
        int count = 0;
        for (PartitionId id : broken) {
            VersionedRecord record = view.record(id);
            if (record == null) {
                continue;
            }
            PartitionState state = record.state();
            Trouble trouble = troubles.computeIfAbsent(id, key -> new Trouble());
            if (!trouble.isBroken) {
                begin(trouble, nowNs);
                trouble.leaderEpoch = state.leaderEpoch();
            }
            if (mustGiveWay(record, trouble, self, nowNs)) {
                // The next life begins with a pause, in which it learns who leads now.
                trouble.isBroken = false;
                leave("a log that others count on cannot be used: partition=" + view.nameOf(id));
                return count + 1;
            }
            if (trouble.dueNs - nowNs <= 0 && !trouble.isWriting && !isCountedOn(state, id, self)) {
                if (!hasLost(id) || state.leaderEpoch() > trouble.leaderEpoch) {
                    mend(id, trouble, state);
                } else if (!state.lacksLossOffset()) {
                    beginEpoch(record, trouble, nowNs);
                }
                count++;
            }
        }
        return count;
    }

    /** Fails if the known record is old: the leader may have taken this replica in since, and counts on its log. */
    private void beginEpoch(VersionedRecord record, Trouble trouble, long nowNs) {
        trouble.isWriting = true;
        trouble.dueNs = nowNs + PAUSE_MIN_NS;
        PartitionState next = record.state().withNextEpoch();
        Txn write = Txn.builder()
                .update(
                        MetadataKeys.partitionState(record.topic().name(), record.id()),
                        MetadataJson.encode(next),
                        record.expected())
                .build();
        calls.then(
                coordination.commit(write),
                result -> {
                    trouble.isWriting = false;
                    if (result instanceof TxnResult.Committed committed) {
                        trouble.dueNs = nowNs;
                        onRecord.accept(record.with(next, committed.versions().get(0)));
                    }
                },
                failure -> trouble.isWriting = false);
    }

    private void mend(PartitionId id, Trouble trouble, PartitionState state) {
        trouble.isBroken = false;
        if (roles.isCorrupt(id) && isLedByAnother(state, roles.self())) {
            roles.renew(id);
        } else {
            roles.reopen(id);
        }
    }

    private static void begin(Trouble trouble, long nowNs) {
        if (trouble.sinceNs != 0 && nowNs - trouble.sinceNs > FORGOTTEN_NS) {
            trouble.pauseNs = PAUSE_MIN_NS;
        }
        trouble.isBroken = true;
        trouble.sinceNs = nowNs;
        trouble.dueNs = nowNs + trouble.pauseNs;
        trouble.pauseNs = Math.min(2 * trouble.pauseNs, PAUSE_MAX_NS);
    }

    /** Whether others must take over, which the end of this life brings about. */
    private boolean mustGiveWay(VersionedRecord record, Trouble trouble, Replica self, long nowNs) {
        PartitionState state = record.state();
        PartitionId id = record.id();
        if (roles.failedIn(id) >= 0) {
            return isCountedOn(state, id, self)
                    && (state.leader().equals(self) || nowNs - trouble.sinceNs > DROP_MAX_NS);
        }
        // It could not even be opened. Who else has everything may lead as soon as this broker does not.
        return (state.leader().equals(self) || isCountedOn(state, id, self))
                && Stream.concat(state.isr().stream(), state.elr().stream())
                        .anyMatch(member -> member.broker() != self.broker()
                                && view.registrations().containsKey(member.broker()));
    }

    /**
     * Whether the record trusts in what the log had before it failed, or was found damaged: then this broker may be
     * elected by it. What the folder has noted of a loss counts from the next registration on, and not before.
     */
    private boolean isCountedOn(PartitionState state, PartitionId id, Replica self) {
        if (!hasLost(id)) {
            return false;
        }
        BrokerRegistration registration = view.registrations().get(self.broker());
        long trustedSince = registration == null ? 0 : registration.keptSince(state.durability());
        return Math.max(state.isrIncarnation(self.broker()), state.elrIncarnation(self.broker())) >= trustedSince;
    }

    /** A log that could not even be opened has what it had, unless it is damaged. */
    private boolean hasLost(PartitionId id) {
        return roles.failedIn(id) >= 0 || roles.isCorrupt(id);
    }

    private boolean isLedByAnother(PartitionState state, Replica self) {
        BrokerRegistration leader = view.registrations().get(state.leader().broker());
        return leader != null
                && leader.broker() != self.broker()
                && leader.incarnation() == state.leader().incarnation();
    }

    /** The loss is noted first, so that the next registration says that nothing of this life is to be counted on. */
    private void leave(String reason) {
        isLeaving = true;
        calls.then(
                directory.noteLoss(),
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
