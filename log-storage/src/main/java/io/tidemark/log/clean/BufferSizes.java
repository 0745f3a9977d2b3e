package io.tidemark.log.clean;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.codec.Decompressor;

/** Estimates the heap that a pass needs besides its key map, from the batches that it has scanned. */
final class BufferSizes {
    /** For the windows into the source and the copy. */
    private static final long FILE_BYTES = 512 << 10;

    private static final long PRODUCER_BYTES = 128;
    /** Assumed for a batch that the scan does not open. */
    private static final long COMPRESSION_RATIO = 16;

    private long largest;
    private long largestCompressed;

    void add(RecordBatch batch) {
        largest = Math.max(largest, batch.sizeInBytes());
        if (batch.isCompressed()) {
            largestCompressed = Math.max(largestCompressed, batch.sizeInBytes());
        }
    }

    long bytes(int producers) {
        final long window = Math.min(Decompressor.WINDOW_BYTES, COMPRESSION_RATIO * largestCompressed);
        // The batch and its copy, in a buffer that grows by half. With a codec also its input, its window, and the
        // records before, during and after compression.
        return FILE_BYTES + largest * 5 / 2 + largestCompressed + window * 9 / 2 + producers * PRODUCER_BYTES;
    }
}
