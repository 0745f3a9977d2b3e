package io.tidemark.client.internal.listener;

import io.tidemark.client.internal.listener.OpenKey.State;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Decides what follows from a key's failure: whether it uses an attempt, and whether the key sleeps until the next.
 * {@link OpenKeys#update} must follow each call. Dispatcher's thread only.
 */
final class KeyFailures {
    /** A key sleeps if its next attempt is this long after its first failure. The default attempts take less. */
    private static final long AWAKE_NS = TimeUnit.SECONDS.toNanos(5);

    private final ListenerSettings settings;
    private final KeyBudget budget;
    private final Sleepers sleepers;
    private final Outage outage;

    /** The first unfinished offset of the partition, as of the last commit. */
    private long oldestOffset;

    KeyFailures(ListenerSettings settings, KeyBudget budget, Sleepers sleepers, Outage outage) {
        this.settings = settings;
        this.budget = budget;
        this.sleepers = sleepers;
        this.outage = outage;
    }

    void oldestOffset(long value) {
        oldestOffset = value;
    }

    /** Applies a turn of the current assignment, in a partition with so many failing keys awake. */
    void endTurn(OpenKey key, Turn ended, CrashSearch search, int failingAwake, long nowNs) {
        if (ended.finished() > 0 && (key.state == State.WOKEN || outage.isFront(key))) {
            sleepers.onRecovered(nowNs);
        }
        sleepers.remove(key);
        budget.onEnded(ended, nowNs);
        final boolean isExcused = excuses(key, ended, nowNs);
        if (isExcused) {
            ended.attempts().excuse();
        }
        key.queue.endTurn(ended, search, nowNs);
        key.failingSinceNs = ended.finished() > 0 || !ended.isRetry() ? nowNs : key.failingSinceNs;
        final Retry retry = key.queue.retry();
        if (retry == null) {
            outage.onFinished(key);
        } else if (isExcused && outage.isFront(key)) {
            key.queue.retryAt(nowNs + settings.backoffNs());
        } else if (canSleep(key, retry)
                && (isExcused
                        || retry.dueNs() - key.failingSinceNs >= AWAKE_NS
                        || !budget.mayStayAwake(failingAwake))) {
            // The record has not ended the process. It would otherwise run in isolation for days.
            search.onTemporaryError(retry.offset());
            pause(key, nowNs);
        }
    }

    /**
     * A key begins a delay only if it can sleep. If 256 keys waited for an hour in their places, their partition would
     * stay blocked for that hour after an outage.
     */
    private boolean excuses(OpenKey key, Turn ended, long nowNs) {
        if (settings.delaysInOrder(ended.records().get(0))) {
            return ended.attempts().error() != null
                    && ended.attempts().cause() == Retry.Cause.HANDLER
                    && !sleepers.hasRoomFor(key);
        }
        return settings.deadLetters() != null
                && !settings.hasDelays()
                && !settings.holdsCopies()
                && outage.excuses(key, ended, nowNs);
    }

    /** Returns whether a key may sleep without a further attempt. One that has crashed needs that first. */
    boolean maySleep(OpenKey key, CrashSearch search) {
        final Retry retry = key.queue.retry();
        return retry != null && canSleep(key, retry) && search.crashesAt(retry.offset()) == 0;
    }

    /** A dead letter needs its error, and the copies in the retry topic have had their wait. */
    private boolean canSleep(OpenKey key, Retry retry) {
        return !retry.isDead(settings)
                && !outage.isFront(key)
                && !retry.isDelayed()
                && !settings.holdsCopies()
                && key.queue.turn() == null
                && sleepers.hasRoomFor(key);
    }

    /** Makes a key sleep after a failure in this assignment. */
    void pause(OpenKey key, long nowNs) {
        final Retry retry = Objects.requireNonNull(key.queue.retry());
        if (retry.isEndless()) {
            key.queue.retryAt(retry.dueNs() + sleepers.extraPauseNs(nowNs - key.failingSinceNs));
        }
        sleep(key, retry.isEndless(), nowNs);
    }

    /** Makes a key sleep that was failing before this assignment, for an unknown time. */
    void takeOver(OpenKey key, long nowNs) {
        key.failingSinceNs = nowNs - Sleepers.PAUSE_MAX_NS;
        sleep(key, !Objects.requireNonNull(key.queue.retry()).isInDelay(), nowNs);
    }

    private void sleep(OpenKey key, boolean mayWakeEarly, long nowNs) {
        final RecordQueue queue = key.queue;
        final int kept = !queue.isEmpty() && budget.hasRoomForRecord(queue.nextBytes()) ? 1 : 0;
        if (queue.size() > kept) {
            key.missFrom(queue.forgetAfter(kept));
        }
        // The status shows the oldest.
        if (!budget.hasRoomForError() && Objects.requireNonNull(queue.retry()).offset() > oldestOffset) {
            queue.forgetError();
        }
        sleepers.add(key, mayWakeEarly, nowNs);
    }
}
