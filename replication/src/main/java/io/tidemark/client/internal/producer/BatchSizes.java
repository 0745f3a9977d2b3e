package io.tidemark.client.internal.producer;

import io.tidemark.client.internal.agent.BatchLimit;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * The sizes of a producer's batches. Their buffers come in {@code batchBytes} multiplied or divided by a power of two.
 * Batches that grow beyond {@code batchBytes} put more bytes in flight and cost the brokers less per byte. Thread-safe.
 */
final class BatchSizes {
    /** The multiple of {@code batchBytes} that any partition with a backlog may use. */
    static final int GROWTH = 4;

    /** The multiple that the busy partitions of a topic share, because few windows hold little. */
    static final int GROWTH_MAX = 16;

    /** Fewer grown batches in the buffer would leave too little memory for other partitions. */
    private static final int GROWN_BATCHES_MIN = 32;

    private static final int SMALLEST_BYTES = 1024;

    private final int batchBytes;
    private final long bufferBytes;
    private final int growthMax;
    private final BatchLimit limit;
    private final int[] capacities;

    BatchSizes(int batchBytes, long bufferBytes, boolean mayGrow, BatchLimit limit) {
        final int bytes = Math.max(1, batchBytes);
        this.batchBytes = bytes;
        this.bufferBytes = Math.max(bytes, bufferBytes);
        this.limit = limit;
        final long grownBytes = Math.min(BatchLimit.HIGHEST_BYTES, bufferBytes / GROWN_BATCHES_MIN);
        this.growthMax = mayGrow ? (int) Math.max(1, Math.min(GROWTH_MAX, grownBytes / bytes)) : 1;
        this.capacities = IntStream.concat(
                        IntStream.iterate(bytes / 2, size -> size >= SMALLEST_BYTES, size -> size / 2),
                        IntStream.iterate(1, factor -> factor <= growthMax, factor -> 2 * factor)
                                .map(factor -> factor * bytes))
                .sorted()
                .toArray();
    }

    int batchBytes() {
        return batchBytes;
    }

    long bufferBytes() {
        return bufferBytes;
    }

    /** Returns the size to which a batch may be filled, which is at most {@code growth} times {@code batchBytes}. */
    int fillBytes(int topicBytesMax, int growth) {
        final int bytesMax = Math.min(topicBytesMax, limit.bytes());
        final int factor = Math.min(limit.isKnown() ? Math.min(growth, growthMax) : 1, bytesMax / batchBytes);
        return factor == 0 ? bytesMax : Integer.highestOneBit(factor) * batchBytes;
    }

    /** Returns the capacity of a buffer for so many bytes. A record above the fill size gets just what it needs. */
    int capacityFor(int bytes, int fillBytes) {
        if (bytes <= Math.max(batchBytes, fillBytes)) {
            for (int capacity : capacities) {
                if (capacity >= bytes) {
                    return capacity;
                }
            }
        }
        return bytes;
    }

    /** Returns the number of capacities that are reused. */
    int count() {
        return capacities.length;
    }

    /** Returns the rank of a capacity from the smallest, or a negative number if such buffers are not reused. */
    int indexOf(int capacity) {
        return Arrays.binarySearch(capacities, capacity);
    }

    int brokerLimitBytes() {
        return limit.bytes();
    }
}
