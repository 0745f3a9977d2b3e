package io.tidemark.partition;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The open transactions of one partition, and the number of each producer's last marker (R25, R26). It is derived from
 * the log like the {@link ProducerTable} that owns it.
 *
 * <p>Producers of a log from Kafka are left out: they have no coordinator here, so no marker will follow.
 */
public final class TransactionTable {
    /** Transactional producer ids lie between this and one and a half times this. All other ids are lower. */
    public static final long PRODUCER_ID_MIN = 1L << 62;

    /** How often a leader asks the coordinator about a transaction that stays open. */
    public static final long REPORT_INTERVAL_NS = 15_000_000_000L;

    /** The result of {@link #admit}. */
    public enum Admission {
        /** The batch is the first of its transaction here. */
        OPENS,
        CONTINUES,
        /** The transaction has its marker, so the batch is late. */
        ENDED,
        /** The transaction was open when the partition lost records. */
        INCOMPLETE,
        /** The producer id has a later epoch. */
        FENCED,
        /** A transaction of an earlier epoch is still open, and must not take the batch's outcome. */
        BLOCKED,
        /** There is no memory for another open transaction. */
        FULL
    }

    /** A producer's entry. The offset and the timestamp are those of its open transaction, or -1. */
    public record Producer(long producerId, short epoch, int endedNumber, long openOffset, long timestamp) {}

    private record Unstable(long firstOffset, long markerOffset) {}

    private final Map<Long, TransactionEntry> entries = new LinkedHashMap<>(2);

    /** In the order of their offsets. */
    private final Set<TransactionEntry> open = new LinkedHashSet<>(2);

    /** Ended transactions whose marker may not be committed, in the order of the markers. */
    private final ArrayDeque<Unstable> unstable = new ArrayDeque<>(0);

    private ProducerPool pool;

    TransactionTable(ProducerPool pool) {
        this.pool = pool;
    }

    public static boolean isTransactional(long producerId) {
        return producerId >= PRODUCER_ID_MIN && producerId - PRODUCER_ID_MIN < PRODUCER_ID_MIN / 2;
    }

    /** Classifies a batch of the transaction with this number before it is appended. */
    public Admission admit(long producerId, short epoch, int number) {
        TransactionEntry entry = entries.get(producerId);
        if (entry != null && epoch < entry.epoch) {
            return Admission.FENCED;
        }
        if (entry != null && number <= entry.endedNumber) {
            return Admission.ENDED;
        }
        if (entry != null && entry.openOffset != TransactionEntry.NONE) {
            return epoch == entry.epoch ? Admission.CONTINUES : Admission.BLOCKED;
        }
        return pool.transactions.hasRoomToOpen() ? Admission.OPENS : Admission.FULL;
    }

    /** Returns whether the producer has an open transaction that begins below an offset. */
    public boolean opensBelow(long producerId, long offset) {
        TransactionEntry entry = entries.get(producerId);
        return entry != null && entry.openOffset != TransactionEntry.NONE && entry.openOffset < offset;
    }

    /** Returns false for a marker that repeats an earlier one, and must not end the next transaction. */
    public boolean needsMarker(long producerId, int number) {
        TransactionEntry entry = entries.get(producerId);
        return entry == null || number > entry.endedNumber;
    }

    public @Nullable Producer find(long producerId) {
        TransactionEntry entry = entries.get(producerId);
        return entry == null ? null : entry.describe();
    }

    /** Records an appended batch with records of a transaction. */
    public void onBatch(long producerId, short epoch, long baseOffset, long timestamp) {
        TransactionEntry known = entries.get(producerId);
        if (isTransactional(producerId) && (known == null || known.openOffset == TransactionEntry.NONE)) {
            TransactionEntry entry = take(producerId, epoch);
            entry.openOffset = baseOffset;
            entry.timestamp = timestamp;
            open.add(entry);
            pool.add(entry);
        }
    }

