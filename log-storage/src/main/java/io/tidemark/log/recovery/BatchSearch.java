package io.tidemark.log.recovery;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.TransactionMarker;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.format.Varint;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.segment.BatchOrder;
import io.tidemark.log.segment.FileWindow;
import java.io.IOException;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the intact batches of a segment file that is corrupt in places. A batch is intact if its checksum matches. Its
 * base offset, length, leader epoch and magic, which the checksum does not cover, may still be wrong. Not thread-safe.
 */
public final class BatchSearch {
    /** See {@link #tornEnd}. */
    private static final int ZEROS_MAX = 64 * 1024;
    /** A compressed stream may end with zero bytes. */
    private static final int TRAILING_ZEROS_MAX = 8;

    private static final int HEADER = BatchDescriptor.HEADER_LENGTH;

    /**
     * An intact batch.
     *
     * @param position where it starts
     * @param size its true size
     * @param baseOffset as stored
     * @param offsets how many offsets it covers
     * @param epoch as stored
     * @param magic as stored
     * @param hasLength whether its length field is right
     * @param isLost whether it stands for lost records
     * @param transactionHead all of a transaction marker, the header of another transactional batch, or else null
     * @param isRebuilt whether it is a marker that is intact only in {@code transactionHead}, and corrupt in the file
     */
    public record Frame(
            long position,
            int size,
            long baseOffset,
            long offsets,
            int epoch,
            byte magic,
            boolean hasLength,
            boolean isLost,
            @Nullable DirectBuffer transactionHead,
            boolean isRebuilt) {
        public long end() {
            return position + size;
        }

        /** Whether its stored offsets lie in a range whose end is exclusive. */
        public boolean isWithin(long fromOffset, long toOffset) {
            return baseOffset >= fromOffset && baseOffset <= toOffset - offsets;
        }
    }

    private final FileWindow window;
    private final long limit;
    private final DirectBuffer bytes;
    private final MutableDirectBuffer header = Buffers.wrap(new byte[HEADER]);
    private final CRC32C crc = new CRC32C();
    /** Bytes checksummed for candidates that did not match. */
    private long wastedBytes;

    /** Searches the first {@code limit} bytes of the file. */
    public BatchSearch(FileHandle file, long limit) {
        this.limit = limit;
        window = FileWindow.of(file, limit);
        bytes = window.loaded();
    }

    /** Returns the intact batch with a right length that starts at a position, if there is one. */
    public @Nullable Frame at(long position) throws IOException {
        return readHeader(position) ? frame(position, BatchDescriptor.sizeInBytes(header, 0)) : null;
    }

    /** Whether the bytes are what a killed append leaves: it stores the length and then the base offset last. */
    public boolean isUnfinishedAppend(long position, long expectedOffset) throws IOException {
        if (!readHeader(position)) {
            return true;
        }
        final long base = BatchDescriptor.baseOffset(header, 0);
        final long size = BatchDescriptor.sizeInBytes(header, 0);
        return (base == 0 && size == BatchDescriptor.LENGTH_OVERHEAD)
                || (BatchOrder.isPartlyStored(base, expectedOffset) && at(position + size) == null);
    }

    /** Whether the file ends with zeros that are not part of the invalid batch at a position. */
    public boolean hasZeroTailAfter(long position) throws IOException {
        final long rest = limit - position;
        if (rest < HEADER) {
            // The first bytes of any batch are zero.
            return rest > BatchDescriptor.LENGTH_OVERHEAD && dataEnd(position) == position;
        }
        return readHeader(position)
                && BatchDescriptor.sizeInBytes(header, 0) <= rest
                && dataEnd(limit - HEADER) == limit - HEADER;
    }

    /**
     * Continues where {@link #at} found nothing. A batch inside the value of a record does not count, as far as the
     * corrupt batch still shows where it ends.
     *
     * @param dataEnd see {@link #dataEnd}
     * @return the batch at that position if only its length is wrong, or else the next one within the offsets
     */
    public @Nullable Frame after(long position, long dataEnd, long fromOffset, long toOffset) throws IOException {
        if (!readHeader(position)) {
            return null;
        }
        final long declaredEnd = position + BatchDescriptor.sizeInBytes(header, 0);
        final long successor = BatchDescriptor.lastOffset(header, 0) + 1;
        final boolean isHeader = header.getByte(BatchDescriptor.MAGIC) == BatchDescriptor.MAGIC_VALUE;
        final boolean isCompressed = BatchDescriptor.codec(header, 0) != 0;
        final long recordsEnd = isHeader && !isCompressed ? recordsEnd(position) : position + 1;
        Frame found = frame(position, recordsEnd - position);
        if (found == null && isHeader && isCompressed) {
            found = compressedWithoutLength(position, dataEnd, fromOffset, toOffset);
        }
        if (found != null) {
            return found;
        }
        found = at(recordsEnd);
        if (found != null && found.baseOffset() == successor && found.isWithin(fromOffset, toOffset)) {
            return found;
        }
        found = isHeader && declaredEnd > position ? at(declaredEnd) : null;
        if (found != null && found.isWithin(fromOffset, toOffset)) {
            return found;
        }
        // Two fields must agree before bytes are skipped unseen. A torn append has no length yet.
        final boolean isAgreed = recordsEnd <= declaredEnd || declaredEnd == position + BatchDescriptor.LENGTH_OVERHEAD;
        return first(isAgreed ? recordsEnd : position + 1, dataEnd, fromOffset, toOffset);
    }

