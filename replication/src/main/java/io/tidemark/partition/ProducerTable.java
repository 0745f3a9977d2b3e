package io.tidemark.partition;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.agrona.collections.Long2ObjectHashMap;

/**
 * Detects duplicate batches from idempotent producers, using each one's epoch and last {@value #BATCHES_KEPT} batches.
 *
 * <p>The table is derived from the log. Leaders and followers update it on every append, and rebuild it from a snapshot
 * and the log after an open or truncation. A retry therefore gets the same result from a new leader.
 *
 * <p>Sequence numbers count records and wrap from 2147483647 to 0. Producers expire after {@value #IDLE_HOURS_MAX} idle
 * hours. A rebuild resets idle times, because recovering them would depend on the wall clock.
 *
 * <p>Producers are evicted above {@value #PRODUCERS_MAX}, and when the lane's {@link ProducerPool} is full. A retry
 * of an evicted producer's first batch looks like a new producer, which {@link #rejectIfEvicted} tells apart.
 *
 * <p>Owned by the append stage; not thread-safe. Does not allocate for a known producer.
 *
 * <p>Source: KIP-98, KIP-360; KAFKA-7692 (wrap); Redpanda #3039 (why five batches and not one).
 */
public final class ProducerTable {
    /** Also the maximum number of batches that a producer may have in flight. */
    public static final int BATCHES_KEPT = 5;

    public static final int PRODUCERS_MAX = 16_384;
    /** Matches the default of Kafka's producer.id.expiration.ms. */
    public static final int IDLE_HOURS_MAX = 24;

    private static final int SEQUENCE_MASK = Integer.MAX_VALUE;
    private static final int HALF_RANGE = 1 << 30;

    /** A snapshot stores the newest evicted timestamp as a batch of this producer, in an epoch that none can have. */
    private static final long EVICTED_ID = Long.MAX_VALUE;

    private static final short EVICTED_EPOCH = Short.MIN_VALUE;
    private static final long NONE_EVICTED = Long.MIN_VALUE;
    /** A full table evicts this many at once, because choosing them takes a sort. */
    private static final int EVICTED_AT_ONCE = PRODUCERS_MAX / 16;

    private static final int SHRINK_PART = 4;
    private static final int SLOTS_KEPT = 16;

    private final Long2ObjectHashMap<ProducerEntry> entries = new Long2ObjectHashMap<>();
    private final ProducerMemory memory;
    private final TransactionTable transactions;
    private ProducerPool pool;
    /** The newest timestamp of any evicted batch. */
    private long evictedTimestamp = NONE_EVICTED;
    /** The same for the producers that were evicted without this pool's knowledge. */
    private long inheritedTimestamp = NONE_EVICTED;

    private int evictedHour;
    private int hour;
    private long duplicateBaseOffset = -1;
    private long duplicateNextOffset = -1;
    private long duplicateTimestamp = -1;

    /** Creates a table for a broker with one lane and no memory limit. */
    public ProducerTable() {
        this(new ProducerMemory(Long.MAX_VALUE, 1));
    }

    public ProducerTable(ProducerMemory memory) {
        this.memory = memory;
        this.pool = memory.newPool();
        this.transactions = new TransactionTable(pool);
    }

    public TransactionTable transactions() {
        return transactions;
    }

    /** Receives the batches of {@link #forEach}. */
    @FunctionalInterface
    public interface Visitor {
        void onBatch(long producerId, short epoch, int baseSequence, long baseOffset, long nextOffset, long timestamp);
    }

    /** The result of {@link #check}. */
    public enum Check {
        /** The next batch in order: append it. */
        APPEND,
        /** Already in the log: reply with the original offsets. */
        DUPLICATE,
        /** A duplicate older than the retained batches, so its offsets are unknown. */
        DUPLICATE_UNKNOWN,
        /** There is a sequence gap, or the batch differs from the one stored under its sequence numbers. */
        OUT_OF_ORDER,
        /** The producer has a newer epoch. */
        STALE_EPOCH,
        /** The producer is unknown, and the batch does not start at sequence 0. */
        UNKNOWN_PRODUCER
    }

