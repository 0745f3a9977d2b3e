package io.tidemark.log.archive.remote;

import java.util.concurrent.CancellationException;
import org.agrona.concurrent.SystemNanoClock;

/**
 * Fits a log's last uploads into the time of its close. Objects keep their full size until one is too slow for that
 * time. That upload is given up, and the logs that are closing on the same store continue with a small object. Each
 * further one is as large as the speed of the last allows. Thread-safe.
 */
public final class ClosePace {
    private static final long BYTES_MIN = 4 << 10;

    /** A link may let a small object through faster than a large one. */
    private static final int GROWTH_MAX = 16;

    /** A request is judged after one such part of the close, and the last one is kept for a small object. */
    private static final int PARTS = 10;

    /** A request that transfers nothing may have filled the buffers of a slow link, or wait for a distant store. */
    private static final int SILENT_PARTS = 4;

    /** The put of an object, the read of its index, and the write of the manifest. */
    private static final int REQUESTS_OF_OBJECT = 3;

    /** The link may be slower for the next object. */
    private static final double TIME_USED = 0.75;

    private final StoreThreads.Share share;

    // Guarded by this.
    private boolean isClosing;
    private long askedNs;
    private long endNs;
    private long partNs;
    private boolean isFullSize;
    private boolean isOptional;

    /** The time of the fastest request. */
    private long latencyNs = 10_000_000_000L;

    /** The last object of the close. */
    private long lastBytes;

    private long lastNs;

    ClosePace(StoreThreads.Share share) {
        this.share = share;
    }

    private static long nowNs() {
        return SystemNanoClock.INSTANCE.nanoTime();
    }

    /** Begins the close, or moves its end. */
    public synchronized void closeIn(long leftNs) {
        if (!isClosing) {
            isClosing = true;
            askedNs = nowNs();
            partNs = leftNs / PARTS;
            lastBytes = 0;
        }
        endNs = nowNs() + leftNs;
    }

    /** Says whether the next requests are maintenance, for which a close waits only briefly. */
    public synchronized void optional(boolean isMaintenance) {
        isOptional = isMaintenance;
    }

    /** Returns the size of the next object, or the largest number for the full size. */
    public synchronized long nextObjectBytes() {
        isFullSize = !isClosing || share.tooSlowNs - askedNs < 0;
        final double transferNs = TIME_USED * (endNs - nowNs() - REQUESTS_OF_OBJECT * latencyNs);
        final double growth = Math.min(GROWTH_MAX, transferNs / Math.max(1, lastNs - latencyNs));
        return isFullSize ? Long.MAX_VALUE : Math.max(BYTES_MIN, (long) (growth * lastBytes));
    }

    /**
     * Throws {@link CancellationException} if the close cannot wait for a request in flight.
     *
     * @param bytes the size of the object that it uploads, or 0
     */
    synchronized void check(long bytes, long sentBytes, long startNs, long progressNs) {
        final long nowNs = nowNs();
        if (isClosing && isOptional && nowNs - askedNs >= partNs) {
            throw new CancellationException("the close ends the maintenance");
        }
        if (!isClosing || !isFullSize || bytes <= BYTES_MIN || nowNs - startNs < partNs) {
            return;
        }
        final double expectedNs = (nowNs - startNs) * (sentBytes == 0 ? 1 : (double) bytes / sentBytes);
        if (expectedNs > endNs - startNs - partNs - REQUESTS_OF_OBJECT * latencyNs
                || nowNs - progressNs >= SILENT_PARTS * partNs) {
            share.tooSlowNs = nowNs;
            lastBytes = 0;
            throw new CancellationException("the object is too large for the close");
        }
    }

    /** Learns from a request that has succeeded. */
    synchronized void succeeded(long bytes, long startNs) {
        final long durationNs = nowNs() - startNs;
        latencyNs = Math.min(latencyNs, durationNs);
        if (bytes > 0) {
            lastBytes = bytes;
            lastNs = durationNs;
        }
    }
}
