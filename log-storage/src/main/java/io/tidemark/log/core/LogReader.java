package io.tidemark.log.core;

import io.tidemark.log.BatchHandler;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.StorageException;
import io.tidemark.log.codec.SharedRecordStreams;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.segment.BatchOrder;
import io.tidemark.log.segment.FileView;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.OffsetIndex;
import io.tidemark.log.segment.Segment;
import java.util.function.ToLongFunction;
import org.agrona.DirectBuffer;

/**
 * Reads from one view of a log and discards the result after a concurrent truncation, so that stale bytes are never
 * reported as corruption. Thread-safe, and allocation-free where files are mapped.
 */
public final class LogReader {
    private static final int WALK_BYTES = 1 << 20;
    /** A tail keeps its copy until it has passed it. */
    private static final int COPIED_WALK_BYTES = 64 << 10;

    private final LogState state;
    private final CheckedWalk walk;
    private final boolean checksAll;

    public LogReader(LogState state) {
        this(state, true);
    }

    private LogReader(LogState state, boolean checksAll) {
        this.checksAll = checksAll;
        this.state = state;
        this.walk = new CheckedWalk(state);
    }

    /** Returns a reader that leaves it to a {@link TailWindow} to check the offsets after a read's first batch. */
    public static LogReader forTail(LogState state) {
        return new LogReader(state, false);
    }

    /**
     * Reads whole batches whose offsets are right. They end before a corrupt header, for which the next read throws.
     *
     * @return false when there is no such batch
     */
    public boolean read(long fromOffset, int maxBytes, long limitOffset, LogSlice into) {
        while (true) {
            state.requireOpen();
            final LogView view = state.view();
            final long end = view.endOffset();
            boolean isFound = false;
            StorageException corruption = null;
            final boolean isInRange = fromOffset >= view.startOffset() && fromOffset <= end;
            if (isInRange) {
                try {
                    isFound = readView(view, fromOffset, maxBytes, Math.min(limitOffset, end), into);
                } catch (final StorageException e) {
                    // The segment may instead have been removed concurrently.
                    corruption = e;
                } catch (final InternalError e) {
                    into.close();
                    throw state.unreadable("fromOffset=" + fromOffset, e);
                }
            }
            if (isCurrent(view, fromOffset, isFound)) {
                if (isFound) {
                    return true;
                }
                into.close();
                // Closing retires the segments without a new view.
                state.requireOpen();
                if (corruption != null) {
                    throw corruption;
                }
                if (!isInRange) {
                    throw new OffsetOutOfRangeException(
                            state.partition().toString(), fromOffset, view.startOffset(), end);
                }
                return false;
            }
        }
    }

    /**
     * Reads the next batches of a sequential reader.
     *
     * @throws OffsetOutOfRangeException also if the log was truncated below the position and has grown back
     */
    public boolean readAt(TailPosition position, boolean isFlushedOnly, LogSlice into) {
        while (true) {
            state.requireOpen();
            final long generation = state.view().generation();
            if (generation != position.generation() && !position.tryEnter(generation, state.truncationHistory())) {
                throw state.truncated(position.offset(), position.truncatedTo(state.truncationHistory()));
            }
            final long limit = isFlushedOnly ? state.flushedOffset() : Long.MAX_VALUE;
            try {
                final int maxBytes = state.files().cache().canMap() ? WALK_BYTES : COPIED_WALK_BYTES;
                final boolean isFound = read(position.offset(), maxBytes, limit, into);
                if (state.view().generation() == generation) {
                    return isFound;
                }
            } catch (final OffsetOutOfRangeException e) {
                if (state.view().generation() == generation) {
                    throw e;
                }
            }
        }
    }

    /**
     * A hit is valid unless it was truncated or deleted, or the read may have skipped a segment that compaction
     * retired. A miss is valid only if there is no newer view.
     */
    private boolean isCurrent(LogView view, long fromOffset, boolean isFound) {
        final LogView now = state.view();
        return now == view
                || (isFound
                        && now.generation() == view.generation()
                        && now.compactions() == view.compactions()
                        && fromOffset >= now.startOffset());
    }

