package io.tidemark.log.clean;

import io.tidemark.log.memory.Buffers;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * Finds the last record of each key in a range of offsets, within a memory limit. Keys are compared whole, so a hash
 * collision cannot remove a record; {@code RecordStream} shortens keys above 64 KiB with SHA-256. One bit per offset
 * marks the last records, so the range itself is filtered without lookups.
 *
 * <p>The table uses linear probing. A slot holds a hash and the address of an entry in a page; an entry holds a
 * relative offset, the key length and the key. Memory is allocated as keys arrive.
 */
public final class KeyMap {
    static final int PREFETCH_MAX = 64;

    private static final int PAGE_BITS = 16;
    private static final int PAGE_BYTES = 1 << PAGE_BITS;
    private static final int LENGTH = 4;
    private static final int KEY = 8;
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final long bytesMax;
    private final long seed;
    private final int pageBytes;
    private final long offsetsMax;
    private final List<MutableDirectBuffer> pages = new ArrayList<>();
    private final long[] firstSlots = new long[PREFETCH_MAX];
    private final long[] prefetched = new long[PREFETCH_MAX];
    private long[] slots = new long[16];
    private long[] latest = new long[1];
    private long freeBytes;
    private long bufferBytes;
    private int pageFree;
    private int size;
    private long firstOffset = -1;

    /** The seed makes colliding keys hard to choose. Results do not depend on it. */
    public KeyMap(long bytesMax, long seed) {
        this.bytesMax = bytesMax;
        this.seed = seed;
        pageBytes = (int) Math.min(PAGE_BYTES, bytesMax / 8);
        // An eighth of the memory covers the bits, and their copy while they grow.
        offsetsMax = Long.highestOneBit(bytesMax / 2);
        freeBytes = bytesMax - bytesMax / 8 - (long) slots.length * Long.BYTES;
    }

    /** Leaves room for buffers of this total size within the map's limit, but keeps half of the limit for itself. */
    void leaveRoomFor(long bytes) {
        if (bytes > bufferBytes) {
            freeBytes -= Math.min(bytes, bytesMax / 2) - Math.min(bufferBytes, bytesMax / 2);
            bufferBytes = bytes;
        }
    }

    /** Returns the most that the map and the buffers may take. It exceeds the limit only if the buffers force that. */
    long reservedBytes() {
        return bytesMax + Math.max(0, bufferBytes - bytesMax / 2) - Math.min(0, freeBytes);
    }

    /**
     * Adds a record, in offset order, or returns false if the map is full. The first record always fits. A record
     * without a key has a negative length and is never superseded.
     */
    public boolean put(DirectBuffer buffer, int index, int length, long offset) {
        if (firstOffset < 0) {
            firstOffset = offset;
        }
        if (offset - firstOffset >= offsetsMax) {
            return false;
        }
        final int relative = (int) (offset - firstOffset);
        if (length >= 0 && !putKey(buffer, index, length, relative)) {
            return false;
        }
        if (relative >>> 6 >= latest.length) {
            latest = Arrays.copyOf(latest, Integer.highestOneBit(relative >>> 6) << 1);
        }
        latest[relative >>> 6] |= 1L << relative;
        return true;
    }

    /**
     * Loads the slots and entries of up to {@link #PREFETCH_MAX} keys into the CPU cache. The loads of each loop are
     * independent, so their misses overlap; {@link #put} alone waits for two misses per key in a large map.
     */
    void prefetch(DirectBuffer buffer, int[] indexes, int[] lengths, int count) {
        for (int i = 0; i < count; i++) {
            prefetched[i] = hash(buffer, indexes[i], lengths[i]);
        }
        for (int i = 0; i < count; i++) {
            firstSlots[i] = slots[(int) prefetched[i] & (slots.length - 1)];
        }
        for (int i = 0; i < count; i++) {
            prefetched[i] = firstSlots[i] == 0 ? 0 : slotWithHash((int) prefetched[i]);
        }
        for (int i = 0; i < count; i++) {
            final long slot = prefetched[i];
            // The store keeps the compiler from removing the load.
            prefetched[i] = slot == 0 ? 0 : pageOf(slot).getInt(positionOf(slot));
        }
    }

    private long slotWithHash(int hash) {
        final int mask = slots.length - 1;
        int i = hash & mask;
        while (slots[i] != 0 && (int) (slots[i] >>> 32) != hash) {
            i = (i + 1) & mask;
        }
        return slots[i];
    }

