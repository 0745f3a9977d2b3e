package io.tidemark.client.internal.consumer;

import io.tidemark.wire.GroupOffset;

/**
 * Detects that compaction has removed a tombstone which the reader of a partition needs. Client thread only.
 *
 * <p>When a reader begins, the log is compacted up to some offset. The values that tombstones below it delete are gone,
 * so the reader needs only the tombstones from there on. That offset is committed with its position. A seek restarts
 * the check.
 */
final class TombstoneCheck {
    private long safeBelow = GroupOffset.UNCHECKED;

    /** At this offset and below, the reader has read nothing since it began. */
    private long emptyUpTo;

    /** The removals below this offset came after the reader had fetched those tombstones, or did not concern it. */
    private long passedBelow;

    /** From the last reply, for an offset at which nothing has been read yet. They outlast a seek. */
    private long logSafeBelow = GroupOffset.UNCHECKED;

    private long logStart;

    /** Restarts with {@link GroupOffset#UNCHECKED}, or resumes with a committed value. */
    void reset(long committedSafeBelow) {
        safeBelow = committedSafeBelow;
        emptyUpTo = 0;
        passedBelow = 0;
    }

    /** Applies a successful reply to a read at an offset. Returns false if its records must not be delivered. */
    boolean accepts(long offset, long logStartOffset, long replySafeBelow, long removedBelow) {
        logSafeBelow = replySafeBelow;
        logStart = logStartOffset;
        if (safeBelow == GroupOffset.UNCHECKED || offset <= emptyUpTo) {
            safeBelow = replySafeBelow;
            emptyUpTo = offset <= logStartOffset ? offset : offset - 1;
        } else if (removedBelow > Math.max(offset, safeBelow)) {
            return false;
        }
        // A replica that has compacted less than the first can still serve deleted values.
        safeBelow = Math.min(safeBelow, replySafeBelow);
        passedBelow = Math.max(passedBelow, removedBelow);
        return true;
    }

    /** Returns the value to commit with an offset. The application may hold fetched tombstones after it. */
    long toCommit(long offset, boolean holdsFetched) {
        if (safeBelow == GroupOffset.UNCHECKED || offset <= emptyUpTo) {
            return offset <= logStart ? GroupOffset.UNCHECKED : logSafeBelow;
        }
        final long value = holdsFetched ? Math.max(safeBelow, passedBelow) : safeBelow;
        // Equivalent for a reader that has reached it, and smaller in the coordinator.
        return value <= offset ? 0 : value;
    }
}
