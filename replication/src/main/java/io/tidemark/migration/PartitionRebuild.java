package io.tidemark.migration;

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
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
    private final RecordLoss earlierLoss;
    private final Optional<LogSummary> best;
    private final List<Integer> assignment;

    PartitionRebuild(
            TopicState topic,
            int partition,
            Map<Integer, LogSummary> logsByBroker,
            Optional<PartitionState> stored,
            BrokerSurvey brokers) {
        this.topic = topic;
        this.partition = partition;
        this.logs = logsByBroker;
        this.brokers = brokers;
        List<PartitionState> saved = logs.values().stream()
                .flatMap(log -> log.saved().stream())
                .map(ReplicaMetadata::state)
                .toList();
        this.known = Stream.concat(saved.stream(), stored.stream()).reduce((a, b) -> b.isNewerThan(a) ? b : a);
        this.isAssignmentSaved = !saved.isEmpty();
        this.earlierLoss = known.map(PartitionState::loss).orElse(RecordLoss.NONE);
        this.best = mostCompleteLog();
        this.assignment = chooseAssignment();
    }

    private Optional<LogSummary> mostCompleteLog() {
        Optional<LogSummary> farthest =
                logs.values().stream().filter(log -> log.endOffset() >= 0).max(Comparator.comparing(LogSummary::end));
        // A log that retention has emptied has no epoch, but everything below its end was committed.
        Stream<LogSummary> emptied = logs.values().stream()
                .filter(log -> log.epochs().isEmpty() && log.endOffset() > 0)
                .filter(log ->
                        log.saved().map(saved -> saved.state().leaderEpoch()).orElse(-1) >= earlierLoss.leaderEpoch());
        return Stream.concat(farthest.stream(), emptied).reduce((a, b) -> b.endOffset() > a.endOffset() ? b : a);
    }

    private boolean isComplete(int broker) {
        LogSummary log = logs.get(broker);
        return log != null && best.isPresent() && log.end().equals(best.get().end());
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
                        && logs.keySet().stream().filter(state::isReplica).anyMatch(this::isComplete));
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

    private Stream<Integer> replicas() {
        return Stream.concat(assignment.stream(), continued().stream().flatMap(state -> state.adding().stream()))
                .distinct();
    }

    /** Returns the reasons why the chosen log may lack committed records. */
    List<String> risks() {
        List<String> risks = new ArrayList<>();
        if (logs.isEmpty()) {
            risks.add("no data directory has its log");
        }
        Stream.concat(replicas(), isAssignmentSaved ? Stream.empty() : brokers.lost().stream())
                .distinct()
                .forEach(broker -> riskOf(broker).ifPresent(risk -> risks.add("broker " + broker + " " + risk)));
        return risks;
    }

    private Optional<String> riskOf(int broker) {
        LogSummary log = logs.get(broker);
        if (brokers.isLost(broker)) {
            return Optional.of("has no current data directory");
        }
        if (log == null) {
            return assignment.contains(broker) && !logs.isEmpty()
                    ? Optional.of("is assigned but has no log")
                    : Optional.empty();
        }
        if (!log.problem().isEmpty()) {
            return Optional.of("has a corrupt log (" + log.problem() + ")");
        }
        return firstLostOffset(log)
                .map(offset -> "has committed records from offset " + offset + " that the newest log lacks");
    }

    /** Finds committed records of this log that neither the chosen log nor an earlier declared loss accounts for. */
    private Optional<Long> firstLostOffset(LogSummary log) {
        int epoch = log.end().lastEpoch();
        return best.map(chosen -> chosen.endOfEpoch(epoch))
                .filter(sharedEnd ->
                        epoch >= Math.max(0, earlierLoss.leaderEpoch()) && log.highWatermark() > sharedEnd);
    }

    /** Whether enough replicas to form an ISR may have lost their last writes. */
    private boolean mayHaveLostTail() {
        long affected = replicas()
                .map(brokers::condition)
                .filter(condition -> condition == Condition.FLUSHED_LOST
                        || (condition == Condition.UNFLUSHED_LOST
                                && !topic.durability().requiresFsync()))
                .count();
        return affected >= Math.min(topic.minIsr(), assignment.size());
    }

    RebuildReport.Partition summary() {
        return new RebuildReport.Partition(
                topic.name(),
                topic.topicId(),
                partition,
                List.copyOf(assignment),
                replicas().filter(this::isComplete).toList(),
                best.map(LogSummary::endOffset).orElse(0L),
                !risks().isEmpty() || mayHaveLostTail());
    }

    PartitionState state(long controllerEpoch) {
        RebuildReport.Partition summary = summary();
        int highestEpoch = logs.values().stream()
                .mapToInt(log -> log.end().lastEpoch())
                .reduce(known.map(PartitionState::leaderEpoch).orElse(0), Math::max);
        int leaderEpoch = Math.addExact(highestEpoch, RebuildPlanner.EPOCH_MARGIN);
        long lossFrom = logs.values().stream()
                .flatMap(log -> firstLostOffset(log).stream())
                .reduce(summary.endOffset(), Math::min);
        return new PartitionState(
                assignment,
                continued().map(PartitionState::adding).orElse(List.of()),
                continued().map(PartitionState::removing).orElse(List.of()),
                Replica.NONE,
                leaderEpoch,
                Math.addExact(known.map(PartitionState::partitionEpoch).orElse(0), RebuildPlanner.EPOCH_MARGIN),
                summary.isr().stream().map(brokers::isrEntry).toList(),
                List.of(),
                topic.minIsr(),
                // The leader changes this to FSYNCED once the new ISR has fsynced the log.
                topic.durability().requiresFsync() ? Durability.FSYNCING : topic.durability(),
                controllerEpoch,
                continued().map(PartitionState::target).orElse(List.of()),
                summary.isLossDeclared() ? new RecordLoss(leaderEpoch, lossFrom) : earlierLoss,
                Replica.NONE,
                AcceptedRecords.NONE,
                List.of());
    }
}
