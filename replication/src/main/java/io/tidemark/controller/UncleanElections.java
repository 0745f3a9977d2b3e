package io.tidemark.controller;

import io.tidemark.metadata.image.LogEnd;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks partitions that may need an unclean election: how long each has waited for an ISR or ELR member, and the log
 * ends that its replicas have reported.
 */
final class UncleanElections {
    /** The retry interval for log end requests. */
    static final long ASK_INTERVAL_NS = 1_000_000_000L;

    private final long waitNs;
    private final Map<PartitionId, Wait> waits = new LinkedHashMap<>();
    private long nextAskNs;

    /** Starts at the next tick. */
    private static final class Timer {
        private boolean isStarted;
        private long sinceNs;
        private boolean isExpired;

        /** Returns whether the timer expires at this tick. */
        boolean tick(long nowNs, long waitNs) {
            if (!isStarted) {
                isStarted = true;
                sinceNs = nowNs;
            }
            boolean ends = !isExpired && nowNs - sinceNs >= waitNs;
            isExpired |= ends;
            return ends;
        }
    }

    /** The timers and reported log ends of one partition. */
    static final class Wait {
        private final Map<Replica, LogEnd> ends = new HashMap<>();
        private final Timer offline = new Timer();
        private @Nullable Timer majority;
        private boolean isReplied;
        private String finding = "";

        /** Returns the mutable map of reported log ends. */
        Map<Replica, LogEnd> ends() {
            return ends;
        }

        boolean isExpired() {
            return offline.isExpired;
        }

        /** The wait for the remaining replicas runs only while a majority could elect a leader. */
        void hasMajority(boolean isPresent) {
            if (!isPresent) {
                majority = null;
            } else if (majority == null) {
                majority = new Timer();
            }
        }

        boolean isMajorityExpired() {
            return majority != null && majority.isExpired;
        }

        /** Remembers the published reason for the outage, and returns whether it has changed. */
        boolean replaceFinding(String reason) {
            boolean isChanged = !finding.equals(reason);
            finding = reason;
            return isChanged;
        }

        /** Returns whether all running replicas have reported. */
        boolean isReplied() {
            return isReplied;
        }

        void replied(boolean byAll) {
            isReplied = byAll;
        }
    }

    UncleanElections(long waitNs) {
        this.waitNs = waitNs;
    }

    /** Starts a wait for the partition, or returns its existing one. */
    Wait track(PartitionId id) {
        return waits.computeIfAbsent(id, key -> new Wait());
    }

    @Nullable
    Wait find(PartitionId id) {
        return waits.get(id);
    }

    void remove(PartitionId id) {
        waits.remove(id);
    }

    /** Returns the partitions whose wait has just expired or whose log end requests need a retry, oldest first. */
    List<PartitionId> due(long nowNs) {
        boolean isAskDue = nextAskNs - nowNs <= 0;
        if (isAskDue) {
            nextAskNs = nowNs + ASK_INTERVAL_NS;
        }
        List<PartitionId> due = new ArrayList<>();
        waits.forEach((id, wait) -> {
            boolean ends = wait.offline.tick(nowNs, waitNs);
            ends |= wait.majority != null && wait.majority.tick(nowNs, waitNs);
            if (ends || (isAskDue && !wait.isReplied)) {
                due.add(id);
            }
        });
        return due;
    }

    boolean isEmpty() {
        return waits.isEmpty();
    }
}
