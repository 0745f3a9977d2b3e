package io.tidemark.log;

import io.tidemark.log.core.TailWindow;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.segment.Segment;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A lease on consecutive whole batches in a log's mapped memory. The bytes remain readable and unchanged until the
 * lease is closed, even if the log is truncated, deleted or closed. Close all leases before reopening the directory in
 * the same JVM, because a new store does not track them. Reusable: each {@link Log#read} closes the previous lease. Not
 * thread-safe.
 *
 * <p>On Windows and on disks without sparse files, the slice holds a copy of the batches.
 */
public final class LogSlice implements AutoCloseable {
    private @Nullable MappedFile mapping;
    private int index;
    private int length;
    private long baseOffset = Log.NO_OFFSET;
    private long nextOffset = Log.NO_OFFSET;
    // Where the last read ended, so that the next one in order needs no look-up.
    private @Nullable Segment source;
    /** The position in the segment of the buffer's first byte, which is 0 unless the buffer is a copy. */
    private int origin;

    private @Nullable ByteBuffer view;
    private @Nullable MappedFile viewOf;

    /** Creates a slice without a lease. */
    public LogSlice() {}

    /** Takes over the caller's reference to a mapping and releases the previous one. */
    void take(MappedFile held, int atIndex, int bytes, long firstOffset, long endOffset) {
        close();
        mapping = held;
        index = atIndex;
        length = bytes;
        baseOffset = firstOffset;
        nextOffset = endOffset;
    }

    void rememberSource(Segment segment, int position) {
        source = segment;
        origin = position;
    }

    /**
     * Returns the position after the last read, when the next read continues it.
     *
     * @return a position, -1 when it does not continue the last read
     */
    int positionAfter(Segment segment, long fromOffset) {
        return segment == source && fromOffset == nextOffset ? origin + index + length : -1;
    }

    /** Hands the batches and the lease over to a tail's window. */
    void moveTo(TailWindow window) {
        final Segment segment = Objects.requireNonNull(source);
        window.begin(held(), segment, origin, index, index + length);
        if (segment.isCopied()) {
            window.keepUntilCleared();
        }
        close();
    }

    /** Returns the error for the batch of the last read that starts at this index and cannot be parsed. */
    StorageException errorAt(int at, InvalidBatchException cause) {
        final Segment segment = source;
        final StorageException unsupported = segment == null ? null : segment.unsupportedAt(origin + at);
        return unsupported != null
                ? unsupported
                : Segment.corrupt(
                        "file=" + (segment == null ? "none" : segment.path()) + ", position=" + (origin + at), cause);
    }

    /**
     * Returns whether a lease is held.
     *
     * @return false before the first successful read and after {@link #close()}
     */
    public boolean isOpen() {
        return mapping != null;
    }

    private MappedFile held() {
        final MappedFile held = mapping;
        if (held == null) {
            throw new IllegalStateException("the slice holds no lease; read into it first");
        }
        return held;
    }

    /**
     * Returns the buffer that holds the batches. Read only the slice's range, and only until {@link #close()}.
     * Never write to it.
     *
     * @throws IllegalStateException if no lease is held
     */
    public DirectBuffer buffer() {
        return held().buffer();
    }

    /** Returns where the first batch begins in the buffer. */
    public int index() {
        return index;
    }

    /**
     * Returns the length of all batches together.
     *
     * @return bytes, 0 when no lease is held
     */
    public int length() {
        return length;
    }

    /** Returns the first offset of the first batch, which may be smaller than the one requested. */
    public long baseOffset() {
        return baseOffset;
    }

    /** Returns the offset after the last batch, at which the next read starts. */
    public long nextOffset() {
        return nextOffset;
    }

    /**
     * Returns a read-only view of the slice, for writing to a channel. The view is reused, so finish the write before
     * the next read into this slice.
     *
     * @throws IllegalStateException if no lease is held
     */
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

    /**
     * Transfers the lease to another slice, which first releases its own.
     *
     * @param other the slice that receives the lease
     * @throws IllegalStateException if no lease is held
     */
    public void transferTo(LogSlice other) {
        if (other == this) {
            return;
        }
        other.take(held(), index, length, baseOffset, nextOffset);
        other.source = source;
        other.origin = origin;
        mapping = null;
        forget();
    }

    /** Releases the lease, if one is held. */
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

    /** Empties the slice but preserves index + length for the next read. */
    private void forget() {
        index += length;
        length = 0;
    }
}
