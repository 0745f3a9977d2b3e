package io.tidemark.log.memory;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The most recently released direct buffers, for reuse. Closing an arena interrupts every thread of the host and takes
 * up to a millisecond, which is too much for a buffer per append. The garbage collector closes the arenas that stay
 * here. Thread-safe.
 */
final class SpareArenas {
    static final int BYTES_MAX = 8 << 20;
    static final int COUNT_MAX = 256;

    /** Oldest first. Never grows, so that a release needs no heap. */
    private final List<SharedArena> arenas = new ArrayList<>(COUNT_MAX + 1);

    private long bytes;

    /** Removes an arena of this size or up to a quarter more. */
    synchronized @Nullable SharedArena take(int size) {
        for (int i = arenas.size() - 1; i >= 0; i--) {
            final int excess = arenas.get(i).allocatedBytes() - size;
            if (excess >= 0 && excess <= size / 4) {
                return removeAt(i);
            }
        }
        return null;
    }

    /** Keeps or closes an arena, and closes older ones to make room. */
    void add(SharedArena arena) {
        SharedArena surplus = arena.allocatedBytes() > BYTES_MAX / 2 ? arena : keep(arena);
        while (surplus != null) {
            surplus.close();
            surplus = takeSurplus();
        }
    }

    synchronized void remove(SharedArena arena) {
        final int index = arenas.indexOf(arena);
        if (index >= 0) {
            removeAt(index);
        }
    }

    synchronized long bytes() {
        return bytes;
    }

    private synchronized @Nullable SharedArena keep(SharedArena arena) {
        arenas.add(arena);
        bytes += arena.allocatedBytes();
        return takeSurplus();
    }

    private synchronized @Nullable SharedArena takeSurplus() {
        return bytes > BYTES_MAX || arenas.size() > COUNT_MAX ? removeAt(0) : null;
    }

    private SharedArena removeAt(int index) {
        final SharedArena arena = arenas.remove(index);
        bytes -= arena.allocatedBytes();
        return arena;
    }
}
