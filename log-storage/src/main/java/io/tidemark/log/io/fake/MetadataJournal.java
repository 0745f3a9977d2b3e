package io.tidemark.log.io.fake;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.SplittableRandom;

/**
 * The journal of an NTFS volume: one sequence of all creations, renames and deletions, of which a power failure keeps a
 * prefix. A position is a number of entries. Guarded by the file system's monitor.
 */
final class MetadataJournal {
    private final Queue<Runnable> uncommitted = new ArrayDeque<>();
    private long committed;

    /** Returns the position after the last entry. */
    long end() {
        return committed + uncommitted.size();
    }

    /** Adds an entry. The action runs when the entry becomes durable. */
    void append(Runnable makeDurable) {
        uncommitted.add(makeDurable);
    }

    /** Makes the entries before a position durable. */
    void commit(long position) {
        for (; committed < position; committed++) {
            uncommitted.remove().run();
        }
    }

    /** Chooses the position at which a power failure ends the journal. */
    long survivingEnd(SplittableRandom random) {
        return random.nextInt(4) == 0 ? end() : random.nextLong(committed, end() + 1);
    }
}
