package io.tidemark.log.tail;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.read.TailPosition;
import io.tidemark.log.state.CleanerProgress;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSettings;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores the {@link TailPosition#safeBelow()} of the named readers that have yet to reach it, which are those in their
 * first pass over a compacted log. For all others it is 0. Guarded by the lock of the positions.
 */
public final class ReaderStarts {

    private final LogContext context;
    private final LogSettings settings;
    private final CleanerProgress progress;
    private final PositionsFile file;

    public ReaderStarts(LogOwners owners) {
        context = owners.context();
        settings = owners.settings();
        progress = owners.progress();

        file = new PositionsFile(context.files().fileSystem(), context.files().directory(), LogFile.READERS.text());
    }

    /** Returns the value for a reader that resumes at its stored position. */
    public long safeBelow(String name, long offset) throws IOException {
        return offset == 0 ? TailPosition.NOT_BEGUN : read().getOrDefault(name, 0L);
    }

    /**
     * Call before a position is stored.
     *
     * @param previous the stored position, or -1
     * @param tail the latest tail of the name
     */
    public void onCommit(String name, long offset, long previous, @Nullable TailPosition tail) throws IOException {
        if (!settings.config().cleanupPolicy().compacts() && progress.safeBelow() == 0) {
            return;
        }
        final long safeBelow = choose(name, offset, previous, tail);
        store(name, offset > 0 && safeBelow > offset ? safeBelow : 0);
    }

    /** Writes the file only if the value changes. */
    private void store(String name, long safeBelow) throws IOException {
        if (read().getOrDefault(name, 0L) != safeBelow) {
            final Map<String, Long> all = new TreeMap<>(read());
            all.put(name, safeBelow);
            all.remove(name, 0L);
            file.write(all);
        }
    }

    /** A commit that continues neither the tail nor the stored position counts as a seek. */
    private long choose(String name, long offset, long previous, @Nullable TailPosition tail) throws IOException {
        final long removedBelow = progress.removedBelow();
        final long safeBelow;
        if (tail != null && (offset == tail.offset() || (!tail.isClosed() && offset >= previous))) {
            final long ofTail = tail.safeBelow();
            safeBelow = TailPosition.hasMissed(tail.offset(), ofTail, removedBelow)
                    ? ofTail
                    : Math.max(ofTail, removedBelow);
        } else if (previous >= 0 && offset >= previous) {
            final long stored = safeBelow(name, previous);
            safeBelow = TailPosition.hasMissed(previous, stored, removedBelow) ? TailPosition.NOT_BEGUN : stored;
        } else {
            safeBelow = TailPosition.NOT_BEGUN;
        }
        return safeBelow == TailPosition.NOT_BEGUN ? progress.safeBelowAt(offset) : safeBelow;
    }

    /** Call after a position was deleted. */
    public void onDelete(String name) throws IOException {
        store(name, 0);
    }

    /** Call before the offsets from the log end on are used again. */
    public void lowerTo(long endOffset) throws IOException {
        final Map<String, Long> all = read();
        final Map<String, Long> lowered = new TreeMap<>(all);
        lowered.replaceAll((name, offset) -> offset == TailPosition.NOT_BEGUN ? offset : Math.min(offset, endOffset));
        if (!lowered.equals(all)) {
            file.write(lowered);
        }
    }

    private Map<String, Long> read() throws IOException {
        try {
            return file.current(0);
        } catch (final CorruptLogException e) {
            // At worst, a reader is told of a tombstone that it did not need.
            return Map.of();
        }
    }
}
