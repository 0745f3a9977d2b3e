package io.tidemark.log.read;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TimestampType;
import io.tidemark.log.codec.SharedRecordStreams;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.segment.FileView;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.TimeIndex;
import org.agrona.DirectBuffer;

/**
 * Finds the first record at or after a timestamp, without assuming that timestamps increase. Skips segments by maximum
 * timestamp, seeks with the time index, then scans batch headers and records. Single use, one thread.
 */
final class TimestampSearch {
    private final CheckedWalk walk;
    private final LogView view;
    private final long timestamp;
    private final long endOffset;

    TimestampSearch(CheckedWalk walk, LogView view, long timestamp) {
        this.walk = walk;
        this.view = view;
        this.timestamp = timestamp;
        this.endOffset = view.endOffset();
    }

    /**
     * Searches.
     *
     * @return an offset, {@code NO_OFFSET} when every record is older
     */
    long run() {
        for (int i = view.floor(view.startOffset()); i < view.segmentCount(); i++) {
            final Segment segment = view.segment(i);
            final int size = segment.size();
            if (size > 0 && (segment.maxTimestamp() >= timestamp || !segment.hasAllTimes())) {
                final long found = in(segment, size);
                if (found != BatchDescriptor.NO_OFFSET) {
                    return found;
                }
            }
        }
        return BatchDescriptor.NO_OFFSET;
    }

    private long in(Segment segment, int size) {
        final MappedFile mapping = segment.acquire();
        if (mapping == null) {
            // Retired by a truncation, which the caller will notice.
            return BatchDescriptor.NO_OFFSET;
        }
        try {
            final long older = segment.offsetBelow(timestamp);
            final long first = older == TimeIndex.NO_ENTRY || !segment.hasAllTimes()
                    ? segment.baseOffset()
                    : segment.baseOffset() + older + 1;
            final DirectBuffer buffer = mapping.contents();
            long next = Math.max(first, view.startOffset());
            int at = next < endOffset ? walk.seek(segment, buffer, next, size) : size;
            next = at < size ? BatchDescriptor.baseOffset(buffer, at) : next;
            while (at < size && next < endOffset) {
                final int bytes = walk.verifiedSizeOf(segment, buffer, at, size, next);
                next = BatchDescriptor.lastOffset(buffer, at) + 1;
                if (BatchDescriptor.maxTimestamp(buffer, at) >= timestamp) {
                    final long found = inBatch(segment, FileView.batchAt(buffer, at, bytes), at, bytes);
                    if (found != BatchDescriptor.NO_OFFSET) {
                        return found;
                    }
                }
                at += bytes;
            }
            return BatchDescriptor.NO_OFFSET;
        } finally {
            mapping.release();
        }
    }

    private long inBatch(Segment segment, DirectBuffer buffer, int at, int bytes) {
        final long start = view.startOffset();
        try {
            final RecordBatch batch = new RecordBatch().wrap(buffer, 0, bytes);
            if (batch.timestampType() == TimestampType.APPEND_TIME
                    && batch.recordCount() == batch.nextOffset() - batch.baseOffset()) {
                return Math.max(batch.baseOffset(), start);
            }
            final long found =
                    SharedRecordStreams.find(buffer, 0, bytes, (offset, time) -> time >= timestamp && offset >= start);
            return found < 0 ? BatchDescriptor.NO_OFFSET : found;
        } catch (final MissingCodecException e) {
            // Without the codec, return the batch start, so that the reader misses nothing.
            return Math.max(BatchDescriptor.baseOffset(buffer, 0), start);
        } catch (final InvalidBatchException e) {
            throw new CorruptLogException(
                    "records cannot be parsed: file=" + segment.path() + ", position=" + at + ", problem="
                            + e.getMessage() + Segment.ADVICE,
                    e);
        }
    }
}
