package io.tidemark.pipeline.context;

/**
 * Bounds on the work queued in a lane. At a limit the lane stops reading from the connection; requests that were
 * already read and do not fit are rejected with BACK_PRESSURE.
 *
 * @param ringSize slots for events from other threads, a power of two
 * @param ringBatchMax ring events handled between socket polls
 * @param pendingPerConnectionMax pending requests at which a connection is paused
 * @param pendingMax pending produce requests in the lane
 */
public record LaneLimits(
        int ringSize, int ringBatchMax, int pendingPerConnectionMax, int pendingMax, int parkedConsumesMax) {
    public static final int RING_SIZE = 1024;

    public static final int RING_BATCH_MAX = 256;

    public static final int PENDING_PER_CONNECTION_MAX = 8 * 1024;

    /** So many parked reads count as one pending request, because a Kafka consumer has one for each partition. */
    public static final int READS_PER_REQUEST = 2;

    public static final int PENDING_MAX = 64 * 1024;

    public static final int PARKED_CONSUMES_MAX = 64 * 1024;

    public LaneLimits {
        if (Integer.bitCount(ringSize) != 1
                || ringBatchMax <= 0
                || pendingPerConnectionMax <= 0
                || pendingMax <= 0
                || parkedConsumesMax <= 0) {
            throw new IllegalArgumentException("bad lane limits: ringSize=" + ringSize + ", ringBatchMax="
                    + ringBatchMax + ", pendingPerConnectionMax=" + pendingPerConnectionMax + ", pendingMax="
                    + pendingMax + ", parkedConsumesMax=" + parkedConsumesMax
                    + "; all must be positive, and ringSize a power of two");
        }
    }

    public static LaneLimits defaults() {
        return new LaneLimits(RING_SIZE, RING_BATCH_MAX, PENDING_PER_CONNECTION_MAX, PENDING_MAX, PARKED_CONSUMES_MAX);
    }
}
