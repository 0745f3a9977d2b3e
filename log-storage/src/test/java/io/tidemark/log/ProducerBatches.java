package io.tidemark.log;

import io.tidemark.log.replica.shared.ProducerHandler;

/** A handler for a test that writes no transactions, or does not look at them. */
@FunctionalInterface
interface ProducerBatches extends ProducerHandler {
    @Override
    default void onTransactionalBatch(long producerId, short epoch, long baseOffset, long timestamp) {}

    @Override
    default void onMarker(long producerId, short epoch, int number) {}
}
