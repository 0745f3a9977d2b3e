package io.tidemark.fetch;

import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Compares the stored batch at an offset with its neighbours. Whether or not the log may have gaps, a batch with a
 * wrong base offset either overlaps a neighbour or makes a lookup pass over a batch. Owned by the progress stage.
 */
final class StoredOffsets {
    private final LogSlice slice = new LogSlice();
    private final RecordBatch batch = new RecordBatch();

    /** {@code position} is 0 for the first batch of a segment, and for every batch where files are not mapped. */
    private record Place(long baseOffset, long nextOffset, int position, int size) {
        boolean follows(Place previous) {
            return baseOffset >= previous.nextOffset
                    && (position == 0 || position == previous.position + previous.size);
        }
    }

    /** Returns what is wrong around an offset below the log end, or null. */
    @Nullable
    String problemAt(ServedPartition partition, long offset) {
        // Compaction can replace a segment between two reads.
        return compare(partition, offset) == null ? null : compare(partition, offset);
    }

    private @Nullable String compare(ServedPartition partition, long offset) {
        Log log = partition.log;
        Place found = read(log, offset);
        if (found == null) {
            return partition.endsWithBatch() ? "no batch between the offset and the log end" : null;
        }
        Place next = read(log, found.nextOffset);
        if (next == null ? found.nextOffset < log.logEndOffset() && partition.endsWithBatch() : !next.follows(found)) {
            return "the batch does not lead to the next one: baseOffset=" + found.baseOffset;
        }
        if ((next == null || next.position == 0) && overlapsRestOfSegment(log, offset)) {
            return "the batch overlaps the next one: baseOffset=" + found.baseOffset;
        }
        if (found.baseOffset < offset && found.nextOffset == (next == null ? log.logEndOffset() : next.baseOffset)) {
            // A lowered base offset would have left a gap.
            return null;
        }
        Place previous = previous(log, found, offset);
        return previous == null || found.follows(previous)
                ? null
                : "the batch does not follow the previous one: baseOffset=" + found.baseOffset + ", expectedOffset="
                        + previous.nextOffset;
    }

    /** A batch that was raised to the end of its segment only seems to be the last there. */
    private boolean overlapsRestOfSegment(Log log, long offset) {
        try {
            if (!log.read(offset, Integer.MAX_VALUE, Long.MAX_VALUE, slice)) {
                return false;
            }
            batch.wrap(slice.buffer(), slice.index(), slice.length());
            long nextOffset = batch.nextOffset();
            int size = batch.sizeInBytes();
            return size < slice.length()
                    && batch.wrap(slice.buffer(), slice.index() + size, slice.length() - size)
                                    .baseOffset()
                            < nextOffset;
        } finally {
            slice.close();
        }
    }

    /** Gaps are common in a compacted log, and not worth a search that may wait for the disk. */
    private @Nullable Place previous(Log log, Place found, long offset) {
        long low = log.logStartOffset();
        long high = offset - 1;
        Place previous = null;
        for (long probe = high; low <= high; probe = low + (high - low) / 2) {
            Place place = read(log, probe);
            if (place != null && !place.equals(found)) {
                previous = place;
                low = probe + 1;
            } else if (log.config().cleanupPolicy().compacts()) {
                break;
            } else {
                high = probe - 1;
            }
        }
        return previous;
    }

    private @Nullable Place read(Log log, long offset) {
        try {
            if (offset < log.logStartOffset() || !log.read(offset, 1, Long.MAX_VALUE, slice)) {
                return null;
            }
            batch.wrap(slice.buffer(), slice.index(), slice.length());
            return new Place(batch.baseOffset(), batch.nextOffset(), slice.index(), batch.sizeInBytes());
        } finally {
            slice.close();
        }
    }
}
