package io.tidemark.sim;

import io.tidemark.log.Log;
import io.tidemark.log.replica.ReplicaRetention.Ages;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.pipeline.LaneView.ReplicaView;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Checks the replicas of {@link RetentionWorkload}'s partition against the rules of retention (D-15 to D-17). */
final class RetentionRules {
    private static final long MILLISECOND_NS = 1_000_000L;

    /** For the interval of the checks, and for rounding. */
    private static final long EARLY_MS = 100;

    /** For the time that a leader's report spends in the network. */
    private static final long LATE_MS = 5_000;

    /** A batch has one record. */
    private static final long RECORD_BYTES_MAX = 1024;

    private final SimCluster cluster;
    private final Map<Integer, Long> clocksNs = new TreeMap<>();
    private final Map<Long, Long> sentAtMs = new TreeMap<>();
    private final List<Deletion> deletions = new ArrayList<>();

    /** The highest log end of a leader since the last loss, by the time when it was reached. */
    private final NavigableMap<Long, Long> endsAtMs = new TreeMap<>();

    /** By leader epoch since the last loss, when its leader was last seen. */
    private final NavigableMap<Integer, Long> ledUntilMs = new TreeMap<>();

    /** By broker id, the offset below which that broker may lack records that others keep. */
    private final Map<Integer, Long> mayLackBelow = new TreeMap<>();

    private final Map<Integer, Copy> copies = new TreeMap<>();
    private final Map<SimProcess, Map<Integer, BrokerRegistration>> lastSeen = new LinkedHashMap<>();

    /** Clocks that always follow the fastest and the slowest broker. */
    private long fastestNs;

    private long slowestNs;

    /** The offset below which every replica may delete. */
    private long deletableBelow;

    private long highestLeaderStart;
    private int lossEpoch = -1;

    private record Deletion(long belowOffset, CompletableFuture<?> request) {}

    /** Changes when a log is opened or truncated. */
    private record Copy(Log log, long truncations, BrokerLimits limits) {}

    RetentionRules(SimCluster cluster) {
        this.cluster = cluster;
    }

    long nowMs() {
        return fastestNs / MILLISECOND_NS;
    }

    long deletableBelow() {
        return deletableBelow;
    }

    void onAcknowledged(long offset, long sentMs) {
        sentAtMs.put(offset, sentMs);
    }

    /** Called before the topic's retention may delete records. */
    void allowDeletion(long belowOffset) {
        deletableBelow = Math.max(deletableBelow, belowOffset);
    }

    /** A request may also delete the records of a later history, unless it has succeeded before the loss. */
    void allowDeletion(long belowOffset, CompletableFuture<?> request) {
        allowDeletion(belowOffset);
        deletions.add(new Deletion(belowOffset, request));
    }

    void advanceClocks() {
        LongSummaryStatistics passed = new LongSummaryStatistics();
        for (SimBroker broker : cluster.brokers()) {
            long nowNs = broker.machine.clockNs(cluster.world().scheduler().nowNs());
            passed.accept(nowNs - clocksNs.getOrDefault(broker.id, nowNs));
            clocksNs.put(broker.id, nowNs);
        }
        fastestNs += passed.getMax();
        slowestNs += passed.getMin();
    }

    /**
     * No record goes early. A member of the ISR lacks a record only if an operator has deleted it, if the broker's own
     * settings do not keep it, or if its leader lacked it when the broker began to copy. It tells others to delete only
     * what an operator has deleted, or what no replica's default keeps.
     */
    void checkKept(Map<SimBroker, ReplicaView> replicas, SeenRecord state) {
        for (ReplicaView view : replicas.values()) {
            if (view.role().equals("LEADER") && view.leaderEpoch() >= Math.max(lossEpoch, state.lossEpoch())) {
                onLeader(view, state.lossEpoch());
            }
        }
        // A leader may append and die between two checks. Its followers count those records against their limits.
        replicas.forEach((broker, view) -> {
            if (isChecked(broker, view, state) && view.leaderEpoch() == state.leaderEpoch()) {
                onWritten(view.logEndOffset(), nowMs());
            }
        });
        lastSeen.keySet().removeIf(SimProcess::isDead);
        for (SimBroker broker : cluster.brokers()) {
            SimBroker.BrokerProcess process = broker.process();
            if (process != null) {
                lastSeen.computeIfAbsent(process, unused -> new TreeMap<>())
                        .putAll(process.broker.conductor().image().brokers());
            }
        }
        allowDeletion(state.assignment().stream()
                .mapToLong(id -> expiredBelow(cluster.broker(id)))
                .min()
                .orElseThrow());
        replicas.forEach((broker, view) -> {
            Copy copy = new Copy(view.log(), LogProbe.truncations(view.log()), broker.limits);
            Copy before = copies.put(broker.id, copy);
            long start = view.logStartOffset();
            long copiedFrom = copy.equals(before) ? 0 : Math.min(start, highestLeaderStart);
            // The last process may have evicted just before it ended.
            boolean hasSizeLimit = broker.limits.hasSizeLimit() || (before != null && before.limits.hasSizeLimit());
            long own = hasSizeLimit ? start : expiredBelow(broker);
            mayLackBelow.merge(broker.id, Math.max(own, copiedFrom), Math::max);
            if (isChecked(broker, view, state)) {
                checkMember(broker, view);
            }
        });
    }

