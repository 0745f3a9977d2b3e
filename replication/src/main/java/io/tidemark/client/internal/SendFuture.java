package io.tidemark.client.internal;

import io.tidemark.client.OffsetCallback;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The future of a send, which is its own callback. Cancelling it does not withdraw the record. */
final class SendFuture extends CompletableFuture<RecordPosition> implements OffsetCallback {
    @Override
    public void onOffset(String topic, int partition, long offset, @Nullable TidemarkException failure) {
        if (failure == null) {
            complete(new RecordPosition(topic, partition, offset));
        } else {
            completeExceptionally(failure);
        }
    }
}
