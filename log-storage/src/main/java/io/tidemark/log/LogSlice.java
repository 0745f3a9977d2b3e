package io.tidemark.log;

import io.tidemark.log.segment.SliceLease;
import java.nio.ByteBuffer;
import org.agrona.DirectBuffer;

/**
 * A lease on consecutive whole batches in a log's mapped memory. The bytes remain readable and unchanged until the
 * lease is closed, even if the log is truncated, deleted or closed. Close all leases before reopening the directory in
 * the same JVM, because a new store does not track them. Reusable: each {@link Log#read} closes the previous lease. Not
 * thread-safe.
 *
 * <p>On Windows and on disks without sparse files, the slice holds a copy of the batches.
 */
public final class LogSlice implements AutoCloseable {

    private final SliceLease lease = new SliceLease();

    /** Creates a slice without a lease. */
    public LogSlice() {}

    /**
     * Returns whether a lease is held.
     *
     * @return false before the first successful read and after {@link #close()}
     */
    public boolean isOpen() {
        return lease.isOpen();
    }

    /**
     * Returns the buffer that holds the batches. Read only the slice's range, and only until {@link #close()}.
     * Never write to it.
     *
     * @throws IllegalStateException if no lease is held
     */
    public DirectBuffer buffer() {
        return lease.buffer();
    }

    /** Returns where the first batch begins in the buffer. */
    public int index() {
        return lease.index();
    }

    /**
     * Returns the length of all batches together.
     *
     * @return bytes, 0 when no lease is held
     */
    public int length() {
        return lease.length();
    }

    /** Returns the first offset of the first batch, which may be smaller than the one requested. */
    public long baseOffset() {
        return lease.baseOffset();
    }

    /** Returns the offset after the last batch, at which the next read starts. */
    public long nextOffset() {
        return lease.nextOffset();
    }

    /**
     * Returns a read-only view of the slice, for writing to a channel. The view is reused, so finish the write before
     * the next read into this slice.
     *
     * @throws IllegalStateException if no lease is held
     */
    public ByteBuffer byteBuffer() {
        return lease.byteBuffer();
    }

    /**
     * Transfers the lease to another slice, which first releases its own.
     *
     * @param other the slice that receives the lease
     * @throws IllegalStateException if no lease is held
     */
    public void transferTo(LogSlice other) {
        lease.transferTo(other.lease);
    }

    /** Releases the lease, if one is held. */
    @Override
    public void close() {
        lease.close();
    }

    /**
     * Drops the batches at the end of the slice.
     *
     * @param length the total size of the batches to keep
     * @param nextOffset the offset after the last of them
     */
    public void shorten(int length, long nextOffset) {
        lease.shorten(length, nextOffset);
    }

    SliceLease lease() {
        return lease;
    }
}
