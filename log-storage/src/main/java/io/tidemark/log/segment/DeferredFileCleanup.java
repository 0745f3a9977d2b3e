package io.tidemark.log.segment;

import io.tidemark.log.io.FileInUseException;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.NoDescriptorException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Deletes or trims files once their mappings are no longer leased, since trimming a mapped file would crash its
 * readers. Thread-safe; I/O runs under the monitor, which is not on a hot path.
 */
public final class DeferredFileCleanup {
    /** An operation on a file. */
    @FunctionalInterface
    public interface FileAction {
        /** Runs the action. If {@code isLeased}, the file must not be truncated in place. */
        void run(boolean isLeased) throws IOException;
    }

    private static final class Entry {
        final List<MappedFile> mappings = new ArrayList<>();
        FileAction action = isLeased -> {};

        boolean isFree() {
            mappings.removeIf(MappedFile::isUnmapped);
            return mappings.isEmpty();
        }
    }

    private final Map<Path, Entry> entries = new LinkedHashMap<>();

    public DeferredFileCleanup() {}

    /** Schedules an action. It replaces any earlier one for the file and also waits for that one's mappings. */
    public synchronized void add(Path file, List<MappedFile> mappings, FileAction action) {
        final Entry entry = entries.computeIfAbsent(file, key -> new Entry());
        entry.mappings.addAll(mappings);
        entry.action = action;
    }

    public synchronized void leased(Path file, List<MappedFile> mappings) {
        if (!mappings.isEmpty()) {
            entries.computeIfAbsent(file, key -> new Entry()).mappings.addAll(mappings);
        }
    }

    /** Cancels a renamed file's action and moves its leases to the new name. */
    public synchronized void renamed(Path file, Path renamed) {
        final Entry entry = entries.remove(file);
        if (entry != null) {
            entries.computeIfAbsent(renamed, key -> new Entry()).mappings.addAll(entry.mappings);
        }
    }

    /** Cancels all actions under a directory and returns the mappings still leased. */
    public synchronized List<MappedFile> takeBelow(Path directory) {
        final List<MappedFile> leased = new ArrayList<>();
        entries.entrySet().removeIf(entry -> {
            final boolean isBelow = entry.getKey().startsWith(directory);
            if (isBelow && !entry.getValue().isFree()) {
                leased.addAll(entry.getValue().mappings);
            }
            return isBelow;
        });
        return leased;
    }

    /**
     * Returns whether a file operation is pending.
     *
     * @return true until its action ran
     */
    public synchronized boolean isPending(Path file) {
        return entries.containsKey(file);
    }

    public synchronized boolean isEmpty() {
        return entries.isEmpty();
    }

    public synchronized int run(Path directory) throws IOException {
        if (entries.isEmpty()) {
            return 0;
        }
        int count = 0;

        for (final Iterator<Map.Entry<Path, Entry>> all = entries.entrySet().iterator(); all.hasNext(); ) {
            final Map.Entry<Path, Entry> next = all.next();
            if (next.getKey().startsWith(directory) && next.getValue().isFree()) {
                try {
                    next.getValue().action.run(false);
                    all.remove();
                    count++;
                } catch (final FileInUseException e) {
                    // Kept for a later call, as after a lack of descriptors or memory.
                } catch (final NoDescriptorException e) {
                    throw e;
                } catch (final IOException e) {
                    all.remove();
                    throw e;
                }
            }
        }
        return count;
    }

    /** Runs all remaining actions at shutdown, even for leased files. */
    public synchronized void finish() throws IOException {
        for (final Iterator<Entry> all = entries.values().iterator(); all.hasNext(); ) {
            final Entry next = all.next();
            all.remove();
            try {
                next.action.run(!next.isFree());
            } catch (final FileInUseException e) {
                // The file's suffix or marker makes the next start finish the action.
            }
        }
    }
}
