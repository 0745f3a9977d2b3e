package io.tidemark.client.internal.listener;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an outage whose errors are not declared as temporary from making a dead letter for each key. It serves one
 * partition of a listener with dead letters and without delays. Dispatcher's thread only.
 *
 * <p>Suppose that every call fails, and that a record has five attempts in 3 s. Without an order by key, the partition
 * gives up one record every 3 s. Here, too, one record at a time uses its attempts: the <em>front</em>. The others use
 * their first, and their further failures are <em>excused</em> as temporary. If those records are bad instead, other
 * calls will succeed, and their failures then count.
 */
final class Outage {
    /** A handler that skips one record in 100 without a call has successes in an outage too, but fewer than this. */
    private static final int FAILING_PER_SUCCESS = 10;

    /** The time since which successes speak against a record, and the listener's successes until then. */
    private record Doubt(long sinceNs, long successes, boolean isExcused) {}

    private final KeyBudget budget;
    private final Map<OpenKey, Doubt> doubts = new HashMap<>();
    private @Nullable OpenKey front;

    /** The listener's successes when an excused record last succeeded. */
    private long recovery;

    Outage(KeyBudget budget) {
        this.budget = budget;
    }

    boolean isFront(OpenKey key) {
        return key == front;
    }

    /** Returns whether the turn has failed, and must use no attempt. Call it before the queue applies the turn. */
    boolean excuses(OpenKey key, Turn ended, long nowNs) {
        if (ended.finished() > 0) {
            final Doubt doubt = doubts.isEmpty() ? null : doubts.get(key);
            recovery = doubt != null && doubt.isExcused && !ended.isDeadLetter() ? budget.successes() : recovery;
            onFinished(key);
        }
        if (ended.attempts().error() == null) {
            return false;
        }
        if (ended.attempts().cause() != Retry.Cause.HANDLER) {
            // The front must keep using attempts.
            front = isFront(key) ? null : front;
            return false;
        }
        final boolean isFirst = ended.finished() > 0 || !ended.isRetry();
        Doubt doubt = doubts.get(key);
        // If the service comes back and fails again, its successes in between say nothing about the other records.
        if (isFirst || doubt == null || (doubt.isExcused && doubt.successes < recovery)) {
            doubt = new Doubt(nowNs, budget.successes(), false);
        }
        final long successes = budget.successes() - doubt.successes;
        final boolean isBad = successes > 0
                && successes * FAILING_PER_SUCCESS >= doubts.size()
                && budget.hasSucceededSince(doubt.sinceNs);
        final boolean isExcused = !isFirst && !isBad && !isFront(key);
        doubts.put(key, new Doubt(doubt.sinceNs, doubt.successes, isExcused));
        front = front == null ? key : front;
        return isExcused;
    }

    /** The key's failed record is finished or gone. */
    void onFinished(OpenKey key) {
        front = isFront(key) ? null : front;
        if (!doubts.isEmpty()) {
            doubts.remove(key);
        }
    }

    void clear() {
        doubts.clear();
        front = null;
    }
}
