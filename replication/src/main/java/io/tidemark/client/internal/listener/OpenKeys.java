package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.internal.listener.OpenKey.State;
import io.tidemark.client.internal.support.Deadlines;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.agrona.collections.Int2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The open keys of a partition. Lists those that are ready for a turn, passes those that keep failing to the
 * {@link Sleepers}, closes the finished ones, and keeps their records within a limit. Dispatcher's thread only, except
 * where noted.
 *
 * <p>Suppose that the limit is 2 MiB, and 1 GiB follows the record at which key A hangs. If the cursor stopped at the
 * limit, all other keys would wait for A. Instead, A <em>forgets</em> its later records and keeps only the first of
 * their offsets. The cursor then drops A's records, and {@link Scans} reads them again when A needs them.
 */
final class OpenKeys {
    /** Fast handlers free the memory within this time, so that their records are read only once. */
    static final long PATIENCE_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /** After a wait in vain, keys forget at once for this long. Otherwise 50 slow keys stop the cursor for 5 s. */
    private static final long IMPATIENCE_NS = TimeUnit.SECONDS.toNanos(1);

    /** Compares by difference, because times may wrap. */
    private static final Comparator<OpenKey> BY_RANK = (one, other) -> Long.signum(one.rank - other.rank);

    private final Supplier<RecordQueue> newQueue;
    private final KeyBudget budget;
    private final Sleepers sleepers;
    private final Outage outage;
    private final KeyFailures failures;

    /** The keys that are not asleep. */
    private final Int2ObjectHashMap<OpenKey> open = new Int2ObjectHashMap<>(8, 0.5f, false);

    /** The queues of the last assignment that have used attempts, or whose abandoned turn has not ended. */
    private final Map<Integer, RecordQueue> former = new HashMap<>();

    // A key that has records and no turn is in one of these four, unless it is asleep.
    private final PriorityQueue<OpenKey> ready = new PriorityQueue<>(BY_RANK);
    private final PriorityQueue<OpenKey> retrying = new PriorityQueue<>(BY_RANK);
    private final PriorityQueue<OpenKey> woken = new PriorityQueue<>(BY_RANK);
    private final PriorityQueue<OpenKey> suspects = new PriorityQueue<>(BY_RANK);

    /** Those of the keys that are not asleep. */
    private final Set<OpenKey> missing = new LinkedHashSet<>();

    /** Any thread may read it. */
    private final Set<RecordQueue> failing = ConcurrentHashMap.newKeySet();

    private CrashSearch search;
    private int running;
    private long bytes;
    private long idleBytes;
    private long idleBytesMax = Long.MAX_VALUE;

    /** Set at the limit, and cleared at half of it. No key gets a record from the cursor in between. */
    private boolean isCrowded;

    /** When the last wait for the handlers ends or has ended. */
    private long patienceEndNs;

    private boolean hasWaitedInVain;

    /** Whether a scan waits for memory, and until when. */
    private boolean isScanWaiting;

    private long scanPatienceEndNs;

    OpenKeys(Supplier<RecordQueue> newQueue, ListenerSettings settings, KeyBudget budget, long nowNs) {
        this.newQueue = newQueue;
        this.budget = budget;
        this.sleepers = new Sleepers(budget, nowNs);
        this.outage = new Outage(budget);
        this.failures = new KeyFailures(settings, budget, sleepers, outage);
        this.search = CrashSearch.none(settings);
    }

    Sleepers sleepers() {
        return sleepers;
    }

    void oldestOffset(long value) {
        failures.oldestOffset(value);
    }

    CrashSearch search() {
        return search;
    }

    void search(CrashSearch value) {
        search = value;
    }

    /** Returns a copy. */
    List<OpenKey> all() {
        final List<OpenKey> all = new ArrayList<>(open.values());
        all.addAll(sleepers.all());
        return all;
    }

    Collection<OpenKey> missing() {
        return missing;
    }

    @Nullable
    OpenKey get(int hash) {
        final OpenKey key = open.get(hash);
        return key == null ? sleepers.get(hash) : key;
    }

