package io.tidemark.log.state;

import io.tidemark.log.BatchBuilder;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** Lends the direct buffers in which large records are encoded, so that no log keeps one. Thread-safe. */
public final class BuilderPool {
    /** One builder is kept even if it is larger. */
    private static final long IDLE_BYTES_MAX = Runtime.getRuntime().maxMemory() / 16;

    private final ArrayDeque<BatchBuilder> idle = new ArrayDeque<>();
    private long idleBytes;

    /** Returns an empty builder of at least this capacity. */
    public BatchBuilder take(int capacityBytes) {
        final BatchBuilder builder = poll();
        if (builder == null || builder.buffer().capacity() < capacityBytes) {
            // Rounded up, so that records of growing size do not each allocate.
            return new BatchBuilder((int) Math.min(Integer.MAX_VALUE, capacityBytes + capacityBytes / 4L));
        }
        builder.reset();
        return builder;
    }

    private synchronized @Nullable BatchBuilder poll() {
        final BatchBuilder builder = idle.poll();
        idleBytes -= builder == null ? 0 : builder.buffer().capacity();
        return builder;
    }

    public synchronized void giveBack(BatchBuilder builder) {
        final int capacity = builder.buffer().capacity();
        if (idle.isEmpty() || idleBytes + capacity <= IDLE_BYTES_MAX) {
            try {
                idle.push(builder);
                idleBytes += capacity;
            } catch (final OutOfMemoryError e) {
                // The record was stored, so its append must not throw.
            }
        }
    }
}
