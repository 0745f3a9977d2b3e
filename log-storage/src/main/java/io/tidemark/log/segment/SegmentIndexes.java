package io.tidemark.log.segment;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.MappedFile;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A segment's two indexes, loaded on demand and rebuilt if their files are invalid. A segment held for renaming uses
 * the loaded indexes or empty ones. Thread-safe; the segment's monitor guards changes.
 */
final class SegmentIndexes {
    private static final long UNKNOWN = Long.MIN_VALUE;

    private final Segment segment;
    private final SegmentDirectory directory;
    private volatile @Nullable OffsetIndex offsets;
    private volatile @Nullable TimeIndex times;
    private volatile long sealedMaxTimestamp = UNKNOWN;
    /** Whether a scan has found corrupt batches, so that another one would not help. */
    private boolean isCorrupt;

    private volatile boolean hasAllTimes = true;
    /** The segment's size after the last scan. */
    private volatile int rebuiltBytes;

    /**
     * Creates an instance.
     *
     * @param offsets null when it is not in memory
     * @param times null when it is not in memory
     */
    SegmentIndexes(
            Segment segment, SegmentDirectory directory, @Nullable OffsetIndex offsets, @Nullable TimeIndex times) {
        this.segment = segment;
        this.directory = directory;
        this.offsets = offsets;
        this.times = times;
    }

    /**
     * Returns the offset index, if it need not be loaded.
     *
     * @return the index or null
     */
    @Nullable
    OffsetIndex offsetsInMemory() {
        return offsets;
    }

    /**
     * Returns the time index, if it need not be loaded.
     *
     * @return the index or null
     */
    @Nullable
    TimeIndex timesInMemory() {
        return times;
    }

    OffsetIndex offsets() {
        final OffsetIndex known = offsets;
        if (known != null) {
            return known;
        }
        synchronized (segment) {
            if (offsets == null && !segment.isHeld()) {
                offsets = directory.readIndex(segment.baseOffset(), segment.size());
            }
            final OffsetIndex current = offsets;
            return current != null ? current : rebuild();
        }
    }

    /**
     * Builds the offset index from the batches, because it is missing or disagrees with one. If batches are corrupt, an
     * existing index is kept, since it is the better evidence.
     */
    OffsetIndex rebuild() {
        synchronized (segment) {
            if (segment.isHeld()) {
                return directory.newOffsetIndex();
            }
            final OffsetIndex existing = offsets;
            if (existing != null && isCorrupt) {
                return existing;
            }
            final IndexBuilder rebuilt = scan();
            if (existing != null && isCorrupt) {
                return existing;
            }
            offsets = rebuilt.index();
            if ((times == null || segment.isSealed()) && !isCorrupt) {
                // A search by time needs both from one scan. But keep a time index that the writer may be using.
                times = rebuilt.times();
            }
            writeBack(rebuilt);
            return rebuilt.index();
        }
    }

    private IndexBuilder scan() {
        final IndexBuilder rebuilt = directory.buildIndexes(segment);
        isCorrupt = !rebuilt.isComplete();
        rebuiltBytes = segment.size();
        return rebuilt;
    }

    /** Whether the same batches got entries in both indexes. A scan can replace one index and keep the other. */
    boolean areAlignedAt(int position) {
        return hasAllTimes && position >= rebuiltBytes;
    }

    /**
     * Returns the time index of the batches below a position, or null if it must be rebuilt. A timestamp gets its entry
     * at most one interval later, so only the last batches are read. Requires a lease.
     */
    @Nullable
    TimeIndex timesUpTo(int position) {
        final OffsetIndex index = offsets();
        final long entry =
                index.floorByPosition(index.startAtOrBelow(position - 1L) - IndexBuilder.SPARSE_INTERVAL_BYTES);
        final TimeIndex whole = times != null || entry == OffsetIndex.NO_ENTRY ? times : directory.readTimes(segment);
        if (entry == OffsetIndex.NO_ENTRY || whole == null || whole.isFull() || !hasAllTimes) {
            return null;
        }
        final TimeIndex copy = whole.copyUpTo(OffsetIndex.relativeOffset(entry));
        try (FileHandle file = directory.fileSystem().open(segment.path(), OpenMode.READ)) {
            final BatchScanner scanner = new BatchScanner(file, OffsetIndex.position(entry), position, true);
            while (scanner.next()) {
                copy.add(scanner.maxTimestamp(), scanner.lastOffset() - segment.baseOffset());
                // As in a rebuilt index, so that the copy can be shortened again.
                if (index.startAtOrBelow(scanner.position()) == scanner.position()) {
                    copy.addEntry();
                }
            }
            copy.finish();
            return scanner.position() == position ? copy : null;
        } catch (final IOException e) {
            return null;
        }
    }

