package io.tidemark.log.clean;

import io.tidemark.log.LogConfig;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import org.jspecify.annotations.Nullable;

/** Decides when to compact a log and which segments to merge. Uses no files or clocks. */
public final class CompactionPolicy {
    /** Limits the mappings and file operations of one swap. */
    private static final int MERGED_MAX = 64;
    /** A merge delays deletion by age by at most the retention age divided by this. */
    private static final int AGE_CLASSES = 4;

    private CompactionPolicy() {}

    /**
     * A pass maps the keys from {@code dirtyFrom} to {@code endOffset}, and rewrites everything below {@code
     * endOffset}.
     */
    public record Plan(long dirtyFrom, long endOffset, long tombstonesBelow) {}

    /** Offsets below which segments may be rewritten and tombstones removed. */
    public record Limits(long segmentsBelow, long tombstonesBelow) {}

    /** Returns the pass that is due, or null. {@code isForced} overrides the dirty ratio. */
    public static @Nullable Plan plan(
            LogFacts log, LogConfig config, CleanerCheckpoint done, Limits limits, boolean isForced, long nowMs) {
        final long dirtyFrom = Math.max(done.cleanedOffset(), log.startOffset());
        long bytes = 0;
        long dirtyBytes = 0;
        // The last append to the clean part precedes every dirty record.
        long dirtySinceMs = nowMs;
        int count = 0;
        for (; count < log.segmentCount() - 1 && log.baseOffset(count + 1) <= limits.segmentsBelow(); count++) {
            if (log.baseOffset(count + 1) <= dirtyFrom) {
                dirtySinceMs = log.storedAtMs(count);
            } else if (nowMs - log.storedAtMs(count)
                    >= config.compactionLagMin().toMillis()) {
                dirtyBytes += log.sizeBytes(count);
            } else {
                break;
            }
            bytes += log.sizeBytes(count);
        }
        final long endOffset = log.baseOffset(count);
        if (endOffset < dirtyFrom) {
            return null;
        }
        final long expired = Math.min(
                limits.tombstonesBelow(),
                done.expiredBelow(config.tombstoneRetention().toMillis(), nowMs));
        final long tombstonesBelow = expired > Math.max(done.firstTombstone(), log.startOffset()) ? expired : 0;
        final boolean isDue = isForced
                || dirtyBytes >= config.dirtyRatioMin() * bytes
                || nowMs - dirtySinceMs >= config.compactionLagMax().toMillis();
        if (endOffset > dirtyFrom && isDue) {
            return new Plan(dirtyFrom, endOffset, tombstonesBelow);
        }
        return tombstonesBelow > 0 ? new Plan(dirtyFrom, dirtyFrom, tombstonesBelow) : null;
    }

    /**
     * Returns the end offset of the segments to merge into the one at {@code baseOffset}. A merged segment has the age
     * of its newest part, so only parts of similar age are merged; otherwise old records would never expire.
     */
    public static long mergeEnd(LogFacts log, long baseOffset, long endOffset, int segmentBytes, long retentionMs) {
        final int first = log.segmentsBelow(baseOffset);
        final long classMs = Math.max(1, retentionMs / AGE_CLASSES);
        long bytes = log.sizeBytes(first);
        int next = first + 1;
        while (log.baseOffset(next) < endOffset
                && next - first < MERGED_MAX
                && bytes + log.sizeBytes(next) <= segmentBytes
                && log.baseOffset(next + 1) - baseOffset <= Integer.MAX_VALUE
                && log.storedAtMs(next) / classMs == log.storedAtMs(first) / classMs) {
            bytes += log.sizeBytes(next++);
        }
        return log.baseOffset(next);
    }
}
