package io.tidemark.client.internal.listener;

/**
 * Limits the turns of a failing partition, to find a bad record or a size that fits. Dispatcher's thread only.
 *
 * <p>Suppose that batches have 8 records, and that the handler throws for any batch with record 5. The batch from 0 to
 * 7 fails, 0 to 3 succeeds, 4 to 7 and then 4 to 5 fail, and 4 succeeds. Only when record 5 fails alone does it use an
 * attempt. If a failed batch used the attempts of its records, seven good ones would become dead letters.
 */
final class TurnSizes {
    /**
     * A halved size doubles after about this many batches, because most failures do not depend on the size. If it
     * lasted for 32 and one call in 20 failed at random, it would usually be halved again first.
     */
    private static final long BATCHES_PER_SIZE = 2;

    /**
     * Applies instead if the doubled size has failed at once. If 50 records fit into the handler's timeout and 100 do
     * not, every third call would otherwise wait for that timeout.
     */
    private static final long BATCHES_AT_LIMIT = 32;

    private final int batchSize;

    /** Below this offset a turn has at most {@link #size} records. */
    private long below;

    private int size;

    /** The first offset of the batch for which the size was last doubled. */
    private long doubledAt = -1;

    TurnSizes(int batchSize) {
        this.batchSize = batchSize;
        this.size = batchSize;
    }

    /** Begins a turn at this offset, and returns the most records that it may have. */
    int begin(long offset) {
        if (isHalved() && offset >= below) {
            resize(2 * size, offset);
            doubledAt = offset;
        }
        return offset < below ? size : Integer.MAX_VALUE;
    }

    boolean isHalved() {
        return size < batchSize;
    }

    /** Changes the size of the batches from this offset on. */
    void resize(int wanted, long offset) {
        size = Math.min(wanted, batchSize);
        if (isHalved()) {
            below = offset + wanted * (offset == doubledAt ? BATCHES_AT_LIMIT : BATCHES_PER_SIZE);
        }
    }

    void restore() {
        size = batchSize;
    }

    /** Gives each record below the offset a turn of its own. */
    void singlesBelow(long offset) {
        below = offset;
        size = 1;
    }
}
