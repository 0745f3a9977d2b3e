package io.tidemark.client.internal;

/**
 * Where each leader epoch began in what a consumer has fetched of a partition since its last seek. When a leader lacks
 * some of that, this tells from where on: two logs may be as long and differ in their last records. Owned by the
 * client's thread.
 */
final class FetchedEpochs {
    /** Stands for no epoch: nothing was fetched since the last seek. */
    static final int NO_EPOCH = -1;

    /** The last ones are kept. Who leads after a loss has the farthest log, so that it lacks a few at most. */
    private static final int KEPT = 64;

    private final int[] epochs = new int[KEPT];
    private final long[] starts = new long[KEPT];
    private int count;

    /** No epochs. */
    FetchedEpochs() {}

    /** Forgets all: the consumer goes elsewhere. */
    void clear() {
        count = 0;
    }

    /**
     * The epoch of the last batch.
     *
     * @return {@link #NO_EPOCH} if there was none
     */
    int last() {
        return count == 0 ? NO_EPOCH : epochs[(count - 1) % KEPT];
    }

    /**
     * Notes a batch.
     *
     * @param epoch of its leader; nothing happens if it is not above the last one
     * @param offset of its first record that was wanted
     */
    void add(int epoch, long offset) {
        if (epoch > last()) {
            epochs[count % KEPT] = epoch;
            starts[count % KEPT] = offset;
            count++;
        }
    }

    /**
     * From where on the leader does not have what was fetched.
     *
     * @param endOffset where the last epoch that both know ends in the leader's log
     * @param commonEpoch that epoch, {@link #NO_EPOCH} if the leader's log begins later
     * @return an offset, not above {@code endOffset}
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
