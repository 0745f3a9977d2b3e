package io.tidemark.log.store;

import io.tidemark.log.clean.LogFacts;
import io.tidemark.log.clean.RetentionDecision;
import io.tidemark.log.clean.SizeLimitPolicy;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.replica.shared.ReplicaLimits;
import io.tidemark.log.segment.DiskReserve;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the logs in which an open transaction pins space that the store needs, and tells their {@link ReplicaLimits}.
 * Retention decides as if no transaction were open, so no other log loses a record for pinned bytes. Maintenance thread
 * only.
 */
final class PinnedLogs {
    /** A full disk deletes nothing, so a producer gets this long to commit. */
    private static final long FULL_DISK_WAIT_MS = 10_000;

    /** Compacted logs pin too much if compaction cannot reach this part of the store. */
    private static final int COMPACTED_PART = 16;

    /**
     * Compaction needs the marker, which a follower must fetch before its disk is full. So compacted logs may pin only
     * as much as appends have left, unless that is more than this.
     */
    private static final long COMPACTED_ROOM_BYTES = 2L << 30;

    /** The logs are checked whenever they have grown by this part of what appends had left. */
    private static final int GROWTH_PART = 8;

    private long roomBytes = Long.MAX_VALUE;
    private long fullSinceMs;
    private long fullUntilMs = Long.MIN_VALUE;
    private boolean isAnyReported;

    /** Whether the next check must follow soon. */
    boolean needsCheck(List<OpenLog> logs, long grownBytes) {
        final DiskReserve reserve = reserveOfReplicas(logs);
        return reserve != null && (isAnyReported || reserve.isLow() || grownBytes > roomBytes / GROWTH_PART);
    }

    /** Adds what open transactions pin to the facts of a log. */
    static LogFacts marked(OpenLog log, LogFacts facts) {
        final ReplicaLimits limits = log.owners().context().replicaLimits();
        if (limits != null) {
            // In this order, so that a commit in between is not taken for a transaction.
            final long committed = Math.min(limits.committedOffset(), facts.endOffset());
            final long limit = Math.max(limits.getAsLong(), facts.startOffset());
            if (limit < committed) {
                facts.markPinned(limit, committed, log.config().cleanupPolicy().deletes());
            }
        }
        return facts;
    }

    /**
     * Reports to every replica.
     *
     * @param wanted the decisions if no transaction were open
     * @param allowed the decisions that will be carried out
     */
    void report(
            List<OpenLog> logs,
            List<LogFacts> facts,
            List<RetentionDecision> wanted,
            List<RetentionDecision> allowed,
            long bytesMax,
            long nowMs) {
        final DiskReserve reserve = reserveOfReplicas(logs);
        if (reserve == null) {
            return;
        }
        roomBytes = Math.max(0, reserve.roomForAppends());
        final long storeBytes = SizeLimitPolicy.remainingBytes(facts, allowed);
        final boolean isOverLimit = storeBytes > bytesMax;
        final boolean isShort = (reserve.isLow() && hasBeenFullForLong(nowMs)) || isOverLimit;
        final long toleratedBytes = Math.max(storeBytes / COMPACTED_PART, isShort ? 0 : roomBytes);
        final int compacted =
                isShort || roomBytes < COMPACTED_ROOM_BYTES ? largestCompacted(logs, facts, toleratedBytes) : -1;
        isAnyReported = false;
        for (int i = 0; i < logs.size(); i++) {
            final ReplicaLimits limits = logs.get(i).owners().context().replicaLimits();
            if (limits != null) {
                final LogFacts log = facts.get(i);
                final int kept = Math.max(wanted.get(i).dropped(), i == compacted ? log.firstPinnedSegment() + 1 : 0);
                final boolean isPinning = (isShort || i == compacted) && kept > log.firstPinnedSegment();
                limits.onPinned(isPinning ? log.baseOffset(kept) : -1, isPinning && isOverLimit);
                isAnyReported |= isPinning;
            }
        }
    }

    /** Notes that the disk is full. A disk that accepts a few appends in between counts as full all the time. */
    private boolean hasBeenFullForLong(long nowMs) {
        fullSinceMs = nowMs > fullUntilMs ? nowMs : fullSinceMs;
        fullUntilMs = nowMs + FULL_DISK_WAIT_MS;
        return nowMs - fullSinceMs >= FULL_DISK_WAIT_MS;
    }

    /** Returns null unless the logs are those of a broker. */
    private static @Nullable DiskReserve reserveOfReplicas(List<OpenLog> logs) {
        return logs.isEmpty() || logs.get(0).owners().context().replicaLimits() == null
                ? null
                : logs.get(0).owners().context().reserve();
    }

    /** Returns the compacted log that pins the most, or -1 if all together pin no more than {@code toleratedBytes}. */
    private static int largestCompacted(List<OpenLog> logs, List<LogFacts> facts, long toleratedBytes) {
        int largest = -1;
        long largestBytes = 0;
        long totalBytes = 0;
        for (int i = 0; i < logs.size(); i++) {
            final long bytes = logs.get(i).config().cleanupPolicy().compacts()
                    ? facts.get(i).pinnedBytes()
                    : 0;
            totalBytes += bytes;
            if (bytes > largestBytes) {
                largest = i;
                largestBytes = bytes;
            }
        }
        return totalBytes > toleratedBytes ? largest : -1;
    }
}
