package io.tidemark.partition;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A leader's view of the ISR: the stored set, at most one proposed set, and each follower's progress. Numbers such as
 * R1 name the rules in docs/internals/protocol.md.
 *
 * <p><b>Maximal ISR (R1).</b> While a proposal is in flight, the next leader could be elected from either set, so a
 * record commits only when the members of both have it. The proposal is resolved when it is rejected, or when a state
 * arrives with at least the proposed partition epoch.
 *
 * <p><b>Shrinking (R8)</b> is always safe. A member is removed when it exceeds the {@link LagLimit}, or immediately
 * when it cannot write or is known to be dead: a newer incarnation appeared, its registration ended, or its port
 * refused a connection. If the ISR falls below its minimum, commits stop and the same write moves the removed members
 * to the ELR.
 *
 * <p><b>Expanding (R5)</b> requires that (1) the joining incarnation has fetched in this epoch, and since its removal
 * if it is behind; (2) it has reached both the high watermark and the epoch's start offset; (3) it is registered and
 * running; and (4) neither the partition state nor the registration changes before the write.
 *
 * <p>The leader's other writes to the partition state are proposals too. {@link #propose} lists all of them.
 *
 * <p>Owned by the progress stage. A fetch or a tick that changes nothing does not allocate.
 *
 * <p>Source: KIP-497, KIP-841, KIP-903, KIP-966; TLA+ AsyncIsr (HW over the union), Kip320 (start offset).
 */
final class IsrTracker {
    /** Backoff after a rejected proposal, so that a stale view does not cause a hot loop. */
    static final long RETRY_PAUSE_NS = 100_000_000L;

    private final Replica self;
    private final LagLimit lag;
    private final AcceptedTracker accepted;
    private final long epochStartOffset;
    private final HandoverPause handover = new HandoverPause();
    private PartitionState stored;
    private @Nullable PartitionState proposed;
    private ReplicaProgress[] others = {};
    private boolean registrationsKnown;
    private List<Replica> registrations = List.of();
    private @Nullable Successor successor;
    /** The preferred leader's process that was checked last, and the result. */
    private Replica preferred = Replica.NONE;

    private boolean wouldPreferredYield;
    private boolean isDiskFull;
    private boolean pausing;
    private long pauseUntilNs;

    /** A member that is to lead as soon as it has the records below the offset. */
    private record Successor(int broker, long endOffset) {}

    IsrTracker(
            PartitionState state,
            Replica self,
            LagLimit lag,
            AcceptedTracker accepted,
            long epochStartOffset,
            long nowNs) {
        this.accepted = accepted;
        this.self = self;
        this.epochStartOffset = epochStartOffset;
        this.lag = lag;
        this.stored = state;

        onStored(state, nowNs);
    }

    PartitionState stored() {
        return stored;
    }

    /** Returns the proposal in flight, or null. */
    @Nullable
    PartitionState proposed() {
        return proposed;
    }

    /** Returns null if the broker is not a follower of this partition. */
    @Nullable
    ReplicaProgress progress(int broker) {
        for (ReplicaProgress other : others) {
            if (other.broker() == broker) {
                return other;
            }
        }
        return null;
    }

    /**
     * Returns the lowest offset acknowledged in the maximal ISR (R1). Returns -1 if a member has not fetched in this
     * epoch (R4), the stored ISR is below its minimum, or the ELR is not empty.
     */
    long acknowledgedByAll(long ownOffset) {
        // Below min ISR, a sole member could commit records, lose them in a power failure, and lead again without them.
        // An ELR member is electable but is not waited for, so it would lack whatever committed now.
        if (!stored.hasMinIsr() || !stored.elr().isEmpty()) {
            return -1;
        }
        long acknowledged = ownOffset;
        for (ReplicaProgress other : others) {
            acknowledged = Math.min(acknowledged, other.acknowledged());
        }
        return acknowledged;
    }

