package io.tidemark.metadata.rebuild;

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
 * Chooses the log that a partition continues with, and finds what the other logs have beyond it (R39). It does no I/O.
 *
 * <p>An ordinary election can take the log with the latest epoch, but a rebuild cannot. Suppose that broker 1 has
 * committed offsets 0 to 89 in epoch 0. On a restored store, broker 2 is elected with only 40 of them, and appends five
 * uncommitted records in epoch 3. Choosing the latest epoch would lose 50 committed records. A restored store can also
 * give two leaders the same epoch, so equal epochs do not prove that the records are equal.
 *
 * <p>The class therefore tries each log as the chosen one. What another log has from their first difference on is that
 * log's {@link Tail}:
 *
 * <table>
 * <caption>Kinds of tail</caption>
 * <tr><th>The tail</th><th>Is a loss that needs consent</th><th>Its log is quarantined</th></tr>
 * <tr><td>May be acknowledged</td><td>Yes, unless an earlier declared loss covers it</td><td>Yes</td></tr>
 * <tr><td>Is not acknowledged, but a comparison of epochs (R2) would miss some of it</td><td>No</td><td>Yes</td></tr>
 * <tr><td>Is not acknowledged, and the follower will truncate it</td><td>No</td><td>No</td></tr>
 * </table>
 */
final class LogChoice {
    static final String UNCOMPARED =
            "cannot be compared with the chosen log, because compaction or retention has left no sampled batch in both";

    /** The logs that could be opened, by broker id. */
    private final Map<Integer, LogSummary> logs = new TreeMap<>();

    private final Optional<PartitionState> known;
    private final long copiesMin;
    private final boolean canSplit;
    /** Caches {@link #compare}, which is needed many times for each pair and visits every epoch of both logs. */
    private final IdentityHashMap<LogSummary, IdentityHashMap<LogSummary, Long>> sharedEnds = new IdentityHashMap<>();

    /**
     * One side of a possible split: the logs of the brokers that the caller names, usually the stored ISR and ELR. It
     * is empty unless both these logs and the others are enough to have committed records by themselves.
     */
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
     * @param known the newest partition state, whose declared loss may cover a tail
     * @param isOnSide the brokers that may have committed records without the others
     * @param copiesMin how many of these logs must have a record for it to be possibly committed. The caller subtracts
     *     the absent and damaged replicas from min ISR, so it can be 0 or less
     * @param canSplit false only if any two sets of replicas that can commit have a replica in common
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
        // The best log is the one whose largest loss has the fewest committed records, and then the fewest records.
        // Only among equals, as when no log loses any, do the latest epoch and then the highest end offset decide.
        this.best = logs.values().stream()
                .min(Comparator.<LogSummary>comparingLong(log -> cost(log, Tail::committed))
                        .thenComparingLong(log -> cost(log, Tail::records))
                        .thenComparing(LogSummary::end, Comparator.reverseOrder()));
    }

    long endOffset() {
        return best.map(LogSummary::endOffset).orElse(0L);
    }

    /** Returns whether the broker's log equals the chosen one, so that it may enter the ISR (R39). */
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

    /**
     * Returns whether the tail's log must be quarantined (R39). Records that may be acknowledged are kept for the
     * operator. Other records need it if the comparison of epochs (R2) would not remove them all. Suppose that two
     * leaders began epoch 1 at offset 40, and that it ends at 60 in the chosen log and at 50 in the other. That
     * follower would fetch from 50 without a divergence, and keep ten records that differ from the leader's.
     */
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

    /** Returns the tails that the logs would lose if the partition continued with the given one. */
    Stream<Tail> tails(LogSummary chosen) {
        return logs.entrySet().stream()
                .map(log -> tail(log.getKey(), log.getValue(), chosen))
                .filter(tail -> tail.records() > 0);
    }

    private Tail tail(int broker, LogSummary log, LogSummary chosen) {
        long from = sharedEnd(log, chosen);
        // Records below the log start count too, because retention deletes only committed records.
        long committed = Math.max(0, Math.max(log.highWatermark(), log.startOffset()) - from);
        // This counts the logs that have the tail's first record, including this one.
        long copies = from == log.endOffset()
                ? 0
                : logs.values().stream()
                        .filter(other -> sharedEnd(log, other) > from)
                        .count();
        int epoch = log.epochs().isEmpty()
                ? log.saved().map(saved -> saved.state().leaderEpoch()).orElse(-1)
                : log.end().lastEpoch();
        // If an unclean election in epoch 5 gave up this broker's records of epoch 4, they need no second consent. Nor
        // may they count against the log that has continued since. The loss does not cover an ISR or ELR member, whose
        // log belongs to the history that has continued.
        boolean isGivenUp = known.filter(state -> epoch < state.loss().leaderEpoch() && state.entryOf(broker) < 0)
                .isPresent();
        // Suppose that broker 1 has a tail from offset 40, and that the chosen log has other records there, below its
        // high watermark of 50. If only one ISR can have committed, the tail was not committed, even if an absent
        // replica has it too. The partition then need not wait for that replica (R40).
        boolean isOverruled = !canSplit && Math.min(chosen.highWatermark(), chosen.endOffset()) > from;
        // The reported high watermark is a checkpoint, and may be seconds old. A tail above it may therefore be
        // committed too, if enough replicas may have had it.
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
     * sample must confirm the last epoch that they share (R39). With min ISR 1, two brokers may each have led epoch 1
     * alone. If one has offsets 0 to 2, and retention has deleted those on the other, no difference is left to find.
     * The first log would pass for a prefix of the second, and its three records would be lost silently. Without a
     * sample, the logs therefore agree only up to the start of that epoch.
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

    /**
     * Returns the first offset at which the logs are known to differ, or else the end of the shorter one. Only offsets
     * that both logs retain are compared, so that different log starts do not look like a divergence.
     */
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
        // Different checksums under the same epoch show that the epoch had two leaders. If it began at 40 and the
        // samples at 49 differ, any record from 40 on may differ, so the logs agree only up to 40 (R39).
        return one.samples().stream()
                .filter(sample -> sample.offset() >= start && sample.offset() < sameEpochsEnd)
                .filter(sample -> checksums.getOrDefault(sample.offset(), sample.checksum()) != sample.checksum())
                .map(sample -> one.epochAt(sample.offset()).offset())
                .reduce(sameEpochsEnd, Math::min);
    }
}
