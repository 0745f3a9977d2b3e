package io.tidemark.coordinator.transaction;

import java.util.Arrays;

/**
 * Maps the hashes of ids to the offsets of their records, in 8 bytes each. Only 28 bits of a hash count, so the caller
 * must compare the key of a record.
 *
 * <p>The highest 10 bits choose a bucket, which is a small array that grows by itself. Its first element is the number
 * of entries. An entry has the next 18 bits above a 46-bit offset.
 */
final class IdIndex {
    static final long NONE = Long.MAX_VALUE;

    private static final int BUCKET_BITS = 10;
    private static final int OFFSET_BITS = 46;
    private static final long OFFSET_MASK = (1L << OFFSET_BITS) - 1;
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final long[][] buckets = new long[1 << BUCKET_BITS][];
    private int size;

    IdIndex() {
        // A bucket is replaced before it gets its first entry.
        Arrays.fill(buckets, new long[1]);
    }

    /** The seed makes colliding ids hard to choose. Results do not depend on it. */
    static long hash(long seed, String id) {
        long hash = seed * MULTIPLIER;
        for (int i = 0; i < id.length(); i++) {
            hash = (hash ^ (hash >>> Integer.SIZE) ^ id.charAt(i)) * MULTIPLIER;
        }
        return hash;
    }

    int size() {
        return size;
    }

    void add(long hash, long offset) {
        if (offset > OFFSET_MASK) {
            throw new IllegalStateException("offset too large for the index of transactional ids: offset=" + offset);
        }
        int at = bucketOf(hash);
        int count = (int) buckets[at][0] + 1;
        if (count == buckets[at].length) {
            buckets[at] = Arrays.copyOf(buckets[at], lengthFor(count));
        }
        buckets[at][0] = count;
        buckets[at][count] = fingerprintOf(hash) | offset;
        size++;
    }

    /** Returns the lowest offset from {@code from} that may belong to the hash, or {@link #NONE}. */
    long find(long hash, long from) {
        return lowest(buckets[bucketOf(hash)], ~OFFSET_MASK, fingerprintOf(hash), from);
    }

    /** Returns the lowest offset from {@code from}, or {@link #NONE}. Visits all entries. */
    long first(long from) {
        long first = NONE;
        for (long[] bucket : buckets) {
            first = Math.min(first, lowest(bucket, 0, 0, from));
        }
        return first;
    }

    private static long lowest(long[] bucket, long mask, long fingerprint, long from) {
        long lowest = NONE;
        for (int i = (int) bucket[0]; i > 0; i--) {
            if ((bucket[i] & mask) == fingerprint && (bucket[i] & OFFSET_MASK) >= from) {
                lowest = Math.min(lowest, bucket[i] & OFFSET_MASK);
            }
        }
        return lowest;
    }

    void remove(long hash, long offset) {
        removeRange(bucketOf(hash), offset, offset + 1);
    }

    /** Visits all entries. */
    void removeBelow(long offset) {
        for (int at = 0; at < buckets.length; at++) {
            removeRange(at, 0, offset);
        }
    }

    private void removeRange(int at, long from, long to) {
        long[] bucket = buckets[at];
        int count = (int) bucket[0];
        for (int i = count; i > 0; i--) {
            if ((bucket[i] & OFFSET_MASK) >= from && (bucket[i] & OFFSET_MASK) < to) {
                bucket[i] = bucket[count--];
                size--;
            }
        }
        bucket[0] = count;
        if (bucket.length > lengthFor(lengthFor(count))) {
            buckets[at] = Arrays.copyOf(bucket, lengthFor(count));
        }
    }

    private static int lengthFor(int count) {
        return count + count / 32 + 2;
    }

    private static int bucketOf(long hash) {
        return (int) (hash >>> (Long.SIZE - BUCKET_BITS));
    }

    private static long fingerprintOf(long hash) {
        return (hash << BUCKET_BITS) & ~OFFSET_MASK;
    }
}
