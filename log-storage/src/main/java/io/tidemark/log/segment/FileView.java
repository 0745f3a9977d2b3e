package io.tidemark.log.segment;

import io.tidemark.log.StorageException;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.internal.ScratchFile;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.memory.NativeMemory;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.agrona.DirectBuffer;

/**
 * Takes the place of a segment's mapping where files are not mapped. Accessors throw {@link StorageException} if the
 * file cannot be read. Whole batches are copied. For one thread and one search.
 */
public final class FileView extends FileWindow {
    private final Segment segment;
    private final SegmentSource source;

    FileView(Segment segment, SegmentSource source) {
        super(source::read, segment.size(), SHORT_READ_BYTES, ByteBuffer.allocate(0));
        this.segment = segment;
        this.source = source;
    }

    /** Returns a buffer that holds just one batch of a segment's mapping or view. */
    public static DirectBuffer batchAt(DirectBuffer segment, int position, int length) {
        if (segment instanceof FileView view) {
            view.requirePlausible(position, length);
            return Buffers.wrap(view.copy(position, length));
        }
        return Buffers.wrap(segment, position, length);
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
            final NativeMemory copy = ScratchFile.map(
                    length, (at, into, count) -> source.read(ByteBuffer.wrap(into, 0, count), (long) position + at));
            return new MappedFile(copy.bytes(), copy::close);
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
        if (!copyIfLoaded(position, copy)) {
            source.read(ByteBuffer.wrap(copy), position);
        }
        return copy;
    }

    /** Keeps a corrupt length from causing a huge copy. Only a single batch can exceed the limit. */
    private void requirePlausible(int position, int length) {
        if (length > MappingCache.COPY_BYTES_MAX && !BatchOrder.isIntact(this, position, position + length)) {
            throw segment.checksumMismatch(position);
        }
    }
}
