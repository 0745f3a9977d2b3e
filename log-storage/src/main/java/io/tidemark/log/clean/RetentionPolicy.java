package io.tidemark.log.clean;

import io.tidemark.log.retention.RetentionRules;

/**
 * Selects the oldest segments to delete by age, size and log start offset. The decision is idempotent and independent
 * of rule order (KAFKA-12177). It never includes the active segment or an offset at or above the limit.
 *
 * <p>Age is monotonic time since the segment was first stored. Client timestamps are ignored, because wrong ones would
 * delete new records or retain old ones forever (KIP-937).
 */
public final class RetentionPolicy {
    private RetentionPolicy() {}

    public static RetentionDecision decide(LogFacts log, RetentionRules rules, long nowMs) {
        final long limit = Math.min(log.limitOffset(), log.endOffset());
        // A segment ends where the next one begins.
        final int deletable = log.segmentsBelow(limit);
        int dropped =
                Math.min(deletable, Math.max(oversized(log, rules.bytesMax()), log.segmentsBelow(log.startOffset())));
        // Last, because the other rules may remove a young segment that precedes older ones.
        while (dropped < deletable && isAged(log, dropped, rules.ageMaxMs(), nowMs)) {
            dropped++;
        }
        final int active = log.segmentCount() - 1;
        final boolean isDone = log.startOffset() >= log.endOffset() || isAged(log, active, rules.ageMaxMs(), nowMs);
        // The size is read after the end offset, so it may include a first append that the offset lacks.
        final boolean hasRecords = log.sizeBytes(active) > 0 && log.endOffset() > log.baseOffset(active);
        final boolean rollsActive = dropped == active && hasRecords && log.endOffset() <= limit && isDone;
        return dropped == 0 && !rollsActive ? RetentionDecision.KEEP : new RetentionDecision(dropped, rollsActive);
    }

    private static boolean isAged(LogFacts log, int segment, long ageMaxMs, long nowMs) {
        return nowMs - log.storedAtMs(segment) >= ageMaxMs;
    }

    /** The number of segments that can be deleted while retaining at least {@code bytesMax}. */
    private static int oversized(LogFacts log, long bytesMax) {
        long left = log.bytesWithout(0);
        int count = 0;
        while (count < log.segmentCount() - 1 && left - log.sizeBytes(count) >= bytesMax) {
            left -= log.sizeBytes(count);
            count++;
        }
        return count;
    }
}
