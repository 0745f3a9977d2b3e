package io.tidemark.controller;

import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that nobody can lead who surely has everything. Of each is known how long it waits, for a member of
 * ISR or ELR that comes back or for an operator, and where the logs of its replicas end, as far as they have told.
 * Owned by the controller's core.
 */
final class UncleanElections {
    /** How often a replica is asked again that has not told where its log ends. */
    static final long ASK_INTERVAL_NS = 1_000_000_000L;

    private final long waitNs;
    private final Map<PartitionId, Wait> waits = new LinkedHashMap<>();
    private long nextAskNs;

    /** What is known of one partition. */
    static final class Wait {
        private final Map<Replica, LogEnd> ends = new HashMap<>();
        private boolean isTimed;
        private long sinceNs;
        private boolean isOver;
        private boolean isReplied;

        /**
         * Where the logs of its replicas end.
         *
         * @return by process, to be added to; who has not told in its present life is not there
         */
        Map<Replica, LogEnd> ends() {
            return ends;
        }

        /**
         * Whether it has waited as long as it may for somebody who has everything.
         *
         * @return true from then on
         */
        boolean isOver() {
            return isOver;
        }

        /**
         * Whether everybody who runs has told where the log ends.
         *
         * @return as {@link #replied} was told
         */
        boolean isReplied() {
            return isReplied;
        }

        /**
         * Notes whether everybody who runs has told where the log ends.
         *
         * @param byAll true if nobody has to be asked again
         */
        void replied(boolean byAll) {
            isReplied = byAll;
        }
    }

    /**
     * Begins without partitions.
     *
     * @param waitNs how long each waits, in nanoseconds, from 0
     */
    UncleanElections(long waitNs) {
        this.waitNs = waitNs;
    }

    /**
     * Nobody can lead a partition. One that waits already goes on waiting.
     *
     * @param id the partition
     * @return what is known of it
     */
    Wait stranded(PartitionId id) {
        return waits.computeIfAbsent(id, key -> new Wait());
    }

    /**
     * What is known of a partition.
     *
     * @param id the partition
     * @return null if it does not wait
     */
    @Nullable
    Wait find(PartitionId id) {
        return waits.get(id);
    }

    /**
     * A partition has a leader, or can have one, or is gone.
     *
     * @param id the partition
     */
    void over(PartitionId id) {
        waits.remove(id);
    }

    /**
     * The partitions that must be looked at because of the time: those whose wait has just ended, and every second
     * those of which somebody has not told where the log ends.
     *
     * @param nowNs now
     * @return in the order in which they began to wait
     */
    List<PartitionId> due(long nowNs) {
        boolean isAskDue = nextAskNs - nowNs <= 0;
        if (isAskDue) {
            nextAskNs = nowNs + ASK_INTERVAL_NS;
        }
        List<PartitionId> due = new ArrayList<>();
        waits.forEach((id, wait) -> {
            if (!wait.isTimed) {
                wait.isTimed = true;
                wait.sinceNs = nowNs;
            }
            boolean ends = !wait.isOver && nowNs - wait.sinceNs >= waitNs;
            wait.isOver |= ends;
            if (ends || (isAskDue && !wait.isReplied)) {
                due.add(id);
            }
        });
        return due;
    }

    /**
     * Whether any partition waits.
     *
     * @return false if there is nothing to do
     */
    boolean isEmpty() {
        return waits.isEmpty();
    }
}