    private boolean readView(LogView view, long fromOffset, int maxBytes, long bound, LogSlice into) {
        if (fromOffset >= bound) {
            return false;
        }
        for (int i = view.floor(fromOffset); i < view.segmentCount(); i++) {
            final Segment segment = view.segment(i);
            final int size = segment.size();
            if (size == 0) {
                walk.requireNoSegmentMissing(segment, fromOffset);
                continue;
            }
            final MappedFile mapping = segment.acquire();
            if (mapping == null) {
                // Retired by a change that the caller will notice.
                return false;
            }
            boolean isTaken = false;
            try {
                final DirectBuffer buffer = mapping.buffer();
                final int known = Internals.get().positionAfter(into, segment, fromOffset);
                final int from = known >= 0 && continuesAt(buffer, known, size, fromOffset)
                        ? known
                        : walk.seek(segment, buffer, fromOffset, size);
                if (from < size) {
                    isTaken = take(segment, mapping, from, maxBytes, bound, into);
                    return isTaken;
                }
            } finally {
                if (!isTaken) {
                    mapping.release();
                }
            }
            walk.requireNoSegmentMissing(segment, fromOffset);
        }
        return false;
    }

    private static boolean continuesAt(DirectBuffer buffer, int at, int size, long offset) {
        return BatchOrder.sizeAt(buffer, at, size) > 0 && BatchDescriptor.baseOffset(buffer, at) == offset;
    }

    /**
     * Collects batches from one whose offset is right. If there are any, the slice takes over the mapping reference.
     */
    private boolean take(Segment segment, MappedFile mapping, int from, int maxBytes, long bound, LogSlice into) {
        final DirectBuffer buffer = mapping.buffer();
        // A writer may have opened the segment and appended since this read-only mapping was acquired.
        final int size = Math.min(segment.size(), buffer.capacity());
        final long target = from + (long) (buffer instanceof FileView file ? file.limit(maxBytes) : maxBytes);
        final long baseOffset = BatchDescriptor.baseOffset(buffer, from);
        final int ordered = checksAll ? segment.verified().endOfOrdered(from) : Integer.MAX_VALUE;
        int at = from;
        long nextOffset = baseOffset;
        // Skip ahead by the index, as far as no offset needs a check.
        final long entry = segment.entryAtPosition(buffer, Math.min(target, ordered), size);
        if (entry != OffsetIndex.NO_ENTRY
                && OffsetIndex.position(entry) > from
                && segment.baseOffset() + OffsetIndex.relativeOffset(entry) < bound) {
            at = OffsetIndex.position(entry);
            nextOffset = BatchDescriptor.baseOffset(buffer, at);
        }
        while (at < size && nextOffset < bound) {
            final int bytes = walk.sizeIfInOrder(segment, buffer, at, size, nextOffset);
            if (bytes < 0 || (at > from && at + (long) bytes > target)) {
                break;
            }
            final long lastOffset = BatchDescriptor.lastOffset(buffer, at);
            if (lastOffset >= bound || lastOffset < nextOffset) {
                break;
            }
            at += bytes;
            nextOffset = lastOffset + 1;
        }
        if (at == from) {
            requireBeyondLimit(segment, buffer, from, size);
            return false;
        }
        if (at > ordered) {
            segment.verified().addOrdered(from, at);
        }
        if (buffer instanceof FileView file) {
            Internals.get().take(into, file.lease(from, at - from), 0, at - from, baseOffset, nextOffset);
            Internals.get().rememberSource(into, segment, from);
            mapping.release();
        } else {
            Internals.get().take(into, mapping, from, at - from, baseOffset, nextOffset);
            Internals.get().rememberSource(into, segment, 0);
        }
        return true;
    }

    /** A corrupt last offset would look like the limit of the read. */
    private void requireBeyondLimit(Segment segment, DirectBuffer buffer, int at, int size) {
        final long lastOffset = BatchDescriptor.lastOffset(buffer, at);
        if (BatchOrder.sizeAt(buffer, at, size) < 0) {
            throw segment.noBatchAt(buffer, at, size);
        }
        if (lastOffset < BatchDescriptor.baseOffset(buffer, at)
                || lastOffset >= walk.endOf(segment)
                || !CheckedWalk.isIntact(segment, buffer, at, size)) {
            throw segment.corruptAt("batch has an invalid last offset", at, "lastOffset=" + lastOffset);
        }
    }

