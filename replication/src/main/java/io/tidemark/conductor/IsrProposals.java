package io.tidemark.conductor;

import io.tidemark.conductor.cluster.Backoff;
import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.cluster.StateWrites;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.conductor.session.Registration;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationClosedException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.event.IsrOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Writes each ISR change of this broker's leaders in a conditional transaction, and reports the outcome to the lane
 * once it is certain.
 *
 * <p>A write requires that the partition state is unchanged, that this broker is registered under this incarnation, and
 * that a joining replica is RUNNING under the incarnation that joins. ZooKeeper gives a recreated key the version 0
 * again, so a check of the registration of incarnation 7 would also pass for that of incarnation 8. The permanent
 * counter {@code /brokers/incarnations/<id>} is therefore checked as well.
 *
 * <p>A write with an unknown outcome is retried unchanged until it commits or conflicts. After a conflict the stored
 * state shows which write won. Reading back an unchanged state proves nothing. Each partition has at most one proposal
 * in flight, independent of the others.
 *
 * <p>Source: KIP-497, KIP-841, KIP-903.
 */
final class IsrProposals {
    /** Receives the results of ISR writes. */
    interface Events {
        /** Reports the final outcome; {@code stored} is null if the current state is unknown. */
        void decided(PartitionId id, PartitionState proposed, IsrOutcome outcome, @Nullable PartitionState stored);

        void partitionSeen(StoredPartition partition);

        void registrationGone(String reason);

        void attemptFailed(Throwable cause);
    }

    private static final long RETRY_MIN_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long RETRY_MAX_NS = TimeUnit.SECONDS.toNanos(2);
    /** Indexes of the operations in the transaction. */
    private static final int STATE = 0;

    private static final int OWN_KEY = 1;
    private static final int OWN_COUNTER = 2;

    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final StateWrites writes;
    private final ClusterView view;
    private final RandomGenerator random;
    private final Events events;
    private final Map<PartitionId, Proposal> open = new HashMap<>();
    private @Nullable Registration registration;
    private long nowNs;

    IsrProposals(
            Coordination coordination,
            CoordinationCalls calls,
            ClusterView view,
            RandomGenerator random,
            Events events) {
        this.coordination = coordination;
        this.calls = calls;
        this.writes = new StateWrites(coordination, calls);
        this.view = view;
        this.random = random;
        this.events = events;
    }

    /** Sets the registration, null if there is none. Discards the proposals of an incarnation that has ended. */
    void registration(@Nullable Registration current) {
        if (current == null || registration == null || !current.self().equals(registration.self())) {
            open.clear();
        }
        registration = current;
    }

    /**
     * The incarnation continues in another store. Open proposals stay: each conflicts there, and reading the state back
     * tells its lane whether it was written before the move.
     */
    void renew(Registration moved) {
        if (registration != null) {
            registration = moved;
        }
    }

    void propose(PartitionId id, PartitionState proposed, long now) {
        nowNs = now;
        Registration self = registration;
        StoredPartition known = view.partition(id);
        if (self == null || known == null) {
            return;
        }
        // A handover names another broker. It is valid only as the direct successor of a state that this process leads.
        boolean isHandover = proposed.leader().broker() != self.self().broker();
        if (!(isHandover ? known.state() : proposed).leader().equals(self.self())) {
            return;
        }
        PartitionState state = known.state();
        if (state.leaderEpoch() + (isHandover ? 1 : 0) != proposed.leaderEpoch()
                || state.partitionEpoch() + 1 != proposed.partitionEpoch()) {
            // The state changed while the proposal was queued.
            events.decided(id, proposed, IsrOutcome.CONFLICT, state);
            return;
        }
        Proposal proposal = new Proposal(known, proposed, new Backoff(RETRY_MIN_NS, RETRY_MAX_NS, random));
        open.put(id, proposal);
        attempt(proposal);
    }

    int tick(long now) {
        nowNs = now;
        int count = 0;
        for (Proposal proposal : List.copyOf(open.values())) {
            if (proposal.isWaiting && proposal.retryNs - now <= 0) {
                proposal.isWaiting = false;
                attempt(proposal);
                count++;
            }
        }
        return count;
    }

    int openCount() {
        return open.size();
    }

    /** A write that adds a follower requires that it is still RUNNING under the proposed incarnation (R5). */
    private void attempt(Proposal proposal) {
        Replica joiner = proposal.joiner();
        if (joiner == null) {
            write(proposal, List.of());
            return;
        }
        // Both are read before the write, and both are conditions of it.
        KnownBroker known = view.broker(joiner.broker());
        if (known == null
                || known.registration().incarnation() != joiner.incarnation()
                || known.registration().status() != BrokerRegistration.Status.RUNNING) {
            rejected(proposal);
            return;
        }
        Key counterKey = MetadataKeys.brokerIncarnation(joiner.broker());
        calls.then(
                coordination.get(counterKey, ReadMode.LINEARIZABLE),
                found -> {
                    if (isOpen(proposal)) {
                        joinerCounterRead(proposal, joiner, known.version(), found);
                    }
                },
                failure -> failed(proposal, failure));
    }

    private void joinerCounterRead(Proposal proposal, Replica joiner, Version joinerKey, Optional<Entry> counter) {
        if (counter.isEmpty()
                || MetadataJson.decodeNumber(
                                counter.get().key().path(), counter.get().value())
                        != joiner.incarnation()) {
            rejected(proposal);
            return;
        }
        write(
                proposal,
                List.of(
                        new Guard(MetadataKeys.brokerId(joiner.broker()), joinerKey),
                        new Guard(counter.get().key(), counter.get().version())));
    }

