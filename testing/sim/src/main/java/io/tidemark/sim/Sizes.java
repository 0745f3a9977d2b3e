package io.tidemark.sim;

import io.tidemark.fetch.FetchConfig;
import io.tidemark.pipeline.context.LaneLimits;
import java.util.SplittableRandom;

/**
 * A broker's buffer sizes. Small ones keep rings and buffers full, which exposes deadlocks.
 *
 * @param ring the capacity of a lane's ring, in events
 * @param fetchBytes the size of a follower's fetch
 * @param indexBytes the index interval
 */
record Sizes(int ring, int fetchBytes, int indexBytes) {
    static final Sizes USUAL = new Sizes(LaneLimits.RING_SIZE, 1024 * 1024, 4096);

    /** Chosen so that the regression seeds keep the default sizes. */
    private static final long SALT = 0x5eed1ba4L;

    static Sizes of(long seed) {
        SplittableRandom random = new SplittableRandom(seed ^ SALT);
        if (random.nextInt(4) != 0) {
            return USUAL;
        }
        int ring = 2 << random.nextInt(6);
        int fetchBytes = 500 << random.nextInt(12);
        return new Sizes(ring, fetchBytes, 1 << random.nextInt(13));
    }

    LaneLimits limits() {
        return ring == LaneLimits.RING_SIZE
                ? LaneLimits.defaults()
                : new LaneLimits(ring, Math.max(1, ring / 4), 2 * ring, 16 * ring, LaneLimits.PARKED_CONSUMES_MAX);
    }

    FetchConfig fetch() {
        FetchConfig usual = FetchConfig.defaults();
        return new FetchConfig(
                usual.maxWaitMs(),
                fetchBytes,
                usual.connectTimeoutNs(),
                usual.replyTimeoutNs(),
                usual.backOffMinNs(),
                usual.backOffMaxNs(),
                usual.partitionBackOffNs());
    }
}
