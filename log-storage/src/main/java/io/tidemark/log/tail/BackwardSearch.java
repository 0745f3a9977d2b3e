package io.tidemark.log.tail;

import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.StorageException;
import io.tidemark.log.format.BatchDescriptor;
import org.agrona.DirectBuffer;

/**
 * Finds the last batches below an offset, although a log can only be read forwards. It guesses where they begin from
 * the offsets that the previous batches covered. It doubles the distance over a gap, and halves it while a read ends
 * too early or fails. A gap therefore takes a logarithmic number of reads, and corruption is reported only when no
 * batch follows it. Not thread-safe.
 */
public final class BackwardSearch {
    static final int READ_BYTES = 256 << 10;

    private static final long DISTANCE_MAX = Long.MAX_VALUE / 4;

    private final BatchSource source;
    private long distance = 16;

    public BackwardSearch(BatchSource source) {
        this.source = source;
    }

    /** Returns the last batches that overlap a range of offsets, which is not empty, or no bytes if there are none. */
    public DirectBuffer lastBatches(long startOffset, long endOffset) {
        // No batch has an offset from high on. A read below low is known not to reach it.
        long high = endOffset;
        long low = Long.MAX_VALUE;
        while (true) {
            final long from = Math.max(high - distance, low < high ? low + (high - low) / 2 : startOffset);
            try {
                final DirectBuffer batches = source.read(from, high);
                if (batches.capacity() == 0) {
                    if (from == startOffset) {
                        return batches;
                    }
                    high = from;
                    distance = Math.min(2 * distance, DISTANCE_MAX);
                    continue;
                }
                final long next = nextOffset(batches);
                if (next >= high || source.read(next, high).capacity() == 0) {
                    final long covered =
                            Math.min(next, high) - Math.min(BatchDescriptor.lastOffset(batches, 0), high - 1);
                    distance = Math.min(covered, DISTANCE_MAX) * (batches.capacity() < READ_BYTES / 3 ? 2 : 1);
                    return batches;
                }
                low = next;
            } catch (final StorageException e) {
                if (from == high - 1 || e instanceof RemoteStoreException) {
                    throw e;
                }
                low = from;
            }
        }
    }

    private static long nextOffset(DirectBuffer batches) {
        int last = 0;
        for (int at = 0; at < batches.capacity(); at += (int) BatchDescriptor.sizeInBytes(batches, at)) {
            last = at;
        }
        return BatchDescriptor.lastOffset(batches, last) + 1;
    }
}
