package io.tidemark.log.segment;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A sparse index from offsets to positions in one segment, in memory. An entry says that the batch at its position ends
 * with its offset (relative to the segment's base); entries grow strictly in both. In a file each takes eight bytes,
 * big-endian: relative offset (4), position (4). Appended to by one thread; read by any, which holds a lease on the
 * segment once the index belongs to one.
 */
public final class OffsetIndex {
    /** Bytes of an entry in a file. */
    public static final int ENTRY_BYTES = 8;
    /** Returned when no entry fits. */
    public static final long NO_ENTRY = -1;

    private static final int GUESS_RADIUS = 4;

    private final int entriesMax;
    private final IndexEntries entries;
    /** Publishes the entries below it. A VarHandle would allocate at its first use, in the middle of an append. */
    private volatile int count;

    public OffsetIndex(int bytesMax, IndexMemory memory) {
        entriesMax = bytesMax / ENTRY_BYTES;
        entries = new IndexEntries(memory);
    }

    public static int relativeOffset(long entry) {
        return (int) (entry >>> 32);
    }

    public static int position(long entry) {
        return (int) entry;
    }

    public boolean isFull() {
        return count >= entriesMax;
    }

    public int entryCount() {
        return count;
    }

    /** Adds an entry at the end. Owned by the thread that appends to the segment. */
    public void append(int relativeOffset, int position) {
        final int at = count;
        if (at >= entriesMax) {
            throw new IllegalStateException("offset index is full: entries=" + at + "; roll the segment");
        }
        entries.add(at, ((long) relativeOffset << 32) | position);
        count = at + 1;
    }

    /**
     * Returns the entry with the largest offset that is not above the one given.
     *
     * @return an entry or {@link #NO_ENTRY}
     */
    public long floor(long relativeOffset) {
        final int n = entryCount();
        int low = 0;
        int high = n - 1;
        final int last = n > GUESS_RADIUS ? relativeOffset(entries.get(high)) : 0;
        if (relativeOffset >= 0 && relativeOffset < last) {
            // Offsets often grow evenly. Each bound moves only if its entry confirms the guess.
            final int guess = (int) (relativeOffset * n / last);
            final int below = Math.max(0, guess - GUESS_RADIUS);
            final int above = Math.min(high, guess + GUESS_RADIUS);
            low = relativeOffset(entries.get(below)) <= relativeOffset ? below : low;
            high = relativeOffset(entries.get(above)) > relativeOffset ? above : high;
        }
        return entry(lastUpTo(relativeOffset, Integer.SIZE, low, high));
    }

    /**
     * Returns the entry with the largest position that is not above the one given.
     *
     * @return an entry or {@link #NO_ENTRY}
     */
    public long floorByPosition(long position) {
        return entry(lastUpTo(position, 0, 0, entryCount() - 1));
    }

    /** Returns the position of the last indexed batch that starts at or below a position, or else 0. */
    int startAtOrBelow(long position) {
        return Math.max(0, position(floorByPosition(position)));
    }

    /** Returns the first entry above a position, or {@link #NO_ENTRY}. */
    long higherByPosition(int position) {
        final int last = entryCount() - 1;
        final int below = lastUpTo(position, 0, 0, last);
        return below < last ? entries.get(below + 1) : NO_ENTRY;
    }

    /**
     * Returns the number of the last entry in a range whose offset or position is at most a limit, or the number before
     * the range.
     *
     * @param shift moves that half of an entry into the lower bits
     */
    private int lastUpTo(long limit, int shift, int first, int last) {
        int low = first;
        int high = last;
        while (low <= high) {
            final int middle = (low + high) >>> 1;
            if ((int) (entries.get(middle) >>> shift) <= limit) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return high;
    }

    private long entry(int number) {
        return number < 0 ? NO_ENTRY : entries.get(number);
    }

    OffsetIndex copyUpTo(int sizeBytes, IndexMemory memory) {
        final OffsetIndex copy = new OffsetIndex(entriesMax * ENTRY_BYTES, memory);
        copy.count = lastUpTo(sizeBytes - 1L, 0, 0, entryCount() - 1) + 1;
        copy.entries.fillFrom(entries, copy.count);
        return copy;
    }

    public int encode(int from, int sizeBytes, ByteBuffer into) {
        final int n = entryCount();
        int at = from;
        while (at < n && into.remaining() >= ENTRY_BYTES && position(entries.get(at)) < sizeBytes) {
            into.putLong(entries.get(at));
            at++;
        }
        return at;
    }

    long memoryBytes() {
        return IndexEntries.bytesFor(entryCount());
    }

    IndexEntries entries() {
        return entries;
    }

    /**
     * Parses an index file without checking it against the log. Returns null if length, order or positions are invalid.
     */
    public static @Nullable OffsetIndex decode(ByteBuffer bytes, int sizeBytes, int bytesMax, IndexMemory memory) {
        if (bytes.remaining() % ENTRY_BYTES != 0) {
            return null;
        }
        final int n = bytes.remaining() / ENTRY_BYTES;
        final OffsetIndex index = new OffsetIndex(Math.max(bytesMax, bytes.remaining()), memory);
        int lastOffset = -1;
        int lastPosition = -1;
        for (int i = 0; i < n; i++) {
            final long entry = bytes.getLong();
            final int offset = relativeOffset(entry);
            final int position = position(entry);
            if (offset <= lastOffset || position <= lastPosition || position >= sizeBytes) {
                return null;
            }
            lastOffset = offset;
            lastPosition = position;
            index.append(offset, position);
        }
        return index;
    }
}
