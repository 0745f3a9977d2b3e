package io.tidemark.log.integrity;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.recovery.BatchSearch;
import io.tidemark.log.recovery.BatchSearch.Frame;
import io.tidemark.log.segment.UnsupportedBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a salvaged segment holds: each intact batch at its offset, and the ranges between them. A header field
 * that the checksum does not cover is corrected if the neighbours determine it. Single use, one thread.
 */
final class SegmentWalk {
    /** Receives the new content, in order. */
    interface Sink {
        void keep(Frame batch, long baseOffset, int epoch) throws IOException;

        void lose(long fromOffset, long nextOffset, int epoch) throws IOException;

        /** Adds a batch from the log's archive in place of one that is lost. */
        void fill(DirectBuffer buffer, int index, int size) throws IOException;

        /** Reports bytes that the new segment does not have. */
        default void corrupt(long position, long end) {}
    }

    /** The rules of the log for gaps. */
    interface Gaps {
        boolean mayBeInside() throws IOException;

        boolean mayPrecedeLastBatch(long previousEnd, long lastOffset) throws IOException;

        boolean mayFollowSegment() throws IOException;
    }

    /** Finds a corrupt transaction marker that can be rebuilt. The ends of the bytes and the offsets are exclusive. */
    interface Markers {
        @Nullable
        Frame find(long position, long end, long fromOffset, long toOffset) throws IOException;
    }

    /**
     * The place of a segment in its log.
     *
     * @param file its file
     * @param baseOffset its base offset
     * @param nextBase that of the next segment; {@code Long.MAX_VALUE} for the last one
     * @param flushedOffset the log holds records up to here at least
     * @param keptEnd an open cuts off what a power failure has left behind this; otherwise {@code Long.MAX_VALUE}
     * @param epochBefore that of the batch before it
     * @param epochAfter that of the batch after it, or -1
     * @param wasKilled whether the last append may be unfinished while everything before it is complete
     * @param mayEndEarly whether the log may end below the flushed offset, as the copy of a running log does
     */
    record Place(
            Path file,
            long baseOffset,
            long nextBase,
            long flushedOffset,
            long keptEnd,
            int epochBefore,
            int epochAfter,
            boolean wasKilled,
            boolean mayEndEarly) {
        boolean isLast() {
            return nextBase == Long.MAX_VALUE;
        }
    }

    private static final long UNKNOWN = -1;
    private static final int SECTOR_BYTES = 512;

    private final FileHandle file;
    private final long size;
    private final BatchSearch search;
    private final Place place;
    private final Gaps gaps;
    private final Markers markers;
    private final Sink sink;
    private long expected;
    private int epoch;
    /** Whether bytes were skipped since the last batch that was kept. */
    private boolean isBroken;

    private boolean isNextInDoubt;
    private boolean hasEndedAtHole;
    private long dataEnd;
    private long tornAt = UNKNOWN;

    SegmentWalk(FileHandle file, long size, Place place, Gaps gaps, Markers markers, Sink sink) {
        this.file = file;
        this.size = size;
        this.search = new BatchSearch(file, size);
        this.place = place;
        this.gaps = gaps;
        this.markers = markers;
        this.sink = sink;
        this.expected = place.baseOffset();
        this.epoch = place.epochBefore();
    }

    /** Returns the epoch of the last batch. */
    int epoch() {
        return epoch;
    }

    /** Returns the offset after the last batch that was kept. */
    long endOffset() {
        return expected;
    }

    /** Returns where an unflushed tail begins that recovery cuts by itself, or -1. */
    long tornAt() {
        return tornAt;
    }

