package io.tidemark.conductor.cluster;

import java.util.random.RandomGenerator;

/**
 * Exponential backoff with jitter. Each delay is drawn from the upper half of the current range, so that brokers that
 * failed together do not retry together. Not thread-safe.
 */
public final class Backoff {
    private final long minNs;
    private final long maxNs;
    private final RandomGenerator random;
    private long currentNs;

    public Backoff(long minNs, long maxNs, RandomGenerator random) {
        this.minNs = minNs;
        this.maxNs = maxNs;
        this.random = random;
        this.currentNs = minNs;
    }

    public long nextNs() {
        long waitNs = currentNs / 2 + random.nextLong(currentNs / 2 + 1);
        currentNs = Math.min(maxNs, currentNs * 2);
        return waitNs;
    }

    public void reset() {
        currentNs = minNs;
    }
}
