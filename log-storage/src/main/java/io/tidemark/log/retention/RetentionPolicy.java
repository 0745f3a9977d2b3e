package io.tidemark.log.retention;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Selects the oldest segments to delete by age, size and log start offset. The decision is idempotent and independent
 * of rule order (KAFKA-12177). It never includes the active segment or an offset at or above the limit.
 *
 * <p>Age is monotonic time since this node stored the segment. Client timestamps are ignored, because wrong ones would
 * delete new records or retain old ones forever (KIP-937).
 */
public final class RetentionPolicy {
    private RetentionPolicy() {}

    public static RetentionDecision decide(LogFacts log, RetentionRules rules, long nowMs) {
        final long limit = Math.min(log.limitOffset(), log.endOffset());
        // A segment ends where the next one begins.
        final int deletable = below(log, limit);
        int dropped = Math.min(deletable, Math.max(oversized(log, rules.bytesMax()), below(log, log.startOffset())));
        // Last, because the other rules may remove a young segment that precedes older ones.
        while (dropped < deletable && isAged(log, dropped, rules.ageMaxMs(), nowMs)) {
            dropped++;
        }
        final int active = log.segmentCount() - 1;
        final boolean isDone = log.startOffset() >= log.endOffset() || isAged(log, active, rules.ageMaxMs(), nowMs);
        final boolean rollsActive =
                dropped == active && log.sizeBytes(active) > 0 && log.endOffset() <= limit && isDone;
        return dropped == 0 && !rollsActive ? RetentionDecision.KEEP : new RetentionDecision(dropped, rollsActive);
    }

    /**
     * Extends the decisions, oldest deletable segment first, until all logs fit in {@code bytesMax}. Large active
     * segments are rolled if active segments exceed half of it. Returns the given list if nothing changes.
     */
    public static List<RetentionDecision> capped(
            List<LogFacts> logs, List<RetentionDecision> decisions, long bytesMax) {
        long bytes = 0;
        for (int i = 0; i < logs.size(); i++) {
            final LogFacts log = logs.get(i);
            for (int j = decisions.get(i).dropped(); j < log.segmentCount(); j++) {
                bytes += log.sizeBytes(j);
            }
        }
        if (bytes <= bytesMax && activeBytes(logs, decisions) <= bytesMax / 2) {
            return decisions;
        }
        final List<RetentionDecision> capped = new ArrayList<>(decisions);
        dropOldest(logs, capped, bytes - bytesMax);
        rollLarge(logs, capped, bytesMax / 2);
        return capped;
    }

    private static void dropOldest(List<LogFacts> logs, List<RetentionDecision> decisions, long excessBytes) {
        final int[] dropped = new int[logs.size()];
        final PriorityQueue<Integer> oldest =
                new PriorityQueue<>(Comparator.comparingLong(i -> logs.get(i).storedAtMs(dropped[i])));
        for (int i = 0; i < dropped.length; i++) {
            dropped[i] = decisions.get(i).dropped();
            offer(oldest, logs, dropped, i);
        }
        long excess = excessBytes;
        while (excess > 0 && !oldest.isEmpty()) {
            final int log = oldest.remove();
            excess -= logs.get(log).sizeBytes(dropped[log]);
            dropped[log]++;
            offer(oldest, logs, dropped, log);
        }
        for (int i = 0; i < dropped.length; i++) {
            if (dropped[i] > decisions.get(i).dropped()) {
                decisions.set(
                        i, new RetentionDecision(dropped[i], decisions.get(i).rollsActive()));
            }
        }
    }

    private static void offer(PriorityQueue<Integer> oldest, List<LogFacts> logs, int[] dropped, int log) {
        final LogFacts facts = logs.get(log);
        final int next = dropped[log] + 1;
        if (next < facts.segmentCount() && facts.baseOffset(next) <= Math.min(facts.limitOffset(), facts.endOffset())) {
            oldest.add(log);
        }
    }

    /** Rolls active segments, oldest first, skipping those within an equal share or without committed records. */
    private static void rollLarge(List<LogFacts> logs, List<RetentionDecision> decisions, long activeBytesMax) {
        final List<Integer> large = new ArrayList<>();
        for (int i = 0; i < logs.size(); i++) {
            final LogFacts log = logs.get(i);
            final int active = log.segmentCount() - 1;
            if (!decisions.get(i).rollsActive()
                    && log.sizeBytes(active) > activeBytesMax / logs.size()
                    && log.limitOffset() > log.baseOffset(active)) {
                large.add(i);
            }
        }
        large.sort(
                Comparator.comparingLong(i -> logs.get(i).storedAtMs(logs.get(i).segmentCount() - 1)));
        long activeBytes = activeBytes(logs, decisions);
        for (int i = 0; i < large.size() && activeBytes > activeBytesMax; i++) {
            final int log = large.get(i);
            activeBytes -= activeBytes(logs.get(log));
            decisions.set(log, new RetentionDecision(decisions.get(log).dropped(), true));
        }
    }

    /** Total size of the active segments that are not being rolled. */
    private static long activeBytes(List<LogFacts> logs, List<RetentionDecision> decisions) {
        long bytes = 0;
        for (int i = 0; i < logs.size(); i++) {
            bytes += decisions.get(i).rollsActive() ? 0 : activeBytes(logs.get(i));
        }
        return bytes;
    }

    private static long activeBytes(LogFacts log) {
        return log.sizeBytes(log.segmentCount() - 1);
    }

    /** How many segments end at or below an offset. */
    private static int below(LogFacts log, long offset) {
        int count = 0;
        while (count < log.segmentCount() - 1 && log.baseOffset(count + 1) <= offset) {
            count++;
        }
        return count;
    }

    private static boolean isAged(LogFacts log, int segment, long ageMaxMs, long nowMs) {
        return nowMs - log.storedAtMs(segment) >= ageMaxMs;
    }

    /** The number of segments that can be deleted while retaining at least {@code bytesMax}. */
    private static int oversized(LogFacts log, long bytesMax) {
        long left = 0;
        for (int i = 0; i < log.segmentCount(); i++) {
            left += log.sizeBytes(i);
        }
        int count = 0;
        while (count < log.segmentCount() - 1 && left - log.sizeBytes(count) >= bytesMax) {
            left -= log.sizeBytes(count);
            count++;
        }
        return count;
    }
}
