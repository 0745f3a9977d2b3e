package io.tidemark.partition;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the entries of all producer tables of one lane. Producers that wrote a single batch are evicted first, as long
 * as they hold a quarter of the pool, so throwaway producer ids do not displace active ones. Within each kind, the
 * least recently active is evicted.
 *
 * <p>Owned by the thread of its tables. Any thread may read the use and the evictions.
 */
final class ProducerPool {
    /** An entry with its array and its slots in a table's map. */
    static final int ENTRY_BYTES = 256;

    static final int NEW_PART = 4;

    private static final int FILTER_PART = 8;
    private static final int FILTER_LONGS_MAX = 1 << 20;
    private static final int FILTER_HASHES = 3;

    final TransactionPool transactions;

    private final long entriesMax;
    private final int filterLongs;
    private final Recency newcomers = new Recency();
    private final Recency established = new Recency();

    /** A Bloom filter of the evicted producer ids, allocated for the first. */
    private long @Nullable [] evicted;

    private long evictionCount;
    private volatile long usedBytes;
    private volatile long evictions;

    ProducerPool(long bytesMax) {
        filterLongs = (int) Math.max(1, Math.min(FILTER_LONGS_MAX, bytesMax / FILTER_PART / Long.BYTES));
        entriesMax = Math.max(1, (bytesMax - (long) filterLongs * Long.BYTES) / ENTRY_BYTES);
        transactions = new TransactionPool(entriesMax);
    }

    /** Adds the most recently active entry, and evicts another if the pool is full. */
    void add(ProducerEntry entry) {
        evictAbove(entriesMax - 1);
        listOf(entry).append(entry);
        publishUse();
    }

    void add(TransactionEntry entry) {
        transactions.add(entry);
        evictAbove(entriesMax);
        publishUse();
    }

    void remove(TransactionEntry entry) {
        transactions.remove(entry);
        publishUse();
    }

    /** A follower cannot reject a transaction, and so may hold more than its limit. */
    private void evictAbove(long count) {
        long producers = newcomers.size + established.size;
        if (producers > 0 && producers + Math.min(transactions.size(), entriesMax - entriesMax / NEW_PART) > count) {
            Recency victims = newcomers.size > entriesMax / NEW_PART || established.size == 0 ? newcomers : established;
            ProducerEntry victim = Objects.requireNonNull(victims.oldest);
            victim.table.evict(victim);
        }
    }

    /** Makes an entry the most recently active of the established ones. */
    @SuppressWarnings("ReferenceEquality")
    void touch(ProducerEntry entry) {
        if (established.newest != entry) {
            listOf(entry).remove(entry);
            entry.isEstablished = true;
            established.append(entry);
        }
    }

    void remove(ProducerEntry entry) {
        listOf(entry).remove(entry);
        publishUse();
    }

    void onEvicted(long producerId) {
        long[] filter = evicted == null ? new long[filterLongs] : evicted;
        evicted = filter;
        for (int hash = 1; hash <= FILTER_HASHES; hash++) {
            int bit = bitOf(producerId, hash);
            filter[bit / Long.SIZE] |= 1L << bit;
        }
        evictions = ++evictionCount;
    }

    /** Never false for an evicted producer. The more were evicted, the more often it is true for others. */
    boolean mayHaveEvicted(long producerId) {
        long[] filter = evicted;
        if (filter == null) {
            return false;
        }
        for (int hash = 1; hash <= FILTER_HASHES; hash++) {
            int bit = bitOf(producerId, hash);
            if ((filter[bit / Long.SIZE] & 1L << bit) == 0) {
                return false;
            }
        }
        return true;
    }

    /** Mixes like SplitMix64. */
    private int bitOf(long producerId, int hash) {
        long mixed = producerId + hash * 0x9E3779B97F4A7C15L;
        mixed = (mixed ^ (mixed >>> 30)) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
        return Math.floorMod(mixed ^ (mixed >>> 31), filterLongs * Long.SIZE);
    }

    long usedBytes() {
        return usedBytes;
    }

    long evictions() {
        return evictions;
    }

    private void publishUse() {
        long filterBytes = evicted == null ? 0 : (long) filterLongs * Long.BYTES;
        usedBytes = (newcomers.size + established.size + transactions.size()) * ENTRY_BYTES + filterBytes;
    }

    private Recency listOf(ProducerEntry entry) {
        return entry.isEstablished ? established : newcomers;
    }

    /** A doubly linked list of entries. */
    private static final class Recency {
        private @Nullable ProducerEntry oldest;
        private @Nullable ProducerEntry newest;
        private long size;

        void append(ProducerEntry entry) {
            entry.previous = newest;
            entry.next = null;
            if (newest == null) {
                oldest = entry;
            } else {
                newest.next = entry;
            }
            newest = entry;
            size++;
        }

        void remove(ProducerEntry entry) {
            if (entry.previous == null) {
                oldest = entry.next;
            } else {
                entry.previous.next = entry.next;
            }
            if (entry.next == null) {
                newest = entry.previous;
            } else {
                entry.next.previous = entry.previous;
            }
            size--;
        }
    }
}
