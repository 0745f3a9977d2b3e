package io.tidemark.log.checkpoint;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.NoSpaceException;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The offsets of one checkpoint in memory, and how its file may differ from them. A file that is behind is safe. An
 * entry that may be ahead is written again before its log relies on a lower offset. Guarded by the store's monitor.
 */
public final class OffsetTable {
    /** Replaces a checkpoint durably. */
    @FunctionalInterface
    public interface Writer {
        /** Returns false if a copy of the file needs another attempt. May remove entries that it does not store. */
        boolean write(Map<TopicPartition, Long> offsets) throws IOException;
    }

    private final Writer writer;
    private Map<TopicPartition, Long> offsets;

    /** The logs whose entries in the file may be higher than in memory, or exist only there. */
    private Set<TopicPartition> ahead = new HashSet<>();

    private boolean isWritten;

    public OffsetTable(Map<TopicPartition, Long> offsets, boolean isWritten, Writer writer) {
        this.offsets = offsets;
        this.isWritten = isWritten;
        this.writer = writer;
    }

    /** Returns 0 for a log without an entry. */
    public long get(TopicPartition partition) {
        return offsets.getOrDefault(partition, 0L);
    }

    public boolean has(TopicPartition partition) {
        return offsets.containsKey(partition);
    }

    public int size() {
        return offsets.size();
    }

    public List<TopicPartition> partitions() {
        return List.copyOf(offsets.keySet());
    }

    /** Whether the file has exactly the offsets that are in memory. */
    public boolean isWritten() {
        return isWritten;
    }

    /** Makes the next write replace the file, whatever has happened to it. */
    public void distrustFile() {
        isWritten = false;
    }

    /** Sets an offset in memory, for the next write. Returns whether it has changed. */
    public boolean setLater(TopicPartition partition, long offset) {
        final Long before = offsets.get(partition);
        if (before != null && before == offset) {
            return false;
        }
        if (before != null && before > offset) {
            ahead.add(partition);
        }
        isWritten = false;
        offsets.put(partition, offset);
        return true;
    }

    /** Drops an entry from memory, for the next write. */
    public void forget(TopicPartition partition) {
        if (has(partition)) {
            ahead.add(partition);
            isWritten = false;
            offsets.remove(partition);
        }
    }

    public void forgetAllBut(Collection<TopicPartition> kept) {
        final Set<TopicPartition> gone = new HashSet<>(offsets.keySet());
        kept.forEach(gone::remove);
        gone.forEach(this::forget);
    }

    /** Makes sure that the file has no offset above a limit for a log. A higher one becomes {@code offset}. */
    public void lower(TopicPartition partition, long limit, long offset) throws IOException {
        if (get(partition) > limit) {
            set(Map.of(partition, offset));
        } else if (ahead.contains(partition)) {
            writeIfLate();
        }
    }

    /** Whether any entry of the file may be ahead. */
    public boolean mayBeAhead() {
        return !ahead.isEmpty();
    }

    public void writeIfLate() throws IOException {
        if (!isWritten) {
            set(Map.of());
        }
    }

    /** Sets offsets durably. If it throws, the offsets in memory are unchanged. */
    public void set(Map<TopicPartition, Long> changes) throws IOException {
        final Map<TopicPartition, Long> next = new HashMap<>(offsets);
        next.putAll(changes);
        if (isWritten && next.equals(offsets)) {
            return;
        }
        // A write that fails may already have renamed its file.
        final Set<TopicPartition> aheadBefore = ahead;
        final Set<TopicPartition> inDoubt = new HashSet<>(ahead);
        inDoubt.addAll(changes.keySet());
        final boolean wasWritten = isWritten;
        isWritten = false;
        ahead = inDoubt;
        try {
            isWritten = writer.write(next);
        } catch (final NoSpaceException oldFileIsIntact) {
            isWritten = wasWritten;
            ahead = aheadBefore;
            throw oldFileIsIntact;
        }
        offsets = next;
        ahead.clear();
    }
}