    /**
     * Classifies a batch before it is appended (R11). For {@link Check#DUPLICATE}, sets {@link #duplicateBaseOffset()}
     * and {@link #duplicateNextOffset()}; has no other effect.
     */
    public Check check(long producerId, short epoch, int baseSequence, int recordCount) {
        if (producerId < 0) {
            return Check.APPEND;
        }
        if (baseSequence < 0 || recordCount < 1) {
            return Check.OUT_OF_ORDER;
        }
        ProducerEntry entry = entries.get(producerId);
        if (entry == null || entry.count() == 0) {
            return baseSequence == 0 ? Check.APPEND : Check.UNKNOWN_PRODUCER;
        }
        if (epoch < entry.epoch) {
            return Check.STALE_EPOCH;
        }
        if (epoch > entry.epoch) {
            return baseSequence == 0 ? Check.APPEND : Check.OUT_OF_ORDER;
        }
        return checkSequence(entry, baseSequence, recordCount);
    }

    private Check checkSequence(ProducerEntry entry, int baseSequence, int recordCount) {
        for (int age = 0; age < entry.count(); age++) {
            if (entry.baseSequence(age) == baseSequence && entry.recordCount(age) == recordCount) {
                duplicateBaseOffset = entry.baseOffset(age);
                duplicateNextOffset = entry.nextOffset(age);
                duplicateTimestamp = entry.timestamp(age);
                return Check.DUPLICATE;
            }
        }
        int expected = plus(entry.baseSequence(0), entry.recordCount(0));
        int ahead = (baseSequence - expected) & SEQUENCE_MASK;
        if (ahead == 0) {
            return Check.APPEND;
        }
        if (ahead < HALF_RANGE) {
            return Check.OUT_OF_ORDER;
        }
        // The sequence is behind. It is an old duplicate only if it ends before the oldest retained batch; a partial
        // overlap with a retained batch cannot be a retry.
        int oldestSequence = entry.baseSequence(entry.count() - 1);
        int gap = (oldestSequence - plus(baseSequence, recordCount)) & SEQUENCE_MASK;
        boolean before = gap < HALF_RANGE && (entry.hasDropped || oldestSequence != 0);
        return before ? Check.DUPLICATE_UNKNOWN : Check.OUT_OF_ORDER;
    }

    public boolean hasEvicted() {
        return evictedTimestamp != NONE_EVICTED;
    }

    /**
     * Returns whether a batch that seems to be new must be rejected, because it may be a retry by an evicted producer.
     * A batch that is newer than all evicted ones is no such retry. The rejection is remembered, so that the producer
     * can continue with a later epoch or sequence.
     *
     * @param timestamp at most the maximum timestamp that an earlier attempt was stored with
     */
    public boolean rejectIfEvicted(long producerId, short epoch, int baseSequence, long timestamp) {
        if (producerId < 0 || !hasEvicted()) {
            return false;
        }
        ProducerEntry entry = entries.get(producerId);
        if (entry != null) {
            return entry.count() == 0
                    && (epoch < entry.epoch || (epoch == entry.epoch && reaches(entry.rejectedSequence, baseSequence)));
        }
        boolean isSuspect = mayBeEvicted(producerId, timestamp);
        if (isSuspect) {
            add(producerId, epoch, false).rejectedSequence = baseSequence;
        }
        return isSuspect;
    }

    /**
     * Returns whether an {@linkplain Check#UNKNOWN_PRODUCER unknown producer} may continue with a batch of this maximum
     * timestamp. It may not if the batch can be an evicted one, or follows one that was rejected for that reason.
     */
    public boolean mayResume(long producerId, short epoch, long timestamp) {
        ProducerEntry entry = entries.get(producerId);
        return entry == null ? !hasEvicted() || !mayBeEvicted(producerId, timestamp) : epoch > entry.epoch;
    }

    private boolean mayBeEvicted(long producerId, long timestamp) {
        return (inheritedTimestamp != NONE_EVICTED && timestamp <= inheritedTimestamp)
                || (timestamp <= evictedTimestamp && pool.mayHaveEvicted(producerId));
    }

    /**
     * Records an appended batch, in log order. Each offset uses one sequence number, even if compaction removed its
     * record.
     */
    public void onBatch(
            long producerId, short epoch, int baseSequence, long baseOffset, long nextOffset, long timestamp) {
        if (producerId < 0 || baseSequence < 0) {
            return;
        }
        if (producerId == EVICTED_ID && epoch == EVICTED_EPOCH) {
            noteEviction(timestamp);
            inheritedTimestamp = evictedTimestamp;
            return;
        }
        ProducerEntry entry = entries.get(producerId);
        if (entry == null) {
            // A producer that returns after an eviction has a later epoch.
            entry = add(producerId, epoch, epoch > 0 || baseSequence > 0);
        } else {
            if (epoch != entry.epoch) {
                entry.restart(epoch);
            }
            entry.hour = hour;
            pool.touch(entry);
        }
        entry.add(baseSequence, baseOffset, nextOffset, timestamp);
    }

