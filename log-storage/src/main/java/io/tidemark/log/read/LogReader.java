package io.tidemark.log.read;

import io.tidemark.log.BatchHandler;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.StorageException;
import io.tidemark.log.archive.remote.RemoteReader;
import io.tidemark.log.codec.SharedRecordStreams;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.segment.BatchOrder;
import io.tidemark.log.segment.FileView;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.OffsetIndex;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SliceLease;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import org.agrona.DirectBuffer;

/**
 * Reads from one view of a log and discards the result after a concurrent truncation, so that stale bytes are never
 * reported as corruption. Thread-safe, and allocation-free where files are mapped.
 */
public final class LogReader {
    private static final int WALK_BYTES = 1 << 20;
    /** A tail keeps its copy until it has passed it. */
    private static final int COPIED_WALK_BYTES = 64 << 10;

    private static final int SCAN_BYTES = 64 << 10;
    /** Up to this distance, following the batch headers costs less than a search in the index. */
    private static final int UNINDEXED_BYTES_MAX = 4096;

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final CheckedWalk walk;
    private final ArchiveReads archive;
    private final boolean checksAll;
    private final TransactionMarkers transactions;

    public LogReader(LogOwners owners) {
        this(owners, true, new TransactionMarkers());
    }

    private LogReader(LogOwners owners, boolean checksAll, TransactionMarkers transactions) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        this.transactions = transactions;
        this.checksAll = checksAll;

