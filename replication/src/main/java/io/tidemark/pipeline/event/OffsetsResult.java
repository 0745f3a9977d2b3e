package io.tidemark.pipeline.event;

/** What the progress stage found for an OFFSETS or DELETE_RECORDS event. A number that it did not reach is -1. */
public final class OffsetsResult {
    /** The result of a lookup; each part is -1 if there is none. */
    public record Found(long offset, long timestamp, int epoch) {
        public static final Found NONE = new Found(-1, -1, -1);
    }

    private long logStartOffset = -1;
    private long endOffset = -1;
    private int leaderEpoch = -1;
    private Found found = Found.NONE;
    private long deletingBefore = -1;

    public void startsAt(long logStart) {
        logStartOffset = logStart;
    }

    /** The leader has accepted a lookup. {@code end} is the end offset that clients may see. */
    public void accepted(long logStart, long end, int currentEpoch) {
        logStartOffset = logStart;
        endOffset = end;
        leaderEpoch = currentEpoch;
    }

    public void lookedUp(Found result) {
        found = result;
    }

    /** A client that finds nothing starts at the end offset, and must not skip records that the search did not see. */
    public void searched(Found result, long searchedBelow) {
        found = result;
        endOffset = Math.max(searchedBelow, logStartOffset);
    }

    public void scheduledDeletion(long beforeOffset) {
        deletingBefore = beforeOffset;
    }

    void clear() {
        accepted(-1, -1, -1);
        found = Found.NONE;
        deletingBefore = -1;
    }

    public long logStartOffset() {
        return logStartOffset;
    }

    public long endOffset() {
        return endOffset;
    }

    public int leaderEpoch() {
        return leaderEpoch;
    }

    public Found found() {
        return found;
    }

    public long deletingBefore() {
        return deletingBefore;
    }
}
