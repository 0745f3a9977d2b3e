package io.tidemark.log.segment;

import io.tidemark.log.format.BatchDescriptor;
import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A sparse index from timestamps to offsets in one segment, in memory. An entry says that its timestamp is the largest
 * one of all batches up to the one that ends with its offset; entries grow strictly in both. In a file each takes
 * twelve bytes, big-endian: timestamp (8), offset minus the segment's base (4); the last entry of a closed segment
 * holds the largest timestamp of all. Appended to by one thread; read by any, which holds a lease on the segment once
 * the index belongs to one.
 */
public final class TimeIndex {
    /** Bytes of an entry in a file. */
    public static final int ENTRY_BYTES = 12;
    /** Returned when no entry fits. */
    public static final long NO_ENTRY = -1;

    private static final int SLOTS = 2;

    private static final VarHandle MAX_TIMESTAMP = ConstantBootstraps.fieldVarHandle(
            MethodHandles.lookup(), "maxTimestamp", VarHandle.class, TimeIndex.class, long.class);

    private final int entriesMax;
    /** Alternating timestamps and offsets. */
    private final IndexEntries entries;

    /** Publishes the entries below it. A VarHandle would allocate at its first use, in the middle of an append. */
    private volatile int count;

    private long maxTimestamp = BatchDescriptor.NO_TIMESTAMP;
    private long offsetOfMax;

    public TimeIndex(int bytesMax, IndexMemory memory) {
        entriesMax = bytesMax / ENTRY_BYTES;
        entries = new IndexEntries(memory);
    }

    /** Takes a batch into account. Owned by the thread that appends to the segment. */
    public void add(long timestamp, long relativeOffset) {
        if (timestamp > maxTimestamp) {
            offsetOfMax = relativeOffset;
            // Release: pairs with the acquire in maxTimestamp.
            MAX_TIMESTAMP.setRelease(this, timestamp);
        }
    }

    /** Adds an entry for the largest timestamp so far, if there is none and there is room. By the appending thread. */
    public void addEntry() {
        if (!isFull()) {
            finish();
        }
    }

    /** Allocates what the next entry needs. */
    void makeRoom() {
        entries.add(count * SLOTS, 0);
    }

    /** Adds the last entry, for which there always is room, if the largest timestamp has none. */
    public void finish() {
        final int at = count;
        // An offset too far from the base (ST-02) has no place in an entry.
        if (maxTimestamp <= maxOfFirst(at) || offsetOfMax > Integer.MAX_VALUE) {
            return;
        }
        entries.add(at * SLOTS, maxTimestamp);
        entries.add(at * SLOTS + 1, offsetOfMax);
        count = at + 1;
    }

    /** Whether the segment should be rolled: one more entry would pass the maximum size of the file. */
    public boolean isFull() {
        return count >= entriesMax - 1;
    }

    public int entryCount() {
        return count;
    }

    /**
     * Returns the largest timestamp of all batches so far, whether it has an entry or not.
     *
     * @return milliseconds since the Unix epoch, -1 when no batch has a timestamp
     */
    public long maxTimestamp() {
        // Acquire: pairs with the release in add.
        return (long) MAX_TIMESTAMP.getAcquire(this);
    }

    /** Returns a relative offset up to which all batches are older than the timestamp, or {@link #NO_ENTRY}. */
    public long floorBelow(long timestamp) {
        return lastOffsetWhere(0, timestamp);
    }

    /** Returns the relative offset of the first entry that is not older than the timestamp, or the largest long. */
    public long ceiling(long timestamp) {
        final int below = countBelow(0, timestamp);
        return below == entryCount() ? Long.MAX_VALUE : entries.get(below * SLOTS + 1);
    }

    /** Returns the relative offset of the last entry that is below the given one, or {@link #NO_ENTRY}. */
    public long entryBefore(long relativeOffset) {
        return lastOffsetWhere(1, relativeOffset);
    }

    /** Finds the last entry whose value in a slot is below a limit. */
    private long lastOffsetWhere(int slot, long limit) {
        final int below = countBelow(slot, limit);
        return below == 0 ? NO_ENTRY : entries.get((below - 1) * SLOTS + 1);
    }

    int countUpTo(long relativeOffset) {
        return countBelow(1, relativeOffset + 1);
    }

    /** Returns the largest timestamp of so many entries, or -1. */
    long maxOfFirst(int entryCount) {
        return entryCount == 0 ? BatchDescriptor.NO_TIMESTAMP : entries.get((entryCount - 1) * SLOTS);
    }

    TimeIndex copyUpTo(long relativeOffset) {
        final TimeIndex copy = new TimeIndex(entriesMax * ENTRY_BYTES, entries.memory());
        copy.count = countUpTo(relativeOffset);
        copy.maxTimestamp = maxOfFirst(copy.count);
        copy.entries.fillFrom(entries, copy.count * SLOTS);
        return copy;
    }

    private int countBelow(int slot, long limit) {
        int low = 0;
        int high = entryCount() - 1;
        while (low <= high) {
            final int middle = (low + high) >>> 1;
            if (entries.get(middle * SLOTS + slot) < limit) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    public int encode(int from, int to, ByteBuffer into) {
        int at = from;
        while (at < to && into.remaining() >= ENTRY_BYTES) {
            into.putLong(entries.get(at * SLOTS)).putInt((int) entries.get(at * SLOTS + 1));
            at++;
        }
        return at;
    }

    long memoryBytes() {
        return IndexEntries.bytesFor(entryCount() * SLOTS);
    }

    IndexEntries entries() {
        return entries;
    }

    /**
     * Reads the bytes of a file that a {@link SegmentSummary} vouches for.
     *
     * @return the index; null when length or order are impossible
     */
    public static @Nullable TimeIndex decode(ByteBuffer bytes, long maxTimestamp, int bytesMax, IndexMemory memory) {
        if (bytes.remaining() % ENTRY_BYTES != 0) {
            return null;
        }
        final TimeIndex index = new TimeIndex(Math.max(bytesMax, bytes.remaining()), memory);
        long lastOffset = -1;
        while (bytes.hasRemaining()) {
            final long timestamp = bytes.getLong();
            final int offset = bytes.getInt();
            if (timestamp <= index.maxTimestamp || offset <= lastOffset) {
                return null;
            }
            lastOffset = offset;
            index.add(timestamp, offset);
            index.finish();
        }
        if (maxTimestamp < index.maxTimestamp) {
            return null;
        }
        // Only a segment with offsets too far from its base has a largest timestamp without an entry.
        index.add(maxTimestamp, Long.MAX_VALUE);
        return index;
    }
}
