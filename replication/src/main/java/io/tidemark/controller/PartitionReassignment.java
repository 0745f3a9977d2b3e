package io.tidemark.controller;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StoreRollback;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Pure functions that move a partition's replicas. Progress is kept in the partition state, so a new controller
 * continues where the previous one stopped.
 * <ol>
 * <li>Starting records the target and adds its new brokers. A target that only reorders replicas applies at once.
 * <li>While the new replicas catch up, one write can cancel the reassignment or replace its target.
 * <li>Once all target brokers are running and in the stored ISR, one write makes the target the assignment, drops the
 * other replicas and, if needed, moves the leadership.
 * </ol>
 *
 * <p>The assignment is unchanged until the last step. Min ISR therefore refers to the old replicas, a cancellation
 * restores them exactly, and a failed target only delays completion. No write takes the ISR below its minimum. Removed
 * replicas stop when they see the new state.
 *
 * <p>Source: KIP-455; KAFKA-15665 (all targets in the ISR of the version that is replaced); cases CP-08, CP-10.
 */
final class PartitionReassignment {
    private PartitionReassignment() {}

    /** Returns the final state of a reassignment, or empty if there is none or a target is not ready (R15). */
    static Optional<PartitionState> completed(PartitionState state, Map<Integer, BrokerRegistration> liveBrokers) {
        if (!state.isReassigning()) {
            return Optional.empty();
        }
        for (int broker : state.target()) {
            if (!LeaderSelector.isRunningInIsr(state, broker, liveBrokers)) {
                return Optional.empty();
            }
        }
        int first = state.target().get(0);
        Replica leader = state.target().contains(state.leader().broker())
                ? state.leader()
                : new Replica(first, state.isrIncarnation(first));
        return Optional.of(state.withReplicas(state.target(), List.of(), leader));
    }

    /** Starts a reassignment or replaces its target. A target equal to the original assignment cancels it. */
    static PartitionDecision start(
            String name, PartitionState state, List<Integer> target, Map<Integer, BrokerRegistration> liveBrokers) {
        if (state.repair().isHeld()) {
            return rejectedWhileHeld(name, state, liveBrokers);
        }
        Optional<String> problem = problem(name, state, target, liveBrokers);
        if (problem.isPresent()) {
            return PartitionDecision.rejected(problem.get());
        }
        if (target.equals(state.isReassigning() ? state.target() : state.assignment())) {
            return PartitionDecision.noChange("the partition already has this assignment or target: partition=" + name
                    + ", replicas=" + target + "; nothing was changed");
        }
        if (state.isReassigning() && target.equals(state.assignment())) {
            return cancel(name, state, liveBrokers);
        }
        Set<Integer> holders = new LinkedHashSet<>(state.assignment());
        boolean isOrderOnly = target.size() == holders.size() && holders.containsAll(target);
        List<Integer> assignment = isOrderOnly ? target : state.assignment();
        holders.addAll(target);
        return retainOnly(
                name,
                state,
                holders,
                liveBrokers,
                leader -> state.withReplicas(assignment, isOrderOnly ? List.of() : target, leader));
    }

    static PartitionDecision cancel(String name, PartitionState state, Map<Integer, BrokerRegistration> liveBrokers) {
        // Release 0.7 keeps a reassignment only in the state from before the hold.
        boolean willContinue = state.isReassigning()
                || state.repair().before().filter(PartitionState::isReassigning).isPresent();
        if (state.repair().isHeld() && willContinue) {
            return rejectedWhileHeld(name, state, liveBrokers);
        }
        if (!state.isReassigning()) {
            return PartitionDecision.noChange("no reassignment is in progress: partition=" + name + ", replicas="
                    + state.assignment() + "; nothing was changed");
        }
        return retainOnly(
                name,
                state,
                new LinkedHashSet<>(state.assignment()),
                liveBrokers,
                leader -> state.withReplicas(state.assignment(), List.of(), leader));
    }

    /** The repair takes the replicas from the newest state before the hold, which only an absent broker may know. */
    private static PartitionDecision rejectedWhileHeld(
            String name, PartitionState state, Map<Integer, BrokerRegistration> liveBrokers) {
        List<Integer> absent = state.isr().stream()
                .map(Replica::broker)
                .filter(broker -> !liveBrokers.containsKey(broker))
                .sorted()
                .toList();
        return PartitionDecision.rejected("the replicas cannot change while the partition waits for the repair of the"
                + " metadata: partition=" + name + ", absentBrokers=" + absent
                + "; start any stopped broker, or run `tidemark metadata rebuild --live --to URI "
                + StoreRollback.consentFlags(absent) + "`, and then try again");
    }

    /** Drops all other replicas, unless that would take the ISR below its minimum or leave no leader. */
    private static PartitionDecision retainOnly(
            String name,
            PartitionState state,
            Set<Integer> holders,
            Map<Integer, BrokerRegistration> liveBrokers,
            Function<Replica, PartitionState> next) {
        long kept = state.isr().stream()
                .filter(member -> holders.contains(member.broker()))
                .count();
        if (kept < Math.min(state.effectiveMinIsr(), state.isr().size())) {
            return PartitionDecision.rejected(
                    "too few of the remaining replicas are in sync: partition=" + name + ", remaining="
                            + holders + ", isr=" + state.isr() + ", effectiveMinIsr=" + state.effectiveMinIsr()
                            + "; bring them back first, or choose other brokers");
        }
        if (state.leader().isNone() || holders.contains(state.leader().broker())) {
            return PartitionDecision.write(next.apply(state.leader()));
        }
        for (int broker : holders) {
            if (LeaderSelector.isRunningInIsr(state, broker, liveBrokers)) {
                return PartitionDecision.write(next.apply(new Replica(broker, state.isrIncarnation(broker))));
            }
        }
        return PartitionDecision.rejected("none of the remaining replicas can lead: partition=" + name + ", remaining="
                + holders + ", isr=" + state.isr() + "; bring one of them back first, or choose other brokers");
    }

    private static Optional<String> problem(
            String name, PartitionState state, List<Integer> target, Map<Integer, BrokerRegistration> liveBrokers) {
        if (target.isEmpty()) {
            return Optional.of("a partition needs a replica: partition=" + name + ", replicas=[]; name its brokers");
        }
        if (new HashSet<>(target).size() < target.size()) {
            return Optional.of(
                    "a broker is named twice: partition=" + name + ", replicas=" + target + "; name each broker once");
        }
        for (int broker : target) {
            BrokerRegistration registration = liveBrokers.get(broker);
            boolean isRunning = registration != null && registration.isRunning();
            if (!isRunning && !state.isReplica(broker)) {
                return Optional.of("a new replica needs a running broker: partition=" + name + ", replicas=" + target
                        + ", broker=" + broker + ", runningBrokers=" + running(liveBrokers)
                        + "; start it, or choose another one");
            }
        }
        return Optional.empty();
    }

    private static List<Integer> running(Map<Integer, BrokerRegistration> liveBrokers) {
        return liveBrokers.values().stream()
                .filter(BrokerRegistration::isRunning)
                .map(BrokerRegistration::broker)
                .sorted()
                .toList();
    }
}
