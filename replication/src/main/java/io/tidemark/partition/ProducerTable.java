package io.tidemark.partition;

import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Detects duplicate batches from idempotent producers, using each one's epoch and last {@value #BATCHES_KEPT} batches.
 *
 * <p>The table is derived from the log. Leaders and followers update it on every append, and rebuild it from a snapshot
 * and the log after an open or truncation. A retry therefore gets the same result from a new leader.
 *
 * <p>Sequence numbers count records and wrap from 2147483647 to 0. Above {@value #PRODUCERS_MAX} producers, the least
 * recently active is evicted. Producers expire after {@value #IDLE_HOURS_MAX} idle hours. A rebuild resets idle times,
 * because recovering them would depend on the wall clock.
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
    /** Batches without a producer id are neither checked nor tracked. */
    public static final long NO_PRODUCER_ID = -1;

    private static final int SEQUENCE_MASK = Integer.MAX_VALUE;
    private static final int HALF_RANGE = 1 << 30;

    private final Long2ObjectHashMap<Entry> entries = new Long2ObjectHashMap<>();
    private final Entry ring = new Entry();
    private int hour;
    private long duplicateBaseOffset = -1;
    private long duplicateNextOffset = -1;
    private long duplicateTimestamp = -1;

    public ProducerTable() {
        clear();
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
     * Classifies a batch before it is appended. For {@link Check#DUPLICATE}, sets {@link #duplicateBaseOffset()} and
     * {@link #duplicateNextOffset()}; has no other effect.
     */
    public Check check(long producerId, short epoch, int baseSequence, int recordCount) {
        if (producerId < 0) {
            return Check.APPEND;
        }
        if (baseSequence < 0 || recordCount < 1) {
            return Check.OUT_OF_ORDER;
        }
        Entry entry = entries.get(producerId);
        if (entry == null) {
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

    private Check checkSequence(Entry entry, int baseSequence, int recordCount) {
        for (int age = 0; age < entry.count; age++) {
            int slot = entry.slot(age);
            if (entry.baseSequences[slot] == baseSequence && entry.recordCounts[slot] == recordCount) {
                duplicateBaseOffset = entry.baseOffsets[slot];
                duplicateNextOffset = entry.nextOffsets[slot];
                duplicateTimestamp = entry.timestamps[slot];
                return Check.DUPLICATE;
            }
        }
        int newest = entry.slot(0);
        int expected = plus(entry.baseSequences[newest], entry.recordCounts[newest]);
        int ahead = (baseSequence - expected) & SEQUENCE_MASK;
        if (ahead == 0) {
            return Check.APPEND;
        }
        if (ahead < HALF_RANGE) {
            return Check.OUT_OF_ORDER;
        }
        // The sequence is behind. It is an old duplicate only if it ends before the oldest retained batch; a partial
        // overlap with a retained batch cannot be a retry.
        int oldestSequence = entry.baseSequences[entry.slot(entry.count - 1)];
        int gap = (oldestSequence - plus(baseSequence, recordCount)) & SEQUENCE_MASK;
        boolean before = gap < HALF_RANGE && (entry.hasEvicted || oldestSequence != 0);
        return before ? Check.DUPLICATE_UNKNOWN : Check.OUT_OF_ORDER;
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
        Entry entry = entries.get(producerId);
        if (entry == null) {
            entry = newEntry(producerId, epoch);
        } else if (epoch != entry.epoch) {
            entry.restart(epoch);
        }
        entry.add(baseSequence, baseOffset, nextOffset, timestamp);
        entry.hour = hour;
        entry.unlink();
        entry.linkBefore(ring);
    }

    /** Returns whether the producer has a stored batch with this base sequence or a later one. */
    public boolean hasReached(long producerId, int baseSequence) {
        Entry entry = entries.get(producerId);
        return entry != null && ((entry.baseSequences[entry.slot(0)] - baseSequence) & SEQUENCE_MASK) < HALF_RANGE;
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
        for (Entry entry = ring.next; entry != ring; entry = entry.next) {
            for (int age = entry.count - 1; age >= 0; age--) {
                int slot = entry.slot(age);
                visitor.onBatch(
                        entry.producerId,
                        entry.epoch,
                        entry.baseSequences[slot],
                        entry.baseOffsets[slot],
                        entry.nextOffsets[slot],
                        entry.timestamps[slot]);
            }
        }
    }

    /** Expires idle producers. Call once an hour. */
    public void onHour() {
        hour++;
        while (ring.next != ring && hour - ring.next.hour > IDLE_HOURS_MAX) {
            removeOldest();
        }
    }

    public void clear() {
        entries.clear();
        ring.next = ring;
        ring.previous = ring;
    }

    private Entry newEntry(long producerId, short epoch) {
        Entry entry = entries.size() < PRODUCERS_MAX ? new Entry() : removeOldest();
        entry.producerId = producerId;
        entry.restart(epoch);
        entries.put(producerId, entry);
        return entry;
    }

    private Entry removeOldest() {
        Entry entry = ring.next;
        entries.remove(entry.producerId);
        entry.unlink();
        return entry;
    }

    private static int plus(int sequence, int count) {
        return (sequence + count) & SEQUENCE_MASK;
    }

    /** A producer's last batches in a ring buffer, and its node in the LRU list. */
    private static final class Entry {
        private final int[] baseSequences = new int[BATCHES_KEPT];
        private final int[] recordCounts = new int[BATCHES_KEPT];
        private final long[] baseOffsets = new long[BATCHES_KEPT];
        private final long[] nextOffsets = new long[BATCHES_KEPT];
        private final long[] timestamps = new long[BATCHES_KEPT];
        private long producerId = NO_PRODUCER_ID;
        private short epoch;
        private int hour;
        private int head;
        private int count;
        private boolean hasEvicted;
        private @Nullable Entry previous;
        private Entry next = this;

        private int slot(int age) {
            return (head - age + BATCHES_KEPT) % BATCHES_KEPT;
        }

        private void restart(short newEpoch) {
            epoch = newEpoch;
            count = 0;
            hasEvicted = false;
        }

        private void add(int baseSequence, long baseOffset, long nextOffset, long timestamp) {
            head = (head + 1) % BATCHES_KEPT;
            baseSequences[head] = baseSequence;
            recordCounts[head] = (int) (nextOffset - baseOffset);
            baseOffsets[head] = baseOffset;
            nextOffsets[head] = nextOffset;
            timestamps[head] = timestamp;
            hasEvicted |= count == BATCHES_KEPT;
            count = Math.min(count + 1, BATCHES_KEPT);
        }

        private void unlink() {
            if (previous != null) {
                previous.next = next;
                next.previous = previous;
                previous = null;
                next = this;
            }
        }

        private void linkBefore(Entry other) {
            Entry before = other.previous == null ? other : other.previous;
            previous = before;
            next = other;
            before.next = this;
            other.previous = this;
        }
    }
}
