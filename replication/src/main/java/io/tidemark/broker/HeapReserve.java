package io.tidemark.broker;

import java.lang.ref.SoftReference;
import org.agrona.concurrent.NanoClock;

/**
 * Tells a broker's agents that the heap is full before they start a step, so that they can wait instead of leaving it
 * half done. The JVM clears all soft references before it throws an {@link OutOfMemoryError}, so the heap has room as
 * long as a softly referenced block exists or can be allocated again. The host can always use its memory. Thread-safe.
 */
final class HeapReserve {
    /** G1 gives a block of this size a region of its own in a small heap, and allocates only from free regions. */
    private static final int BYTES = 512 * 1024;

    /** Taking back only the block that was just freed would report room that the first step then lacks. */
    private static final int SPARE_BLOCKS = 3;
    /** Each failed attempt costs the host a full collection. */
    private static final long RETRY_NS = 100_000_000;

    private final NanoClock clock;
    private volatile SoftReference<byte[]> block = new SoftReference<>(new byte[BYTES]);
    private long retryAtNs;

    HeapReserve(NanoClock clock) {
        this.clock = clock;
        retryAtNs = clock.nanoTime();
    }

    boolean hasRoom() {
        return block.get() != null || renew();
    }

    private synchronized boolean renew() {
        if (block.get() != null) {
            return true;
        }
        if (clock.nanoTime() - retryAtNs < 0) {
            return false;
        }
        try {
            byte[][] blocks = new byte[1 + SPARE_BLOCKS][BYTES];
            block = new SoftReference<>(blocks[0]);
            return true;
        } catch (OutOfMemoryError full) {
            retryAtNs = clock.nanoTime() + RETRY_NS;
            return false;
        }
    }
}
