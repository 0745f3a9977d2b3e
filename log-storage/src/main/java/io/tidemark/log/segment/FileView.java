package io.tidemark.log.segment;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.StorageException;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.internal.ScratchFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;
import org.agrona.IoUtil;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Takes the place of a segment's mapping where files are not mapped, so that one implementation searches both. It
 * supports the accessors that batch headers need, which read through a small window and throw {@link StorageException}
 * if the file cannot be read. Whole batches are copied. For one thread and one search.
 */
public final class FileView extends UnsafeBuffer {
    private static final int WINDOW_BYTES_MIN = 8 << 10;
    private static final int WINDOW_BYTES_MAX = 64 << 10;
    private static final byte[] EMPTY = new byte[0];

    private final Segment segment;
    private final SegmentSource source;
    private final int size;
    private final UnsafeBuffer window = new UnsafeBuffer(EMPTY);
    private byte[] bytes = EMPTY;
    private int windowStart;

    FileView(Segment segment, SegmentSource source) {
        super(EMPTY);
        this.segment = segment;
        this.source = source;
        this.size = segment.size();
    }

    /** Returns a buffer that holds just one batch of a segment's mapping or view. */
    public static DirectBuffer batchAt(DirectBuffer segment, int position, int length) {
        if (segment instanceof FileView view) {
            view.requirePlausible(position, length);
            return new UnsafeBuffer(view.copy(position, length));
        }
        return new UnsafeBuffer(segment, position, length);
    }

    /** Returns a lease on a copy of whole batches. Above the store's limit on the heap, it is in a temporary file. */
    public MappedFile lease(int position, int length) {
        requirePlausible(position, length);
        final MappingCache cache = segment.cache();
        if (!cache.tryTakeCopyBytes(length)) {
            return leaseOutsideHeap(position, length);
        }
        try {
            return new MappedFile(ByteBuffer.wrap(copy(position, length)), () -> cache.giveBackCopyBytes(length));
        } catch (final RuntimeException e) {
            cache.giveBackCopyBytes(length);
            throw e;
        }
    }

    private MappedFile leaseOutsideHeap(int position, int length) {
        try {
            final MappedByteBuffer copy =
                    ScratchFile.map(length, (at, into, count) -> source.read(position + at, into, count));
            return new MappedFile(copy, () -> IoUtil.unmap(copy));
        } catch (final IOException e) {
            throw new StorageException(
                    "batches cannot be copied to a temporary file: file=" + segment.path() + ", sizeBytes=" + length
                            + "; close unused slices, or check the directory of java.io.tmpdir",
                    e);
        }
    }

    /** Returns how much of a read to copy. The first batch is copied in any case. */
    public int limit(int maxBytes) {
        return Math.min(maxBytes, segment.cache().copyBytesMax());
    }

    private byte[] copy(int position, int length) {
        final byte[] copy;
        try {
            copy = new byte[length];
        } catch (final OutOfMemoryError e) {
            throw new StorageException(
                    "the heap has no room for a copy of the batches: file=" + segment.path() + ", position=" + position
                            + ", sizeBytes=" + length + "; raise -Xmx",
                    e);
        }
        if (holds(position, length)) {
            window.getBytes(position - windowStart, copy);
        } else {
            source.read(position, copy, length);
        }
        return copy;
    }

    /** Keeps a corrupt length from causing a huge copy. Only a single batch can exceed the limit. */
    private void requirePlausible(int position, int length) {
        if (length <= MappingCache.COPY_BYTES_MAX) {
            return;
        }
        final int stored = getInt(position + BatchDescriptor.CRC, ByteOrder.BIG_ENDIAN);
        final CRC32C crc = new CRC32C();
        final int end = position + length;
        int at = position + BatchDescriptor.ATTRIBUTES;
        while (at < end) {
            final int count = Math.min(WINDOW_BYTES_MAX, end - at);
            load(at, count);
            crc.update(bytes, 0, count);
            at += count;
        }
        if ((int) crc.getValue() != stored) {
            throw new CorruptLogException("batch checksum mismatch: file=" + segment.path() + ", position=" + position
                    + ", sizeBytes=" + length + "; the file is corrupt, fetch the log from another replica");
        }
    }

    private boolean holds(int position, int length) {
        return position >= windowStart && position - windowStart <= window.capacity() - length;
    }

    /** Returns the index of a field in the window. The window grows while the file is read in order. */
    private int indexOf(int position, int length) {
        if (!holds(position, length)) {
            Objects.checkFromToIndex(position, position + length, size);
            // The fields of a header are read in any order.
            final int from = Math.max(0, position - BatchDescriptor.HEADER_LENGTH);
            final boolean isNext = from >= windowStart && from - windowStart < window.capacity() + WINDOW_BYTES_MIN;
            final int wanted = Math.max(WINDOW_BYTES_MIN, isNext ? 2 * window.capacity() : 0);
            load(from, Math.min(Math.min(wanted, WINDOW_BYTES_MAX), size - from));
        }
        return position - windowStart;
    }

    private void load(int position, int length) {
        window.wrap(EMPTY);
        if (bytes.length < length) {
            bytes = new byte[length];
        }
        source.read(position, bytes, length);
        window.wrap(bytes, 0, length);
        windowStart = position;
    }

    @Override
    public int capacity() {
        return size;
    }

    @Override
    public byte getByte(int index) {
        return window.getByte(indexOf(index, Byte.BYTES));
    }

    @Override
    public short getShort(int index, ByteOrder order) {
        return window.getShort(indexOf(index, Short.BYTES), order);
    }

    @Override
    public int getInt(int index, ByteOrder order) {
        return window.getInt(indexOf(index, Integer.BYTES), order);
    }

    @Override
    public long getLong(int index, ByteOrder order) {
        return window.getLong(indexOf(index, Long.BYTES), order);
    }
}