    /** Returns whether the producer has a stored batch with this base sequence or a later one. */
    public boolean hasReached(long producerId, int baseSequence) {
        ProducerEntry entry = entries.get(producerId);
        return entry != null && entry.count() > 0 && reaches(entry.baseSequence(0), baseSequence);
    }

    public long duplicateBaseOffset() {
        return duplicateBaseOffset;
    }

    public long duplicateNextOffset() {
        return duplicateNextOffset;
    }

    /** Returns the maximum timestamp of the stored batch that the last duplicate matched. */
    public long duplicateTimestamp() {
        return duplicateTimestamp;
    }

    public int size() {
        return entries.size();
    }

    /** Visits the retained batches, least recently active producer first. Replaying them reproduces the table. */
    public void forEach(Visitor visitor) {
        if (hasEvicted()) {
            visitor.onBatch(EVICTED_ID, EVICTED_EPOCH, 0, 0, 1, evictedTimestamp);
        }
        for (ProducerEntry entry : oldestFirst()) {
            for (int age = entry.count() - 1; age >= 0; age--) {
                visitor.onBatch(
                        entry.producerId,
                        entry.epoch,
                        entry.baseSequence(age),
                        entry.baseOffset(age),
                        entry.nextOffset(age),
                        entry.timestamp(age));
            }
        }
    }

    /** Expires idle producers. Call once an hour. */
    public void onHour() {
        hour++;
        for (ProducerEntry entry : all()) {
            if (hour - entry.hour > IDLE_HOURS_MAX) {
                remove(entry);
            }
        }
        if (hour - evictedHour > IDLE_HOURS_MAX) {
            evictedTimestamp = NONE_EVICTED;
            inheritedTimestamp = NONE_EVICTED;
        }
    }

    /** Removes all producers, which frees their memory for other tables. */
    public void clear() {
        all().forEach(this::remove);
        transactions.clear();
    }

    /** Makes the table share the memory of a lane. Called by that lane, before it uses the table. */
    public void moveToLane(int lane) {
        List<ProducerEntry> moved = oldestFirst();
        inheritedTimestamp = evictedTimestamp;
        pool = memory.ofLane(lane);
        moved.forEach(pool::add);
        transactions.moveTo(pool);
    }

    void evict(ProducerEntry entry) {
        for (int age = 0; age < entry.count(); age++) {
            noteEviction(entry.timestamp(age));
        }
        pool.onEvicted(entry.producerId);
        remove(entry);
    }

    private void noteEviction(long timestamp) {
        evictedTimestamp = Math.max(evictedTimestamp, Math.max(timestamp, NONE_EVICTED + 1));
        evictedHour = hour;
    }

    private ProducerEntry add(long producerId, short epoch, boolean isEstablished) {
        if (entries.size() >= PRODUCERS_MAX) {
            evictOldest();
        }
        ProducerEntry entry = new ProducerEntry(this, producerId, epoch, isEstablished);
        entry.hour = hour;
        pool.add(entry);
        entries.put(producerId, entry);
        return entry;
    }

    /** Chooses by the rule of {@link ProducerPool}. */
    private void evictOldest() {
        List<ProducerEntry> oldest = oldestFirst();
        long newcomers = oldest.stream().filter(entry -> !entry.isEstablished).count();
        boolean sparesEstablished = newcomers > PRODUCERS_MAX / ProducerPool.NEW_PART;
        oldest.stream()
                .filter(entry -> entry.isEstablished != sparesEstablished)
                .limit(EVICTED_AT_ONCE)
                .forEach(this::evict);
    }

    private void remove(ProducerEntry entry) {
        pool.remove(entry);
        entries.remove(entry.producerId);
        if (entries.capacity() > SLOTS_KEPT && entries.size() < entries.capacity() / SHRINK_PART) {
            entries.compact();
        }
    }

    private List<ProducerEntry> all() {
        List<ProducerEntry> all = new ArrayList<>(entries.size());
        entries.values().forEach(all::add);
        return all;
    }

    /** Entries without a batch come last. */
    private List<ProducerEntry> oldestFirst() {
        List<ProducerEntry> all = all();
        all.sort(Comparator.comparingLong(entry -> entry.count() == 0 ? Long.MAX_VALUE : entry.baseOffset(0)));
        return all;
    }

    private static boolean reaches(int sequence, int other) {
        return ((sequence - other) & SEQUENCE_MASK) < HALF_RANGE;
    }

    private static int plus(int sequence, int count) {
        return (sequence + count) & SEQUENCE_MASK;
    }
}