    /** Tries the next batch and the end of the data as the end of the batch. */
    private @Nullable Frame compressedWithoutLength(long position, long dataEnd, long fromOffset, long toOffset)
            throws IOException {
        final Frame next = first(position + HEADER, dataEnd, fromOffset, toOffset);
        final long from = next == null ? dataEnd : next.position();
        final long to = next == null ? dataEnd + TRAILING_ZEROS_MAX : from;
        for (long end = from; end <= to && readHeader(position); end++) {
            final Frame found = frame(position, end - position);
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    /** Follows the lengths of the uncompressed records as far as they look like records. May exceed the limit. */
    private long recordsEnd(long position) throws IOException {
        long at = position + HEADER;
        for (int left = BatchDescriptor.recordCount(header, 0); left > 0 && at < limit; left--) {
            final int available = (int) Math.min(Varint.INT_BYTES_MAX + 1, limit - at);
            final int index = window.load(at, available);
            final int width =
                    index < 0 ? -1 : Varint.lengthAt(bytes, index, index + available - 1, Varint.INT_BYTES_MAX);
            final int length = width < 0 ? -1 : Varint.getInt(bytes, index, width);
            if (length <= 0 || bytes.getByte(index + width) != 0) {
                break;
            }
            at += width + (long) length;
        }
        return at;
    }

    private @Nullable Frame first(long from, long dataEnd, long fromOffset, long toOffset) throws IOException {
        for (long at = from; at < dataEnd; at++) {
            final int index = window.load(at, HEADER);
            if (index < 0) {
                break;
            }
            if (bytes.getByte(index + BatchDescriptor.MAGIC) == BatchDescriptor.MAGIC_VALUE
                    && BatchDescriptor.baseOffset(bytes, index) >= fromOffset
                    && BatchDescriptor.lastOffset(bytes, index) < toOffset) {
                final long size = BatchDescriptor.sizeInBytes(bytes, index);
                // Values full of things that look like long batches must not make the search quadratic.
                final Frame found = size > ZEROS_MAX && wastedBytes > 16 * limit ? null : at(at);
                if (found != null && found.isWithin(fromOffset, toOffset)) {
                    return found;
                }
            }
        }
        return null;
    }

    /** Whether an intact batch at or above an offset starts at a position or anywhere behind it. */
    public boolean hasBatchFrom(long position, long offset) throws IOException {
        return at(position) != null || after(position, dataEnd(position), offset, Long.MAX_VALUE) != null;
    }

    /** Returns the last of those batches, if there is one. */
    @Nullable
    Frame lastBatchFrom(long position, long offset) throws IOException {
        final long dataEnd = dataEnd(position);
        Frame last = null;
        for (long at = position; at < dataEnd; ) {
            final Frame here = at(at);
            final Frame batch = here != null ? here : after(at, dataEnd, offset, Long.MAX_VALUE);
            if (batch == null) {
                break;
            }
            last = batch;
            at = batch.end();
        }
        return last;
    }

    /** Returns the position behind the last byte from {@code from} on that is not zero. */
    public long dataEnd(long from) throws IOException {
        return window.dataEnd(from, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    /** The same for unflushed bytes. It stops at a long run of zeros, so that a restart does not read unused space. */
    long tornEnd(long from) throws IOException {
        return window.dataEnd(from, ZEROS_MAX, Long.MAX_VALUE);
    }

    /** Checks the batch whose header was read last, as if it had this size. */
    private @Nullable Frame frame(long position, long size) throws IOException {
        if (size < HEADER || size > limit - position || !readHeader(position)) {
            return null;
        }
        final boolean hasLength = BatchDescriptor.sizeInBytes(header, 0) == size;
        final byte magic = header.getByte(BatchDescriptor.MAGIC);
        header.putInt(BatchDescriptor.LENGTH, (int) size - BatchDescriptor.LENGTH_OVERHEAD, BIG_ENDIAN);
        header.putByte(BatchDescriptor.MAGIC, BatchDescriptor.MAGIC_VALUE);
        if (BatchValidator.checkHeader(header, 0, (int) size, Integer.MAX_VALUE) != BatchDefect.NONE) {
            return null;
        }
        final int stored = header.getInt(BatchDescriptor.CRC, BIG_ENDIAN);
        if (!window.matches(crc, position + BatchDescriptor.ATTRIBUTES, position + size, stored)) {
            wastedBytes += size;
            return null;
        }
        return new Frame(
                position,
                (int) size,
                BatchDescriptor.baseOffset(header, 0),
                header.getInt(BatchDescriptor.LAST_OFFSET_DELTA, BIG_ENDIAN) + 1L,
                BatchDescriptor.leaderEpoch(header, 0),
                magic,
                hasLength,
                LostBatch.is(header, 0),
                transactionHead(position, (int) size),
                false);
    }

    private @Nullable DirectBuffer transactionHead(long position, int size) throws IOException {
        final int attributes = BatchDescriptor.attributes(header, 0);
        if ((attributes & BatchDescriptor.TRANSACTIONAL_MASK) == 0) {
            return null;
        }
        final boolean isMarker =
                (attributes & BatchDescriptor.CONTROL_MASK) != 0 && size <= TransactionMarker.BATCH_BYTES_MAX;
        final int index = isMarker ? window.load(position, size) : -1;
        final MutableDirectBuffer head = Buffers.wrap(new byte[index < 0 ? HEADER : size]);
        if (index >= 0) {
            head.putBytes(0, bytes, index, size);
        }
        head.putBytes(0, header, 0, HEADER);
        return head;
    }

    private boolean readHeader(long position) throws IOException {
        final int index = window.load(position, HEADER);
        if (index >= 0) {
            header.putBytes(0, bytes, index, HEADER);
        }
        return index >= 0;
    }
}
