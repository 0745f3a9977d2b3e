package io.tidemark.pipeline.event;

import org.jspecify.annotations.Nullable;

/**
 * The input of an OFFSETS or DELETE_RECORDS event. The request dispatcher fills it. A search by time fills it again
 * when it has finished, because the request then passes the stages a second time.
 */
public final class OffsetsRequest {
    /** A search by time that has finished on another thread. */
    public interface Search {
        /** Returns false if the leader epoch has changed, because the log may have been truncated since the search. */
        boolean isCurrent();

        /** Sets the event's result or error. */
        void complete(ReplicationEvent event);
    }

    private int leaderEpoch;
    private long findTimestamp;
    private int findEpoch;
    private @Nullable Search search;
    private long deleteBefore;

    public void fillLookup(int knownEpoch, long timestamp, int epoch, @Nullable Search finished) {
        leaderEpoch = knownEpoch;
        findTimestamp = timestamp;
        findEpoch = epoch;
        search = finished;
    }

    public void fillDeletion(long beforeOffset) {
        deleteBefore = beforeOffset;
    }

    void clear() {
        fillLookup(0, 0, 0, null);
        fillDeletion(0);
    }

    /** Returns the leader epoch that the client knows, or -1 for any. */
    public int leaderEpoch() {
        return leaderEpoch;
    }

    /** Returns the time to look up. If it is negative, it is none or one of the schema's FIND constants. */
    public long findTimestamp() {
        return findTimestamp;
    }

    /** Returns the leader epoch whose end to look up; negative for none. */
    public int findEpoch() {
        return findEpoch;
    }

    /** Returns null in the first pass. */
    public @Nullable Search search() {
        return search;
    }

    /** Returns the offset below which to delete records, or -1 for the high watermark. */
    public long deleteBefore() {
        return deleteBefore;
    }
}
