package io.tidemark.sim;

import java.time.Duration;
import java.util.SplittableRandom;

/** A broker's size limit and default retention. {@link Long#MAX_VALUE} is no limit. */
record BrokerLimits(long sizeBytes, long retentionMs, long retentionBytes) {
    static final BrokerLimits USUAL =
            new BrokerLimits(Long.MAX_VALUE, Duration.ofDays(7).toMillis(), Long.MAX_VALUE);

    /** The topic under load must fit, because the oracle expects all of its records. */
    private static final long SIZE_BYTES_MIN = 320 * 1024;

    static BrokerLimits ofSize(long bytes) {
        return new BrokerLimits(bytes, USUAL.retentionMs, USUAL.retentionBytes);
    }

    static BrokerLimits ofAge(long ms) {
        return new BrokerLimits(USUAL.sizeBytes, ms, USUAL.retentionBytes);
    }

    static BrokerLimits random(SplittableRandom random) {
        return new BrokerLimits(
                random.nextBoolean() ? USUAL.sizeBytes : SIZE_BYTES_MIN * (1 + random.nextInt(3) / 2),
                random.nextInt(3) > 0 ? USUAL.retentionMs : 4_000L * (1 + random.nextInt(3)),
                random.nextInt(3) > 0 ? USUAL.retentionBytes : 100_000L * (1 + random.nextInt(3)));
    }

    boolean hasSizeLimit() {
        return sizeBytes != USUAL.sizeBytes;
    }
}
