package io.tidemark.log.segment;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.format.AppendTimeStamp;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/** Writes batches with system calls. Headers are completed in a copy, so the source is unchanged. Not thread-safe. */
final class ChannelWriter {
    /** Bounds the direct buffer that the JDK keeps per thread for writes from the heap. */
    private static final int HEAP_WRITE_MAX = 256 * 1024;

    private ByteBuffer staged = ByteBuffer.allocate(0);
    private final MutableDirectBuffer stagedBuffer = Buffers.wrap(staged);
    /** The array or buffer that {@link #lastView} shows. Both are weak, because a pooled writer outlives the log. */
    private WeakReference<Object> viewed = new WeakReference<>(staged);

    private WeakReference<ByteBuffer> lastView = new WeakReference<>(staged);

    /** Copies a batch, or just its header, to the staging buffer. */
    void stage(DirectBuffer batch, int from, int length) {
        if (staged.capacity() < length) {
            staged = ByteBuffer.allocateDirect(BitUtil.findNextPositivePowerOfTwo(length));
            stagedBuffer.wrap(staged);
        }
        stagedBuffer.putBytes(0, batch, from, length);
    }

    void completeHeader(long baseOffset, int leaderEpoch, @Nullable AppendTimeStamp stamp) {
        if (stamp != null) {
            stamp.store(stagedBuffer, 0);
        }
        stagedBuffer.putLong(BatchDescriptor.BASE_OFFSET, baseOffset, BIG_ENDIAN);
        stagedBuffer.putInt(BatchDescriptor.LEADER_EPOCH, leaderEpoch, BIG_ENDIAN);
    }

    long maxTimestamp() {
        return BatchDescriptor.maxTimestamp(stagedBuffer, 0);
    }

    /**
     * Writes the staged bytes, but leaves no valid batch if it throws for lack of space. A write may stop within the
     * zeros that end a batch, and recovery would accept that batch. Erasing it is better than accepting it, because a
     * mapped read of its unallocated end can fault.
     */
    void writeStagedOverZeros(FileHandle file, int length, int position) throws IOException {
        try {
            file.write(staged.clear().limit(length), position);
        } catch (final NoSpaceException e) {
            if (!hasStaged(file, length, position) || tryErase(file, length, position)) {
                throw e;
            }
        }
    }

    private boolean tryErase(FileHandle file, int length, int position) throws IOException {
        try {
            file.write(ByteBuffer.allocate(length), position);
            return true;
        } catch (final NoSpaceException e) {
            return !hasStaged(file, length, position);
        }
    }

    private boolean hasStaged(FileHandle file, int length, int position) throws IOException {
        final ByteBuffer found = ByteBuffer.allocate(length);
        return file.read(found, position) == length
                && found.clear().equals(staged.clear().limit(length));
    }

    /** Writes straight from a buffer that wraps an array or a byte buffer. */
    @SuppressWarnings("ReferenceEquality")
    void write(FileHandle file, DirectBuffer source, int from, int length, int position) throws IOException {
        final byte[] array = source.byteArray();
        final Object memory = array != null ? array : source.byteBuffer();
        ByteBuffer view = lastView.get();
        if (view == null || memory != viewed.get()) {
            view = array != null ? ByteBuffer.wrap(array) : source.byteBuffer().duplicate();
            final WeakReference<ByteBuffer> created = new WeakReference<>(view);
            viewed = new WeakReference<>(memory);
            lastView = created;
        }
        final int start = from + source.wrapAdjustment();
        int done = 0;
        while (done < length) {
            final int bytes = view.isDirect() ? length : Math.min(length - done, HEAP_WRITE_MAX);
            file.write(view.limit(start + done + bytes).position(start + done), (long) position + done);
            done += bytes;
        }
    }
}
