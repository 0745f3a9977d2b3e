package io.tidemark.log.segment;

/**
 * When a segment's records were first stored, on this node or on a leader. Times are those of the store's clock, and
 * are never too early, so the earlier of two is the better one. Thread-safe.
 */
public final class SegmentAge {
    public static final long UNKNOWN = Long.MAX_VALUE;

    /** The size of the segment for which {@link #lastMs} holds. */
    private int coveredBytes;

    private long firstMs = UNKNOWN;
    private long lastMs = UNKNOWN;

    SegmentAge(int sizeBytes) {
        coveredBytes = sizeBytes;
    }

    /** Returns whether the segment has grown since it was opened or last dated. */
    public synchronized boolean hasGrownTo(int sizeBytes) {
        return sizeBytes > coveredBytes;
    }

    /** Returns when the segment had reached this size, or {@link #UNKNOWN}. */
    public synchronized long lastMs(int sizeBytes) {
        return sizeBytes > coveredBytes ? UNKNOWN : lastMs;
    }

    /** Records that the bytes below this size were stored at this time or earlier. */
    public synchronized void storedBy(int sizeBytes, long timeMs) {
        if (sizeBytes == coveredBytes) {
            lastMs = Math.min(lastMs, timeMs);
        } else if (sizeBytes > coveredBytes) {
            if (coveredBytes == 0) {
                begunBy(timeMs);
            }
            lastMs = timeMs;
            coveredBytes = sizeBytes;
        }
    }

    /** Returns when the first record was stored, or {@link #UNKNOWN}. This times a roll, and never a deletion. */
    public synchronized long firstMs() {
        return firstMs;
    }

    public synchronized void begunBy(long timeMs) {
        firstMs = Math.min(firstMs, timeMs);
    }
}
