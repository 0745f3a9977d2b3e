package io.tidemark.sim;

import io.tidemark.log.Log;
import io.tidemark.log.ReplicaRetention.Ages;
import io.tidemark.pipeline.LaneView.ReplicaView;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;

/** Checks the replicas of {@link RetentionWorkload}'s partition against the rules of retention (D-15 to D-17). */
final class RetentionRules {
    private static final long MILLISECOND_NS = 1_000_000L;

    /** For the interval of the checks, and for rounding. */
    private static final long EARLY_MS = 100;

    /** For the time that a leader's report spends in the network. */
    private static final long LATE_MS = 5_000;

    private final SimCluster cluster;
    private final Map<Integer, Kept> kept = new TreeMap<>();
    private final Map<Integer, Long> clocksNs = new TreeMap<>();
    private final Map<Long, Long> sentAtMs = new TreeMap<>();

    /** Clocks that always follow the fastest and the slowest broker. */
    private long fastestNs;

    private long slowestNs;
    private long deletableBelow;

    private record Kept(Log log, long fromOffset, long toOffset) {}

    RetentionRules(SimCluster cluster) {
        this.cluster = cluster;
    }

    long nowMs() {
        return fastestNs / MILLISECOND_NS;
    }

    void onAcknowledged(long offset, long sentMs) {
        sentAtMs.put(offset, sentMs);
    }

    /** Called before an operator or the topic's retention may delete records. */
    void allowDeletion(long belowOffset) {
        deletableBelow = Math.max(deletableBelow, belowOffset);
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

    /** A broker without a size limit keeps the committed records that it has. A new copy counts once it is in sync. */
    void checkKept(SimBroker broker, ReplicaView view, SeenRecord state) {
        if (cluster.sizeLimits.containsKey(broker.id)) {
            if (view.logStartOffset() > deletableBelow) {
                cluster.oracle().sometimes().reached("records evicted by a size limit");
            }
            return;
        }
        Kept before = kept.get(broker.id);
        if (before != null
                && before.log == view.log()
                && state.lossEpoch() < 0
                && view.logStartOffset() > Math.max(before.fromOffset, deletableBelow)
                && before.toOffset > deletableBelow) {
            throw new SimViolation(
                    "D-15",
                    "a broker without a size limit has deleted records: broker=" + broker.id + ", fromOffset="
                            + before.fromOffset + ", " + view);
        }
        boolean isInSync = SeenRecord.incarnationIn(state.isr(), broker.id) == view.incarnation();
        if (view.highWatermark() > view.logStartOffset() && (isInSync || view.logStartOffset() == 0)) {
            kept.put(broker.id, new Kept(view.log(), view.logStartOffset(), view.highWatermark()));
        }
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
                                .replicaRetention()
                                .agesAt(segment.toOffset() - 1)
                                .lastAgeMs());
    }

    private static List<Ages> segmentsOf(ReplicaView view) {
        List<Ages> segments = new ArrayList<>();
        long offset = view.logStartOffset();
        while (offset < view.logEndOffset()) {
            Ages segment = view.log().replicaRetention().agesAt(offset);
            segments.add(segment);
            offset = segment.toOffset();
        }
        return segments;
    }
}