    void run() throws IOException {
        long position = 0;
        Frame batch = search.at(0);
        while (position < size && expected < place.nextBase()) {
            // A batch can look intact although its base offset was in an unwritten sector.
            if (endsAtHole(position)) {
                return;
            }
            final boolean mayBeTorn = place.isLast() && expected >= place.flushedOffset();
            if (mayBeTorn && place.wasKilled() && search.isUnfinishedAppend(position, expected)) {
                tornAt = position;
                return;
            }
            batch = batch != null ? batch : afterCorruption(position, mayBeTorn);
            if (batch == null && mayBeTorn) {
                tornAt = position;
                return;
            }
            if (batch == null) {
                break;
            }
            if (batch.position() > position) {
                skip(position, batch.position());
            }
            final Frame next = search.at(batch.end());
            take(batch, next);
            position = batch.end();
            batch = next;
        }
        if (endsAtHole(position)) {
            return;
        }
        if (position < size && !(place.mayEndEarly() && search.dataEnd(position) == position)) {
            skip(position, size);
        }
        final long end = place.isLast() ? place.flushedOffset() : place.nextBase();
        if (expected < end && !place.mayEndEarly() && (isBroken || place.isLast() || !gaps.mayFollowSegment())) {
            sink.lose(expected, end, epoch);
        }
    }

    /** Whether the walk has stopped at bytes that a power failure left unwritten, where an open ends the log. */
    boolean hasEndedAtHole() {
        return hasEndedAtHole;
    }

    /** Other corruption at that offset may precede flushed records, because the stored flushed offset can lag. */
    private boolean endsAtHole(long position) throws IOException {
        if (expected != place.keptEnd() || (position == size && expected == place.nextBase())) {
            return false;
        }
        final Frame intact =
                position == size ? null : search.after(position, search.dataEnd(position), expected, place.nextBase());
        hasEndedAtHole = hasUnwrittenSector(position, intact == null ? size : Math.max(position + 1, intact.position()))
                || (intact == null && isCutOff(position));
        if (hasEndedAtHole && position < size) {
            tornAt = position;
        }
        return hasEndedAtHole;
    }

    /** Whether only zeros follow the position or a later sector boundary, up to the end of that sector. */
    private boolean hasUnwrittenSector(long position, long end) throws IOException {
        final ByteBuffer sector = ByteBuffer.allocate(SECTOR_BYTES);
        final ByteBuffer zeros = ByteBuffer.allocate(SECTOR_BYTES);
        for (long at = position; at < end; at += SECTOR_BYTES - at % SECTOR_BYTES) {
            final int bytes = (int) Math.min(size - at, SECTOR_BYTES - at % SECTOR_BYTES);
            file.read(sector.clear().limit(bytes), at);
            // A base offset begins with zeros.
            if (bytes >= Long.BYTES && sector.flip().equals(zeros.clear().limit(bytes))) {
                return true;
            }
        }
        return false;
    }

    /** Whether the file ends before the batch at a position does. */
    private boolean isCutOff(long position) throws IOException {
        final ByteBuffer header = ByteBuffer.allocate(BatchDescriptor.LENGTH_OVERHEAD);
        file.read(header, position);
        return header.hasRemaining() || header.getInt(BatchDescriptor.LENGTH) > size - position - header.capacity();
    }

    private @Nullable Frame afterCorruption(long position, boolean mayBeTorn) throws IOException {
        final UnsupportedBatch unsupported =
                UnsupportedBatch.at(file, place.file(), position, (int) Math.min(size, Integer.MAX_VALUE));
        if (unsupported != null && unsupported.isChecksummed()) {
            throw unsupported.toException();
        }
        if (position >= dataEnd) {
            dataEnd = search.dataEnd(position);
        }
        final Frame intact = search.after(position, dataEnd, expected, place.nextBase());
        if (intact == null && mayBeTorn) {
            return null;
        }
        final Frame marker = intact == null
                ? markers.find(position, size, expected, place.isLast() ? place.flushedOffset() : place.nextBase())
                : markers.find(position, intact.position(), expected, intact.baseOffset());
        return marker != null ? marker : intact;
    }

    private void skip(long position, long end) {
        isBroken = true;
        sink.corrupt(position, end);
    }

