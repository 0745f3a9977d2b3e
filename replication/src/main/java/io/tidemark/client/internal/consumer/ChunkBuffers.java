package io.tidemark.client.internal.consumer;

import java.util.ArrayDeque;
import org.agrona.BitUtil;
import org.agrona.collections.Int2ObjectHashMap;

/** Recycles the arrays that hold fetched batches, for all consumers of a client. Thread-safe. */
final class ChunkBuffers {
    private static final int CAPACITY_MIN = 256;
    private static final int STEP_MAX = 512 * 1024;

    private final Int2ObjectHashMap<ArrayDeque<byte[]>> free = new Int2ObjectHashMap<>();
    private final long bytesMax;
    private long freeBytes;
    private boolean idle;

    ChunkBuffers(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Returns the size of the array that {@link #take} returns for this length. */
    static int capacityFor(int length) {
        return length > STEP_MAX
                ? BitUtil.align(length, STEP_MAX)
                : BitUtil.findNextPositivePowerOfTwo(Math.max(CAPACITY_MIN, length));
    }

    /** Drops the free arrays before it allocates one, unless they fit beside the {@code usedBytes}. */
    byte[] take(int length, long usedBytes) {
        final int capacity = capacityFor(length);
        synchronized (this) {
            idle = false;
            final ArrayDeque<byte[]> arrays = free.get(capacity);
            if (arrays != null && !arrays.isEmpty()) {
                freeBytes -= capacity;
                return arrays.removeLast();
            }
            if (usedBytes + freeBytes + capacity > bytesMax) {
                clear();
            }
        }
        return new byte[capacity];
    }

    synchronized void recycle(byte[] array) {
        if (freeBytes + array.length <= bytesMax) {
            try {
                free.computeIfAbsent(array.length, capacity -> new ArrayDeque<>())
                        .addLast(array);
                freeBytes += array.length;
            } catch (OutOfMemoryError e) {
                clear();
            }
        }
    }

    /** Drops the free arrays if none was taken since the previous call. */
    synchronized void clearIfIdle() {
        if (idle) {
            clear();
        }
        idle = true;
    }

    private void clear() {
        free.clear();
        freeBytes = 0;
    }
}
