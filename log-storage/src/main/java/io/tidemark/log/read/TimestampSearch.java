package io.tidemark.log.read;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.archive.remote.RemoteReader;
import io.tidemark.log.codec.SharedRecordStreams;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.segment.BatchOrder;
import io.tidemark.log.segment.FileView;
import io.tidemark.log.segment.IndexBuilder;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.OffsetIndex;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.TimeIndex;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.agrona.DirectBuffer;

/**
 * Searches the records between the log start and an end offset by their timestamps, which need not increase. Skips
 * segments by their maximum, seeks with the time index, then scans batch headers and records. A segment's maximum is
 * only an upper bound: its record may be outside the range, or removed from a batch that compaction left empty. Single
 * use, one thread.
 */
final class TimestampSearch {
    private record Candidate(Segment segment, int size, long maxTimestamp) {}

    private final CheckedWalk walk;
    private final LogView view;
    private final long startOffset;
    private final long endOffset;
    private long foundTimestamp = BatchDescriptor.NO_TIMESTAMP;
    private long foundOffset = BatchDescriptor.NO_OFFSET;

    TimestampSearch(CheckedWalk walk, LogView view, long endOffset) {
        this.walk = walk;
        this.view = view;
        this.startOffset = view.startOffset();
        this.endOffset = Math.min(endOffset, view.endOffset());
    }

    /** Returns the offset of the first record at or after a timestamp, or {@code NO_OFFSET}. */
    long first(long timestamp) {
        for (int i = view.floor(startOffset); i < view.segmentCount() && foundOffset < 0; i++) {
            final Candidate candidate = candidate(i);
            if (candidate.size() > 0 && candidate.maxTimestamp() >= timestamp) {
                search(candidate, batches -> findFirst(batches, timestamp));
            }
        }
        return foundOffset;
    }

    /** Returns the first record with the largest timestamp, or {@code NO_OFFSET}. */
    RemoteReader.Found largest() {
        final List<Candidate> candidates = new ArrayList<>();
        for (int i = view.floor(startOffset); startOffset < endOffset && i <= view.floor(endOffset - 1); i++) {
            candidates.add(candidate(i));
        }
        // In this order, the first segment usually rules out all others.
        candidates.sort(Comparator.comparingLong(Candidate::maxTimestamp).reversed());
        for (final Candidate candidate : candidates) {
            if (candidate.size() > 0 && isBetter(candidate.segment().baseOffset(), candidate.maxTimestamp())) {
                search(candidate, batches -> findLargest(batches, candidate.maxTimestamp()));
            }
        }
        return new RemoteReader.Found(foundOffset, foundTimestamp);
    }

    private Candidate candidate(int number) {
        final Segment segment = view.segment(number);
        final int size = segment.size();
        final long known = size > 0 ? segment.maxTimestamp() : BatchDescriptor.NO_TIMESTAMP;
        return new Candidate(segment, size, segment.hasAllTimes() ? known : Long.MAX_VALUE);
    }

    /** Skips a segment that was retired, which the caller will notice. */
    private void search(Candidate candidate, Consumer<Batches> search) {
        final MappedFile mapping = candidate.segment().acquire();
        if (mapping != null) {
            try {
                search.accept(new Batches(candidate.segment(), mapping.contents(), candidate.size()));
            } finally {
                mapping.release();
            }
        }
    }

    private void findFirst(Batches batches, long timestamp) {
        final Segment segment = batches.segment;
        final DirectBuffer buffer = batches.buffer;
        final long older = segment.timesForReader().floorBelow(timestamp);
        batches.seek(segment.baseOffset() + (older == TimeIndex.NO_ENTRY || !segment.hasAllTimes() ? 0 : older + 1));
        batches.skipOlderThan(timestamp);
        while (foundOffset < 0 && batches.hasNext()) {
            final int at = batches.next();
            if (BatchDescriptor.maxTimestamp(buffer, at) < timestamp) {
                continue;
            }
            final long base = BatchDescriptor.baseOffset(buffer, at);
            final boolean isFull =
                    BatchDescriptor.recordCount(buffer, at) == BatchDescriptor.lastOffset(buffer, at) - base + 1;
            foundOffset = isFull && BatchDescriptor.isAppendTime(buffer, at)
                    ? Math.max(base, startOffset)
                    : batches.find(at, (offset, time) -> time >= timestamp && offset >= startOffset);
        }
    }

