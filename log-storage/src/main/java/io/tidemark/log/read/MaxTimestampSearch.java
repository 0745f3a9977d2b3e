package io.tidemark.log.read;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.codec.SharedRecordStreams;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.segment.FileView;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.TimeIndex;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.agrona.DirectBuffer;

/**
 * Finds the first record with the largest timestamp between the log start and an end offset. A segment's maximum is
 * only an upper bound: its record may be outside the range, or removed from a batch that compaction left empty. Single
 * use, one thread.
 */
final class MaxTimestampSearch {
    private static final int NO_POSITION = -1;

    private record Candidate(Segment segment, int size, long maxTimestamp) {}

    private final CheckedWalk walk;
    private final LogView view;
    private final long startOffset;
    private final long endOffset;
    private long bestTimestamp = BatchDescriptor.NO_TIMESTAMP;
    private long bestOffset = BatchDescriptor.NO_OFFSET;

    MaxTimestampSearch(CheckedWalk walk, LogView view, long endOffset) {
        this.walk = walk;
        this.view = view;
        this.startOffset = view.startOffset();
        this.endOffset = Math.min(endOffset, view.endOffset());
    }

    /** Returns an offset, or {@code NO_OFFSET}. */
    long run() {
        if (startOffset >= endOffset) {
            return BatchDescriptor.NO_OFFSET;
        }
        final List<Candidate> candidates = new ArrayList<>();
        for (int i = view.floor(startOffset); i <= view.floor(endOffset - 1); i++) {
            final Segment segment = view.segment(i);
            final int size = segment.size();
            if (size > 0) {
                final long known = segment.maxTimestamp();
                candidates.add(new Candidate(segment, size, segment.hasAllTimes() ? known : Long.MAX_VALUE));
            }
        }
        // In this order, the first segment usually rules out all others.
        candidates.sort(Comparator.comparingLong(Candidate::maxTimestamp).reversed());
        for (final Candidate candidate : candidates) {
            if (isBetter(candidate.segment().baseOffset(), candidate.maxTimestamp())) {
                search(candidate);
            }
        }
        return bestOffset;
    }

    /** Returns the timestamp of the record that {@link #run} has found. */
    long timestamp() {
        return bestTimestamp;
    }

    private boolean isBetter(long offset, long timestamp) {
        return timestamp > bestTimestamp || (timestamp == bestTimestamp && offset < bestOffset);
    }

    private void search(Candidate candidate) {
        final Segment segment = candidate.segment();
        final MappedFile mapping = segment.acquire();
        if (mapping == null) {
            // The segment was retired, and the caller searches again.
            return;
        }
        try {
            final DirectBuffer buffer = mapping.contents();
            // Of the batches that are wholly in the range, only the one with the best header is decompressed.
            int chosen = NO_POSITION;
            long chosenTimestamp = BatchDescriptor.NO_TIMESTAMP;
            int at = firstPosition(segment, buffer, candidate.size());
            long next = at < candidate.size() ? BatchDescriptor.baseOffset(buffer, at) : endOffset;
            while (at < candidate.size() && next < endOffset && chosenTimestamp < candidate.maxTimestamp()) {
                final int bytes = walk.verifiedSizeOf(segment, buffer, at, candidate.size(), next);
                next = BatchDescriptor.lastOffset(buffer, at) + 1;
                if (!isWhole(buffer, at)) {
                    readRecords(segment, buffer, at);
                } else if (BatchDescriptor.maxTimestamp(buffer, at) > chosenTimestamp) {
                    chosen = at;
                    chosenTimestamp = BatchDescriptor.maxTimestamp(buffer, at);
                }
                at += bytes;
            }
            if (chosen != NO_POSITION) {
                readRecords(segment, buffer, chosen);
            }
        } finally {
            mapping.release();
        }
    }

    /** The batch of a time index entry is newer than all before it, so those matter only if it lacks records. */
    private int firstPosition(Segment segment, DirectBuffer buffer, int size) {
        final long entry = segment.timesForReader().entryBefore(endOffset - segment.baseOffset());
        if (entry != TimeIndex.NO_ENTRY && segment.hasAllTimes() && segment.baseOffset() + entry >= startOffset) {
            final int at = walk.seek(segment, buffer, segment.baseOffset() + entry, size);
            if (at < size && isWhole(buffer, at)) {
                return at;
            }
        }
        return walk.seek(segment, buffer, Math.max(startOffset, segment.baseOffset()), size);
    }

    /** Returns whether the header's maximum timestamp is that of a record in the range. */
    private boolean isWhole(DirectBuffer buffer, int at) {
        return BatchDescriptor.recordCount(buffer, at) > 0
                && BatchDescriptor.baseOffset(buffer, at) >= startOffset
                && BatchDescriptor.lastOffset(buffer, at) < endOffset;
    }

    private void readRecords(Segment segment, DirectBuffer buffer, int at) {
        if (BatchDescriptor.recordCount(buffer, at) == 0) {
            return;
        }
        final DirectBuffer batch = FileView.batchAt(buffer, at, (int) BatchDescriptor.sizeInBytes(buffer, at));
        try {
            SharedRecordStreams.find(batch, 0, batch.capacity(), (offset, time) -> {
                offer(offset, time);
                return false;
            });
        } catch (final MissingCodecException e) {
            offer(
                    Math.max(startOffset, BatchDescriptor.baseOffset(buffer, at)),
                    BatchDescriptor.maxTimestamp(buffer, at));
        } catch (final InvalidBatchException e) {
            throw new CorruptLogException(
                    "records cannot be parsed: file=" + segment.path() + ", position=" + at + ", problem="
                            + e.getMessage() + Segment.ADVICE,
                    e);
        }
    }

    private void offer(long offset, long timestamp) {
        if (offset >= startOffset && offset < endOffset && isBetter(offset, timestamp)) {
            bestOffset = offset;
            bestTimestamp = timestamp;
        }
    }
}
