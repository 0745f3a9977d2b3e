package io.tidemark.client.internal.support;

import java.time.Duration;
import java.util.Objects;

/**
 * Overflow-safe arithmetic on a monotonic clock with an arbitrary origin. Durations saturate and comparisons use
 * differences, so a very long timeout never appears expired.
 */
public final class Deadlines {
    /** About 73 years: effectively infinite, yet small enough that differences never overflow. */
    public static final long FOREVER_NS = Long.MAX_VALUE / 4;

    private Deadlines() {}

    /** Converts a non-negative duration, saturating at {@link #FOREVER_NS}. */
    public static long durationNs(Duration duration) {
        return duration.toSeconds() >= FOREVER_NS / 1_000_000_000L ? FOREVER_NS : duration.toNanos();
    }

    /** Like {@link #durationNs}, for an application's argument, which it checks. */
    public static long timeoutNs(Duration timeout) {
        if (Objects.requireNonNull(timeout, "timeout").isNegative()) {
            throw new IllegalArgumentException("the timeout must not be negative: timeout=" + timeout);
        }
        return durationNs(timeout);
    }

    public static long after(long nowNs, long durationNs) {
        return nowNs + Math.min(durationNs, FOREVER_NS);
    }

    public static boolean passed(long nowNs, long deadlineNs) {
        return nowNs - deadlineNs >= 0;
    }

    /** Returns the remaining nanoseconds, or 0 after the deadline. */
    public static long left(long nowNs, long deadlineNs) {
        return Math.max(0, deadlineNs - nowNs);
    }
}
