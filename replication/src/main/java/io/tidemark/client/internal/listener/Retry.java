package io.tidemark.client.internal.listener;

import java.util.List;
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
 * @param delays the delays that the record has begun in its key's queue
 */
record Retry(
        long offset,
        int attempts,
        int outages,
        Throwable error,
        @Nullable Throwable finalError,
        long dueNs,
        OptionalLong waitingSinceNs,
        @Nullable Throwable delayedError,
        int delays) {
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

    /** Stands for the errors of thousands of keys, and for those that another member has seen. It has no stack. */
    private static final class NotKeptException extends Exception {
        private static final long serialVersionUID = 1L;

        NotKeptException() {
            super(
                    "the error of the last attempt is no longer known; see the log, or the next attempt",
                    null,
                    false,
                    false);
        }
    }

    /** Returns the state of a record whose last failure, if any, has used an attempt. */
    static Retry of(long offset, int attempts, Throwable error, boolean isLast, long dueNs) {
        return new Retry(offset, attempts, 0, error, isLast ? error : null, dueNs, OptionalLong.empty(), null, 0);
    }

    static Retry delayed(long offset, int attempts, Throwable error, long nowNs) {
        return new Retry(offset, attempts, 0, error, null, nowNs, OptionalLong.empty(), error, 0);
    }

    /** Continues from the progress of a former owner, and from what this one knows of the record. */
    static Retry stored(long offset, Progress.Wait wait, @Nullable Retry known, long dueNs) {
        final Retry last = known == null ? of(offset, 0, new NotKeptException(), false, dueNs) : known;
        final int attempts = Math.max(last.attempts, wait.attempts());
        return new Retry(
                offset, attempts, 0, last.error, last.finalError, dueNs, OptionalLong.empty(), null, wait.delays());
    }

    Retry dueAt(long timeNs) {
        return new Retry(offset, attempts, outages, error, finalError, timeNs, waitingSinceNs, delayedError, delays);
    }

    /** Not for a record that is about to become a dead letter or a copy. */
    Retry withoutError() {
        final Throwable unknown = new NotKeptException();
        final Throwable last = finalError == null ? null : unknown;
        return new Retry(offset, attempts, outages, unknown, last, dueNs, waitingSinceNs, null, delays);
    }

    /** Returns the state after one more failure, in a turn that began at {@code startNs}. */
    Retry after(Cause cause, Throwable next, ListenerSettings settings, long startNs, long nowNs) {
        if (cause == Cause.OUTAGE || cause == Cause.TEMPORARY) {
            final boolean waits = cause == Cause.TEMPORARY;
            final long firstNs = Math.max(BACKOFF_MIN_NS, waits ? settings.backoffNs() : 0);
            final long pauseNs = doubled(firstNs, outages, OUTAGE_BACKOFF_MAX_NS);
            final OptionalLong sinceNs = waits ? OptionalLong.of(waitingSinceNs.orElse(startNs)) : waitingSinceNs;
            return new Retry(
                    offset, attempts, outages + 1, next, finalError, nowNs + pauseNs, sinceNs, delayedError, delays);
        }
        if (cause == Cause.HANDLER && settings.delaysAfter(attempts + 1)) {
            return delayed(offset, attempts + 1, next, nowNs);
        }
        final boolean isLast = cause == Cause.FINAL || attempts + 1 >= settings.attemptsHere();
        final long firstNs = isLast ? Math.max(BACKOFF_MIN_NS, settings.backoffNs()) : settings.backoffNs();
        final long pauseNs = isLast && settings.deadLetters() != null ? 0 : doubled(firstNs, attempts, BACKOFF_MAX_NS);
        return of(offset, attempts + 1, next, isLast, nowNs + pauseNs);
    }

    /**
     * Like {@link #after}, for an error of the handler in a record that waits for its delays in its key's queue.
     *
     * <p>Suppose that the delays take a day, and that a key has 100 records. Its last record would become a dead letter
     * after 100 days. So once a record has used all delays, the next ones wait only until they are a day old.
     *
     * @param waitedMs the age of such a record, and otherwise 0
     */
    Retry afterInOrder(Throwable next, ListenerSettings settings, long waitedMs, long nowNs) {
        if (waitedMs == 0 && delays == 0 && attempts + 1 < settings.attempts()) {
            return after(Cause.HANDLER, next, settings, nowNs, nowNs);
        }
        final List<Long> delaysMs = settings.delaysMs();
        long sumMs = 0;
        for (int i = 0; i < delaysMs.size(); i++) {
            sumMs += delaysMs.get(i);
            if (i >= delays && sumMs > waitedMs) {
                return inDelay(i + 1, next, false, Math.min(delaysMs.get(i), sumMs - waitedMs), nowNs);
            }
        }
        final boolean isLast = settings.deadLetters() != null;
        return inDelay(delaysMs.size(), next, isLast, isLast ? 0 : delaysMs.get(delaysMs.size() - 1), nowNs);
    }

    private Retry inDelay(int count, Throwable next, boolean isLast, long delayMs, long nowNs) {
        final long endNs = nowNs + TimeUnit.MILLISECONDS.toNanos(delayMs);
        return new Retry(offset, attempts + 1, 0, next, isLast ? next : null, endNs, OptionalLong.empty(), null, count);
    }

    private static long doubled(long firstNs, int times, long maxNs) {
        return Math.max(firstNs, (long) Math.min((double) maxNs, Math.scalb((double) firstNs, times)));
    }

    boolean isDelayed() {
        return delayedError != null;
    }

    /** Returns whether the record waits for a delay in its key's queue. */
    boolean isInDelay() {
        return delays > 0 && outages == 0 && finalError == null;
    }

    /** Returns whether the record can be tried any number of times, so that an early attempt costs it nothing. */
    boolean isEndless() {
        return outages > 0 || finalError != null;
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
