package io.tidemark.rebuild;

import static io.tidemark.rebuild.RebuildPlanner.EPOCH_MARGIN;

import io.tidemark.image.TopicState;
import io.tidemark.metadata.Inventory.Condition;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.partition.AcceptedRecords;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.RepairOutcome;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StoreRollback;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Derives the state of one partition from its logs. Only the most complete logs enter the ISR: any other replica could
 * be elected and make the rest truncate committed records. Pure.
 */
final class PartitionRebuild {
    private final TopicState topic;
    private final int partition;
    private final Map<Integer, LogSummary> logs;
    private final BrokerSurvey brokers;
    private final Optional<PartitionState> latest;

    /** Like {@link #latest}, but a held state stands for the one before it. */
    private final Optional<PartitionState> known;

    private final List<Integer> failed;
    private final boolean isAssignmentSaved;

    /** Like {@link #known}, but never a state that an interrupted run of this rebuild has written. */
    private final Optional<PartitionState> used;

    private final long controllerEpoch;
    private final LogChoice choice;
    private final List<Integer> assignment;

    PartitionRebuild(
            TopicState topic,
            int partition,
            Map<Integer, LogSummary> logsByBroker,
            Optional<PartitionState> stored,
            BrokerSurvey brokers,
            long controllerEpoch) {
        this.topic = topic;
        this.partition = partition;
        this.logs = logsByBroker;
        this.brokers = brokers;
        List<PartitionState> saved = logs.values().stream()
                .flatMap(log -> log.saved().stream())
                .map(ReplicaMetadata::state)
                .toList();
        this.controllerEpoch = controllerEpoch;
        this.latest = newest(saved, stored);
        this.failed = latest.map(state -> state.repair().failed()).orElse(List.of());
        List<PartitionState> served =
                saved.stream().flatMap(state -> beforeHold(state).stream()).toList();
        Optional<PartitionState> restored = stored.flatMap(PartitionRebuild::beforeHold);
        this.known = newest(served, restored);
        this.used = newest(
                served,
                restored.filter(state -> StoreRollback.isRebuiltBetween(state.controllerEpoch(), controllerEpoch)));
        this.isAssignmentSaved = !served.isEmpty();
        List<Integer> assigned = known.map(PartitionState::assignment).orElse(List.of());
        int copiesMin = minIsr() - damage(assigned.stream()).size();
        boolean isCovered =
                brokers.areRunning() && copiesMin > 0 && assigned.stream().anyMatch(brokers::isLost);
        this.choice = new LogChoice(
                logs,
                used,
                broker -> restored.filter(state -> state.entryOf(broker) >= 0).isPresent(),
                copiesMin,
                !isCovered || assigned.size() >= 2 * minIsr());
        this.assignment = chooseAssignment();
    }

    private static Optional<PartitionState> newest(List<PartitionState> saved, Optional<PartitionState> stored) {
        return Stream.concat(saved.stream(), stored.stream()).reduce((a, b) -> b.isNewerThan(a) ? b : a);
    }

    private static Optional<PartitionState> beforeHold(PartitionState state) {
        return state.repair().isHeld() ? state.repair().before() : Optional.of(state);
    }

    /** Returns how many replicas had each committed record. The ISR may never have met a min ISR that was raised. */
    private int minIsr() {
        return used.map(state -> Math.min(
                        state.effectiveMinIsr(),
                        state.isr().size() + state.elr().size()))
                .map(members -> Math.max(1, Math.min(members, topic.minIsr())))
                .orElse(Math.min(topic.minIsr(), topic.replicationFactor()));
    }

    private List<Integer> chooseAssignment() {
        if (known.isEmpty() && logs.isEmpty() && !brokers.awaited().isEmpty()) {
            return brokers.awaited();
        }
        if (known.isEmpty()) {
            List<Integer> candidates = new ArrayList<>(logs.isEmpty() ? brokers.present() : logs.keySet());
            // Spreads the preferred leaders.
            Collections.rotate(candidates, -partition);
            return logs.isEmpty()
                    ? candidates.stream().limit(topic.replicationFactor()).toList()
                    : candidates;
        }
        PartitionState state = known.get();
        boolean isCurrent = logs.keySet().stream().allMatch(state::isReplica)
                || (isAssignmentSaved
                        && logs.keySet().stream().filter(state::isReplica).anyMatch(choice::isComplete));
        if (isCurrent) {
            return state.assignment();
        }
        // The partition was reassigned after this state was written.
        return Stream.concat(
                        state.assignment().stream()
                                .filter(broker -> logs.containsKey(broker)
                                        || brokers.condition(broker) == Condition.FLUSHED_LOST),
                        logs.keySet().stream())
                .distinct()
                .toList();
    }

