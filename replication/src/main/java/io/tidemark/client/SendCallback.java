package io.tidemark.client;

import io.tidemark.log.thread.Runner;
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
    @SuppressWarnings("FunctionalInterfaceMethodChanged") // It still only calls onDone.
    default void onOffset(String topic, int partition, long offset, @Nullable TidemarkException failure) {
        RecordPosition position = null;
        while (failure == null && position == null) {
            try {
                position = new RecordPosition(topic, partition, offset);
            } catch (OutOfMemoryError e) {
                // There is only one call, so it waits until the host has memory again.
                Runner.pause();
            }
        }
        onDone(position, failure);
    }
}
