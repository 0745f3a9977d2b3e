package io.tidemark.sim;

import io.tidemark.fetch.FetchConfig;
import io.tidemark.pipeline.LaneLimits;
import java.util.SplittableRandom;

/**
 * How much a broker takes at once. Where that is little, rings and buffers are full all the time, and whoever waits for
 * room in a circle waits for ever.
 *
 * @param ring events that fit into the ring of a lane
 * @param fetchBytes what a follower asks for at once
 * @param indexBytes bytes of log between two entries of an index
 */
record Sizes(int ring, int fetchBytes, int indexBytes) {
    static final Sizes USUAL = new Sizes(LaneLimits.RING_SIZE, 1024 * 1024, 4096);

    /** Few seeds have unusual sizes, and by this salt none that a test names: those stay the runs that they were. */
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

    /** What may wait in a lane. */
    LaneLimits limits() {
        return ring == LaneLimits.RING_SIZE
                ? LaneLimits.defaults()
                : new LaneLimits(
                        ring,
                        Math.max(1, ring / 4),
                        2 * ring,
                        16 * ring,
                        LaneLimits.PARKED_CONSUMES_MAX,
                        LaneLimits.CONNECTIONS_MAX);
    }

    /** How followers fetch. */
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