    /** Returns how many members of the stored ISR have fetched in this epoch, counting the leader (R17a). */
    int confirmedMembers() {
        int count = 1;
        for (ReplicaProgress other : others) {
            long entry = stored.isrIncarnation(other.broker());
            count += entry >= 0 && entry == other.incarnation() ? 1 : 0;
        }
        return count;
    }

    /** Applies a stored state of this epoch. Returns false if it is not newer. */
    boolean onStateChanged(PartitionState state, long nowNs) {
        if (state.partitionEpoch() <= stored.partitionEpoch()) {
            return false;
        }
        PartitionState inFlight = proposed;
        if (inFlight != null && state.partitionEpoch() >= inFlight.partitionEpoch()) {
            endProposal();
        }
        pausing = false;
        onStored(state, nowNs);
        return true;
    }

    /** Handles a definite rejection. Returns false if it is not for the proposal in flight. */
    boolean onRejected(PartitionState rejected, long nowNs) {
        PartitionState inFlight = proposed;
        if (inFlight == null
                || inFlight.leaderEpoch() != rejected.leaderEpoch()
                || inFlight.partitionEpoch() != rejected.partitionEpoch()) {
            return false;
        }
        endProposal();
        pausing = true;
        pauseUntilNs = nowNs + RETRY_PAUSE_NS;
        return true;
    }

    void onRegistrations(List<Replica> liveAndRunning) {
        registrations = List.copyOf(liveAndRunning);
        registrationsKnown = true;
        for (ReplicaProgress other : others) {
            other.onRegistered(registeredIncarnation(other.broker()));
        }
    }

    /**
     * Returns the next proposal and marks it in flight. Returns null if none is needed, one is already in flight, or
     * the pause after a rejection has not ended. The first of these kinds that applies is proposed:
     *
     * <ol>
     * <li>Store the offset of the loss that an unclean election has declared for this epoch.
     * <li>Change the durability from FSYNCING to FSYNCED, once every member has fsynced the earlier epochs (R7a).
     * <li>Remove all members that must leave the ISR (R8).
     * <li>Add one follower to the ISR (R5).
     * <li>Name a successor and leave the ISR, because the local disk is full (R12a).
     * <li>Yield to a member that keeps older records, and stay in the ISR (R36).
     * <li>Write the same state again, to end a handover that was abandoned (R14a).
     * </ol>
     *
     * <p>Two further changes are added to that proposal, or are proposed by themselves if there is none:
     *
     * <ol start="8">
     * <li>Set or clear {@code yieldedBy}, which keeps the controller from electing the preferred leader (R16, R36).
     * <li>Correct the list of the members that lack records of acks LEADER, except during a handover (R14b).
     * </ol>
     *
     * @param joinOffset the higher of the high watermark and the epoch's start offset
     * @param ownOffset the part of the leader's own log that counts towards a commit
     */
    @Nullable
    PartitionState propose(long joinOffset, long logEndOffset, long ownOffset, long nowNs) {
        boolean mustFenceHandover = handover.expire(stored, nowNs);
        if (!handover.isActive()) {
            // The leader accepts acks LEADER again, so the offset no longer covers all acknowledged records.
            successor = null;
        }
        if (proposed != null || (pausing && nowNs - pauseUntilNs < 0)) {
            return null;
        }
        pausing = false;
        PartitionState next;
        if (stored.lacksLossOffset()) {
            // Only this leader knows where its epoch began. If it is replaced before it stores that, the offset of the
            // loss stays unknown, so this write comes first.
            next = stored.withLossFrom(epochStartOffset);
        } else if (stored.durability() == Durability.FSYNCING && acknowledgedByAll(ownOffset) >= epochStartOffset) {
            // Every member has now fsynced all records committed in earlier epochs. Under FSYNCED, the controller
            // elects a member after a power failure and declares no loss (R7), which would be wrong any earlier.
            next = stored.withFsyncComplete();
        } else {
            next = shrunk(logEndOffset, nowNs);
        }
        if (next == null) {
            next = grown(joinOffset, logEndOffset);
        }
        if (next == null && isDiskFull) {
            next = handedOver(logEndOffset);
        }
        if (next == null && successor != null) {
            next = yielded(successor);
        }
        if (next == null && mustFenceHandover) {
            // The controller's election may still be in flight, with a successor that lacks whatever the leader accepts
            // from now on. This changes only the partition epoch, which makes that election conflict (R14a).
            next = stored.withIsr(stored.isr(), stored.elr());
        }
        next = withPreferredCheck(next);
        // During a handover, the state lists the members that are behind. This would clear that list (R14b).
        if (!handover.isActive()) {
            next = accepted.complete(stored, next);
        }
        if (next != null) {
            proposed = next;
            for (ReplicaProgress other : others) {
                other.onProposed(next);
            }
        }
        return next;
    }

