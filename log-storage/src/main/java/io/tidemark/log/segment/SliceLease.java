package io.tidemark.log.segment;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.StorageException;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** A lease on consecutive whole batches of a segment: the inside of a {@code LogSlice}. Not thread-safe. */
public final class SliceLease implements AutoCloseable {
    private @Nullable MappedFile mapping;
    private int index;
    private int length;
    private long baseOffset = BatchDescriptor.NO_OFFSET;
    private long nextOffset = BatchDescriptor.NO_OFFSET;
    /** Where the last read ended, so that the next one in order needs no look-up. */
    private @Nullable Segment source;
    /** The position in the segment of the buffer's first byte, which is 0 unless the buffer is a copy. */
    private int origin;

    private @Nullable ByteBuffer view;
    private @Nullable MappedFile viewOf;

    /** Takes over the caller's reference to a mapping and releases the previous one. */
    public void take(MappedFile held, int atIndex, int bytes, long firstOffset, long endOffset) {
        hold(held);
        select(atIndex, bytes, firstOffset, endOffset);
    }

    /** Like {@link #take}, but the slice is empty until {@link #select} is called. */
    public void hold(MappedFile held) {
        close();
        mapping = held;
    }

    /** Sets the batches of the mapping that the slice holds. */
    public void select(int atIndex, int bytes, long firstOffset, long endOffset) {
        index = atIndex;
        length = bytes;
        baseOffset = firstOffset;
        nextOffset = endOffset;
    }

    public void rememberSource(Segment segment, int position) {
        source = segment;
        origin = position;
    }

    /**
     * Returns the position after the last read, when the next read continues it.
     *
     * @return a position, -1 when it does not continue the last read
     */
    public int positionAfter(Segment segment, long fromOffset) {
        return segment == source && fromOffset == nextOffset ? origin + index + length : -1;
    }

    /** Returns the error for the batch of the last read that starts at this index and cannot be parsed. */
    public StorageException errorAt(int at, InvalidBatchException cause) {
        final Segment segment = source;
        final StorageException unsupported = segment == null ? null : segment.unsupportedAt(origin + at);
        return unsupported != null
                ? unsupported
                : Segment.corrupt(
                        "file=" + (segment == null ? "none" : segment.path()) + ", position=" + (origin + at), cause);
    }

    public MappedFile held() {
        final MappedFile held = mapping;
        if (held == null) {
            throw new IllegalStateException("the slice holds no lease; read into it first");
        }
        return held;
    }

    /** Like {@link #close}, but the reference to the {@linkplain #held() mapping} becomes the caller's. */
    public void handOver() {
        forget();
        mapping = null;
    }

    /** Empties the slice but preserves index + length for the next read. */
    private void forget() {
        index += length;
        length = 0;
    }

    public Segment source() {
        return Objects.requireNonNull(source);
    }

    public int origin() {
        return origin;
    }

    public boolean isOpen() {
        return mapping != null;
    }

    public DirectBuffer buffer() {
        return held().contents();
    }

    public int index() {
        return index;
    }

    public int length() {
        return length;
    }

    public long baseOffset() {
        return baseOffset;
    }

    public long nextOffset() {
        return nextOffset;
    }

    public ByteBuffer byteBuffer() {
        final MappedFile held = held();
        ByteBuffer cached = view;
        if (cached == null || viewOf != held) {
            cached = held.newView();
            view = cached;
            viewOf = held;
        }
        cached.limit(index + length).position(index);
        return cached;
    }

    public void transferTo(SliceLease other) {
        if (other == this) {
            return;
        }
        other.take(held(), index, length, baseOffset, nextOffset);
        other.source = source;
        other.origin = origin;
        mapping = null;
        forget();
    }

    @Override
    public void close() {
        final MappedFile held = mapping;
        mapping = null;
        forget();
        if (held != null) {
            held.release();
            if (held.isUnmapped()) {
                view = null;
                viewOf = null;
            }
        }
    }

    public void shorten(int bytes, long endOffset) {
        length = Objects.checkIndex(bytes, length + 1);
        nextOffset = endOffset;
    }
}
