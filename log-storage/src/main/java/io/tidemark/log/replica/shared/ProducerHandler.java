package io.tidemark.log.replica.shared;

import io.tidemark.log.TransactionMarker;

/** A callback that receives the batch metadata of idempotent producers. */
public interface ProducerHandler {
    /**
     * Called for each batch, in log order for each producer.
     *
     * @param producerId the producer, 0 or more
     * @param epoch the producer's epoch
     * @param baseSequence the sequence of the first record; wraps from 2147483647 to 0
     * @param baseOffset offset of the first record
     * @param nextOffset exclusive end of the batch; each offset has one sequence number
     * @param timestamp the maximum timestamp, milliseconds since the Unix epoch, -1 when there is none
     */
    void onBatch(long producerId, short epoch, int baseSequence, long baseOffset, long nextOffset, long timestamp);

    /** Called for a batch with records of a transaction, which is open until the producer's next marker. */
    void onTransactionalBatch(long producerId, short epoch, long baseOffset, long timestamp);

    /** Called for a {@link TransactionMarker}, with its number. */
    void onMarker(long producerId, short epoch, int number);
}
