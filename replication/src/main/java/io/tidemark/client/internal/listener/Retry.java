package io.tidemark.client.internal.listener;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The failures of the first record of a queue, and what follows from them. Reads no clock.
 *
 * @param attempts the failures that the record has caused
 * @param outages the failures since then that it has not caused, such as a send to a partition without a leader
 * @param error the last failure of either kind
 * @param finalError the error of the last attempt, once the record has no attempts left
 * @param waitingSinceNs when the first attempt of the current series of temporary errors began
 * @param delayedError the error of the last attempt, if the record continues in the retry topic
 */
record Retry(
        long offset,
        int attempts,
        int outages,
        Throwable error,
        @Nullable Throwable finalError,
        long dueNs,
        OptionalLong waitingSinceNs,
        @Nullable Throwable delayedError) {
    private static final long BACKOFF_MAX_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long OUTAGE_BACKOFF_MAX_NS = TimeUnit.SECONDS.toNanos(5);

    /** For the retries that have no limit, which would spin with a backoff of zero. */
    private static final long BACKOFF_MIN_NS = TimeUnit.MILLISECONDS.toNanos(50);

    /** One outage is ordinary, because a rebalance or a failover can abort a transaction. */
    private static final int STUCK_OUTAGES = 3;

    /** An attempt may wait long for its temporary error, as for a connection from a pool. */
    private static final long STUCK_WAIT_NS = TimeUnit.SECONDS.toNanos(3);

    /** What has failed. */
    enum Cause {
        /** The handler has thrown, or has sent a record that its topic rejects. */
        HANDLER,
        /** The record, in a way that a retry would only repeat. */
        FINAL,
        /** A service that the handler or the codec needs, so the failure does not use an attempt. */
        TEMPORARY,
        /** The brokers or the executor, so the failure does not use an attempt. */
        OUTAGE
    }

    /** Returns the state of a record whose last failure, if any, has used an attempt. */
    static Retry of(long offset, int attempts, Throwable error, boolean isLast, long dueNs) {
        return new Retry(offset, attempts, 0, error, isLast ? error : null, dueNs, OptionalLong.empty(), null);
    }

    static Retry delayed(long offset, int attempts, Throwable error, long nowNs) {
        return new Retry(offset, attempts, 0, error, null, nowNs, OptionalLong.empty(), error);
    }

    /** Returns the state after one more failure, in a turn that began at {@code startNs}. */
    Retry after(Cause cause, Throwable next, ListenerSettings settings, long startNs, long nowNs) {
        if (cause == Cause.OUTAGE || cause == Cause.TEMPORARY) {
            final boolean waits = cause == Cause.TEMPORARY;
            final long firstNs = Math.max(BACKOFF_MIN_NS, waits ? settings.backoffNs() : 0);
            final long pauseNs = doubled(firstNs, outages, OUTAGE_BACKOFF_MAX_NS);
            final OptionalLong sinceNs = waits ? OptionalLong.of(waitingSinceNs.orElse(startNs)) : waitingSinceNs;
            return new Retry(offset, attempts, outages + 1, next, finalError, nowNs + pauseNs, sinceNs, delayedError);
        }
        if (cause == Cause.HANDLER && settings.delaysAfter(attempts + 1)) {
            return delayed(offset, attempts + 1, next, nowNs);
        }
        final boolean isLast = cause == Cause.FINAL || attempts + 1 >= settings.attemptsHere();
        final long firstNs = isLast ? Math.max(BACKOFF_MIN_NS, settings.backoffNs()) : settings.backoffNs();
        final long pauseNs = isLast && settings.deadLetters() != null ? 0 : doubled(firstNs, attempts, BACKOFF_MAX_NS);
        return of(offset, attempts + 1, next, isLast, nowNs + pauseNs);
    }

    private static long doubled(long firstNs, int times, long maxNs) {
        return Math.max(firstNs, (long) Math.min((double) maxNs, Math.scalb((double) firstNs, times)));
    }

    boolean isDelayed() {
        return delayedError != null;
    }

    boolean isDead(ListenerSettings settings) {
        return finalError != null && settings.deadLetters() != null;
    }

    boolean isStuck(ListenerSettings settings, long nowNs) {
        return outages >= STUCK_OUTAGES
                || nowNs - waitingSinceNs.orElse(nowNs) >= STUCK_WAIT_NS
                || (finalError != null && settings.deadLetters() == null);
    }
}
