package io.tidemark.log.read;

import io.tidemark.log.StorageException;
import io.tidemark.log.checkpoint.SegmentGaps;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.internal.Denials;
import io.tidemark.log.segment.BatchOrder;
import io.tidemark.log.segment.FileView;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.OffsetIndex;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import java.io.IOException;
import org.agrona.DirectBuffer;

/**
 * Steps over the batch headers of a log's segments, and accepts only batches whose offsets are in {@link BatchOrder
 * order}. Buffers are those of a lease, and {@code size} is the segment's size as the caller saw it. Thread-safe, and
 * allocation-free unless there is a gap.
 */
public final class CheckedWalk {
    private static final int PAGE_BYTES = 4096;
    private static final int LINE_BYTES = 64;

    private final LogContext context;
    private final LogSegments segments;

    public CheckedWalk(LogOwners owners) {
        context = owners.context();
        segments = owners.segments();
    }

    /**
     * Returns the position of the first batch that ends at or after an offset below the log end, or the size. Passes
     * corruption that lies wholly below the offset.
     */
    public int seek(Segment segment, DirectBuffer buffer, long offset, int size) {
        final long entry = segment.entryAtOffset(buffer, offset, size);
        int at = entry == OffsetIndex.NO_ENTRY ? 0 : OffsetIndex.position(entry);
        long expected = at == 0 ? segment.baseOffset() : BatchDescriptor.baseOffset(buffer, at);
        int previous = BatchOrder.NO_POSITION;
        int prefetched = buffer instanceof FileView ? Integer.MAX_VALUE : -1;
        final long guessed = Math.min(guessEnd(entry, offset - segment.baseOffset()), size - 1);
        while (at < size) {
            final int bytes = sizeIfInOrder(segment, buffer, at, size, expected);
            if (bytes > 0 && BatchDescriptor.lastOffset(buffer, at) < offset) {
                previous = at;
                expected = BatchDescriptor.lastOffset(buffer, at) + 1;
                if (at > prefetched && bytes < PAGE_BYTES / 2) {
                    prefetched = at | (PAGE_BYTES - 1);
                    prefetch(buffer, at, (int) Math.min(prefetched, guessed));
                }
                at += bytes;
            } else if (bytes > 0 && isFound(segment, buffer, previous, at, size, offset)) {
                return at;
            } else {
                final int next = segment.resume(buffer, previous, at, size, endOf(segment));
                if (next == size || BatchDescriptor.baseOffset(buffer, next) > offset) {
                    throw error(segment, buffer, previous, at, size, expected);
                }
                previous = BatchOrder.NO_POSITION;
                at = next;
                expected = BatchDescriptor.baseOffset(buffer, at);
            }
        }
        if (previous != BatchOrder.NO_POSITION && !isIntact(segment, buffer, previous, size)) {
            throw segment.checksumMismatch(previous);
        }
        return size;
    }

    /** Returns where an offset's record ends if those after an index entry are as long as those before it. */
    private static long guessEnd(long entry, long relativeOffset) {
        final int position = OffsetIndex.position(entry);
        final int indexed = OffsetIndex.relativeOffset(entry);
        return indexed <= 0 ? 0 : position + Math.min(relativeOffset - indexed + 2, PAGE_BYTES) * (position / indexed);
    }

    /**
     * Loads each cache line of a range. These cache misses overlap, whereas the walk takes them in turn. The caller
     * stays in a page that it has read, so this adds no I/O and no fault.
     */
    private static void prefetch(DirectBuffer buffer, int from, int last) {
        int sum = 0;
        for (int line = from / LINE_BYTES; line <= last / LINE_BYTES; line++) {
            sum += buffer.getByte(line * LINE_BYTES);
        }
        if (sum == Integer.MIN_VALUE) {
            // Never true, but the compiler would remove loads that nothing depends on.
            Thread.onSpinWait();
        }
    }

    /** A changed length or last offset can put the offset into a gap, or into an earlier batch. */
    private static boolean isFound(Segment segment, DirectBuffer buffer, int previous, int at, int size, long offset) {
        final long base = BatchDescriptor.baseOffset(buffer, at);
        if (base >= offset) {
            return base == offset || previous == BatchOrder.NO_POSITION || isIntact(segment, buffer, previous, size);
        }
        return BatchOrder.fitsAfterGap(buffer, at, size, base, Long.MAX_VALUE) || isIntact(segment, buffer, at, size);
    }

