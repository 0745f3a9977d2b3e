package io.tidemark.client;

import org.jspecify.annotations.Nullable;

/**
 * Receives the outcome of one record. Called exactly once, on the client thread, in send order per partition, with no
 * client lock held. It may send again but must not block.
 */
@FunctionalInterface
public interface SendCallback extends OffsetCallback {
    /**
     * Called when the send completes.
     *
     * @param position the record's location, or null on failure
     * @param failure the error, or null on success
     */
    void onDone(@Nullable RecordPosition position, @Nullable TidemarkException failure);

    @Override
    default void onOffset(String topic, int partition, long offset, @Nullable TidemarkException failure) {
        onDone(failure == null ? new RecordPosition(topic, partition, offset) : null, failure);
    }
}