        this.walk = new CheckedWalk(owners);
        archive = new ArchiveReads(owners);
    }

    /** Returns a reader that leaves it to a tail to check the offsets after a read's first batch. */
    public static LogReader forTail(LogOwners owners, LogReader reader) {
        return new LogReader(owners, false, reader.transactions);
    }

    /** Returns the outcomes of the log's Kafka transactions, which are loaded on demand. */
    public TransactionMarkers transactions() {
        return transactions;
    }

    /**
     * Reads whole batches whose offsets are right. They end before a corrupt header, for which the next read throws.
     *
     * @return false when there is no such batch
     */
    public boolean read(long fromOffset, int maxBytes, long limitOffset, SliceLease into) {
        while (true) {
            status.requireOpen();
            final LogView view = segments.view();
            if (fromOffset < view.startOffset() && fromOffset >= segments.startOffset()) {
                final long next = archive.read(fromOffset, maxBytes, limitOffset, into);
                return next < 0 ? into.isOpen() : read(next, maxBytes, limitOffset, into);
            }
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
                    throw context.unreadable("fromOffset=" + fromOffset, e);
                }
            }
            if (isCurrent(view, fromOffset, isFound)) {
                if (isFound) {
                    return true;
                }
                into.close();
                // Closing retires the segments without a new view.
                status.requireOpen();
                if (corruption != null) {
                    throw corruption;
                }
                if (!isInRange) {
                    throw new OffsetOutOfRangeException(
                            context.partition().toString(), fromOffset, segments.startOffset(), end);
                }
                return false;
            }
        }
    }

    /**
     * Reads the next batches of a sequential reader.
     *
     * @param wantedBytes limits a read of mapped batches after its first
     * @throws OffsetOutOfRangeException also if the log was truncated below the position and has grown back
     */
    public boolean readAt(TailPosition position, boolean isFlushedOnly, int wantedBytes, SliceLease into) {
        while (true) {
            status.requireOpen();
            final long generation = segments.view().generation();
            if (generation != position.generation() && !position.tryEnter(generation, segments.truncationHistory())) {
                throw segments.truncated(position.offset(), position.truncatedTo(segments.truncationHistory()));
            }
            final long limit = isFlushedOnly ? flushPoint.flushedOffset() : Long.MAX_VALUE;
            try {
                final int maxBytes =
                        context.files().cache().canMap() ? Math.min(wantedBytes, WALK_BYTES) : COPIED_WALK_BYTES;
                final boolean isFound = read(position.offset(), maxBytes, limit, into);
                if (segments.view().generation() == generation) {
                    return isFound;
                }
            } catch (final OffsetOutOfRangeException e) {
                if (segments.view().generation() == generation) {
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
        final LogView now = segments.view();
        return now == view
                || (isFound
                        && now.generation() == view.generation()
                        && now.compactions() == view.compactions()
                        && fromOffset >= now.startOffset());
    }

    private boolean readView(LogView view, long fromOffset, int maxBytes, long bound, SliceLease into) {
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
            // The JVM may throw the InternalError of a mapped page at any later point. The slice is the only owner of
            // the reference from the start, and can be closed twice, so that no such point releases it twice.
            boolean isTaken = false;
            try {
                into.hold(mapping);
                final DirectBuffer buffer = mapping.contents();
                final int known = into.positionAfter(segment, fromOffset);
                final int from = known >= 0 && continuesAt(buffer, known, size, fromOffset)
                        ? known
                        : walk.seek(segment, buffer, fromOffset, size);
                if (from < size) {
                    isTaken = take(segment, mapping, from, maxBytes, bound, into);
                    return isTaken;
                }
            } finally {
                if (!isTaken) {
                    into.close();
                }
            }
            walk.requireNoSegmentMissing(segment, fromOffset);
        }
        return false;
    }

    private static boolean continuesAt(DirectBuffer buffer, int at, int size, long offset) {
        return BatchOrder.sizeAt(buffer, at, size) > 0 && BatchDescriptor.baseOffset(buffer, at) == offset;
    }

    /** Collects batches from one whose offset is right. The slice holds the mapping. */
    private boolean take(Segment segment, MappedFile mapping, int from, int maxBytes, long bound, SliceLease into) {
        final DirectBuffer buffer = mapping.contents();
        // A writer may have mapped the segment again and appended since this mapping was acquired.
        final int size = Math.min(segment.size(), buffer.capacity());
        final long target = from + (long) (buffer instanceof FileView file ? file.limit(maxBytes) : maxBytes);
        final long baseOffset = BatchDescriptor.baseOffset(buffer, from);
        final int ordered = checksAll ? segment.verified().endOfOrdered(from) : Integer.MAX_VALUE;
        int at = from;
        long nextOffset = baseOffset;
        // Skip ahead by the index, as far as no offset needs a check.
        final long entry = Math.min(target, size) - from <= UNINDEXED_BYTES_MAX
                ? OffsetIndex.NO_ENTRY
                : segment.entryAtPosition(buffer, Math.min(target, ordered), size);
        if (entry != OffsetIndex.NO_ENTRY
                && OffsetIndex.position(entry) > from
                && segment.baseOffset() + OffsetIndex.relativeOffset(entry) < bound) {
            at = OffsetIndex.position(entry);
            nextOffset = BatchDescriptor.baseOffset(buffer, at);
        }
        while (at < size && nextOffset < bound && (at == from || at < target)) {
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
            into.take(file.lease(from, at - from), 0, at - from, baseOffset, nextOffset);
            into.rememberSource(segment, from);
        } else {
            into.select(from, at - from, baseOffset, nextOffset);
            into.rememberSource(segment, 0);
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
     * @return its offset, {@code NO_OFFSET} when there is none
     */
    public long offsetForTimestamp(long timestamp) {
        while (true) {
            status.requireOpen();
            final LogView view = segments.view();
            long found = archive.offsetForTimestamp(view, timestamp);
            if (found != BatchDescriptor.NO_OFFSET) {
                return found;
            }
            StorageException problem = null;
            try {
                found = new TimestampSearch(walk, view, Long.MAX_VALUE).first(timestamp);
                requireNoneMissingBefore(view, found);
            } catch (final StorageException e) {
                problem = e;
            } catch (final InternalError e) {
                problem = context.unreadable("timestamp=" + timestamp, e);
            }
            // Closing retires the segments without a new view.
            status.requireOpen();
            // A segment that was skipped because it has just been deleted may still be in the archive.
            final boolean hasMoved =
                    segments.remote().isEnabled() && segments.view().startOffset() != view.startOffset();
            if (!hasMoved && isCurrent(view, found, problem == null && found != BatchDescriptor.NO_OFFSET)) {
                if (problem != null) {
                    throw problem;
                }
                return found;
            }
        }
    }

    /** If a search ends at the first batch after a missing segment, the right answer may have been in that segment. */
    private void requireNoneMissingBefore(LogView view, long found) {
        final Segment segment = found == BatchDescriptor.NO_OFFSET ? view.active() : view.segment(view.floor(found));
        final long base = segment.baseOffset();
        if (base <= view.startOffset()) {
            return;
        }
        try (SliceLease first = new SliceLease()) {
            if (found == BatchDescriptor.NO_OFFSET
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
            long greatest = archive.maxTimestamp(view);
            for (int i = 0; i < view.segmentCount(); i++) {
                greatest = Math.max(greatest, view.segment(i).maxTimestamp());
            }
            return greatest;
        });
    }

    /** See {@code Log.offsetOfMaxTimestamp}. */
    public long offsetOfMaxTimestamp(long endOffset) {
        final Map.Entry<LogView, RemoteReader.Found> local =
                inStableView(view -> Map.entry(view, new TimestampSearch(walk, view, endOffset).largest()));
        return archive.offsetOfMaxTimestamp(local.getKey(), endOffset, local.getValue());
    }

    /** Repeats a search until the segments have not changed during it. */
    private <T> T inStableView(Function<LogView, T> search) {
        while (true) {
            status.requireOpen();
            final LogView view = segments.view();
            T result = null;
            StorageException problem = null;
            try {
                result = search.apply(view);
            } catch (final StorageException e) {
                problem = e;
            } catch (final InternalError e) {
                problem = context.unreadable("search=maxTimestamp", e);
            }
            // Closing retires the segments without a new view.
            status.requireOpen();
            if (segments.view() == view) {
                if (problem != null) {
                    throw problem;
                }
                return Objects.requireNonNull(result);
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
        final TailPosition next = new TailPosition(fromOffset, segments.view().generation(), TailPosition.NOT_BEGUN);
        try (SliceLease slice = new SliceLease()) {
            while (next.offset() < toOffset && readAt(next, false, WALK_BYTES, slice)) {
                int at = slice.index();
                final int end = at + slice.length();
                while (at < end) {
                    wrap(batch, slice, at, end);
                    if (batch.baseOffset() >= toOffset) {
                        ReadPages.raisePendingFault();
                        return;
                    }
                    call(handler, batch, slice, at);
                    at += batch.sizeInBytes();
                }
                ReadPages.raisePendingFault();
                next.set(slice.nextOffset());
            }
        } catch (final InternalError e) {
            // The handler reads mapped memory too.
            throw context.unreadable("fromOffset=" + next.offset(), e);
        }
    }

    private static void call(BatchHandler handler, RecordBatch batch, SliceLease slice, int at) {
        try {
            handler.onBatch(batch);
        } catch (final MissingCodecException e) {
            throw e;
        } catch (final InvalidBatchException e) {
            // The handler's exception may concern a different batch or another log.
            if (isSound(batch)) {
                throw e;
            }
            throw slice.errorAt(at, e);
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

    private static void wrap(RecordBatch batch, SliceLease slice, int at, int end) {
        try {
            batch.wrap(slice.buffer(), at, end - at);
        } catch (final InvalidBatchException e) {
            throw slice.errorAt(at, e);
        }
    }

    /** See {@link TransactionMarkers.Source#scan}. */
    public boolean scan(long fromOffset, Predicate<RecordBatch> isLast) {
        long next = fromOffset;
        final RecordBatch batch = new RecordBatch();
        try (SliceLease slice = new SliceLease()) {
            while (read(next, SCAN_BYTES, Long.MAX_VALUE, slice)) {
                final int end = slice.index() + slice.length();
                for (int at = slice.index(); at < end; at += batch.sizeInBytes()) {
                    try {
                        if (isLast.test(batch.wrap(slice.buffer(), at, end - at))) {
                            return true;
                        }
                    } catch (final InvalidBatchException e) {
                        throw slice.errorAt(at, e);
                    }
                    next = Math.max(next + 1, batch.nextOffset());
                }
            }
            return false;
        }
    }
}