    /** Records a marker. Its offset is -1 during a rebuild, which takes every marker as committed. */
    public void onMarker(long producerId, short epoch, int number, long offset) {
        if (!isTransactional(producerId)) {
            return;
        }
        TransactionEntry entry = take(producerId, epoch);
        if (open.remove(entry) && offset >= 0) {
            unstable.add(new Unstable(entry.openOffset, offset));
        }
        entry.endedNumber = Math.max(entry.endedNumber, number);
        entry.openOffset = TransactionEntry.NONE;
        entry.timestamp = TransactionEntry.NONE;
        entry.isSeen = false;
        entry.isDecided = false;
        pool.add(entry);
    }

    /** Returns the producer's entry, which the caller must add to the pool. */
    private TransactionEntry take(long producerId, short epoch) {
        TransactionEntry entry = entries.computeIfAbsent(producerId, id -> new TransactionEntry(this, id));
        pool.remove(entry);
        entry.epoch = (short) Math.max(entry.epoch, epoch);
        return entry;
    }

    /** Returns the last stable offset: every transaction that starts below it has a committed marker. */
    public long stableOffset(long highWatermark) {
        long stable = open.isEmpty()
                ? highWatermark
                : Math.min(highWatermark, open.iterator().next().openOffset);
        while (!unstable.isEmpty() && unstable.getFirst().markerOffset < highWatermark) {
            unstable.removeFirst();
        }
        if (!unstable.isEmpty()) {
            for (Unstable ended : unstable) {
                stable = Math.min(stable, ended.firstOffset);
            }
        }
        return stable;
    }

    /** Returns how many transactions all tables of the lane may have open. */
    public long openMax() {
        return pool.transactions.openMax;
    }

    public boolean hasOpen() {
        return !open.isEmpty();
    }

    /** Reports each open transaction once per interval, and returns the time since the oldest was first seen here. */
    public long checkOpen(long nowNs, Consumer<Producer> onLong) {
        long ageNs = 0;
        for (TransactionEntry entry : open) {
            if (!entry.isSeen) {
                entry.isSeen = true;
                entry.seenNs = nowNs;
                entry.reportAtNs = nowNs + REPORT_INTERVAL_NS;
            } else if (nowNs - entry.reportAtNs >= 0) {
                entry.reportAtNs = nowNs + REPORT_INTERVAL_NS;
                onLong.accept(entry.describe());
            }
            ageNs = Math.max(ageNs, nowNs - entry.seenNs);
        }
        return ageNs;
    }

    /** Returns the open transactions that begin below an offset and are not known to be decided, oldest first. */
    public List<Producer> undecidedBelow(long offset) {
        return open.stream()
                .filter(entry -> entry.openOffset < offset && !entry.isDecided)
                .map(TransactionEntry::describe)
                .toList();
    }

    /** Records that the coordinator has decided a transaction whose marker may be unable to follow. */
    public void onDecided(Producer decided) {
        TransactionEntry entry = entries.get(decided.producerId());
        if (entry != null && entry.openOffset == decided.openOffset()) {
            entry.isDecided = true;
        }
    }

    /** Returns the producers without an open transaction, and then the others in the order of their offsets. */
    public List<Producer> producers() {
        List<Producer> producers = new ArrayList<>(entries.size());
        for (TransactionEntry entry : entries.values()) {
            if (!open.contains(entry)) {
                producers.add(entry.describe());
            }
        }
        open.forEach(entry -> producers.add(entry.describe()));
        return producers;
    }

    void forget(TransactionEntry entry) {
        entries.remove(entry.producerId);
    }

    void clear() {
        entries.values().forEach(pool::remove);
        entries.clear();
        open.clear();
        unstable.clear();
    }

    void moveTo(ProducerPool lanePool) {
        pool = lanePool;
        List.copyOf(entries.values()).forEach(pool::add);
    }
}
