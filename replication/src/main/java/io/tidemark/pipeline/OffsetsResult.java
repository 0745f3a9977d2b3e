package io.tidemark.pipeline;

/** What the progress stage found for an OFFSETS or DELETE_RECORDS event. A number that it did not reach is -1. */
final class OffsetsResult {
    /** The result of a lookup; each part is -1 if there is none. */
    record Found(long offset, long timestamp, int epoch) {
        static final Found NONE = new Found(-1, -1, -1);
    }

    private long logStartOffset = -1;
    private long endOffset = -1;
    private int leaderEpoch = -1;
    private Found found = Found.NONE;
    private long deletingBefore = -1;

    void startsAt(long logStart) {
        logStartOffset = logStart;
    }

    /** The leader has accepted a lookup. {@code end} is the end offset that clients may see. */
    void accepted(long logStart, long end, int currentEpoch) {
        logStartOffset = logStart;
        endOffset = end;
        leaderEpoch = currentEpoch;
    }

    void lookedUp(Found result) {
        found = result;
    }

    /** A client that finds nothing starts at the end offset, and must not skip records that the search did not see. */
    void searched(Found result, long searchedBelow) {
        found = result;
        endOffset = Math.max(searchedBelow, logStartOffset);
    }

    void scheduledDeletion(long beforeOffset) {
        deletingBefore = beforeOffset;
    }

    void clear() {
        accepted(-1, -1, -1);
        found = Found.NONE;
        deletingBefore = -1;
    }

    long logStartOffset() {
        return logStartOffset;
    }

    long endOffset() {
        return endOffset;
    }

    int leaderEpoch() {
        return leaderEpoch;
    }

    Found found() {
        return found;
    }

    long deletingBefore() {
        return deletingBefore;
    }
}
