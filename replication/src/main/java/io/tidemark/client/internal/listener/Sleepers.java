package io.tidemark.client.internal.listener;

import io.tidemark.client.internal.listener.OpenKey.State;
import io.tidemark.client.internal.support.Deadlines;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.agrona.collections.Int2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a partition that <em>sleep</em> between their attempts. A sleeper keeps at most its first record, takes
 * none of the 256 places, and costs a step of the dispatcher nothing. When it is due, it is <em>woken</em> for one
 * attempt. Dispatcher's thread only.
 *
 * <p>If 3,500 keys each tried again after 5 s, they would make 700 calls a second for days. So a pause that nobody has
 * chosen, as after a temporary error, gets a random addition that grows with the number of sleepers. Some key is then
 * always about to be due, and each one that recovers wakes two more. After an outage, all are thus back within seconds.
 */
final class Sleepers {
    /** The most that each sleeper adds to the pause of another. A pause also at most doubles the time of failing. */
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(50);

    /** What the most sleepers add. */
    static final long PAUSE_MAX_NS = Progress.SLEEPERS_MAX * PAUSE_NS;

    private static final int WOKEN_MAX = 128;
    private static final int WOKEN_PER_RECOVERY = 2;

    /** Scans that begin for woken keys take one part in so many of the time, and have these pauses between them. */
    private static final int SCAN_PARTS = 20;

    private static final long SCAN_PAUSE_MIN_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long SCAN_PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(5);

    /** Compares by difference, because times may wrap. */
    private static final Comparator<OpenKey> BY_DUE_TIME = (one, other) ->
            one.wakeNs == other.wakeNs ? Integer.compare(one.hash, other.hash) : Long.signum(one.wakeNs - other.wakeNs);

    private final KeyBudget budget;
    private final Int2ObjectHashMap<OpenKey> asleep = new Int2ObjectHashMap<>(8, 0.5f, false);

    // Each sleeper is in one of these. Only a paused one may be woken early.
    private final NavigableSet<OpenKey> timed = new TreeSet<>(BY_DUE_TIME);
    private final NavigableSet<OpenKey> paused = new TreeSet<>(BY_DUE_TIME);

    private final Set<OpenKey> woken = new HashSet<>();
    private final SplittableRandom random = new SplittableRandom(0);
    private int slept;
    private long keptBytes;
    private long nextScanNs;

    Sleepers(KeyBudget budget, long nowNs) {
        this.budget = budget;
        this.nextScanNs = nowNs;
    }

    @Nullable
    OpenKey get(int hash) {
        return asleep.isEmpty() ? null : asleep.get(hash);
    }

    Collection<OpenKey> all() {
        return asleep.values();
    }

    int wokenCount() {
        return woken.size();
    }

    /** Returns the number of open keys that sleep or have slept. */
    int slept() {
        return slept;
    }

    boolean hasRoomFor(OpenKey key) {
        return key.hasSlept || (slept < Progress.SLEEPERS_MAX && budget.hasRoomForSleeper());
    }

    /** Frees the key's place, for as long as the key is open. */
    void admit(OpenKey key) {
        count(key.hasSlept ? 0 : 1, 0);
        key.hasSlept = true;
    }

    private void count(int keys, long bytes) {
        slept += keys;
        keptBytes += bytes;
        budget.count(keys, bytes);
    }

    /** Returns what to add to the pause of a key that has been failing for this long. */
    long extraPauseNs(long failingNs) {
        return random.nextLong(1 + Math.min(failingNs, asleep.size() * PAUSE_NS));
    }

    /** Puts a key to sleep until its backoff ends. Its records must not change until it is {@link #remove}d. */
    void add(OpenKey key, boolean mayWakeEarly, long nowNs) {
        admit(key);
        count(0, key.queue.bytes());
        key.state = State.ASLEEP;
        key.wakeNs = nowNs + key.queue.backoffNs(nowNs);
        asleep.put(key.hash, key);
        (mayWakeEarly ? paused : timed).add(key);
    }

    /** Makes a key an ordinary one, whatever its state. */
    void remove(OpenKey key) {
        if (key.state == State.ASLEEP) {
            count(0, -key.queue.bytes());
            asleep.remove(key.hash);
            timed.remove(key);
            paused.remove(key);
        } else if (key.state == State.WOKEN) {
            woken.remove(key);
            budget.endProbe(key);
        }
        key.state = State.AWAKE;
    }

    void onClosed(OpenKey key) {
        remove(key);
        if (key.hasSlept) {
            count(-1, 0);
        }
    }

    /** Returns how long it is until a sleeper is due. */
    long dueInNs(long nowNs) {
        return asleep.isEmpty() ? Deadlines.FOREVER_NS : Deadlines.left(nowNs, next().wakeNs);
    }

    private OpenKey next() {
        final boolean isTimed =
                paused.isEmpty() || (!timed.isEmpty() && BY_DUE_TIME.compare(timed.first(), paused.first()) < 0);
        return (isTimed ? timed : paused).first();
    }

    /** Wakes a key that is due, unless enough are woken. */
    @Nullable
    OpenKey wakeNext(long bytesMax, long nowNs) {
        if (woken.size() >= WOKEN_MAX || dueInNs(nowNs) > 0 || !wokenHoldLessThan(bytesMax)) {
            return null;
        }
        final OpenKey key = next();
        remove(key);
        key.state = State.WOKEN;
        key.queue.retryAt(nowNs);
        woken.add(key);
        return key;
    }

    boolean wokenHoldLessThan(long bytes) {
        return woken.stream().mapToLong(key -> key.queue.idleBytes()).sum() < Math.max(1, bytes);
    }

    /** A key has got past a record that kept failing, so others may now. */
    void onRecovered(long nowNs) {
        nextScanNs = nowNs;
        budget.onRecovered(WOKEN_PER_RECOVERY);
        for (int i = 0; i < WOKEN_PER_RECOVERY && !paused.isEmpty(); i++) {
            final OpenKey key = paused.first();
            paused.remove(key);
            key.wakeNs = nowNs;
            timed.add(key);
        }
    }

    /** Returns whether a scan may begin for a woken key that has not kept its record. */
    boolean mayScan(long nowNs) {
        return Deadlines.passed(nowNs, nextScanNs);
    }

    void onScanned(long elapsedNs, long nowNs) {
        nextScanNs = nowNs + Math.max(SCAN_PAUSE_MIN_NS, Math.min(SCAN_PAUSE_MAX_NS, elapsedNs * SCAN_PARTS));
    }

    void clear() {
        count(-slept, -keptBytes);
        woken.forEach(budget::endProbe);
        woken.clear();
        asleep.clear();
        timed.clear();
        paused.clear();
    }
}
