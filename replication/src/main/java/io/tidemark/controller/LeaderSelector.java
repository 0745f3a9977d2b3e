package io.tidemark.controller;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Pure functions that elect partition leaders.
 * <ol>
 * <li>A leader keeps its role while it is registered under the incarnation in the partition state. A restarted process
 * never continues its old epoch.
 * <li>Only ISR and ELR members are electable, because they hold all committed records. The broker must be running and
 * have lost nothing since the incarnation of its entry. It is therefore electable after a process crash, but not after
 * a power failure or a restore from a snapshot. An entry that is marked as {@link Replica#LOST} is never electable.
 * <li>ISR members that never stopped come first, then restarted ISR members, then ELR members. Assignment order breaks
 * ties.
 * <li>A restarted member that lacks records of acks LEADER comes last, and waits while one that has them is absent.
 * <li>The new ISR is the leader plus the running members that never stopped; a dead incarnation would block the high
 * watermark. If that is below min ISR, the dropped members join the ELR under their old incarnations. Otherwise the ELR
 * is cleared.
 * <li>Without an electable replica the partition stays offline until a member returns or the logs are compared; see
 * {@link LogComparison}.
 * <li>A leader that is still registered, but is confirmed dead or is shutting down, is replaced only by an ISR member
 * that never stopped. One that is isolated and below min ISR commits nothing, so any electable replica may replace it.
 * </ol>
 *
 * <p>A parameter named {@code brokers} holds all registered brokers; {@code liveBrokers} omits those confirmed dead. An
 * empty result means that the state stays unchanged.
 *
 * <p>Source: KIP-966 (eligible leader replicas, unclean shutdown), KIP-841, KIP-903, KIP-106 (no unclean election).
 */
public final class LeaderSelector {
    private LeaderSelector() {}

    /** Replaces a leader that is no longer registered, even if its broker has a later incarnation (R6). */
    public static Optional<PartitionState> afterBrokerChange(
            PartitionState state, Map<Integer, BrokerRegistration> brokers) {
        if (isAlive(state.leader(), brokers)) {
            return Optional.empty();
        }
        Replica leader = elect(state, brokers);
        return leader == null ? Optional.empty() : Optional.of(withNewLeader(state, leader, brokers));
    }

    /** Replaces a leader that is confirmed dead or suspected, but still registered. */
    static Optional<PartitionState> afterProcessDeath(
            PartitionState state, Map<Integer, BrokerRegistration> brokers, DeadProcesses dead) {
        if (!dead.isProven(state) && !dead.isSuspected(state.leader())) {
            return Optional.empty();
        }
        return withinIsr(state, dead.without(brokers));
    }

    /** Replaces a leader that is shutting down, and removes it from the ISR in the same write (R14). */
    static Optional<PartitionState> afterLeaderLeaves(
            PartitionState state, Map<Integer, BrokerRegistration> brokers, DeadProcesses dead) {
        BrokerRegistration leader = brokers.get(state.leader().broker());
        boolean isLeaving =
                leader != null && leader.incarnation() == state.leader().incarnation() && !leader.isRunning();
        return isLeaving ? withinIsr(state, dead.without(brokers)) : Optional.empty();
    }

    /**
     * Replaces a leader that a follower cannot reach, if the ISR is below its minimum and the follower can meet the
     * minimum together with the replicas that it reaches (R13b).
     *
     * @param reached the brokers to which the follower can connect, without itself and the leader
     */
    public static Optional<PartitionState> afterIsolation(
            PartitionState state, int follower, Map<Integer, BrokerRegistration> reached) {
        if (state.hasMinIsr()
                || state.isrIncarnation(follower) >= 0
                || running(state, reached).size() + 1 < state.effectiveMinIsr()) {
            return Optional.empty();
        }
        return Optional.ofNullable(elect(state, reached)).map(leader -> withNewLeader(state, leader, reached));
    }

    /**
     * Replaces a leader whose log is unusable for now. It keeps its entry, as if its broker had stopped (R7f).
     *
     * @param others the registered brokers without the leader's
     */
    public static Optional<PartitionState> afterLogFailure(
            PartitionState state, Map<Integer, BrokerRegistration> others) {
        return Optional.ofNullable(elect(state, others)).map(leader -> withNewLeader(state, leader, others));
    }

    /** Elects the first running ISR member that never stopped. */
    private static Optional<PartitionState> withinIsr(
            PartitionState state, Map<Integer, BrokerRegistration> liveBrokers) {
        for (int broker : order(state)) {
            if (isRunningInIsr(state, broker, liveBrokers)) {
                return Optional.of(
                        withNewLeader(state, new Replica(broker, state.isrIncarnation(broker)), liveBrokers));
            }
        }
        return Optional.empty();
    }

    /** Elects the preferred replica if it is running and in sync, and no reassignment is in progress (R16). */
    static Optional<PartitionState> preferred(PartitionState state, Map<Integer, BrokerRegistration> liveBrokers) {
        int broker = state.assignment().get(0);
        BrokerRegistration registration = liveBrokers.get(broker);
        if (registration == null
                || !registration.isRunning()
                || registration.incarnation() != state.isrIncarnation(broker)
                || state.isReassigning()
                || state.leader().broker() == broker) {
            return Optional.empty();
        }
        return Optional.of(withNewLeader(state, new Replica(broker, registration.incarnation()), liveBrokers));
    }

    static PartitionDecision preferred(
            String name, PartitionState state, Map<Integer, BrokerRegistration> liveBrokers) {
        int broker = state.assignment().get(0);
        if (state.leader().broker() == broker) {
            return PartitionDecision.noChange("the preferred replica is already the leader: partition=" + name
                    + ", broker=" + broker + "; nothing was changed");
        }
        if (state.isReassigning()) {
            return PartitionDecision.rejected("a reassignment is in progress: partition=" + name + ", target="
                    + state.target() + "; wait for it to finish, or cancel it");
        }
        return preferred(state, liveBrokers)
                .map(next -> state.isPreferredYielding() ? keptLeader(name, state) : PartitionDecision.write(next))
                .orElseGet(() -> PartitionDecision.rejected("the preferred leader is not available: partition=" + name
                        + ", broker=" + broker + ", isr=" + state.isr()
                        + "; start the broker and wait for it to join the ISR"));
    }

    private static PartitionDecision keptLeader(String name, PartitionState state) {
        return new PartitionDecision(
                null,
                PartitionResult.Outcome.KEPT,
                "the leader stays, because it has older records that the preferred leader has deleted: partition="
                        + name + ", leader=" + state.leader().broker() + ", preferred="
                        + state.assignment().get(0)
                        + "; give all brokers the same data.bytes.max and default retention."
                        + " Those records stay until a retention deletes them, or until you give them up with"
                        + " 'tidemark topic elect-preferred --delete-older-records'");
    }

    /** Handles an operator's request for an unclean election. A leader that reports a corrupt log counts as failed. */
    static PartitionDecision unclean(
            String name,
            PartitionState state,
            Map<Integer, BrokerRegistration> liveBrokers,
            Map<Replica, LogEnd> ends) {
        Map<Integer, BrokerRegistration> usable = withoutCorrupt(liveBrokers, ends);
        if (isAlive(state.leader(), usable)) {
            return PartitionDecision.noChange("the partition has a leader: partition=" + name + ", leader="
                    + state.leader() + "; nothing was changed");
        }
        if (state.repair().isSplit()) {
            return PartitionDecision.rejected("an election cannot choose between the logs: partition=" + name + "; "
                    + state.repair().reason());
        }
        if (elect(state, usable) != null) {
            return PartitionDecision.rejected("a clean election is possible: partition=" + name + ", isr=" + state.isr()
                    + ", elr=" + state.elr() + "; wait for it to complete");
        }
        return unclean(state, liveBrokers, ends)
                .map(PartitionDecision::write)
                .orElseGet(() -> PartitionDecision.rejected("no running replica has a usable log: partition=" + name
                        + ", replicas=" + order(state) + "; start a broker that holds one"));
    }

    /**
     * Elects the running replica with the greatest reported log end, as the only ISR member. Members that have kept
     * their fsynced data come first: another log can have a later epoch and still lack committed records.
     */
    static Optional<PartitionState> unclean(
            PartitionState state, Map<Integer, BrokerRegistration> liveBrokers, Map<Replica, LogEnd> ends) {
        if (state.repair().isSplit()) {
            return Optional.empty();
        }
        Replica behind = electMember(state, withoutCorrupt(liveBrokers, ends));
        if (behind != null) {
            // It has every committed record, so no loss is declared.
            return Optional.of(withNewLeader(state, behind, liveBrokers));
        }
        List<Replica> usable = running(state, withoutCorrupt(liveBrokers, ends));
        List<Replica> kept = usable.stream()
                .filter(replica -> hasKept(state, liveBrokers.get(replica.broker())))
                .toList();
        return farthest(kept.isEmpty() ? usable : kept, ends).map(state::withUncleanLeader);
    }

    /** Returns whether the broker is an ISR or ELR member that knows of no loss of committed records. */
    static boolean hasKept(PartitionState state, @Nullable BrokerRegistration registration) {
        return registration != null
                && state.entryOf(registration.broker()) >= registration.keptSince(state.durability());
    }

    /** Returns the first of the replicas with the greatest reported log end. */
    static Optional<Replica> farthest(List<Replica> replicas, Map<Replica, LogEnd> ends) {
        Replica leader = null;
        LogEnd farthest = null;
        for (Replica replica : replicas) {
            LogEnd end = ends.get(replica);
            if (leader == null || (end != null && (farthest == null || end.compareTo(farthest) > 0))) {
                leader = replica;
                farthest = end;
            }
        }
        return Optional.ofNullable(leader);
    }

    /** Returns whether the partition has neither a live leader nor an electable replica. */
    static boolean needsUncleanElection(PartitionState state, Map<Integer, BrokerRegistration> brokers) {
        return !isAlive(state.leader(), brokers) && elect(state, brokers) == null;
    }

    private static boolean isCorrupt(BrokerRegistration registration, Map<Replica, LogEnd> ends) {
        return LogEnd.CORRUPT.equals(ends.get(new Replica(registration.broker(), registration.incarnation())));
    }

    private static Map<Integer, BrokerRegistration> withoutCorrupt(
            Map<Integer, BrokerRegistration> liveBrokers, Map<Replica, LogEnd> ends) {
        Map<Integer, BrokerRegistration> withoutCorrupt = new HashMap<>(liveBrokers);
        withoutCorrupt.values().removeIf(registration -> isCorrupt(registration, ends));
        return withoutCorrupt;
    }

    /** Returns the running replicas: ISR members, then ELR members, then the rest, each in assignment order. */
    static List<Replica> running(PartitionState state, Map<Integer, BrokerRegistration> liveBrokers) {
        Set<Integer> order = new LinkedHashSet<>();
        order(state).stream()
                .filter(broker -> state.isrIncarnation(broker) >= 0)
                .forEach(order::add);
        order(state).stream()
                .filter(broker -> state.elrIncarnation(broker) >= 0)
                .forEach(order::add);
        order.addAll(order(state));
        return order.stream()
                .map(liveBrokers::get)
                .filter(registration -> registration != null && registration.isRunning())
                .map(registration -> new Replica(registration.broker(), registration.incarnation()))
                .toList();
    }

    static PartitionState withNewLeader(
            PartitionState state, Replica leader, Map<Integer, BrokerRegistration> brokers) {
        List<Replica> isr = new ArrayList<>();
        List<Replica> elr = new ArrayList<>();
        isr.add(leader);
        for (Replica member : state.isr()) {
            if (member.broker() != leader.broker()) {
                (isRunningInIsr(state, member.broker(), brokers) ? isr : elr).add(member);
            }
        }
        for (Replica member : state.elr()) {
            if (member.broker() != leader.broker()) {
                elr.add(member);
            }
        }
        return state.withLeader(leader, isr, isr.size() < state.effectiveMinIsr() ? elr : List.of());
    }

    private static @Nullable Replica elect(PartitionState state, Map<Integer, BrokerRegistration> brokers) {
        Map<Integer, BrokerRegistration> complete = new HashMap<>(brokers);
        complete.values().removeIf(broker -> state.isBehind(broker.broker(), broker.incarnation()));
        Replica leader = electMember(state, complete);
        return leader == null && awaited(state, brokers).isEmpty() ? electMember(state, brokers) : leader;
    }

    /** Returns the absent members that may have records of acks LEADER that the listed members lack (R14b). */
    static List<Integer> awaited(PartitionState state, Map<Integer, BrokerRegistration> brokers) {
        List<Integer> awaited = order(state);
        awaited.removeIf(broker -> state.entryOf(broker) <= Replica.LOST);
        awaited.removeAll(state.accepted().behind());
        awaited.removeAll(running(state, brokers).stream().map(Replica::broker).toList());
        return awaited;
    }

    /** Elects a member that has every committed record. */
    static @Nullable Replica electMember(PartitionState state, Map<Integer, BrokerRegistration> brokers) {
        Replica restarted = null;
        for (int broker : order(state)) {
            long entry = state.isrIncarnation(broker);
            BrokerRegistration registration = brokers.get(broker);
            if (registration != null && isElectable(entry, registration)) {
                if (entry == registration.incarnation()) {
                    return new Replica(broker, entry);
                }
                if (restarted == null) {
                    restarted = new Replica(broker, registration.incarnation());
                }
            }
        }
        return restarted != null ? restarted : electEligible(state, brokers);
    }

    private static @Nullable Replica electEligible(PartitionState state, Map<Integer, BrokerRegistration> brokers) {
        for (int broker : order(state)) {
            BrokerRegistration registration = brokers.get(broker);
            if (registration != null && isElectable(state.elrIncarnation(broker), registration)) {
                return new Replica(broker, registration.incarnation());
            }
        }
        return null;
    }

    private static List<Integer> order(PartitionState state) {
        List<Integer> order = new ArrayList<>(state.assignment());
        for (int broker : state.adding()) {
            if (!order.contains(broker)) {
                order.add(broker);
            }
        }
        return order;
    }

    /** The broker must have lost nothing since the incarnation of its ISR or ELR entry (R7). */
    private static boolean isElectable(long entry, BrokerRegistration registration) {
        return entry >= registration.intactSince()
                && entry <= registration.incarnation()
                && registration.isRunning()
                && entry >= 0;
    }

    /** Returns whether this incarnation is registered, even if it is shutting down. */
    static boolean isAlive(Replica replica, Map<Integer, BrokerRegistration> brokers) {
        BrokerRegistration registration = brokers.get(replica.broker());
        return registration != null && registration.incarnation() == replica.incarnation();
    }

    /** Returns whether the broker runs under the incarnation of its ISR entry. */
    static boolean isRunningInIsr(PartitionState state, int broker, Map<Integer, BrokerRegistration> brokers) {
        BrokerRegistration found = brokers.get(broker);
        return found != null && found.isRunning() && found.incarnation() == state.isrIncarnation(broker);
    }
}
