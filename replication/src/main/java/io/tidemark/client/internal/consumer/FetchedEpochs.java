package io.tidemark.client.internal.consumer;

import io.tidemark.client.internal.agent.OffsetsCall;
import java.util.List;

/**
 * The start offset of each leader epoch fetched since the last seek. Used to find where a new leader diverges, since
 * logs of equal length can differ in their last records. Client thread only.
 */
final class FetchedEpochs {
    /** Nothing has been fetched since the last seek. */
    static final int NO_EPOCH = OffsetsCall.NO_EPOCH;

    /** Only recent epochs are needed: an unclean election picks the longest log, which lacks at most a few. */
    private static final int KEPT = 64;

    private final int[] epochs = new int[KEPT];
    private final long[] starts = new long[KEPT];
    private int count;
    private boolean lacksLast;
    private long unseenFrom = Long.MAX_VALUE;

    /** The epoch of the record before the last reported loss, or -1. The consumer thread reads it after the report. */
    volatile int beforeLoss = NO_EPOCH;

    /** Sets what is known about the records before the fetch offset, which the leader then verifies. */
    void restart(List<SeenEpochs.Range> known, long fetchOffset) {
        clear();
        long seenTo = 0;
        // An iterator could fail for lack of memory, after the seek has been applied.
        for (int i = 0; i < known.size(); i++) {
            add(known.get(i).epoch(), known.get(i).start());
            seenTo = known.get(i).end();
        }
        lacksLast = seenTo < fetchOffset;
        unseenFrom = lacksLast && !known.isEmpty() ? seenTo : Long.MAX_VALUE;
    }

    /** Returns whether a seek has passed over this offset, so that nothing is known about its epoch. */
    boolean wasSkipped(long offset) {
        return offset >= unseenFrom;
    }

    /** Returns whether the epoch of the record before the fetch offset has yet to be looked up. */
    boolean lacksLast() {
        return lacksLast;
    }

    void lacksLast(boolean lacks) {
        lacksLast = lacks;
        unseenFrom = Long.MAX_VALUE;
    }

    void clear() {
        count = 0;
    }

    /** Returns the epoch of the last batch, or {@link #NO_EPOCH}. */
    int last() {
        return count == 0 ? NO_EPOCH : epochs[(count - 1) % KEPT];
    }

    /** Records the first requested offset of a batch, if its epoch is newer than the last. */
    void add(int epoch, long offset) {
        if (epoch > last()) {
            epochs[count % KEPT] = epoch;
            starts[count % KEPT] = offset;
            count++;
        }
    }

    /** Returns {@link #lostFrom}, and notes the epoch before that offset if the leader's reply tells it. */
    long onDiverged(long endOffset, int commonEpoch) {
        final long from = lostFrom(endOffset, commonEpoch);
        beforeLoss = from == endOffset ? commonEpoch : NO_EPOCH;
        return from;
    }

    /**
     * Returns the first fetched offset that the leader lacks, at most {@code endOffset}.
     *
     * @param endOffset the end of the last common epoch in the leader's log
     * @param commonEpoch that epoch, or {@link #NO_EPOCH} if the leader's log starts later
     */
    long lostFrom(long endOffset, int commonEpoch) {
        if (commonEpoch == NO_EPOCH) {
            return endOffset;
        }
        long from = endOffset;
        for (int i = count - 1; i >= Math.max(0, count - KEPT) && epochs[i % KEPT] > commonEpoch; i--) {
            from = Math.min(endOffset, starts[i % KEPT]);
        }
        return from;
    }
}
