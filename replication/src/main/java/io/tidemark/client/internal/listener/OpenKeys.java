package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.internal.support.Deadlines;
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
 * The open keys of a partition. Lists those that are ready for a turn, closes the finished ones, and keeps their
 * records within a limit. Dispatcher's thread only, except where noted.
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
    private final Int2ObjectHashMap<OpenKey> open = new Int2ObjectHashMap<>(8, 0.5f, false);

    /** The queues of the last assignment that have used attempts, or whose abandoned turn has not ended. */
    private final Map<Integer, RecordQueue> former = new HashMap<>();

    // A key that has records and no turn is in one of these three.
    private final PriorityQueue<OpenKey> ready = new PriorityQueue<>(BY_RANK);
    private final PriorityQueue<OpenKey> retrying = new PriorityQueue<>(BY_RANK);
    private final PriorityQueue<OpenKey> suspects = new PriorityQueue<>(BY_RANK);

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

    OpenKeys(Supplier<RecordQueue> newQueue, CrashSearch search) {
        this.newQueue = newQueue;
        this.search = search;
    }

    CrashSearch search() {
        return search;
    }

    void search(CrashSearch value) {
        search = value;
    }

    Collection<OpenKey> all() {
        return open.values();
    }

    Collection<OpenKey> missing() {
        return missing;
    }

    @Nullable
    OpenKey get(int hash) {
        return open.get(hash);
    }

    int size() {
        return open.size();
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

    long freeBytes() {
        return idleBytesMax - idleBytes;
    }

    boolean hasRoom() {
        return freeBytes() > 0;
    }

    /** Returns whether the cursor must wait before it gives a key a further record. */
    boolean isCrowded() {
        return isCrowded || !hasRoom();
    }

    /** Opens a key whose first unfinished record is at the offset. Call {@link #update} once it has its records. */
    OpenKey open(int hash, long offset, long nowNs) {
        final RecordQueue earlier = former.isEmpty() ? null : former.remove(hash);
        final OpenKey key = new OpenKey(hash, earlier == null ? newQueue.get() : earlier);
        open.put(hash, key);
        key.queue.forgetRetryUnlessAt(offset);
        key.queue.countCrashes(search, offset, nowNs);
        return key;
    }

    /** Must follow each change of a key. Counts it, lists it for a turn, and closes it if it is finished. */
    void update(OpenKey key, long nowNs) {
        final RecordQueue queue = key.queue;
        bytes += queue.bytes() - key.bytes;
        idleBytes += queue.idleBytes() - key.idleBytes;
        key.bytes = queue.bytes();
        key.idleBytes = queue.idleBytes();
        final boolean isIdle = queue.turn() == null;
        running += (isIdle ? 0 : 1) - (key.isRunning ? 1 : 0);
        key.isRunning = !isIdle;
        final boolean isFinished = isIdle && queue.isEmpty() && key.missingFrom == null;
        key.isMissing = setMember(missing, key, key.isMissing, key.missingFrom != null);
        key.isFailing = setMember(failing, queue, key.isFailing, !isFinished && queue.retry() != null);
        if (isFinished) {
            open.remove(key.hash);
        } else if (isIdle && !queue.isEmpty() && !key.isListed) {
            final PriorityQueue<OpenKey> list = queue.isSuspect(search) ? suspects : key.isFailing ? retrying : ready;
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
        if (key.isListed && !ready.remove(key) && !retrying.remove(key)) {
            suspects.remove(key);
        }
        key.isListed = false;
    }

    boolean hasSuspect(long nowNs) {
        return dueInNs(suspects, nowNs) == 0;
    }

    boolean hasRetry(long nowNs) {
        return dueInNs(retrying, nowNs) == 0;
    }

    /** Returns how long it is until a backoff ends. */
    long backoffNs(long nowNs) {
        return Math.min(dueInNs(retrying, nowNs), dueInNs(suspects, nowNs));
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
        return hasRetry(nowNs) ? take(retrying) : null;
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
        } else {
            key.queue.endTurn(ended, search, nowNs);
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
        while (isCrowded && idleBytes > bytesMax / 2 && Deadlines.passed(nowNs, patienceEndNs)) {
            hasWaitedInVain = true;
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
        isCrowded &= idleBytes > bytesMax / 2;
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
        for (OpenKey key : List.copyOf(open.values())) {
            unlist(key);
            key.onRecordsLost(position);
            update(key, nowNs);
        }
    }

    /** Closes all keys. A key that opens again gets its attempts back, and waits for its abandoned turn. */
    void clear() {
        former.values().removeIf(queue -> queue.turn() == null);
        for (OpenKey key : open.values()) {
            key.queue.clear();
            if (key.queue.turn() != null || key.queue.retry() != null) {
                former.put(key.hash, key.queue);
            }
        }
        open.clear();
        ready.clear();
        retrying.clear();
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
