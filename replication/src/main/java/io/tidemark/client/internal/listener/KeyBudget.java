package io.tidemark.client.internal.listener;

import io.tidemark.client.internal.support.Deadlines;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** What the failing keys of all partitions may take of a listener's memory and workers. Dispatcher's thread only. */
final class KeyBudget {
    /** What the error of a failing key may take, with its stack trace and causes. */
    private static final long FAILURE_BYTES = 4096;

    /** A sleeper takes about a tenth of this, without its record and its error. */
    private static final long HEAP_BYTES_PER_SLEEPER = 6400;

    /** While new records wait, the failures of woken keys get one part in so many of the workers' time. */
    private static final int PARTS = 20;

    /** The quick retries of a partition may take this long of all workers. */
    private static final long RETRIES_NS = TimeUnit.MILLISECONDS.toNanos(50);

    /** The listener is behind if new records have waited for a worker in most of this time. */
    private static final long BUSY_NS = TimeUnit.SECONDS.toNanos(1);

    private final int workers;
    private final long clientSleptMax;
    private final AtomicInteger clientSlept;
    private final Set<OpenKey> probing = new HashSet<>();
    private long shareBytes;
    private int keysMax = Progress.KEYS_MAX;

    /** Grows while new records wait, and shrinks otherwise. */
    private long busyNs;

    private long lastStepNs;
    private boolean isBusy;

    /** The open keys that sleep or have slept, and the memory of the sleepers' records. */
    private int slept;

    private long keptBytes;

    /** A moving average of the time that a failed attempt takes. */
    private long failureNs;

    /** The woken keys that may begin before {@link #nextProbeNs}. */
    private int credit;

    private long nextProbeNs;
    private long successes;
    private long lastSuccessNs;

    /** The listeners of a client share {@code clientSlept}, which counts their keys that sleep or have slept. */
    KeyBudget(int workers, long heapBytes, AtomicInteger clientSlept, long nowNs) {
        this.workers = workers;
        this.clientSleptMax = heapBytes / HEAP_BYTES_PER_SLEEPER;
        this.clientSlept = clientSlept;
        this.lastStepNs = nowNs;
        this.nextProbeNs = nowNs;
        this.lastSuccessNs = nowNs;
    }

    /**
     * Applies the state of the listener after a step.
     *
     * @param demand the turns that are running or could begin
     */
    void limit(long bytes, int partitions, long failingKeys, long demand, long nowNs) {
        shareBytes = bytes;
        busyNs = Math.max(0, Math.min(BUSY_NS, busyNs + (isBusy ? nowNs - lastStepNs : lastStepNs - nowNs)));
        isBusy = demand > workers;
        lastStepNs = nowNs;
        // In an outage, 256 errors for each of 100 partitions would take 100 MiB. So they get as much as the records.
        final long allowed = Math.max(Progress.KEYS_MAX, shareBytes / FAILURE_BYTES);
        final long share = Math.max(1, allowed / Math.max(1, partitions));
        keysMax = (int) (failingKeys - slept < allowed ? Progress.KEYS_MAX : Math.min(Progress.KEYS_MAX, share));
    }

    /** Returns the most open keys of a partition that have never slept. */
    int keysMax() {
        return keysMax;
    }

    /** Returns whether so many failing keys of a partition leave half of its places, and time, to the others. */
    boolean mayStayAwake(int failing) {
        return 2 * failing < keysMax && failing * failureNs < workers * RETRIES_NS;
    }

    boolean hasRoomForSleeper() {
        return clientSlept.get() < clientSleptMax;
    }

    boolean hasRoomForRecord(long bytes) {
        return keptBytes + bytes <= shareBytes;
    }

    boolean hasRoomForError() {
        return slept < Progress.KEYS_MAX;
    }

    /** Counts a change of the keys that have slept, and of the sleepers' records. */
    void count(int keys, long bytes) {
        slept += keys;
        clientSlept.addAndGet(keys);
        keptBytes += bytes;
    }

    /**
     * Returns whether a woken key may begin a turn. If each of 10,000 keys times out after 10 s, they could occupy all
     * of 64 workers for ever. So they get at most half. While the listener is behind, one begins every 3 s. Each
     * that succeeds lets two more begin, so the retries of a service that only fails at times are not held back.
     */
    boolean mayProbe(long nowNs) {
        return probing.size() < Math.max(1, workers / 2)
                && (2 * busyNs < BUSY_NS || credit > 0 || Deadlines.passed(nowNs, nextProbeNs));
    }

    void beginProbe(OpenKey key, long nowNs) {
        probing.add(key);
        nextProbeNs = credit > 0 ? nextProbeNs : nowNs + failureNs * PARTS / workers;
        credit = Math.max(0, credit - 1);
    }

    void onRecovered(int keys) {
        credit = Math.min(workers + 1, credit + keys);
    }

    void endProbe(OpenKey key) {
        probing.remove(key);
    }

    /** Counts a turn of the current assignment. */
    void onEnded(Turn ended, long nowNs) {
        final int handled =
                ended.isDeadLetter() ? 0 : ended.finished() - ended.delayed().size();
        if (handled > 0) {
            successes += handled;
            lastSuccessNs += Deadlines.left(lastSuccessNs, ended.startNs());
        }
        if (ended.finished() == 0 && ended.attempts().error() != null) {
            failureNs = (3 * failureNs + nowNs - ended.startNs()) / 4;
        }
    }

    /** Returns the number of records whose handler has returned. */
    long successes() {
        return successes;
    }

    /** Returns whether a call has succeeded that began at this time or later. */
    boolean hasSucceededSince(long timeNs) {
        return Deadlines.passed(lastSuccessNs, timeNs);
    }
}
