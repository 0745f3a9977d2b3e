package io.tidemark.log.segment;

import io.tidemark.log.io.FileInUseException;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Deletes or trims files once their mappings are no longer leased, since trimming a mapped file would crash its
 * readers. Thread-safe; the monitor guards the entries. An action can take long, so it runs under a lock of its own,
 * for which a truncation waits only if its own file is pending.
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

    /** Held while actions run. Taken before the monitor. */
    private final Object actionLock = new Object();

    public DeferredFileCleanup() {}

    /** Schedules an action. It replaces any earlier one for the file and also waits for that one's mappings. */
    public void add(Path file, List<MappedFile> mappings, FileAction action) {
        change(file, file, () -> entryWith(file, mappings).action = action);
    }

    public void leased(Path file, List<MappedFile> mappings) {
        if (!mappings.isEmpty()) {
            change(file, file, () -> entryWith(file, mappings));
        }
    }

    /** Cancels a file's action, or waits for it to end. Call it before changing the file or its marker. */
    public void cancel(Path file) {
        if (isPending(file)) {
            add(file, List.of(), isLeased -> {});
        }
    }

    /** Does that for the segments of a log. */
    public void cancelTrims(Path logDirectory) {
        copyOfEntries().keySet().stream()
                .filter(file -> file.startsWith(logDirectory))
                .filter(file -> LogFile.SEGMENT.offsetOf(file.getFileName().toString()) >= 0)
                .forEach(this::cancel);
    }

    /** Cancels a renamed file's action and moves its leases to the new name. */
    public void renamed(Path file, Path renamed) {
        change(file, renamed, () -> {
            final Entry entry = entries.get(file);
            if (entry != null) {
                // This allocates, so the old entry stays until the leases have their new one.
                entryWith(renamed, entry.mappings);
                entries.remove(file);
            }
        });
    }

    private Entry entryWith(Path file, List<MappedFile> mappings) {
        final Entry entry = entries.computeIfAbsent(file, key -> new Entry());
        entry.mappings.addAll(mappings);
        return entry;
    }

    /** Changes the entries of two files while no action runs on them. */
    private void change(Path file, Path other, Runnable change) {
        synchronized (this) {
            if (!isPending(file) && !isPending(other)) {
                change.run();
                return;
            }
        }
        betweenActions(change);
    }

    private void betweenActions(Runnable change) {
        synchronized (actionLock) {
            synchronized (this) {
                change.run();
            }
        }
    }

    /** Cancels all actions under a directory and returns the mappings still leased. */
    public List<MappedFile> takeBelow(Path directory) {
        final List<MappedFile> leased = new ArrayList<>();
        betweenActions(() -> entries.entrySet().removeIf(entry -> {
            final boolean isBelow = entry.getKey().startsWith(directory);
            if (isBelow && !entry.getValue().isFree()) {
                leased.addAll(entry.getValue().mappings);
            }
            return isBelow;
        }));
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

    private synchronized Map<Path, Entry> copyOfEntries() {
        return new LinkedHashMap<>(entries);
    }

    private synchronized void remove(Path file) {
        entries.remove(file);
    }

    public int run(Path directory) throws IOException {
        if (isEmpty()) {
            return 0;
        }
        int count = 0;
        synchronized (actionLock) {
            for (final Map.Entry<Path, Entry> next : copyOfEntries().entrySet()) {
                if (next.getKey().startsWith(directory) && next.getValue().isFree()) {
                    try {
                        next.getValue().action.run(false);
                        remove(next.getKey());
                        count++;
                    } catch (final FileInUseException e) {
                        // Kept for a later call, as after a lack of descriptors or memory.
                    } catch (final NoDescriptorException e) {
                        throw e;
                    } catch (final IOException e) {
                        remove(next.getKey());
                        throw e;
                    }
                }
            }
        }
        return count;
    }

    /** Runs all remaining actions at shutdown, even for leased files. */
    public void finish() throws IOException {
        synchronized (actionLock) {
            for (final Map.Entry<Path, Entry> next : copyOfEntries().entrySet()) {
                remove(next.getKey());
                try {
                    next.getValue().action.run(!next.getValue().isFree());
                } catch (final FileInUseException e) {
                    // The file's suffix or marker makes the next start finish the action.
                }
            }
        }
    }
}