    /**
     * Finds the first record that is not older than a timestamp.
     *
     * @return its offset, {@link Log#NO_OFFSET} when there is none
     */
    public long offsetForTimestamp(long timestamp) {
        while (true) {
            state.requireOpen();
            final LogView view = state.view();
            long found = Log.NO_OFFSET;
            StorageException problem = null;
            try {
                found = new TimestampSearch(walk, view, timestamp).run();
                requireNoneMissingBefore(view, found);
            } catch (final StorageException e) {
                problem = e;
            } catch (final InternalError e) {
                problem = state.unreadable("timestamp=" + timestamp, e);
            }
            // Closing retires the segments without a new view.
            state.requireOpen();
            if (isCurrent(view, found, problem == null && found != Log.NO_OFFSET)) {
                if (problem != null) {
                    throw problem;
                }
                return found;
            }
        }
    }

    /** If a search ends at the first batch after a missing segment, the right answer may have been in that segment. */
    private void requireNoneMissingBefore(LogView view, long found) {
        final Segment segment = found == Log.NO_OFFSET ? view.active() : view.segment(view.floor(found));
        final long base = segment.baseOffset();
        if (base <= view.startOffset()) {
            return;
        }
        try (LogSlice first = new LogSlice()) {
            if (found == Log.NO_OFFSET
                    ? segment.size() == 0
                    : readView(view, base, 1, Long.MAX_VALUE, first) && found < first.nextOffset()) {
                readView(view, base - 1, 1, Long.MAX_VALUE, first);
            }
        }
    }

    /**
     * Returns the largest timestamp of the segments.
     *
     * @return milliseconds, -1 when there is none
     */
    public long maxTimestamp() {
        return inStableView(view -> {
            long greatest = BatchDescriptor.NO_TIMESTAMP;
            for (int i = 0; i < view.segmentCount(); i++) {
                greatest = Math.max(greatest, view.segment(i).maxTimestamp());
            }
            return greatest;
        });
    }

    /** See {@link Log#offsetOfMaxTimestamp}. */
    public long offsetOfMaxTimestamp(long endOffset) {
        return inStableView(view -> new MaxTimestampSearch(walk, view, endOffset).run());
    }

    /** Repeats a search until the segments have not changed during it. */
    private long inStableView(ToLongFunction<LogView> search) {
        while (true) {
            state.requireOpen();
            final LogView view = state.view();
            long result = Log.NO_OFFSET;
            StorageException problem = null;
            try {
                result = search.applyAsLong(view);
            } catch (final StorageException e) {
                problem = e;
            } catch (final InternalError e) {
                problem = state.unreadable("search=maxTimestamp", e);
            }
            // Closing retires the segments without a new view.
            state.requireOpen();
            if (state.view() == view) {
                if (problem != null) {
                    throw problem;
                }
                return result;
            }
        }
    }

    /**
     * Calls a handler for each batch that holds an offset of a range.
     *
     * @param toOffset end, exclusive
     */
    public void forEachBatch(long fromOffset, long toOffset, BatchHandler handler) {
        final RecordBatch batch = new RecordBatch();
        final TailPosition next = new TailPosition(fromOffset, state.view().generation(), TailPosition.NOT_BEGUN);
        try (LogSlice slice = new LogSlice()) {
            while (next.offset() < toOffset && readAt(next, false, slice)) {
                int at = slice.index();
                final int end = at + slice.length();
                while (at < end) {
                    wrap(batch, slice, at, end);
                    if (batch.baseOffset() >= toOffset) {
                        return;
                    }
                    call(handler, batch, slice, at);
                    at += batch.sizeInBytes();
                }
                next.set(slice.nextOffset());
            }
        } catch (final InternalError e) {
            // The handler reads mapped memory too.
            throw state.unreadable("fromOffset=" + next.offset(), e);
        }
    }

    private static void call(BatchHandler handler, RecordBatch batch, LogSlice slice, int at) {
        try {
            handler.onBatch(batch);
        } catch (final MissingCodecException e) {
            throw e;
        } catch (final InvalidBatchException e) {
            // The handler's exception may concern a different batch or another log.
            if (isSound(batch)) {
                throw e;
            }
            throw Internals.get().errorAt(slice, at, e);
        }
    }

    private static boolean isSound(RecordBatch batch) {
        try {
            batch.ensureValid();
            SharedRecordStreams.find(batch.buffer(), batch.index(), batch.sizeInBytes(), (offset, time) -> false);
            return true;
        } catch (final MissingCodecException e) {
            return true;
        } catch (final InvalidBatchException e) {
            return false;
        }
    }

    private static void wrap(RecordBatch batch, LogSlice slice, int at, int end) {
        try {
            batch.wrap(slice.buffer(), at, end - at);
        } catch (final InvalidBatchException e) {
            throw Internals.get().errorAt(slice, at, e);
        }
    }
}
