package io.tidemark.statemachine.core;

import io.tidemark.statemachine.RequestId;
import java.util.UUID;

/**
 * Request ids in the order of their application, each with an offset and one more value, in 45 bytes and no object.
 * They are in a ring of slots, which a hash table with linear probing indexes. An entry's rank is 0 for the oldest.
 */
final class RequestTable {
    static final int ABSENT = -1;

    private static final int PAGE_SLOTS = 512;
    private static final int FLOOR = 0;
    private static final int HIGH = 1;
    private static final int LOW = 2;
    private static final int OFFSET = 3;
    private static final int VALUE = 4;
    private static final int FIELDS = 5;

    private final int capacity;
    private final long[][] pages;

    /** Holds a slot plus 1, or 0. */
    private int[] index = new int[16];

    private int oldestSlot;
    private int size;

    RequestTable(int capacity) {
        this.capacity = capacity;
        this.pages = new long[(capacity + PAGE_SLOTS - 1) / PAGE_SLOTS][];
    }

    int size() {
        return size;
    }

    /** Returns the rank of an id, or {@link #ABSENT}. */
    int find(RequestId id) {
        final long high = id.unique().getMostSignificantBits();
        final long low = id.unique().getLeastSignificantBits();
        for (int at = home(id.offset(), high, low); index[at] != 0; at = next(at)) {
            final int slot = index[at] - 1;
            if (get(slot, LOW) == low && get(slot, HIGH) == high && get(slot, FLOOR) == id.offset()) {
                return Math.floorMod(slot - oldestSlot, capacity);
            }
        }
        return ABSENT;
    }

    RequestId id(int rank) {
        final int slot = slotOf(rank);
        return new RequestId(get(slot, FLOOR), new UUID(get(slot, HIGH), get(slot, LOW)));
    }

    long offset(int rank) {
        return get(slotOf(rank), OFFSET);
    }

    long value(int rank) {
        return get(slotOf(rank), VALUE);
    }

    /** Adds an absent id to a table that is not full. */
    void add(RequestId id, long offset, long value) {
        if (5L * (size + 1) > 4L * index.length) {
            index = new int[2 * index.length];
            for (int rank = 0; rank < size; rank++) {
                link(slotOf(rank));
            }
        }
        final int slot = slotOf(size++);
        if (pages[slot / PAGE_SLOTS] == null) {
            pages[slot / PAGE_SLOTS] = new long[PAGE_SLOTS * FIELDS];
        }
        final long[] page = pages[slot / PAGE_SLOTS];
        final int at = slot % PAGE_SLOTS * FIELDS;
        page[at + FLOOR] = id.offset();
        page[at + HIGH] = id.unique().getMostSignificantBits();
        page[at + LOW] = id.unique().getLeastSignificantBits();
        page[at + OFFSET] = offset;
        page[at + VALUE] = value;
        link(slot);
    }

    void removeOldest() {
        int hole = homeOf(oldestSlot);
        while (index[hole] != oldestSlot + 1) {
            hole = next(hole);
        }
        // Moves back the entries whose probing would otherwise end at the hole.
        final int mask = index.length - 1;
        for (int at = next(hole); index[at] != 0; at = next(at)) {
            if (((at - homeOf(index[at] - 1)) & mask) >= ((at - hole) & mask)) {
                index[hole] = index[at];
                hole = at;
            }
        }
        index[hole] = 0;
        oldestSlot = slotOf(1);
        size--;
    }

    private void link(int slot) {
        int at = homeOf(slot);
        while (index[at] != 0) {
            at = next(at);
        }
        index[at] = slot + 1;
    }

    private int slotOf(int rank) {
        return (oldestSlot + rank) % capacity;
    }

    private long get(int slot, int field) {
        return pages[slot / PAGE_SLOTS][slot % PAGE_SLOTS * FIELDS + field];
    }

    private int homeOf(int slot) {
        return home(get(slot, FLOOR), get(slot, HIGH), get(slot, LOW));
    }

    private int home(long floor, long high, long low) {
        return (int) Results.mix(Results.mix(Results.mix(floor) + high) + low) & (index.length - 1);
    }

    private int next(int at) {
        return (at + 1) & (index.length - 1);
    }
}