    /** Returns the state whose reassignment, if it has one, continues. */
    private Optional<PartitionState> continued() {
        return known.filter(state -> state.assignment().equals(assignment));
    }

    Stream<Integer> replicas() {
        return Stream.concat(assignment.stream(), continued().stream().flatMap(state -> state.adding().stream()))
                .distinct();
    }

    /** Returns the replicas that have not reported. */
    List<Integer> absent() {
        return replicas().filter(brokers::isLost).sorted().toList();
    }

    /** Returns the reasons why the chosen log may lack committed records. */
    List<String> risks() {
        List<String> risks = new ArrayList<>();
        if (logs.isEmpty()) {
            risks.add("no data directory has its log");
        }
        List<String> damage =
                damage(Stream.concat(replicas(), isAssignmentSaved ? Stream.empty() : brokers.lost().stream()));
        // An operator who has the directories at hand decides in any case.
        if (!brokers.areRunning() || damage.size() >= minIsr()) {
            risks.addAll(damage);
        } else if (!absent().isEmpty() && mayHaveLostTail()) {
            risks.addAll(damage);
            risks.add("other replicas may have lost power and the latest records");
        }
        choice.losses().map(choice::describe).forEach(risks::add);
        return risks;
    }

    private List<String> damage(Stream<Integer> replicas) {
        return replicas.distinct()
                .flatMap(broker -> damageOf(broker).map(text -> "broker " + broker + " " + text).stream())
                .toList();
    }

    private Optional<String> damageOf(int broker) {
        LogSummary log = logs.get(broker);
        if (brokers.isLost(broker)) {
            return Optional.of(brokers.areRunning() ? "has not reported its log" : "has no current data directory");
        }
        if (failed.contains(broker)) {
            return Optional.of("has no log from before the repair, or one that has failed");
        }
        if (brokers.areRunning() && conditionOf(broker) == Condition.FLUSHED_LOST) {
            return Optional.of("has a log that has failed, was emptied or is an older copy");
        }
        if (log == null) {
            // A running broker may not have heard of a new partition.
            boolean isExpected = !brokers.areLate(logs.keySet())
                    && logs.values().stream().anyMatch(other -> other.endOffset() > 0 || !brokers.areRunning());
            String remedy = brokers.knowHolds() ? "delete it again" : "add --deleted-topic " + topic.topicId();
            return isExpected
                            && known.filter(state -> state.adding().contains(broker))
                                    .isEmpty()
                    ? Optional.of("is assigned but has no log (if the topic was deleted, " + remedy + ")")
                    : Optional.empty();
        }
        return log.problem().isEmpty() ? Optional.empty() : Optional.of("has a corrupt log (" + log.problem() + ")");
    }

    private Condition conditionOf(int broker) {
        return brokers.condition(
                broker, used.map(state -> state.entryOf(broker)).orElse(-1L));
    }

    List<Integer> diverged() {
        return choice.diverged();
    }

    Plan.Partition describe(PartitionState state) {
        return new Plan.Partition(topic.name(), new PartitionId(topic.topicId(), partition), state, choice.endOffset());
    }

    /** Whether enough replicas to form an ISR may have lost their last writes. */
    private boolean mayHaveLostTail() {
        long affected = replicas()
                .map(broker -> damageOf(broker).isPresent() ? Condition.FLUSHED_LOST : conditionOf(broker))
                .filter(condition -> BrokerSurvey.mayLackRecords(condition, topic))
                .count();
        return affected >= Math.min(minIsr(), assignment.size());
    }