    private boolean putKey(DirectBuffer buffer, int index, int length, int relative) {
        final int hash = hash(buffer, index, length);
        final long slot = find(hash, buffer, index, length);
        if (slot != 0) {
            final MutableDirectBuffer page = pageOf(slot);
            final int superseded = page.getInt(positionOf(slot));
            latest[superseded >>> 6] &= ~(1L << superseded);
            page.putInt(positionOf(slot), relative);
            return true;
        }
        final int bytes = KEY + length;
        if ((size >= slots.length / 4 * 3 && !growTable()) || (bytes > pageFree && !addPage(bytes))) {
            return false;
        }
        final MutableDirectBuffer page = pages.get(pages.size() - 1);
        final int at = page.capacity() - pageFree;
        page.putInt(at, relative);
        page.putInt(at + LENGTH, length);
        page.putBytes(at + KEY, buffer, index, length);
        pageFree -= bytes;
        // Pages are numbered from 1, so that 0 is an empty slot.
        insert(((long) hash << 32) | ((long) pages.size() << PAGE_BITS) | at);
        size++;
        return true;
    }

    public boolean contains(DirectBuffer buffer, int index, int length) {
        return size > 0 && find(hash(buffer, index, length), buffer, index, length) != 0;
    }

    /** Returns whether an inclusive range of offsets has a record that was added and not superseded. */
    public boolean hasLatest(long from, long to) {
        final long last = Math.min(to - firstOffset, (long) latest.length * Long.SIZE - 1);
        for (long bit = Math.max(0, from - firstOffset); bit <= last; bit = (bit | 63) + 1) {
            final long word = latest[(int) (bit >>> 6)] >>> bit;
            if (word != 0) {
                return bit + Long.numberOfTrailingZeros(word) <= last;
            }
        }
        return false;
    }

    private long find(int hash, DirectBuffer buffer, int index, int length) {
        final int mask = slots.length - 1;
        for (int i = hash & mask; ; i = (i + 1) & mask) {
            final long slot = slots[i];
            if (slot == 0 || ((int) (slot >>> 32) == hash && matches(slot, buffer, index, length))) {
                return slot;
            }
        }
    }

    private boolean matches(long slot, DirectBuffer buffer, int index, int length) {
        final MutableDirectBuffer page = pageOf(slot);
        if (page.getInt(positionOf(slot) + LENGTH) != length) {
            return false;
        }
        final int key = positionOf(slot) + KEY;
        for (int i = 0; i < length; i += Long.BYTES) {
            if (word(page, key + i, length - i) != word(buffer, index + i, length - i)) {
                return false;
            }
        }
        return true;
    }

    private int hash(DirectBuffer buffer, int index, int length) {
        long hash = mix(seed + length);
        for (int i = 0; i < length; i += Long.BYTES) {
            hash = mix(hash ^ word(buffer, index + i, length - i));
        }
        return (int) mix(hash);
    }

    private static long mix(long value) {
        return (value * MULTIPLIER) ^ Math.multiplyHigh(value, MULTIPLIER);
    }

    private static long word(DirectBuffer buffer, int index, int available) {
        if (available >= Long.BYTES) {
            return buffer.getLong(index);
        }
        long word = 0;
        for (int i = 0; i < available; i++) {
            word = (word << 8) | (buffer.getByte(index + i) & 0xff);
        }
        return word;
    }

    private void insert(long slot) {
        final int mask = slots.length - 1;
        int i = (int) (slot >>> 32) & mask;
        while (slots[i] != 0) {
            i = (i + 1) & mask;
        }
        slots[i] = slot;
    }

    private boolean growTable() {
        final long[] old = slots;
        final long oldBytes = (long) old.length * Long.BYTES;
        if (freeBytes < 2 * oldBytes) {
            return false;
        }
        freeBytes -= oldBytes;
        slots = new long[2 * old.length];
        for (final long slot : old) {
            if (slot != 0) {
                insert(slot);
            }
        }
        return true;
    }

    private boolean addPage(int bytesMin) {
        final int bytes = Math.max(pageBytes, bytesMin);
        if (bytes > freeBytes && size > 0) {
            return false;
        }
        freeBytes -= bytes;
        pages.add(Buffers.wrap(new byte[bytes]));
        pageFree = bytes;
        return true;
    }

    private MutableDirectBuffer pageOf(long slot) {
        return pages.get(((int) slot >>> PAGE_BITS) - 1);
    }

    private static int positionOf(long slot) {
        return (int) slot & (PAGE_BYTES - 1);
    }
}