    private void take(Frame batch, @Nullable Frame next) throws IOException {
        if (batch.magic() != BatchDescriptor.MAGIC_VALUE && next != null && next.magic() == batch.magic()) {
            throw new UnsupportedBatch(place.file(), batch.position(), "field=magic, stored=" + batch.magic(), false)
                    .toException();
        }
        final long base = baseOf(batch, next);
        if (base == UNKNOWN) {
            skip(batch.position(), batch.end());
            return;
        }
        if (base > expected && (isBroken || !gaps.mayBeInside())) {
            sink.lose(expected, base, epoch);
        }
        final int after = next != null ? next.epoch() : batch.end() == size ? place.epochAfter() : -1;
        // Epochs never decrease. If this one is above the next, the one that fits the batch before it is right.
        if (batch.epoch() > epoch && (batch.epoch() <= after || after < epoch)) {
            epoch = batch.epoch();
        }
        sink.keep(batch, base, epoch);
        expected = base + batch.offsets();
        isBroken = false;
    }

    /** Returns the true base offset of an intact batch, or {@link #UNKNOWN}. */
    private long baseOf(Frame batch, @Nullable Frame next) throws IOException {
        final boolean isInDoubt = isNextInDoubt;
        isNextInDoubt = false;
        final boolean fits = batch.isWithin(expected, place.nextBase());
        if (fits && batch.baseOffset() == expected && !isInDoubt) {
            return expected;
        }
        if (isInDoubt || expected > place.nextBase() - batch.offsets()) {
            return UNKNOWN;
        }
        if (fits && isGapTrue(batch, next)) {
            return batch.baseOffset();
        }
        final long end = expected + batch.offsets();
        final boolean isPlacedByNext = next != null
                ? next.baseOffset() == end
                : batch.end() == size && end == (place.isLast() ? place.flushedOffset() : place.nextBase());
        // Batches that follow each other below the expected offset were written twice.
        final boolean isRepeated = next != null && next.baseOffset() == batch.baseOffset() + batch.offsets();
        final boolean isLastOfRepeated = next == null && batch.baseOffset() + batch.offsets() <= expected && isBroken;
        if (isRepeated || isLastOfRepeated) {
            return UNKNOWN;
        }
        return isPlacedByNext || (!isBroken && next == null && !gaps.mayBeInside()) ? expected : UNKNOWN;
    }

    /** Whether a batch that starts above the expected offset belongs there. */
    private boolean isGapTrue(Frame batch, @Nullable Frame next) throws IOException {
        final long end = batch.baseOffset() + batch.offsets();
        if ((next == null || next.baseOffset() != end) && isImplausible(batch)) {
            return false;
        }
        if (next == null) {
            if (isBroken || (!place.isLast() && end == place.nextBase()) || end == place.flushedOffset()) {
                return true;
            }
            return gaps.mayBeInside()
                    && (!place.isLast() || !isAtEnd(batch) || gaps.mayPrecedeLastBatch(expected, end - 1));
        }
        if (next.baseOffset() >= end
                || next.baseOffset() < expected + batch.offsets()
                || (place.isLast() && place.wasKilled() && search.isUnfinishedAppend(next.position(), end))) {
            return next.baseOffset() == end || isBroken || gaps.mayBeInside();
        }
        // One of the two is wrong. It is this one if the next one has no room behind it.
        final Frame third = search.at(next.end());
        final long room = third != null ? third.baseOffset() : next.end() == size ? place.nextBase() : Long.MAX_VALUE;
        isNextInDoubt = next.baseOffset() != expected + batch.offsets() && end <= room - next.offsets();
        return false;
    }

    /** No later segment limits the offsets of the last one, but the bytes before a batch can hold only so many. */
    private boolean isImplausible(Frame batch) throws IOException {
        final long gapMax = !isBroken && gaps.mayBeInside() ? Integer.MAX_VALUE : batch.position();
        return place.isLast() && batch.baseOffset() - Math.max(expected, place.flushedOffset()) > gapMax;
    }

    private boolean isAtEnd(Frame batch) throws IOException {
        return search.dataEnd(batch.end()) == batch.end();
    }
}