    /** Whether the batch matches its checksum, or did so earlier. */
    static boolean isIntact(Segment segment, DirectBuffer buffer, int at, int size) {
        return segment.verified().endOf(at) > at || BatchOrder.isIntact(buffer, at, size);
    }

    /**
     * Returns the size of a batch, or -1 if its header is invalid or its offset is in doubt.
     *
     * @param expected the end of its predecessor, which must be below the log end
     */
    int sizeIfInOrder(Segment segment, DirectBuffer buffer, int at, int size, long expected) {
        final int bytes = BatchOrder.sizeAt(buffer, at, size);
        return bytes < 0
                        || BatchDescriptor.baseOffset(buffer, at) == expected
                        || (BatchOrder.fitsAfterGap(buffer, at, size, expected, endOf(segment))
                                && mayHaveGaps(segment)
                                && !endsTooEarly(segment, buffer, at, size))
                ? bytes
                : -1;
    }

    /** Like {@link #sizeIfInOrder}, but throws, and verifies the checksum for a search that relies on other fields. */
    int verifiedSizeOf(Segment segment, DirectBuffer buffer, int at, int size, long expected) {
        final int bytes = sizeIfInOrder(segment, buffer, at, size, expected);
        if (bytes < 0) {
            throw error(segment, buffer, BatchOrder.NO_POSITION, at, size, expected);
        }
        if (!isIntact(segment, buffer, at, size)) {
            throw segment.checksumMismatch(at);
        }
        return bytes;
    }

    /**
     * Returns the offset above which no batch of the segment ends. If the segment has left the log, the caller discards
     * its result.
     */
    long endOf(Segment segment) {
        final LogView view = segments.view();
        final int next = view.floor(segment.baseOffset()) + 1;
        return next < view.segmentCount() ? view.segment(next).baseOffset() : view.endOffset();
    }

    /** A marker precedes the first legal gap, so only a positive answer is kept. */
    private boolean mayHaveGaps(Segment segment) {
        try {
            if (!segment.areGapsLegal()
                    && SegmentGaps.mayBeInsideSegments(
                            context.files().fileSystem(), context.files().directory())) {
                segment.allowGaps();
            }
            return segment.areGapsLegal();
        } catch (final IOException e) {
            throw unreadable(e);
        }
    }

    /** A last batch with gaps on both sides may have a lowered offset. */
    private boolean endsTooEarly(Segment segment, DirectBuffer buffer, int at, int size) {
        return at + BatchDescriptor.sizeInBytes(buffer, at) == size
                && BatchDescriptor.lastOffset(buffer, at) + 1 < endOf(segment)
                && !mayEndEarly(segment);
    }

    private boolean mayEndEarly(Segment segment) {
        try {
            return segment == segments.view().active()
                    || SegmentGaps.isLegal(
                            context.files().fileSystem(),
                            context.files().directory(),
                            segment.baseOffset(),
                            endOf(segment));
        } catch (final IOException e) {
            throw unreadable(e);
        }
    }

    /** Called for a segment that has no batch at or after the offset. */
    void requireNoSegmentMissing(Segment segment, long offset) {
        if (!mayEndEarly(segment)) {
            throw SegmentGaps.missing(
                    context.files().directory(), Math.max(segment.baseOffset(), offset), endOf(segment));
        }
    }

    private StorageException error(
            Segment segment, DirectBuffer buffer, int previous, int at, int size, long expected) {
        if (BatchOrder.sizeAt(buffer, at, size) < 0) {
            return segment.noBatchAt(buffer, at, size);
        }
        if (previous != BatchOrder.NO_POSITION && !BatchOrder.isIntact(buffer, previous, size)) {
            return segment.checksumMismatch(previous);
        }
        if (!BatchOrder.isIntact(buffer, at, size)) {
            return segment.checksumMismatch(at);
        }
        final long base = BatchDescriptor.baseOffset(buffer, at);
        if (base > expected && mayHaveGaps(segment) && endsTooEarly(segment, buffer, at, size)) {
            return SegmentGaps.missing(context.files().directory(), expected, endOf(segment));
        }
        return segment.corruptAt(
                "batch is out of order", at, "field=baseOffset, stored=" + base + ", expectedOffset=" + expected);
    }

    private StorageException unreadable(IOException cause) {
        return new StorageException(
                "log cannot be read: directory=" + context.files().directory() + "; " + Denials.adviceFor(cause),
                cause);
    }
}