    int size() {
        return open.size() + sleepers.all().size();
    }

    /** Returns whether there is a place for one more key. */
    boolean mayOpen() {
        return size() - sleepers.slept() < budget.keysMax();
    }

    /** Returns whether there is memory for the error of one more key. */
    boolean mayFail() {
        return failingAwake() < budget.keysMax();
    }

    private int failingAwake() {
        return failing.size() - sleepers.all().size() - sleepers.wokenCount();
    }

    /** Returns the number of keys that wait for a delay. Thread-safe. */
    long delayed() {
        return failing.stream()
                .map(RecordQueue::retry)
                .filter(retry -> retry != null && retry.isInDelay())
                .count();
    }

    /** Thread-safe. */
    int failing() {
        return failing.size();
    }

    int readyCount() {
        return ready.size();
    }

    int runningCount() {
        return running;
    }

    long bytes() {
        return bytes;
    }

    long idleBytesMax() {
        return idleBytesMax;
    }

    boolean hasRoom() {
        return idleBytes < idleBytesMax;
    }

    /** A quarter stays free for the cursor, so that a scan makes no key forget records. */
    boolean isFullForScan() {
        return idleBytes >= idleBytesMax - idleBytesMax / 4;
    }

    /** Woken keys can wait long for a worker, so they get a quarter of the memory. */
    boolean hasRoomForWoken() {
        return hasRoom() && sleepers.wokenHoldLessThan(idleBytesMax / 4);
    }

    /** Returns whether a scan may begin. It waits for half of the memory, which keys must forget if it waits long. */
    boolean makeRoomForScan(long nowNs) {
        scanPatienceEndNs = isScanWaiting ? scanPatienceEndNs : nowNs + PATIENCE_NS;
        isScanWaiting = idleBytes > idleBytesMax / 2 && !Deadlines.passed(nowNs, scanPatienceEndNs);
        if (!isScanWaiting) {
            freeHalf(nowNs);
        }
        return !isScanWaiting && hasRoom();
    }

    /** Returns whether the cursor must wait before it gives a key a further record. */
    boolean isCrowded() {
        return isCrowded || !hasRoom();
    }

    /** Opens a key whose first unfinished record is at the offset. Call {@link #update} once it has its records. */
    OpenKey open(int hash, long offset, long nowNs) {
        final RecordQueue earlier = former.isEmpty() ? null : former.remove(hash);
        final OpenKey key = new OpenKey(hash, earlier == null ? newQueue.get() : earlier, nowNs);
        open.put(hash, key);
        key.queue.forgetRetryUnlessAt(offset);
        key.queue.countCrashes(search, offset, nowNs);
        return key;
    }

    /** Like {@link #update}, for one of so many keys that a former owner has left. */
    void takeOver(OpenKey key, int count, long nowNs) {
        if (count > Progress.KEYS_MAX && sleepers.slept() < Progress.SLEEPERS_MAX) {
            sleepers.admit(key);
        }
        if (failures.maySleep(key, search)) {
            failures.takeOver(key, nowNs);
        }
        update(key, nowNs);
    }

    /** Must follow each change of a key. Counts it, lists it for a turn, and closes it if it is finished. */
    void update(OpenKey key, long nowNs) {
        final RecordQueue queue = key.queue;
        key.checkMissing();
        final boolean isAsleep = key.state == State.ASLEEP;
        final long keyBytes = isAsleep ? 0 : queue.bytes();
        final long keyIdleBytes = isAsleep ? 0 : queue.idleBytes();
        bytes += keyBytes - key.bytes;
        idleBytes += keyIdleBytes - key.idleBytes;
        key.bytes = keyBytes;
        key.idleBytes = keyIdleBytes;
        final boolean isIdle = queue.turn() == null;
        running += (isIdle ? 0 : 1) - (key.isRunning ? 1 : 0);
        key.isRunning = !isIdle;
        final boolean isFinished = isIdle && queue.isEmpty() && key.missingFrom == null;
        key.isMissing = setMember(missing, key, key.isMissing, key.missingFrom != null && !isAsleep);
        key.isFailing = setMember(failing, queue, key.isFailing, !isFinished && queue.retry() != null);
        if (isFinished || isAsleep) {
            open.remove(key.hash);
        }
        if (isFinished) {
            sleepers.onClosed(key);
            outage.onFinished(key);
        } else if (isIdle && !queue.isEmpty() && !key.isListed && !isAsleep) {
            final PriorityQueue<OpenKey> waiting = key.state == State.WOKEN ? woken : key.isFailing ? retrying : ready;
            final PriorityQueue<OpenKey> list = queue.isSuspect(search) ? suspects : waiting;
            key.rank = list == ready ? queue.nextOffset() : nowNs + queue.backoffNs(nowNs);
            key.isListed = list.add(key);
        }
    }

