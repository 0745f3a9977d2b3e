package io.tidemark.client.internal.listener;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The failures of the first record of a backlog, and what follows from them. Reads no clock.
 *
 * @param attempts the failures that the record has caused
 * @param outages the failures since then that it has not caused, such as a send to a partition without a leader
 * @param error the last failure of either kind
 * @param finalError the error of the last attempt, once the record has no attempts left
 */
record Retry(
        long offset,
        int attempts,
        int outages,
        Throwable error,
        @Nullable Throwable finalError,
        long dueNs) {
    private static final long BACKOFF_MAX_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long OUTAGE_BACKOFF_MAX_NS = TimeUnit.SECONDS.toNanos(5);

    /** For the retries that have no limit. */
    private static final long BACKOFF_MIN_NS = TimeUnit.MILLISECONDS.toNanos(50);

    /** One outage is ordinary, because a rebalance or a failover can abort a transaction. */
    private static final int STUCK_OUTAGES = 3;

    /** What has failed. */
    enum Cause {
        /** The handler has thrown, or has sent a record that its topic rejects. */
        HANDLER,
        /** The record cannot be decoded. */
        CODEC,
        /** The brokers or the executor, so the failure does not use an attempt. */
        OUTAGE
    }

    /** Returns the state of a record after one more failure. */
    static Retry after(
            @Nullable Retry previous,
            long offset,
            Cause cause,
            Throwable error,
            ListenerSettings settings,
            long nowNs) {
        final Retry before =
                previous != null && previous.offset == offset ? previous : new Retry(offset, 0, 0, error, null, nowNs);
        if (cause == Cause.OUTAGE) {
            final long pauseNs = doubled(BACKOFF_MIN_NS, before.outages, OUTAGE_BACKOFF_MAX_NS);
            return new Retry(offset, before.attempts, before.outages + 1, error, before.finalError, nowNs + pauseNs);
        }
        final boolean isLast = cause == Cause.CODEC || before.attempts + 1 >= settings.attempts();
        final long firstNs = isLast ? Math.max(BACKOFF_MIN_NS, settings.backoffNs()) : settings.backoffNs();
        final long pauseNs =
                isLast && settings.deadLetters() != null ? 0 : doubled(firstNs, before.attempts, BACKOFF_MAX_NS);
        return new Retry(offset, before.attempts + 1, 0, error, isLast ? error : null, nowNs + pauseNs);
    }

    private static long doubled(long firstNs, int times, long maxNs) {
        return Math.max(firstNs, (long) Math.min((double) maxNs, Math.scalb((double) firstNs, times)));
    }

    boolean isDead(ListenerSettings settings) {
        return finalError != null && settings.deadLetters() != null;
    }

    boolean isStuck(ListenerSettings settings) {
        return outages >= STUCK_OUTAGES || (finalError != null && settings.deadLetters() == null);
    }
}