    /** Whether the times that were loaded so far cover every batch. */
    boolean hasAllTimes() {
        return hasAllTimes;
    }

    /** Spares the next opening of a closed segment the scan. */
    private void writeBack(IndexBuilder rebuilt) {
        if (segment.hasFilesOfItsOwn() && rebuilt.isComplete()) {
            try {
                directory.writeIndexes(segment, rebuilt.index(), rebuilt.times());
            } catch (final IOException e) {
                // Harmless: these files are verified or rebuilt on load, and the scan already has the result.
                sealedMaxTimestamp = rebuilt.times().maxTimestamp();
            }
        }
    }

    TimeIndex times() {
        final TimeIndex known = times;
        if (known != null) {
            return known;
        }
        synchronized (segment) {
            TimeIndex current = times;
            if (current == null && segment.isHeld()) {
                return directory.newTimeIndex();
            }
            if (current == null) {
                current = directory.readTimes(segment);
                if (current == null) {
                    final IndexBuilder rebuilt = scan();
                    current = rebuilt.times();
                    hasAllTimes = !isCorrupt;
                    if (offsets == null && !isCorrupt) {
                        offsets = rebuilt.index();
                    }
                    writeBack(rebuilt);
                }
                times = current;
            }
            return current;
        }
    }

    /**
     * Returns the largest timestamp of the segment's batches.
     *
     * @return milliseconds since the Unix epoch, -1 when no batch has a timestamp
     */
    long maxTimestamp() {
        final TimeIndex current = times;
        if (current != null) {
            return current.maxTimestamp();
        }
        if (!segment.isSealed()) {
            return times().maxTimestamp();
        }
        final long known = sealedMaxTimestamp;
        if (known != UNKNOWN) {
            return known;
        }
        final SegmentSummary summary = directory.readSummary(segment);
        synchronized (segment) {
            // A segment that was held meanwhile has lost its files, but has stored the value or kept its time index.
            if (sealedMaxTimestamp == UNKNOWN) {
                sealedMaxTimestamp =
                        summary == null || segment.isHeld() ? times().maxTimestamp() : summary.maxTimestamp();
            }
            return sealedMaxTimestamp;
        }
    }

    long memoryBytes() {
        final OffsetIndex byOffset = offsets;
        final TimeIndex byTime = times;
        return (byOffset == null ? 0 : byOffset.memoryBytes()) + (byTime == null ? 0 : byTime.memoryBytes());
    }

    /** Recycles the memory after the last lease. Requires the segment's monitor. */
    void giveBack(List<MappedFile> leases) {
        giveBack(offsets, times, leases);
    }

    private void giveBack(@Nullable OffsetIndex byOffset, @Nullable TimeIndex byTime, List<MappedFile> leases) {
        if (byOffset != null) {
            directory.cache().memory().giveBack(byOffset.entries(), leases);
        }
        if (byTime != null) {
            directory.cache().memory().giveBack(byTime.entries(), leases);
        }
    }

    /** Recycles the memory and reloads the indexes on next use. Requires the segment's monitor. */
    void drop(List<MappedFile> leases) {
        final OffsetIndex byOffset = offsets;
        final TimeIndex byTime = times;
        // Cleared first, so that a full heap leaves no index in use whose pages another segment gets.
        offsets = null;
        times = null;
        giveBack(byOffset, byTime, leases);
    }
}