    private static <T> boolean setMember(Set<T> set, T element, boolean wasMember, boolean isMember) {
        if (isMember && !wasMember) {
            set.add(element);
        } else if (wasMember && !isMember) {
            set.remove(element);
        }
        return isMember;
    }

    private void unlist(OpenKey key) {
        if (key.isListed && !ready.remove(key) && !retrying.remove(key) && !woken.remove(key)) {
            suspects.remove(key);
        }
        key.isListed = false;
    }

    boolean hasSuspect(long nowNs) {
        return dueInNs(suspects, nowNs) == 0;
    }

    boolean hasRetry(long nowNs) {
        return dueInNs(retrying, nowNs) == 0 || (!woken.isEmpty() && budget.mayProbe(nowNs));
    }

    /** Returns how long it is until a backoff ends. */
    long backoffNs(long nowNs) {
        return Math.min(Math.min(dueInNs(retrying, nowNs), dueInNs(suspects, nowNs)), sleepers.dueInNs(nowNs));
    }

    private static long dueInNs(PriorityQueue<OpenKey> list, long nowNs) {
        return list.isEmpty() ? Deadlines.FOREVER_NS : Deadlines.left(nowNs, list.element().rank);
    }

    /** Takes the key with the oldest record, so that the committed offset advances and a busy key never waits. */
    @Nullable
    OpenKey takeReady() {
        return take(ready);
    }

    @Nullable
    OpenKey takeRetry(long nowNs) {
        if (dueInNs(retrying, nowNs) == 0) {
            return take(retrying);
        }
        final OpenKey key = budget.mayProbe(nowNs) ? take(woken) : null;
        if (key != null) {
            budget.beginProbe(key, nowNs);
        }
        return key;
    }

    @Nullable
    OpenKey takeSuspect(long nowNs) {
        return hasSuspect(nowNs) ? take(suspects) : null;
    }

    private static @Nullable OpenKey take(PriorityQueue<OpenKey> list) {
        final OpenKey key = list.poll();
        if (key != null) {
            key.isListed = false;
        }
        return key;
    }

    void endTurn(Turn ended, long nowNs) {
        final ConsumedRecord first = ended.records().get(0);
        final int hash = Progress.hashOf(first.key(), first.offset());
        final OpenKey key = open.get(hash);
        if (key == null) {
            Objects.requireNonNull(former.get(hash)).endTurn(ended, search, nowNs);
        } else if (ended.isAbandoned()) {
            key.queue.endTurn(ended, search, nowNs);
            update(key, nowNs);
        } else {
            failures.endTurn(key, ended, search, failingAwake(), nowNs);
            update(key, nowNs);
        }
    }

    /** Wakes the sleepers that are due, as far as there is room. If failures have become slow, more keys sleep. */
    void sleepAndWake(long nowNs) {
        while (!retrying.isEmpty()
                && !budget.mayStayAwake(failingAwake())
                && failures.maySleep(retrying.element(), search)) {
            final OpenKey key = Objects.requireNonNull(take(retrying));
            failures.pause(key, nowNs);
            update(key, nowNs);
        }
        while (!isCrowded()) {
            final OpenKey key = sleepers.wakeNext(idleBytesMax / 4, nowNs);
            if (key == null) {
                return;
            }
            open.put(key.hash, key);
            update(key, nowNs);
        }
    }