    private void findLargest(Batches batches, long maxTimestamp) {
        final Segment segment = batches.segment;
        // The batch of a time index entry is newer than all before it, so those matter only if it lacks records.
        final long entry = segment.timesForReader().entryBefore(endOffset - segment.baseOffset());
        final boolean isIndexed =
                entry != TimeIndex.NO_ENTRY && segment.hasAllTimes() && segment.baseOffset() + entry >= startOffset;
        // Of the batches that are wholly in the range, only the one with the best header is decompressed.
        int chosen = BatchOrder.NO_POSITION;
        long chosenTimestamp = BatchDescriptor.NO_TIMESTAMP;
        if (isIndexed && batches.seek(segment.baseOffset() + entry) && batches.isWhole(batches.position)) {
            chosen = batches.next();
            chosenTimestamp = BatchDescriptor.maxTimestamp(batches.buffer, chosen);
            batches.skipOlderThan(chosenTimestamp + 1);
        } else {
            batches.seek(segment.baseOffset());
        }
        while (batches.hasNext() && chosenTimestamp < maxTimestamp) {
            final int at = batches.next();
            if (batches.isWhole(at) && BatchDescriptor.maxTimestamp(batches.buffer, at) > chosenTimestamp) {
                chosen = at;
                chosenTimestamp = BatchDescriptor.maxTimestamp(batches.buffer, at);
            } else if (!batches.isWhole(at) && BatchDescriptor.recordCount(batches.buffer, at) > 0) {
                batches.find(at, this::offer);
            }
        }
        if (chosen != BatchOrder.NO_POSITION) {
            batches.find(chosen, this::offer);
        }
    }

    private boolean isBetter(long offset, long timestamp) {
        return timestamp > foundTimestamp || (timestamp == foundTimestamp && offset < foundOffset);
    }

    /** Returns false, so that it gets every record. */
    private boolean offer(long offset, long timestamp) {
        if (offset >= startOffset && offset < endOffset && isBetter(offset, timestamp)) {
            foundOffset = offset;
            foundTimestamp = timestamp;
        }
        return false;
    }

    /** The batches of a leased segment that overlap the range. */
    private final class Batches {
        final Segment segment;
        final DirectBuffer buffer;
        final int size;
        int position;
        long nextOffset;

        Batches(Segment segment, DirectBuffer buffer, int size) {
            this.segment = segment;
            this.buffer = buffer;
            this.size = size;
        }

        boolean seek(long offset) {
            final long from = Math.max(offset, startOffset);
            position = from < endOffset ? walk.seek(segment, buffer, from, size) : size;
            nextOffset = position < size ? BatchDescriptor.baseOffset(buffer, position) : from;
            return hasNext();
        }

        /**
         * Skips a run of batches that raise no maximum, and so have no entries in the time index. A batch that does
         * gets an entry with the next one of the offset index, so it lies shortly before the next time entry. The
         * margin and the look at the header are for indexes that were built separately, with different intervals.
         */
        void skipOlderThan(long timestamp) {
            final TimeIndex times = segment.timesForReader();
            // The index ignores negative timestamps, and that of a held segment may be empty.
            if (timestamp < 0 || timestamp > times.maxTimestamp() || times.isFull() || !segment.hasAllTimes()) {
                return;
            }
            final long base = segment.baseOffset();
            final long newer = base + Math.min(times.ceiling(timestamp), endOffset - base);
            final long last = OffsetIndex.position(segment.entryAtOffset(buffer, newer - 1, size));
            final long entry = segment.entryAtPosition(buffer, last - IndexBuilder.SPARSE_INTERVAL_BYTES, size);
            final int at = OffsetIndex.position(entry);
            if (at > position && BatchDescriptor.maxTimestamp(buffer, at) < timestamp) {
                seek(base + OffsetIndex.relativeOffset(entry));
            }
        }

        boolean hasNext() {
            return position < size && nextOffset < endOffset;
        }

        /** Verifies the next batch, and returns its position. */
        int next() {
            final int at = position;
            position += walk.verifiedSizeOf(segment, buffer, at, size, nextOffset);
            nextOffset = BatchDescriptor.lastOffset(buffer, at) + 1;
            return at;
        }

        /** Returns whether the header's maximum timestamp is that of a record in the range. */
        boolean isWhole(int at) {
            return BatchDescriptor.recordCount(buffer, at) > 0
                    && BatchDescriptor.baseOffset(buffer, at) >= startOffset
                    && BatchDescriptor.lastOffset(buffer, at) < endOffset;
        }

        /** Returns the offset of the first record of a batch that the visitor accepts, or {@code NO_OFFSET}. */
        long find(int at, SharedRecordStreams.Visitor visitor) {
            final DirectBuffer batch = FileView.batchAt(buffer, at, (int) BatchDescriptor.sizeInBytes(buffer, at));
            try {
                return SharedRecordStreams.find(batch, 0, batch.capacity(), visitor);
            } catch (final MissingCodecException e) {
                // The start of the batch stands for its newest record, so that a reader misses nothing.
                final long first = Math.max(startOffset, BatchDescriptor.baseOffset(batch, 0));
                return visitor.isFound(first, BatchDescriptor.maxTimestamp(batch, 0))
                        ? first
                        : BatchDescriptor.NO_OFFSET;
            } catch (final InvalidBatchException e) {
                throw Segment.corrupt("file=" + segment.path() + ", position=" + at, e);
            }
        }
    }
}
