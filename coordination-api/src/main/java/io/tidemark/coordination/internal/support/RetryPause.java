package io.tidemark.coordination.internal.support;

import java.time.Duration;

/**
 * The pauses between attempts that keep failing. They double up to a threshold, and then grow by an eighth each time,
 * up to two seconds. The slow growth lets a session outlast a short outage. Not thread-safe.
 */
public final class RetryPause {
    private static final long PAUSE_NS_MAX = 2_000_000_000L;
    private static final int GROWTH_DIVISOR = 8;

    private final long firstNs;
    private final long thresholdNs;
    private long pauseNs;

    /** Creates a sequence that starts at {@code first} and doubles up to {@code threshold}. */
    public RetryPause(Duration first, Duration threshold) {
        this.firstNs = first.toNanos();
        this.thresholdNs = threshold.toNanos();
        this.pauseNs = firstNs;
    }

    /** Returns the next pause in nanoseconds. */
    public long nextNs() {
        long nextNs = pauseNs;
        pauseNs = nextNs < thresholdNs
                ? Math.min(thresholdNs, 2 * nextNs)
                : Math.min(PAUSE_NS_MAX, nextNs + nextNs / GROWTH_DIVISOR);
        return nextNs;
    }

    /** Starts the sequence again. */
    public void reset() {
        pauseNs = firstNs;
    }
}
