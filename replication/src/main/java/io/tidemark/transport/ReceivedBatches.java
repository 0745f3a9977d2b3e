package io.tidemark.transport;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.RecordBatch;
import org.agrona.DirectBuffer;

/**
 * Decides how much of a reply its receiver may use, because the checksum of a batch covers neither its base offset nor
 * its leader epoch. One instance per partition and thread.
 *
 * <p>A receiver cannot know whether a gap is legal. But a batch whose base offset was raised overlaps its successor, so
 * a batch after a gap is used once its successor has arrived. If it ends a reply, it is fetched again. That makes it
 * the first of the next reply, which the sender compares with its stored neighbours.
 */
public final class ReceivedBatches {
    /** As {@code endOffset}, when the reply gives no bound. */
    public static final long UNBOUNDED = Long.MAX_VALUE;

    private final boolean checksEpochs;

    /** The base offset of the batch that the previous reply left unconfirmed, or -1. */
    private long unconfirmedOffset = -1;

    /** A follower checks epochs too, because a wrong one in its log would make it reject the batches after it. */
    public ReceivedBatches(boolean checksEpochs) {
        this.checksEpochs = checksEpochs;
    }

    /**
     * Returns the length of the leading batches that can be used, or 0 if the fetch must be repeated.
     *
     * @param batch a flyweight to work with
     * @param endOffset an offset that no batch may extend past
     * @throws InvalidBatchException if the reply is invalid and nothing of it can be used
     */
    public int usableBytes(
            RecordBatch batch, DirectBuffer buffer, int index, int length, long fetchOffset, long endOffset) {
        long repeatedOffset = unconfirmedOffset;
        unconfirmedOffset = -1;
        int usable = 0;
        int previousAt = 0;
        int at = 0;
        long expected = fetchOffset;
        long baseOffset = -1;
        int epoch = -1;
        try {
            while (at < length) {
                batch.wrap(buffer, index + at, length - at);
                requirePlace(batch, at == 0, expected, endOffset);
                if (checksEpochs && batch.leaderEpoch() < epoch) {
                    usable = previousAt;
                    throw new InvalidBatchException("leader epoch decreases: baseOffset=" + batch.baseOffset()
                            + ", leaderEpoch=" + batch.leaderEpoch() + ", before=" + epoch);
                }
                if (at > 0 && baseOffset < fetchOffset && batch.baseOffset() > expected) {
                    // The gap may result from a lowered base offset in the first batch.
                    break;
                }
                boolean beginsEpoch = checksEpochs && at > 0 && batch.leaderEpoch() > epoch;
                baseOffset = batch.baseOffset();
                epoch = batch.leaderEpoch();
                previousAt = at;
                at += batch.sizeInBytes();
                usable = baseOffset == expected && !beginsEpoch ? at : previousAt;
                expected = batch.nextOffset();
            }
        } catch (InvalidBatchException e) {
            if (usable == 0) {
                throw e;
            }
            return usable;
        }
        if (usable < at) {
            unconfirmedOffset = baseOffset;
        }
        return usable == 0 && baseOffset == repeatedOffset ? at : usable;
    }

    private static void requirePlace(RecordBatch batch, boolean isFirst, long expected, long endOffset) {
        long baseOffset = batch.baseOffset();
        long nextOffset = batch.nextOffset();
        if (baseOffset < (isFirst ? 0 : expected) || nextOffset <= expected || nextOffset > endOffset) {
            throw new InvalidBatchException("batch has a wrong base offset: baseOffset=" + baseOffset + ", nextOffset="
                    + nextOffset + ", expectedOffset=" + expected
                    + (endOffset == UNBOUNDED ? "" : ", highWatermark=" + endOffset));
        }
    }
}
