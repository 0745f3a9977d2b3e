package io.tidemark.conductor.failure;

import java.util.concurrent.TimeUnit;

/**
 * Measures how long one peer has been silent. The limit adapts to an overloaded peer or a slow link: it is at least
 * twice the longest recent gap between replies, up to {@value #STRETCH_MAX} times the configured limit. A gap of over
 * twice the limit was an outage, and does not raise it.
 *
 * <p>With a limit of 500 ms, a peer that has once replied after 400 ms gets 800 ms. With a fixed limit, it would lose
 * its leaderships whenever it is a little slower still. If an outage of 10 s raised the limit too, the next failover
 * would take 2 s.
 */
final class SilenceTimer {
    static final int STRETCH_MAX = 4;

    /** A gap raises the limit for this long. */
    static final long MEMORY_NS = TimeUnit.SECONDS.toNanos(30);

    private final long configuredNs;
    private long silentNs;
    private long longestGapNs;
    private long longestGapAgeNs;
    private boolean hasHeard;

    SilenceTimer(long configuredNs) {
        this.configuredNs = configuredNs;
    }

    void advance(long elapsedNs) {
        silentNs += elapsedNs;
        longestGapAgeNs += elapsedNs;
        if (longestGapAgeNs >= MEMORY_NS) {
            longestGapAgeNs = 0;
            longestGapNs /= 2;
        }
    }

    void onHeard() {
        if (hasHeard && silentNs >= longestGapNs && silentNs < 2 * limitNs()) {
            longestGapNs = silentNs;
            longestGapAgeNs = 0;
        }
        hasHeard = true;
        silentNs = 0;
    }

    boolean isExpired() {
        return silentNs >= limitNs();
    }

    long longestLimitNs() {
        return STRETCH_MAX * configuredNs;
    }

    /** The first reply gets the longest limit, because it needs a handshake with a process that may be starting. */
    private long limitNs() {
        return hasHeard ? Math.min(longestLimitNs(), Math.max(configuredNs, 2 * longestGapNs)) : longestLimitNs();
    }
}
