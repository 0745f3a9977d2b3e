package io.tidemark.log.store;

import io.tidemark.log.clean.LogCleaner;
import io.tidemark.log.clean.LogFacts;
import io.tidemark.log.core.OpenLog;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/**
 * Compacts all compacted logs when a store is above its size limit, so that superseded values go before any live
 * record. Deletion for the limit waits for the round. Maintenance thread only.
 */
final class CompactionRound {
    /** Bounds the time for which the store grows beyond its limit. */
    private static final long WAIT_MAX_MS = 60_000;
    /** The pause after a round, in multiples of its duration. A store that stays full must not compact constantly. */
    private static final int PAUSE_FACTOR = 4;
    /** An active segment above this part of the limit is rolled even if it is too young to be compacted. */
    private static final int LARGE_PART = 32;

    private final Queue<LogCleaner> pending = new ArrayDeque<>();
    private long beganMs;
    private long nextMs = Long.MIN_VALUE;

    /** Begins a round if there is anything to compact, and returns whether one is running. */
    boolean begin(List<OpenLog> logs, List<LogFacts> facts, long bytesMax, long nowMs) {
        if (pending.isEmpty() && nowMs >= nextMs) {
            beganMs = nowMs;
            for (int i = 0; i < logs.size(); i++) {
                final LogCleaner cleaner = logs.get(i).cleaner();
                if (cleaner.force(facts.get(i), bytesMax / LARGE_PART, nowMs)) {
                    pending.add(cleaner);
                }
            }
        }
        return !pending.isEmpty();
    }

    /** Returns true once for each round, when it has ended. */
    boolean pollEnd(long nowMs) {
        if (pending.isEmpty()) {
            return false;
        }
        while (!pending.isEmpty()
                && (nowMs - beganMs >= WAIT_MAX_MS || !pending.peek().isForced(nowMs))) {
            pending.remove();
        }
        nextMs = nowMs + PAUSE_FACTOR * (nowMs - beganMs);
        return pending.isEmpty();
    }
}