    /** Runs for each fetch of the preferred leader, so it allocates only for another process. */
    void onPreferredChecked(int broker, long incarnation, boolean wouldYield) {
        if (preferred.broker() != broker || preferred.incarnation() != incarnation) {
            preferred = new Replica(broker, incarnation);
        }
        wouldPreferredYield = wouldYield;
    }

    /** Adds to a proposal whether an election of the preferred leader would be undone (R36), if that has changed. */
    private @Nullable PartitionState withPreferredCheck(@Nullable PartitionState next) {
        if (!wouldPreferredYield && stored.yieldedBy().isNone()) {
            return next;
        }
        PartitionState state = next == null ? stored : next;
        if (!state.leader().equals(self)
                || state.isrIncarnation(preferred.broker()) != preferred.incarnation()
                || preferred.broker() != state.assignment().get(0)
                || wouldPreferredYield == state.yieldedBy().equals(preferred)) {
            return next;
        }
        return state.withYieldedBy(wouldPreferredYield ? preferred : Replica.NONE, stored.partitionEpoch() + 1);
    }

    void pauseForHandover(long nowNs) {
        handover.extend(stored, nowNs);
    }

    /** Returns whether the controller (R14a) or this leader (R12a, R36) may be writing a state with a successor. */
    boolean isHandingOver() {
        PartitionState inFlight = proposed;
        return handover.isActive() || (inFlight != null && inFlight.leader().broker() != self.broker());
    }

    void yieldTo(int broker, long endOffset, long nowNs) {
        pauseForHandover(nowNs);
        successor = new Successor(broker, endOffset);
    }

    /** Names the wanted member as the leader, once it has the acknowledged records and the ISR meets min ISR (R36). */
    private @Nullable PartitionState yielded(Successor wanted) {
        ReplicaProgress other = progress(wanted.broker());
        return other != null && stored.hasMinIsr() && other.canTakeOver(wanted.endOffset())
                ? stored.withYieldTo(new Replica(other.broker(), other.incarnation()))
                : null;
    }

    void onDiskFull(boolean isFull) {
        isDiskFull = isFull;
    }

    /**
     * Makes a member with the whole log the leader, and removes this one from the ISR (R12a). The others must meet min
     * ISR: otherwise the successor could not advance its high watermark, and committed records would become unreadable
     * (R4).
     */
    private @Nullable PartitionState handedOver(long logEndOffset) {
        if (stored.isr().size() <= stored.effectiveMinIsr()) {
            return null;
        }
        for (ReplicaProgress other : others) {
            if (other.canTakeOver(logEndOffset)) {
                List<Replica> remaining = new ArrayList<>(stored.isr());
                remaining.remove(self);
                return stored.withLeader(new Replica(other.broker(), other.incarnation()), remaining, List.of());
            }
        }
        return null;
    }

    void onLogGrew(long logEndBefore, long nowNs) {
        for (ReplicaProgress other : others) {
            other.onLogGrew(logEndBefore, nowNs);
        }
    }

