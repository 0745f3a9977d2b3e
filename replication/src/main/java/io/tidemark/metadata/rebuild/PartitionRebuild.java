package io.tidemark.metadata.rebuild;

import static io.tidemark.metadata.rebuild.RebuildPlanner.EPOCH_MARGIN;

import io.tidemark.metadata.Inventory.Condition;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.metadata.image.TopicState;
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
 * Derives the state of one partition from its reported logs (R39, R40). {@link LogChoice} chooses the log to continue
 * with. This class finds the assignment, the new epochs, and the {@link #risks} that committed records are missing. It
 * does no I/O. The caller then takes one of these states:
 *
 * <table>
 * <caption>Outcomes for a partition</caption>
 * <tr><th>Outcome</th><th>When</th><th>ISR</th></tr>
 * <tr><td>{@link #resumed} without a loss</td><td>There is no risk, and enough replicas have kept their last
 * writes</td>
 * <td>The replicas whose log equals the chosen one</td></tr>
 * <tr><td>{@link #resumed} with a declared loss</td>
 * <td>An operator accepts the risks, or min ISR replicas have lost power and none is absent</td>
 * <td>The same; empty if no replica has a log</td></tr>
 * <tr><td>{@link #held}</td><td>There is a risk, and no operator has accepted it</td>
 * <td>Every replica and every broker with a log, all marked as not electable</td></tr>
 * </table>
 *
 * <p>No outcome names a leader. The controller elects one from the ISR of a resumed partition.
 */
final class PartitionRebuild {
    private final TopicState topic;
    private final int partition;
    private final Map<Integer, LogSummary> logs;
    private final BrokerSurvey brokers;
    /** The newest state in the store or beside a reported log. The new state must not have lower epochs. */
    private final Optional<PartitionState> latest;

    /**
     * Like {@link #latest}, but a held state stands for the one before it. The assignment comes from here, because a
     * held state also lists brokers that merely have a log, and its ISR says nothing about committed records.
     */
    private final Optional<PartitionState> known;

    /** The brokers whose log was missing when the partition was held, or has failed since. */
    private final List<Integer> failed;
    /** Whether a broker has reported a state. Otherwise only the store has the assignment, which may be outdated. */
    private final boolean isAssignmentSaved;

    /**
     * Like {@link #known}, but never a state that this rebuild has itself written to the store. Epochs and min ISR come
     * from here. If an interrupted run has raised epoch 6 to 100,006, the next run must start from 6 again, and must
     * not take the ISR that it chose for the one that committed the records.
     */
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
        // An absent or damaged replica counts as a possible copy of any record (R40). With min ISR 2 and broker 3
        // absent, a record in only one reported log may be committed, because broker 3 may have the other copy.
        int copiesMin = minIsr() - damage(assigned.stream()).size();
        // In a repair, a partition is covered if replicas are absent, but too few to have had every copy of a record.
        // With three replicas and min ISR 2, it also cannot have had two ISRs that both committed. The choice may then
        // drop a tail that conflicts with committed records, instead of waiting to see whether the absent replica has
        // that tail too (R40).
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

    /**
     * Returns how many replicas had each committed record (R40). That can be fewer than min ISR. If min ISR was raised
     * from 1 to 2 while broker 3 was the only member, only broker 3 has the records. With the value 2, the partition
     * would resume without that broker and declare no loss.
     */
    private int minIsr() {
        return used.map(state -> Math.min(
                        state.effectiveMinIsr(),
                        state.isr().size() + state.elr().size()))
                .map(members -> Math.max(1, Math.min(members, topic.minIsr())))
                .orElse(Math.min(topic.minIsr(), topic.replicationFactor()));
    }

    /** Returns the newest known assignment, unless there is none or the logs show that it is outdated. */
    private List<Integer> chooseAssignment() {
        // Only an absent broker can have this partition's log, so the partition waits for those brokers.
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
        // A log outside the assignment may be left over from an earlier one. That is assumed only if a broker has
        // reported a state, and an assigned replica has the chosen log.
        boolean isCurrent = logs.keySet().stream().allMatch(state::isReplica)
                || (isAssignmentSaved
                        && logs.keySet().stream().filter(state::isReplica).anyMatch(choice::isComplete));
        if (isCurrent) {
            return state.assignment();
        }
        // The partition was reassigned after this state was written. If the state has [1, 2] and the logs are on 2 and
        // 3, keeping it would make broker 3 delete its log. Broker 1 stays only if it is absent or may have lost its
        // log, because the missing log then does not show that it was removed.
        return Stream.concat(
                        state.assignment().stream()
                                .filter(broker -> logs.containsKey(broker)
                                        || brokers.condition(broker) == Condition.FLUSHED_LOST),
                        logs.keySet().stream())
                .distinct()
                .toList();
    }

    /** Returns the state whose reassignment, if it has one, continues (R40). An outdated state's does not. */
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

    /** Returns the reasons why the chosen log may lack committed records (R39, R40). */
    List<String> risks() {
        List<String> risks = new ArrayList<>();
        if (logs.isEmpty()) {
            risks.add("no data directory has its log");
        }
        // If only the store has the assignment, the partition may since have moved to any absent broker.
        List<String> damage =
                damage(Stream.concat(replicas(), isAssignmentSaved ? Stream.empty() : brokers.lost().stream()));
        // With min ISR 2, one absent or damaged replica is no risk, because another one has each committed record. Two
        // such replicas may have had the only copies (R40). In a stopped cluster any damage is a risk, because the
        // operator has the directories at hand and decides in any case (R39).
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

    /**
     * Returns why a replica cannot show which records it had, or nothing if it can. A power failure is not counted
     * here, because it removes only the last writes; see {@link #mayHaveLostTail}.
     */
    private Optional<String> damageOf(int broker) {
        LogSummary log = logs.get(broker);
        if (brokers.isLost(broker)) {
            return Optional.of(brokers.areRunning() ? "has not reported its log" : "has no current data directory");
        }
        // The broker may have an empty log by now, which would otherwise pass for an intact one without records.
        if (failed.contains(broker)) {
            return Optional.of("has no log from before the repair, or one that has failed");
        }
        if (brokers.areRunning() && conditionOf(broker) == Condition.FLUSHED_LOST) {
            return Optional.of("has a log that has failed, was emptied or is an older copy");
        }
        if (log == null) {
            // A missing log is no damage if the broker may never have created it. A running broker may not have heard
            // of a partition that has no records yet, or that only late brokers have. The same applies to a replica
            // that a reassignment is adding.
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

    /**
     * Returns what a broker may have lost since it got its ISR or ELR entry (R7). A broker with an entry of incarnation
     * 4 may have lost power, and then run as 5 without a fault. Its directory now looks intact, but the log may still
     * lack records that incarnation 4 acknowledged.
     */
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

    /**
     * Returns whether enough replicas to commit a record may all have lost their last writes, or are absent. With min
     * ISR 2, brokers 1 and 3 may have committed a record that broker 2 lacks, before broker 1 lost power. If broker 3
     * is absent, that is a risk, and the partition waits for it (R40). If it has reported and has lost power too,
     * waiting cannot help, so the partition resumes and declares a loss without consent (R39).
     */
    private boolean mayHaveLostTail() {
        // Without a state, the topic's durability may be a guess, which says nothing about the earlier records.
        Durability durability = used.isPresent() ? topic.durability() : Durability.REPLICATED;
        long affected = replicas()
                .map(broker -> damageOf(broker).isPresent() ? Condition.FLUSHED_LOST : conditionOf(broker))
                .filter(condition -> BrokerSurvey.mayLackRecords(condition, durability))
                .count();
        return affected >= Math.min(minIsr(), assignment.size());
    }

    /**
     * Returns the new leader epoch or partition epoch, which is a margin above the highest one in use (R39). A repeated
     * run adds no further margin, so that retries cannot use up the epochs.
     *
     * @param seen the highest such epoch in the logs
     */
    private int nextEpoch(Function<PartitionState, Integer> epoch, int seen) {
        // An earlier rebuild may have raised epoch 6 to 100,006. If the partition has been idle since, and the store
        // was restored again, only the controller epoch on the disks shows that. Without it, 100,006 would be used
        // again.
        int ofEarlierRebuilds = Math.toIntExact((controllerEpoch / EPOCH_MARGIN - 1) * EPOCH_MARGIN);
        int highest = Math.max(used.map(epoch).orElse(0), Math.max(seen, ofEarlierRebuilds));
        // Running brokers may have the latest state already, and would ignore another one with its epochs.
        int lowest = latest.map(epoch).orElse(0) + (brokers.areRunning() ? 1 : 0);
        return Math.max(Math.addExact(highest, EPOCH_MARGIN), lowest);
    }

    /**
     * Returns the state with which the partition continues. It declares a loss if there is a risk, or if a power
     * failure may have removed committed records (R39).
     */
    PartitionState resumed() {
        List<Replica> isr =
                replicas().filter(choice::isComplete).map(brokers::isrEntry).toList();
        // The ISR has only logs that equal the chosen one (R39). If that ends at 1,000, a member with 990 records could
        // be elected, and would make the others truncate ten records that may be committed. The state names one of
        // these brokers as the source, so that a late broker can compare its log with that one's inventory (R41).
        int source = isr.isEmpty() || !brokers.areRunning() ? -1 : isr.get(0).broker();
        return state(isr, RepairOutcome.resumed(source), !risks().isEmpty() || mayHaveLostTail());
    }

    /**
     * Returns a state that keeps the partition offline (R40). Every ISR entry is marked (R7e), so that no controller of
     * any release elects a leader cleanly. The state keeps the reason and the earlier state for the later decision.
     */
    PartitionState held() {
        List<Integer> absent = absent();
        // Not even an unclean election may end the hold if the logs have diverged. Two leaders may have written
        // different records in one epoch, and a follower's comparison of epochs (R2) would not find that.
        boolean isSplit = !diverged().isEmpty();
        String reason = "the repair of the metadata waits for " + (absent.isEmpty() ? "consent" : "brokers " + absent)
                + ", because acknowledged records may be lost: " + String.join(", and ", risks());
        if (isSplit) {
            reason += "; start any stopped broker, or run `tidemark metadata rebuild --live --to URI "
                    + StoreRollback.consentFlags(absent) + "`";
        }
        // These brokers will create an empty log. The state lists them, so that a later decision does not take that log
        // as evidence that the partition had no records.
        Stream<Integer> lacking = replicas().filter(broker -> !logs.containsKey(broker) && !absent.contains(broker));
        List<Integer> unusable =
                Stream.concat(failed.stream(), lacking).distinct().toList();
        // A broker that the state leaves out would delete its log. That includes a broker that a reassignment has
        // removed, but that has since led on the restored store and has the only copy of those records.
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
        // The loss starts at the first record that is given up. If another log has committed records from offset 40
        // that the chosen one lacks, that is 40, even if the chosen log ends at 95.
        long lossFrom = choice.losses().map(LogChoice.Tail::from).reduce(choice.endOffset(), Math::min);
        // Without a new loss, the state keeps the earlier one. The exception is a partition that an operator has
        // resumed without any log. Its ISR is empty, so it has not served, and the loss is withdrawn when its replica
        // returns.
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
                // The chosen log may not be on every member's disk yet. The leader changes this to FSYNCED once the new
                // ISR has fsynced it (R7a).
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
