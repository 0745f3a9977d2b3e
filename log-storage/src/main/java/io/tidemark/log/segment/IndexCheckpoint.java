package io.tidemark.log.segment;

import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Extends the index files of a log's active segment over its flushed batches, and then writes a summary of that prefix,
 * so that recovery need not read it. The prefix ends with an indexed batch, because only there does the time index have
 * an entry for the largest timestamp so far. No file is fsynced. Requires the flush lock.
 */
public final class IndexCheckpoint {
    private static final int STEP_BYTES_MIN = 1 << 20;
    private static final int STEP_BYTES_MAX = 4 << 20;
    private static final int STEP_DIVISOR = 16;

    private final SegmentDirectory directory;
    private final CRC32C timesCrc = new CRC32C();
    /** The index to which the other fields refer. Null if the files must be written from their start. */
    private @Nullable OffsetIndex written;

    private int coveredBytes;
    private int offsetEntries;
    private int timeEntries;

    public IndexCheckpoint(SegmentDirectory directory) {
        this.directory = directory;
    }

    /** Returns the bytes after which derived state that covers this much of a segment is worth saving again. */
    public static int stepBytes(int coveredBytes) {
        return Math.max(STEP_BYTES_MIN, Math.min(coveredBytes / STEP_DIVISOR, STEP_BYTES_MAX));
    }

    /** Writes the files if another step of the segment has been flushed. */
    public void advance(Segment segment) {
        final OffsetIndex index = segment.indexes().offsetsInMemory();
        final TimeIndex times = segment.indexes().timesInMemory();
        if (segment.flushedSize() < STEP_BYTES_MIN || index == null || times == null || times.isFull()) {
            return;
        }
        if (written != index) {
            final SegmentSummary stored = directory.readPrefixSummary(segment.baseOffset(), segment.size());
            coveredBytes = stored == null ? 0 : stored.sizeBytes();
            offsetEntries = 0;
            timeEntries = 0;
            timesCrc.reset();
            written = index;
        }
        final long last = index.floorByPosition(segment.flushedSize() - 1L);
        if (OffsetIndex.position(last) - coveredBytes >= stepBytes(coveredBytes)
                && segment.indexes().areAlignedAt(OffsetIndex.position(last))) {
            written = null;
            final byte[] chunk = directory.cache().memory().takeChunk();
            try {
                write(segment, index, times, last, chunk);
                written = index;
            } catch (final IOException e) {
                // The batches are durable. Recovery verifies these files, and the next flush writes them again.
            } finally {
                directory.cache().memory().giveBack(chunk);
            }
        }
    }

    private void write(Segment segment, OffsetIndex index, TimeIndex times, long last, byte[] chunk)
            throws IOException {
        final long base = segment.baseOffset();
        final int position = OffsetIndex.position(last);
        final int count = times.countUpTo(OffsetIndex.relativeOffset(last));
        final SegmentDirectory.EntrySource byOffset = (from, into) -> index.encode(from, position + 1, into);
        final SegmentDirectory.EntrySource byTime = (from, into) -> times.encode(from, count, into);
        offsetEntries = directory.writeEntries(base, LogFile.INDEX, byOffset, offsetEntries, new CRC32C(), chunk);
        timeEntries = directory.writeEntries(base, LogFile.TIME_INDEX, byTime, timeEntries, timesCrc, chunk);
        final SegmentSummary summary = SegmentSummary.endingWith(
                directory.readHeader(base, position), position, times.maxOfFirst(count), (int) timesCrc.getValue());
        if (summary.lastOffset() == base + OffsetIndex.relativeOffset(last)) {
            directory.writeDerived(base, LogFile.SUMMARY, summary.encode());
            coveredBytes = summary.sizeBytes();
        }
    }
}