    private boolean isChecked(SimBroker broker, ReplicaView view, SeenRecord state) {
        return state.lossEpoch() == lossEpoch
                && !cluster.oracle().repairs().isRolledBack()
                && SeenRecord.incarnationIn(state.isr(), broker.id) == view.incarnation();
    }

    private void checkMember(SimBroker broker, ReplicaView view) {
        long partitionStart = view.log().replica().retention().partitionStartOffset();
        long allowed = Math.max(deletableBelow, mayLackBelow.getOrDefault(broker.id, 0L));
        if (partitionStart > deletableBelow || view.logStartOffset() > allowed) {
            throw new SimViolation(
                    "D-15",
                    "records were deleted early: broker=" + broker.id + ", " + broker.limits + ", partitionStart="
                            + partitionStart + ", deletableBelow=" + deletableBelow + ", mayLackBelow=" + allowed
                            + ", lossEpoch=" + lossEpoch + ", " + view);
        }
        if (partitionStart < view.logStartOffset()) {
            cluster.oracle().sometimes().reached("records evicted from one broker");
        }
    }

    /** After a loss, only the records that were written since then are checked. */
    private void onLeader(ReplicaView leader, int declaredLossEpoch) {
        if (declaredLossEpoch > lossEpoch) {
            lossEpoch = declaredLossEpoch;
            deletableBelow =
                    leader.log().replica().endOffsetForEpoch(lossEpoch - 1).endOffset();
            deletions.removeIf(one -> one.request.isDone() && !one.request.isCompletedExceptionally());
            deletions.forEach(one -> allowDeletion(one.belowOffset));
            endsAtMs.clear();
            ledUntilMs.clear();
            mayLackBelow.clear();
            highestLeaderStart = 0;
        }
        highestLeaderStart = Math.max(highestLeaderStart, leader.logStartOffset());
        if (ledUntilMs.put(leader.leaderEpoch(), nowMs()) == null) {
            dateEarlierEpochs(leader);
        }
        onWritten(leader.logEndOffset(), nowMs());
    }

    /** A leader may append after its last check. Those records age from then, not from the next election. */
    private void dateEarlierEpochs(ReplicaView leader) {
        ledUntilMs.headMap(leader.leaderEpoch()).forEach((epoch, untilMs) -> {
            EpochEnd end = leader.log().replica().endOffsetForEpoch(epoch);
            if (end.epoch() == epoch) {
                onWritten(end.endOffset(), untilMs);
            }
        });
    }

    private void onWritten(long endOffset, long timeMs) {
        if (endOffset > endAt(timeMs)) {
            endsAtMs.tailMap(timeMs).values().removeIf(later -> later <= endOffset);
            endsAtMs.put(timeMs, endOffset);
        }
    }

    private long endAt(long timeMs) {
        Map.Entry<Long, Long> end = endsAtMs.floorEntry(timeMs);
        return end == null ? 0 : end.getValue();
    }

    /** The defaults of a broker's earlier process count until every other process has seen a later one. */
    private long expiredBelow(SimBroker broker) {
        long offset = expiredBelow(broker.limits.retentionMs(), broker.limits.retentionBytes());
        for (Map<Integer, BrokerRegistration> seen : lastSeen.values()) {
            BrokerRegistration last = seen.get(broker.id);
            if (last != null && last.retention() != null) {
                offset = Math.max(
                        offset,
                        expiredBelow(
                                last.retention().ageMaxMs(), last.retention().bytesMax()));
            }
        }
        return offset;
    }

    private long expiredBelow(long retentionMs, long retentionBytes) {
        return Math.max(endAt(nowMs() - retentionMs + EARLY_MS), endAt(nowMs()) - retentionBytes / RECORD_BYTES_MAX);
    }

    /** No replica takes a record for older than it is. */
    void checkNotTooOld(ReplicaView view) {
        for (Ages segment : segmentsOf(view)) {
            Long sentMs = sentAtMs.get(segment.toOffset() - 1);
            if (sentMs != null && segment.lastAgeMs() > nowMs() - sentMs + EARLY_MS) {
                throw new SimViolation(
                        "D-17",
                        "a record counts as too old: ageMs=" + (nowMs() - sentMs) + ", " + segment + ", " + view);
            }
        }
    }

    /** Returns whether each segment of a follower is as old as the leader takes its last record to be. */
    boolean hasAgesOf(ReplicaView follower, ReplicaView leader) {
        long toleranceMs = LATE_MS + (fastestNs - slowestNs) / MILLISECOND_NS;
        return segmentsOf(follower).stream()
                .filter(segment -> segment.toOffset() > leader.logStartOffset())
                .allMatch(segment -> segment.lastAgeMs() + toleranceMs
                        >= leader.log()
                                .replica()
                                .retention()
                                .agesAt(segment.toOffset() - 1)
                                .lastAgeMs());
    }

    private static List<Ages> segmentsOf(ReplicaView view) {
        List<Ages> segments = new ArrayList<>();
        long offset = view.logStartOffset();
        while (offset < view.logEndOffset()) {
            Ages segment = view.log().replica().retention().agesAt(offset);
            segments.add(segment);
            offset = segment.toOffset();
        }
        return segments;
    }
}
