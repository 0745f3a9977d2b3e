package io.tidemark.fetch;

import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.replica.ReplicaRetention;
import io.tidemark.wire.sbe.FetchReplyEncoder;

/**
 * Tells one follower how old a partition's records are (R37). A reply has room for one segment. While the follower
 * catches up, that is the segment which it is copying. Afterwards the replies go through all segments once in each
 * leader epoch, because a follower's own times can be too late. Owned by the progress stage.
 */
final class AgeReports {
    private static final long DONE = Long.MAX_VALUE;

    private long lastOffset;
    private long nextOffset;

    void restart() {
        lastOffset = 0;
        nextOffset = 0;
    }

    /** A follower drops a reply that has crossed its next request. */
    void repeatLast() {
        nextOffset = lastOffset;
    }

    boolean isPending() {
        return nextOffset != DONE;
    }

    static void encodeNone(FetchReplyEncoder.PartitionsEncoder reply) {
        reply.agedBelow(0).ageMs(0).firstAgeMs(0);
    }

    /** Reports on the segment from which the reply has batches. */
    static void encodeCopied(FetchReplyEncoder.PartitionsEncoder reply, Log log, long fetchOffset, LogSlice batches) {
        ReplicaRetention.Ages ages = log.replica().retention().agesAt(batches.baseOffset());
        reply.agedBelow(ages.toOffset())
                .ageMs(ages.lastAgeMs())
                .firstAgeMs(fetchOffset <= ages.fromOffset() ? ages.firstAgeMs() : 0);
    }

    /**
     * Reports on the next segment. A follower can date only the records that it has, so the report is repeated until
     * the whole segment has been sent.
     *
     * @param sentEndOffset the follower's log end offset after this reply
     */
    void encodeNext(FetchReplyEncoder.PartitionsEncoder reply, Log log, long sentEndOffset) {
        ReplicaRetention.Ages ages = log.replica().retention().agesAt(nextOffset);
        reply.agedBelow(ages.toOffset()).ageMs(ages.lastAgeMs());
        lastOffset = nextOffset;
        if (sentEndOffset >= ages.toOffset()) {
            nextOffset = ages.toOffset() < log.logEndOffset() ? ages.toOffset() : DONE;
        }
    }
}