    /** Makes keys forget records if they have held too many for too long. */
    void limit(long bytesMax, long nowNs) {
        idleBytesMax = bytesMax;
        if (!isCrowded && !hasRoom()) {
            isCrowded = true;
            hasWaitedInVain &= nowNs - patienceEndNs < IMPATIENCE_NS;
            patienceEndNs = hasWaitedInVain ? patienceEndNs : nowNs + PATIENCE_NS;
        }
        if (isCrowded && idleBytes > bytesMax / 2 && Deadlines.passed(nowNs, patienceEndNs)) {
            hasWaitedInVain = true;
            freeHalf(nowNs);
        }
        isCrowded &= idleBytes > bytesMax / 2;
    }

    private void freeHalf(long nowNs) {
        while (idleBytes > idleBytesMax / 2) {
            final OpenKey largest = open.values().stream()
                    .filter(key -> key.queue.size() > recordsNeeded(key, nowNs))
                    .max(Comparator.comparingLong(key -> key.idleBytes))
                    .orElse(null);
            if (largest == null) {
                // What is left goes to the next free workers.
                break;
            }
            forget(largest, largest.isStalled(PATIENCE_NS, nowNs) ? 0 : largest.queue.size() / 2, nowNs);
        }
    }

    /** A key that could begin a turn keeps its first record. Otherwise it would be read again and again. */
    private static int recordsNeeded(OpenKey key, long nowNs) {
        return key.queue.turn() == null && key.queue.backoffNs(nowNs) == 0 ? 1 : 0;
    }

    /** Frees what the keys that make no progress hold. */
    void forgetStalled(long nowNs) {
        for (OpenKey key : open.values()) {
            if (!key.queue.isEmpty() && key.isStalled(PATIENCE_NS, nowNs)) {
                forget(key, 0, nowNs);
            }
        }
    }

    private void forget(OpenKey key, int kept, long nowNs) {
        if (kept == 0) {
            unlist(key);
        }
        key.missFrom(key.queue.forgetAfter(kept));
        update(key, nowNs);
    }

    /** The log has lost the records from a position on, where the cursor now is. */
    void onRecordsLost(OffsetAndMetadata position, long nowNs) {
        for (OpenKey key : all()) {
            unlist(key);
            final OffsetAndMetadata first = key.firstUnfinished();
            final Retry retry = key.queue.retry();
            if (first == null || retry == null || Math.max(first.offset(), retry.offset()) >= position.offset()) {
                sleepers.remove(key);
                open.put(key.hash, key);
            }
            key.onRecordsLost(position);
            update(key, nowNs);
        }
    }

    /** Gives up the missing records below an offset, which are deleted. Returns the number of keys that had some. */
    int skipTo(long offset, long nowNs) {
        int count = 0;
        for (OpenKey key : all()) {
            if (key.skipTo(offset)) {
                update(key, nowNs);
                count++;
            }
        }
        return count;
    }

    /** Closes all keys. A key that opens again gets its attempts back, and waits for its abandoned turn. */
    void clear() {
        former.values().removeIf(queue -> queue.turn() == null);
        for (OpenKey key : all()) {
            key.queue.clear();
            if (key.queue.turn() != null || key.queue.retry() != null) {
                former.put(key.hash, key.queue);
            }
        }
        open.clear();
        ready.clear();
        retrying.clear();
        woken.clear();
        sleepers.clear();
        outage.clear();
        suspects.clear();
        missing.clear();
        failing.clear();
        running = 0;
        bytes = 0;
        idleBytes = 0;
        isCrowded = false;
    }

    /** Thread-safe. */
    ListenerStatus.@Nullable Failure oldestFailure(long nowNs) {
        return failing.stream()
                .map(queue -> queue.failure(nowNs))
                .filter(Objects::nonNull)
                .min(ListenerReport.OLDEST_STUCK_FIRST)
                .orElse(null);
    }
}