    private void write(Proposal proposal, List<Guard> joinerGuards) {
        Registration self = Objects.requireNonNull(registration);
        int broker = self.broker().broker();
        Txn.Builder txn = Txn.builder()
                .update(proposal.key(), MetadataJson.encode(proposal.next), proposal.from.expected())
                .check(MetadataKeys.brokerId(broker), self.version())
                .check(MetadataKeys.brokerIncarnation(broker), self.counterVersion());
        joinerGuards.forEach(guard -> txn.check(guard.key(), guard.version()));
        writes.commit(
                txn.build(),
                result -> {
                    if (isOpen(proposal)) {
                        replied(proposal, self, result);
                    }
                },
                failure -> failed(proposal, failure));
    }

    private void replied(Proposal proposal, Registration self, TxnResult result) {
        if (result instanceof TxnResult.Committed committed) {
            StoredPartition written =
                    proposal.from.with(proposal.next, committed.versions().get(STATE));
            decide(proposal, written);
            return;
        }
        int op = ((TxnResult.Conflict) result).opIndex();
        if (op == OWN_KEY || op == OWN_COUNTER) {
            if (self.session().isValid(Duration.ZERO)) {
                events.registrationGone("an ISR write found the registration missing: partition=" + proposal.from.id());
            } else {
                // The incarnation may resume in another session.
                retryLater(proposal);
            }
            return;
        }
        if (op == STATE) {
            readBack(proposal);
        } else {
            rejected(proposal);
        }
    }

    /**
     * Ends a proposal whose joiner's registration has changed. Suppose that the write which adds broker 3 has timed
     * out, and that broker 3 then leaves. The write cannot be repeated, but it may have committed. A lane that took it
     * for rejected would commit without a member of the stored ISR (R1). So the old ISR is written with the next
     * partition epoch. That either fences the first attempt, or conflicts and leads to a read of the outcome.
     */
    private void rejected(Proposal proposal) {
        if (!proposal.isInDoubt) {
            close(proposal);
            events.decided(proposal.from.id(), proposal.proposed, IsrOutcome.CONFLICT, null);
            return;
        }
        PartitionState state = proposal.from.state();
        proposal.next = state.withIsr(state.isr(), state.elr());
        write(proposal, List.of());
    }

    private void readBack(Proposal proposal) {
        calls.then(
                coordination.get(proposal.key(), ReadMode.LINEARIZABLE),
                found -> {
                    if (!isOpen(proposal)) {
                        return;
                    }
                    if (found.isEmpty()) {
                        close(proposal);
                        events.decided(proposal.from.id(), proposal.proposed, IsrOutcome.CONFLICT, null);
                        return;
                    }
                    try {
                        Entry entry = found.get();
                        PartitionState stored =
                                MetadataJson.decodePartition(entry.key().path(), entry.value());
                        decide(proposal, proposal.from.with(stored, entry.version()));
                    } catch (MetadataFormatException broken) {
                        failed(proposal, broken);
                    }
                },
                failure -> failed(proposal, failure));
    }

    private void decide(Proposal proposal, StoredPartition stored) {
        close(proposal);
        events.partitionSeen(stored);
        boolean isOurs = stored.state().equals(proposal.proposed);
        events.decided(
                stored.id(), proposal.proposed, isOurs ? IsrOutcome.COMMITTED : IsrOutcome.CONFLICT, stored.state());
    }

    private void failed(Proposal proposal, Throwable failure) {
        if (!isOpen(proposal)) {
            return;
        }
        if (failure instanceof CoordinationClosedException) {
            close(proposal);
            return;
        }
        if (failure instanceof OutcomeUnknownException) {
            proposal.isInDoubt = true;
        }
        events.attemptFailed(failure);
        retryLater(proposal);
    }

    private void retryLater(Proposal proposal) {
        proposal.isWaiting = true;
        proposal.retryNs = nowNs + proposal.backoff.nextNs();
    }

    private boolean isOpen(Proposal proposal) {
        return open.get(proposal.from.id()) == proposal;
    }

    private void close(Proposal proposal) {
        open.remove(proposal.from.id());
    }

    private record Guard(Key key, Version version) {}

    private static final class Proposal {
        private final StoredPartition from;
        private final PartitionState proposed;
        private final Backoff backoff;
        /** The proposed state, or the old state with a bumped partition epoch to resolve an unknown outcome. */
        private PartitionState next;

        private boolean isInDoubt;
        private boolean isWaiting;
        private long retryNs;

        private Proposal(StoredPartition from, PartitionState proposed, Backoff backoff) {
            this.from = from;
            this.proposed = proposed;
            this.backoff = backoff;
            this.next = proposed;
        }

        private Key key() {
            return MetadataKeys.partitionState(from.topic().name(), from.id());
        }

        /** Returns the replica that joins the ISR, or null. A leader proposes one at a time. */
        private @Nullable Replica joiner() {
            if (!next.equals(proposed)) {
                return null;
            }
            List<Replica> joiners = new ArrayList<>(proposed.isr());
            joiners.removeAll(from.state().isr());
            if (joiners.size() > 1) {
                throw new IllegalStateException(
                        "a proposal lets one replica join at a time: partition=" + from.id() + ", joiners=" + joiners);
            }
            return joiners.isEmpty() ? null : joiners.get(0);
        }
    }
}
