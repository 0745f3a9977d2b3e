package io.tidemark.log.segment;

import io.tidemark.log.io.MappedFile;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The two indexes of a segment, while they are in memory: loaded from their files when somebody asks, or rebuilt from
 * the batches when a file is no good. A segment that is held while its files get other names has the indexes that are
 * in memory, or else empty ones: its last readers walk its batches. Any thread; the segment's monitor guards changes.
 */
final class SegmentIndexes {
    private static final long UNKNOWN = Long.MIN_VALUE;

    private final Segment segment;
    private final SegmentDirectory directory;
    private volatile @Nullable OffsetIndex offsets;
    private volatile @Nullable TimeIndex times;
    private volatile long sealedMaxTimestamp = UNKNOWN;

    /**
     * The indexes of a segment.
     *
     * @param segment to which they belong
     * @param directory that holds their files
     * @param offsets null when it is not in memory
     * @param times null when it is not in memory
     */
    SegmentIndexes(Segment segment, SegmentDirectory directory, @Nullable OffsetIndex offsets, @Nullable TimeIndex times) {
        this.segment = segment;
        this.directory = directory;
        this.offsets = offsets;
        this.times = times;
    }

    /**
     * The offset index, if it need not be loaded.
     *
     * @return the index or null
     */
    @Nullable
    OffsetIndex offsetsInMemory() {
        return offsets;
    }

    /**
     * The time index, if it need not be loaded.
     *
     * @return the index or null
     */
    @Nullable
    TimeIndex timesInMemory() {
        return times;
    }

    /**
     * The offset index.
     *
     * @return the index
     * @throws io.tidemark.log.StorageException when the batches cannot be read
     */
    OffsetIndex offsets() {
        final OffsetIndex known = offsets;
        if (known != null) {
            return known;
        }
        synchronized (segment) {
            OffsetIndex current = offsets;
            if (current == null && segment.isHeld()) {
                return directory.newOffsetIndex();
            }
            if (current == null) {
                current = directory.readIndex(segment.baseOffset(), segment.size());
                if (current == null) {
                    return rebuild();
                }
                offsets = current;
            }
            return current;
        }
    }

    /**
     * Builds the offset index from the batches, because the one that is there is wrong.
     *
     * @return the new index
     * @throws io.tidemark.log.StorageException when the batches cannot be read
     */
    OffsetIndex rebuild() {
        synchronized (segment) {
            if (segment.isHeld()) {
                return directory.newOffsetIndex();
            }
            final IndexBuilder rebuilt = directory.buildIndexes(segment);
            offsets = rebuilt.index();
            if (times == null) {
                // One that is there is right, and may be the one that is added to.
                times = rebuilt.times();
            }
            writeBack(rebuilt);
            return rebuilt.index();
        }
    }

    /** Spares the next opening of a closed segment the scan. */
    private void writeBack(IndexBuilder rebuilt) {
        if (segment.hasFilesOfItsOwn()) {
            try {
                directory.writeIndexes(segment, rebuilt.index(), rebuilt.times());
            } catch (final IOException e) {
                // Derived files: what is there now is no worse than what was there before, and proves itself or is
                // built again. The scan has told what the reader wanted to know.
                sealedMaxTimestamp = rebuilt.times().maxTimestamp();
            }
        }
    }

    /**
     * The time index.
     *
     * @return the index
     * @throws io.tidemark.log.StorageException when the batches cannot be read
     */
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
                    final IndexBuilder rebuilt = directory.buildIndexes(segment);
                    current = rebuilt.times();
                    if (offsets == null) {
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
     * The greatest timestamp of the segment's batches.
     *
     * @return milliseconds since the epoch of Unix, -1 when no batch has a timestamp
     * @throws io.tidemark.log.StorageException when the batches cannot be read
     */
    long maxTimestamp() {
        final TimeIndex current = times;
        if (current != null) {
            return current.maxTimestamp();
        }
        if (!segment.isSealed()) {
            return times().maxTimestamp();
        }
        long known = sealedMaxTimestamp;
        if (known == UNKNOWN) {
            final SegmentSummary summary = directory.readSummary(segment);
            known = summary == null ? times().maxTimestamp() : summary.maxTimestamp();
            sealedMaxTimestamp = known;
        }
        return known;
    }

    /**
     * What they take.
     *
     * @return bytes of memory
     */
    long memoryBytes() {
        final OffsetIndex byOffset = offsets;
        final TimeIndex byTime = times;
        return (byOffset == null ? 0 : byOffset.memoryBytes()) + (byTime == null ? 0 : byTime.memoryBytes());
    }

    /**
     * Lets the memory be used again once nobody can look anything up. The indexes stay where they are for those who
     * still may. Guarded by the segment's monitor.
     *
     * @param leases mappings of the segment that may be held
     */
    void giveBack(List<MappedFile> leases) {
        final OffsetIndex byOffset = offsets;
        final TimeIndex byTime = times;
        if (byOffset != null) {
            directory.cache().memory().giveBack(byOffset.entries(), leases);
        }
        if (byTime != null) {
            directory.cache().memory().giveBack(byTime.entries(), leases);
        }
    }

    /**
     * Gives the memory back, and loads the indexes again for the next one who asks. Guarded by the segment's monitor.
     *
     * @param leases mappings of the segment that may be held
     */
    void drop(List<MappedFile> leases) {
        giveBack(leases);
        offsets = null;
        times = null;
    }
}
