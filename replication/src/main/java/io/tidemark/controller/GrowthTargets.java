package io.tidemark.controller;

import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Watches the log ends of the replicas that {@link ReplicaGrowth} is adding. A broker on which none of them advances is
 * avoided for a while, or until it restarts. Copies to one broker take turns, so a single partition says nothing.
 */
final class GrowthTargets {
    static final long STALL_MAX_NS = 30 * 1_000_000_000L;
    static final long PAUSE_MIN_NS = 2 * STALL_MAX_NS;

    private static final long PAUSE_MAX_NS = 60 * PAUSE_MIN_NS;
    private static final long ASK_INTERVAL_NS = STALL_MAX_NS / 6;

    /** A throttled leader may send this much to other replicas before it is a broker's turn again. */
    private static final long TURN_BYTES = 64 << 20;

    private static final class Target {
        private final Replica process;
        /** The highest log end of each copy in progress. */
        private final Map<PartitionId, Long> ends = new LinkedHashMap<>();

        private long progressNs;
        private long pauseNs = PAUSE_MIN_NS;
        private long retryNs;
        private boolean isAvoided;

        private Target(Replica process) {
            this.process = process;
        }
    }

    private final ControllerDecisions out;
    private final Map<Integer, Target> targets = new TreeMap<>();
    private final Map<PartitionId, Target> byPartition = new HashMap<>();
    private long stallMaxNs = STALL_MAX_NS;
    private long nowNs;
    private long askedNs;
    private boolean hasTicked;

    GrowthTargets(ControllerDecisions out) {
        this.out = out;
    }

    void onThrottle(long bytesPerSecond) {
        stallMaxNs = STALL_MAX_NS + TURN_BYTES * 1_000_000_000L / Math.max(1, bytesPerSecond);
    }

    void watch(PartitionId id, Replica process) {
        Target target = targets.get(process.broker());
        if (target == null || !target.process.equals(process)) {
            target = new Target(process);
            targets.put(process.broker(), target);
        }
        if (!target.ends.containsKey(id)) {
            forget(id);
            target.ends.put(id, 0L);
            target.progressNs = nowNs;
            byPartition.put(id, target);
        }
    }

    void forget(PartitionId id) {
        Target target = byPartition.remove(id);
        if (target != null) {
            target.ends.remove(id);
        }
    }

    void onLogEnd(PartitionId id, Replica process, long offset) {
        Target target = byPartition.get(id);
        if (target != null && target.process.equals(process) && offset > target.ends.getOrDefault(id, 0L)) {
            target.ends.put(id, offset);
            target.progressNs = nowNs;
        }
    }

    boolean avoids(Replica process) {
        Target target = targets.get(process.broker());
        return target != null && target.isAvoided && target.process.equals(process);
    }

    /** Asks for the log ends, and returns whether the set of avoided brokers has changed. */
    boolean tick(long timeNs) {
        // After a pause of this controller, nothing is known about the copies.
        if (!hasTicked || timeNs - nowNs > ASK_INTERVAL_NS) {
            targets.values().forEach(target -> target.progressNs = timeNs);
        }
        askedNs = hasTicked ? askedNs : timeNs;
        hasTicked = true;
        nowNs = timeNs;
        if (nowNs - askedNs < ASK_INTERVAL_NS) {
            return false;
        }
        askedNs = nowNs;
        boolean isChanged = false;
        for (Target target : targets.values()) {
            isChanged |= check(target);
        }
        return isChanged;
    }

    private boolean check(Target target) {
        if (target.isAvoided) {
            target.isAvoided = target.retryNs - nowNs > 0;
            target.progressNs = nowNs;
            return !target.isAvoided;
        }
        if (target.ends.isEmpty() || nowNs - target.progressNs < stallMaxNs) {
            target.ends.keySet().forEach(id -> out.askLogEnd(id, target.process));
            return false;
        }
        out.growthStalled(target.process.broker(), target.ends.size(), target.pauseNs);
        target.isAvoided = true;
        target.retryNs = nowNs + target.pauseNs;
        target.pauseNs = Math.min(PAUSE_MAX_NS, 2 * target.pauseNs);
        return true;
    }
}
