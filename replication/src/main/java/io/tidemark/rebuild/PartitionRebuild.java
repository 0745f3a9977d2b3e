package io.tidemark.rebuild;

import static io.tidemark.rebuild.RebuildPlanner.EPOCH_MARGIN;

import io.tidemark.image.TopicState;
import io.tidemark.metadata.Inventory.Condition;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.partition.AcceptedRecords;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.Replica;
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
    private final Optional<PartitionState> known;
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
        this.known = newest(saved, stored);
        this.used = newest(saved, stored.filter(state -> state.controllerEpoch() < controllerEpoch - EPOCH_MARGIN / 2));
        this.isAssignmentSaved = !saved.isEmpty();
        this.choice = new LogChoice(
                logs,
                used,
                stored,
                minIsr()
                        - damage(known.stream().flatMap(state -> state.assignment().stream()))
                                .size());
        this.assignment = chooseAssignment();
    }

    private static Optional<PartitionState> newest(List<PartitionState> saved, Optional<PartitionState> stored) {
        return Stream.concat(saved.stream(), stored.stream()).reduce((a, b) -> b.isNewerThan(a) ? b : a);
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

    /** Returns the reasons why the chosen log may lack committed records. */
    List<String> risks() {
        List<String> risks = new ArrayList<>();
        if (logs.isEmpty()) {
            risks.add("no data directory has its log");
        }
        List<String> damage =
                damage(Stream.concat(replicas(), isAssignmentSaved ? Stream.empty() : brokers.lost().stream()));
        // An operator who has the directories at hand decides in any case.
        if (!brokers.areRunning() || damage.size() >= minIsr() || replicas().anyMatch(brokers::isLost)) {
            risks.addAll(damage);
        }
        choice.losses()
                .forEach(tail -> risks.add("broker " + tail.broker() + " has " + tail.records()
                        + " records from offset " + tail.from() + " that " + (tail.committed() > 0 ? "are" : "may be")
                        + " committed, and that the chosen log lacks"));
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
            return Optional.of("has no current data directory");
        }
        if (brokers.areRunning() && conditionOf(broker) == Condition.FLUSHED_LOST) {
            return Optional.of("has a log that has failed, was emptied or is an older copy");
        }
        if (log == null) {
            // A running broker may not have heard of a new partition.
            boolean isExpected =
                    logs.values().stream().anyMatch(other -> other.endOffset() > 0 || !brokers.areRunning());
            return isExpected
                            && known.filter(state -> state.adding().contains(broker))
                                    .isEmpty()
                    ? Optional.of("is assigned but has no log (if the topic was deleted, add --deleted-topic "
                            + topic.topicId() + ")")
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

    long endOffset() {
        return choice.endOffset();
    }

    /** Whether enough replicas to form an ISR may have lost their last writes. */
    private boolean mayHaveLostTail() {
        long affected = replicas()
                .map(broker -> damageOf(broker).isPresent() ? Condition.FLUSHED_LOST : conditionOf(broker))
                .filter(condition -> condition == Condition.FLUSHED_LOST
                        || (condition == Condition.UNFLUSHED_LOST
                                && !topic.durability().requiresFsync()))
                .count();
        return affected >= Math.min(minIsr(), assignment.size());
    }

    /** A repeated run adds no further margin, so that retries cannot use up the epochs. */
    private int nextEpoch(Function<PartitionState, Integer> epoch, int seen) {
        // Only the controller epoch on the disks shows an earlier rebuild of an idle partition.
        int ofEarlierRebuilds = Math.toIntExact((controllerEpoch / EPOCH_MARGIN - 1) * EPOCH_MARGIN);
        int highest = Math.max(used.map(epoch).orElse(0), Math.max(seen, ofEarlierRebuilds));
        return Math.max(Math.addExact(highest, EPOCH_MARGIN), known.map(epoch).orElse(0));
    }

    PartitionState state() {
        int leaderEpoch = nextEpoch(
                PartitionState::leaderEpoch,
                logs.values().stream().mapToInt(log -> log.end().lastEpoch()).reduce(0, Math::max));
        long lossFrom = choice.losses().map(LogChoice.Tail::from).reduce(endOffset(), Math::min);
        RecordLoss loss = !risks().isEmpty() || mayHaveLostTail()
                ? new RecordLoss(leaderEpoch, lossFrom)
                : known.map(PartitionState::loss).orElse(RecordLoss.NONE);
        return new PartitionState(
                assignment,
                continued().map(PartitionState::adding).orElse(List.of()),
                continued().map(PartitionState::removing).orElse(List.of()),
                Replica.NONE,
                leaderEpoch,
                nextEpoch(PartitionState::partitionEpoch, 0),
                replicas().filter(choice::isComplete).map(brokers::isrEntry).toList(),
                List.of(),
                topic.minIsr(),
                // The leader changes this to FSYNCED once the new ISR has fsynced the log.
                topic.durability().requiresFsync() ? Durability.FSYNCING : topic.durability(),
                controllerEpoch,
                continued().map(PartitionState::target).orElse(List.of()),
                loss,
                Replica.NONE,
                AcceptedRecords.NONE);
    }
}
