package io.tidemark.coordinator.service;

import io.tidemark.log.BatchBuilder;
import org.jspecify.annotations.Nullable;

/** The direct memory in which all coordinators of a lane build their batches. Owned by the lane. */
final class GroupBatchMemory {
    private @Nullable BatchBuilder builder;
    private long builderBytes;

    /** Returns an empty builder, which is valid until the next call. */
    BatchBuilder take(long wantedBytes, int batchBytesMax) {
        if (builder == null || builderBytes < Math.min(wantedBytes, batchBytesMax)) {
            long bytes = Math.min(2 * wantedBytes, batchBytesMax);
            builder = new BatchBuilder((int) bytes);
            builderBytes = bytes;
        }
        builder.reset();
        return builder;
    }
}
