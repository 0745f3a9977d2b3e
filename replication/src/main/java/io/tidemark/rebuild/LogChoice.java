package io.tidemark.rebuild;

import io.tidemark.metadata.Inventory.EpochStart;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.Inventory.Sample;
import io.tidemark.partition.PartitionState;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the log that a partition continues with, and finds what the other logs have beyond it (R39). The latest epoch
 * alone does not identify that log: after a rollback, a leader can be elected that lacks committed records, and two
 * leaders can have one epoch. Pure.
 */
final class LogChoice {
    static final String UNCOMPARED =
            "cannot be compared with the chosen log, because compaction or retention has left no sampled batch in both";

    private final Map<Integer, LogSummary> logs = new TreeMap<>();
    private final Optional<PartitionState> known;
    private final long copiesMin;
    private final boolean canSplit;
    private final IdentityHashMap<LogSummary, IdentityHashMap<LogSummary, Long>> sharedEnds = new IdentityHashMap<>();

    /** The logs of the stored ISR and ELR, if enough other logs exist to have committed records without them. */
    private final List<LogSummary> side;

    private final Optional<LogSummary> best;

    /**
     * The records of a broker's log from the first offset at which the chosen log differs or ends.
     *
     * @param committed how many of them are below its high watermark
     * @param mayBeAcknowledged also true if enough logs have them, because a high watermark can be out of date
     * @param isGivenUp whether an earlier declared loss covers them
     */
    record Tail(int broker, long from, long records, long committed, boolean mayBeAcknowledged, boolean isGivenUp) {}

    /**
     * Compares the logs.
     *
     * @param isOnSide the brokers that may have committed records without the others
     * @param copiesMin how many of the logs have each committed record
     * @param canSplit false if any two sets of replicas that can commit have a replica in common
     */
    LogChoice(
            Map<Integer, LogSummary> all,
            Optional<PartitionState> known,
            IntPredicate isOnSide,
            long copiesMin,
            boolean canSplit) {
        logs.putAll(all);
        logs.values().removeIf(log -> log.endOffset() < 0);
        this.known = known;
        this.copiesMin = copiesMin;
        this.canSplit = canSplit;
        List<LogSummary> members = logs.entrySet().stream()
                .filter(log -> canSplit && isOnSide.test(log.getKey()))
                .map(Map.Entry::getValue)
                .toList();
        this.side = Math.min(members.size(), logs.size() - members.size()) >= copiesMin ? members : List.of();
        this.best = logs.values().stream()
                .min(Comparator.<LogSummary>comparingLong(log -> cost(log, Tail::committed))
                        .thenComparingLong(log -> cost(log, Tail::records))
                        .thenComparing(LogSummary::end, Comparator.reverseOrder()));
    }

    long endOffset() {
        return best.map(LogSummary::endOffset).orElse(0L);
    }

    boolean isComplete(int broker) {
        LogSummary log = logs.get(broker);
        return log != null && log.endOffset() == endOffset() && sharedEnd(log, best.orElseThrow()) == endOffset();
    }

    /** Returns the records whose removal needs consent. */
    Stream<Tail> losses() {
        return best.stream().flatMap(this::losses);
    }

    private Stream<Tail> losses(LogSummary chosen) {
        return tails(chosen).filter(tail -> tail.mayBeAcknowledged() && !tail.isGivenUp());
    }

    /** Returns the brokers that must quarantine their logs. */
    List<Integer> diverged() {
        return best.stream()
                .flatMap(this::tails)
                .filter(tail -> isDiverged(tail, best.orElseThrow()))
                .map(Tail::broker)
                .toList();
    }

    /** Returns whether a tail must be kept, or would not be found by a comparison of epochs (R2). */
    boolean isDiverged(Tail tail, LogSummary chosen) {
        int lastEpoch = Objects.requireNonNull(logs.get(tail.broker())).end().lastEpoch();
        return tail.mayBeAcknowledged() || chosen.endOfEpoch(lastEpoch) > tail.from();
    }