    /**
     * Removes the members that must leave (R8), including those of a broker that is stopping (R14). If the ISR {1, 2}
     * with min ISR 2 shrinks to {1}, broker 2 enters the ELR. Nothing commits from then on, so it still has every
     * committed record, and can be elected if broker 1 loses its own. If the remaining ISR meets min ISR, commits
     * continue without the removed members, so the ELR must be empty.
     */
    private @Nullable PartitionState shrunk(long logEndOffset, long nowNs) {
        boolean any = false;
        for (ReplicaProgress other : others) {
            any |= other.mustLeave(logEndOffset, registrationsKnown, nowNs);
        }
        if (!any) {
            return null;
        }
        List<Replica> isr = new ArrayList<>();
        List<Replica> elr = new ArrayList<>(stored.elr());
        for (Replica member : stored.isr()) {
            ReplicaProgress other = progress(member.broker());
            boolean leaves = other != null && other.mustLeave(logEndOffset, registrationsKnown, nowNs);
            (leaves ? elr : isr).add(member);
        }
        return stored.withIsr(isr, isr.size() < stored.effectiveMinIsr() ? elr : List.of());
    }

    /**
     * Adds a follower that may join (R5). Each proposal adds only one, so that a changed registration delays the others
     * by at most one write. The ELR is cleared when the ISR meets min ISR, because commits then resume (R1).
     */
    private @Nullable PartitionState grown(long joinOffset, long logEndOffset) {
        for (ReplicaProgress other : others) {
            if (other.mayJoin(joinOffset, logEndOffset)) {
                List<Replica> isr = new ArrayList<>(stored.isr());
                isr.add(new Replica(other.broker(), other.incarnation()));
                List<Replica> elr = new ArrayList<>(stored.elr());
                elr.removeIf(member -> member.broker() == other.broker());
                return stored.withIsr(isr, isr.size() < stored.effectiveMinIsr() ? elr : List.of());
            }
        }
        return null;
    }

    /** Returns, by broker id, why a proposal removes each follower from the ISR. */
    Map<Integer, String> shrinkReasons(PartitionState proposal, long nowNs) {
        Map<Integer, String> reasons = new TreeMap<>();
        for (ReplicaProgress other : others) {
            if (stored.isrIncarnation(other.broker()) >= 0 && proposal.isrIncarnation(other.broker()) < 0) {
                reasons.put(other.broker(), other.shrinkReason(nowNs));
            }
        }
        return reasons;
    }

    private void endProposal() {
        proposed = null;
        for (ReplicaProgress other : others) {
            other.onProposalOver();
        }
    }

    private void onStored(PartitionState state, long nowNs) {
        stored = state;
        List<ReplicaProgress> kept = new ArrayList<>();
        for (int broker : state.assignment()) {
            keep(kept, broker);
        }
        // A reassignment completes only when its new replicas have joined the ISR (R15), so they are followers too.
        for (int broker : state.adding()) {
            keep(kept, broker);
        }
        others = kept.toArray(new ReplicaProgress[0]);
        for (ReplicaProgress other : others) {
            other.onStored(state, nowNs);
        }
    }

    private void keep(List<ReplicaProgress> kept, int broker) {
        if (broker == self.broker() || kept.stream().anyMatch(other -> other.broker() == broker)) {
            return;
        }
        ReplicaProgress known = progress(broker);
        if (known == null) {
            known = new ReplicaProgress(broker, lag);
            if (registrationsKnown) {
                known.onRegistered(registeredIncarnation(broker));
            }
        }
        kept.add(known);
    }

    private long registeredIncarnation(int broker) {
        for (int i = 0; i < registrations.size(); i++) {
            if (registrations.get(i).broker() == broker) {
                return registrations.get(i).incarnation();
            }
        }
        return -1;
    }
}