    /** A repeated run adds no further margin, so that retries cannot use up the epochs. */
    private int nextEpoch(Function<PartitionState, Integer> epoch, int seen) {
        // Only the controller epoch on the disks shows an earlier rebuild of an idle partition.
        int ofEarlierRebuilds = Math.toIntExact((controllerEpoch / EPOCH_MARGIN - 1) * EPOCH_MARGIN);
        int highest = Math.max(used.map(epoch).orElse(0), Math.max(seen, ofEarlierRebuilds));
        // Running brokers may have the latest state already, and would ignore another one with its epochs.
        int lowest = latest.map(epoch).orElse(0) + (brokers.areRunning() ? 1 : 0);
        return Math.max(Math.addExact(highest, EPOCH_MARGIN), lowest);
    }

    /** Returns the state with which the partition continues. It declares a loss if there is a risk. */
    PartitionState resumed() {
        List<Replica> isr =
                replicas().filter(choice::isComplete).map(brokers::isrEntry).toList();
        int source = isr.isEmpty() || !brokers.areRunning() ? -1 : isr.get(0).broker();
        return state(isr, RepairOutcome.resumed(source), !risks().isEmpty() || mayHaveLostTail());
    }

    /** Returns a state in which every entry is marked (R7e), so that no release can hold a clean election. */
    PartitionState held() {
        List<Integer> absent = absent();
        boolean isSplit = !diverged().isEmpty();
        String reason = "the repair of the metadata waits for " + (absent.isEmpty() ? "consent" : "brokers " + absent)
                + ", because acknowledged records may be lost: " + String.join(", and ", risks());
        if (isSplit) {
            reason += "; start any stopped broker, or run `tidemark metadata rebuild --live --to URI "
                    + StoreRollback.consentFlags(absent) + "`";
        }
        // These brokers will create an empty log.
        Stream<Integer> lacking = replicas().filter(broker -> !logs.containsKey(broker) && !absent.contains(broker));
        List<Integer> unusable =
                Stream.concat(failed.stream(), lacking).distinct().toList();
        // A broker that is left out would delete its log.
        List<Replica> isr = Stream.of(replicas(), logs.keySet().stream(), failed.stream())
                .flatMap(ids -> ids)
                .distinct()
                .map(broker -> new Replica(broker, Replica.LOST))
                .toList();
        return state(isr, new RepairOutcome(-1, reason, isSplit, unusable, used), false);
    }

    private PartitionState state(List<Replica> isr, RepairOutcome outcome, boolean isLoss) {
        int leaderEpoch = nextEpoch(
                PartitionState::leaderEpoch,
                logs.values().stream().mapToInt(log -> log.end().lastEpoch()).reduce(0, Math::max));
        long lossFrom = choice.losses().map(LogChoice.Tail::from).reduce(choice.endOffset(), Math::min);
        // A partition that had no log has not served, so its loss has not happened.
        Optional<PartitionState> served =
                known.filter(state -> !state.isr().isEmpty()).or(() -> used);
        RecordLoss loss = isLoss
                ? new RecordLoss(leaderEpoch, lossFrom)
                : served.map(PartitionState::loss).orElse(RecordLoss.NONE);
        List<Integer> adding = continued().map(PartitionState::adding).orElse(List.of());
        List<Integer> target = continued().map(PartitionState::target).orElse(List.of());
        List<Integer> holders = outcome.isHeld()
                ? isr.stream().map(Replica::broker).toList()
                : replicas().toList();
        return new PartitionState(
                outcome.isHeld() ? without(holders, adding) : assignment,
                adding,
                target.isEmpty() ? List.of() : without(holders, target),
                Replica.NONE,
                leaderEpoch,
                nextEpoch(PartitionState::partitionEpoch, 0),
                isr,
                List.of(),
                topic.minIsr(),
                // The leader changes this to FSYNCED once the new ISR has fsynced the log.
                topic.durability().requiresFsync() ? Durability.FSYNCING : topic.durability(),
                controllerEpoch,
                target,
                loss,
                Replica.NONE,
                AcceptedRecords.NONE,
                outcome);
    }

    private static List<Integer> without(List<Integer> brokers, List<Integer> others) {
        return brokers.stream().filter(broker -> !others.contains(broker)).toList();
    }
}