    /** Returns whether only the lack of a common sample suggests that the chosen log lacks committed records. */
    boolean isUncompared(Tail tail, LogSummary chosen) {
        LogSummary log = Objects.requireNonNull(logs.get(tail.broker()));
        long difference = firstDifference(log, chosen);
        return difference > tail.from() && difference >= Math.max(log.highWatermark(), log.startOffset());
    }

    /** Says why a loss needs consent. */
    String describe(Tail loss) {
        return "broker " + loss.broker() + " has " + loss.records() + " records from offset " + loss.from() + " that "
                + (isUncompared(loss, best.orElseThrow())
                        ? UNCOMPARED
                        : (loss.committed() > 0 ? "are" : "may be") + " committed, and that the chosen log lacks");
    }

    private long cost(LogSummary chosen, ToLongFunction<Tail> records) {
        return losses(chosen).mapToLong(records).max().orElse(0);
    }

    Stream<Tail> tails(LogSummary chosen) {
        return logs.entrySet().stream()
                .map(log -> tail(log.getKey(), log.getValue(), chosen))
                .filter(tail -> tail.records() > 0);
    }

    private Tail tail(int broker, LogSummary log, LogSummary chosen) {
        long from = sharedEnd(log, chosen);
        // Retention deletes only committed records.
        long committed = Math.max(0, Math.max(log.highWatermark(), log.startOffset()) - from);
        long copies = from == log.endOffset()
                ? 0
                : logs.values().stream()
                        .filter(other -> sharedEnd(log, other) > from)
                        .count();
        int epoch = log.epochs().isEmpty()
                ? log.saved().map(saved -> saved.state().leaderEpoch()).orElse(-1)
                : log.end().lastEpoch();
        boolean isGivenUp = known.filter(state -> epoch < state.loss().leaderEpoch() && state.entryOf(broker) < 0)
                .isPresent();
        boolean isOverruled = !canSplit && Math.min(chosen.highWatermark(), chosen.endOffset()) > from;
        boolean mayBeAcknowledged = committed > 0 || (copies >= copiesMin && !isOverruled);
        return new Tail(broker, from, log.endOffset() - from, committed, mayBeAcknowledged, isGivenUp);
    }

    private long sharedEnd(LogSummary one, LogSummary other) {
        return sharedEnds
                .computeIfAbsent(one, first -> new IdentityHashMap<>())
                .computeIfAbsent(other, second -> compare(one, other));
    }

    /**
     * Returns the offset below which two logs have the same records. If they may be from two sides of a split, an equal
     * sample must confirm the last epoch that they share, because one side may have deleted the evidence.
     */
    private long compare(LogSummary one, LogSummary other) {
        long end = firstDifference(one, other);
        if (side.contains(one) == side.contains(other)) {
            return end;
        }
        long epochStart = Stream.of(one, other)
                .filter(log -> log.startOffset() < end)
                .mapToLong(log -> log.epochAt(end - 1).offset())
                .max()
                .orElse(end);
        boolean isConfirmed = one.samples().stream()
                .anyMatch(sample -> sample.offset() >= epochStart
                        && sample.offset() < end
                        && other.samples().contains(sample));
        return isConfirmed ? end : epochStart;
    }

    private static long firstDifference(LogSummary one, LogSummary other) {
        long start = Math.max(one.startOffset(), other.startOffset());
        long end = Math.min(one.endOffset(), other.endOffset());
        Stream<Long> otherEpochs = Stream.concat(one.epochs().stream(), other.epochs().stream())
                .map(EpochStart::offset)
                .filter(offset -> offset >= start && offset < end)
                .filter(offset ->
                        one.epochAt(offset).epoch() != other.epochAt(offset).epoch());
        Map<Long, Integer> checksums =
                other.samples().stream().collect(Collectors.toMap(Sample::offset, Sample::checksum));
        long sameEpochsEnd = otherEpochs.reduce(end, Math::min);
        return one.samples().stream()
                .filter(sample -> sample.offset() >= start && sample.offset() < sameEpochsEnd)
                .filter(sample -> checksums.getOrDefault(sample.offset(), sample.checksum()) != sample.checksum())
                .map(sample -> one.epochAt(sample.offset()).offset())
                .reduce(sameEpochsEnd, Math::min);
    }
}
