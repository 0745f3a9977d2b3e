package io.tidemark.log.segment;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.agrona.MutableDirectBuffer;

/**
 * Scans a file's batches through a fixed-size window. It reads through the channel, because checksumming an
 * inaccessible mapped page crashes the JVM. Not thread-safe.
 */
public final class BatchScanner {
    private static final int WINDOW = 64 * 1024;

    private final FileHandle file;
    private final long limit;
    private final boolean checksums;
    private final ByteBuffer window;
    private final MutableDirectBuffer windowBuffer;
    /** The header of a batch that extends beyond the window. */
    private final MutableDirectBuffer savedHeader = Buffers.wrap(new byte[BatchDescriptor.HEADER_LENGTH]);

    private final CRC32C crc = new CRC32C();
    /** Holds the current header at {@code headerAt}. */
    private MutableDirectBuffer header;

    private int headerAt;
    private long windowStart;
    private int windowLength;
    private long position;
    private long size;
    private BatchDefect defect = BatchDefect.NONE;

    /** Creates an instance. */
    public BatchScanner(FileHandle file, long from, long limit, boolean checksums) {
        this(file, from, limit, checksums, ByteBuffer.allocate((int)
                Math.max(BatchDescriptor.HEADER_LENGTH, Math.min(WINDOW, limit))));
    }

    /**
     * Creates an instance.
     *
     * @param window holds a header at least, and belongs to the scanner as long as it is used
     */
    public BatchScanner(FileHandle file, long from, long limit, boolean checksums, ByteBuffer window) {
        this.file = file;
        this.position = from;
        this.limit = limit;
        this.checksums = checksums;
        this.window = window;
        this.windowBuffer = Buffers.wrap(window);
        this.header = windowBuffer;
    }

    /**
     * Advances to the next batch.
     *
     * @return false at the limit, and when the bytes there are not a valid batch; {@link #defect()} tells which
     */
    public boolean next() throws IOException {
        position += size;
        size = 0;
        defect = BatchDefect.NONE;
        final long left = limit - position;
        if (left <= 0) {
            return false;
        }
        if (!load((int) Math.min(left, BatchDescriptor.HEADER_LENGTH))) {
            defect = BatchDefect.SHORT_HEADER;
            return false;
        }
        defect = BatchValidator.checkHeader(
                header, headerAt, (int) Math.min(left, Integer.MAX_VALUE), Integer.MAX_VALUE);
        if (defect == BatchDefect.NONE) {
            defect = BatchValidator.checkPlace(header, headerAt);
        }
        if (defect != BatchDefect.NONE) {
            return false;
        }
        final long batchSize = BatchDescriptor.sizeInBytes(header, headerAt);
        if (checksums && !matches(batchSize)) {
            defect = BatchDefect.BAD_CRC;
            return false;
        }
        size = batchSize;
        return true;
    }

    private boolean matches(long batchSize) throws IOException {
        final int stored = header.getInt(headerAt + BatchDescriptor.CRC, BIG_ENDIAN);
        crc.reset();
        long from = position + BatchDescriptor.ATTRIBUTES;
        final long end = position + batchSize;
        if (end > windowStart + windowLength) {
            savedHeader.putBytes(0, windowBuffer, headerAt, BatchDescriptor.HEADER_LENGTH);
            header = savedHeader;
            headerAt = 0;
        }
        while (from < end) {
            if (from < windowStart || from >= windowStart + windowLength) {
                fill(from);
                if (windowLength == 0) {
                    return false;
                }
            }
            final int start = (int) (from - windowStart);
            final int n = (int) Math.min(end - from, windowLength - start);
            crc.update(window.limit(start + n).position(start));
            from += n;
        }
        return (int) crc.getValue() == stored;
    }

    private boolean load(int bytes) throws IOException {
        if (position < windowStart || position + bytes > windowStart + windowLength) {
            fill(position);
        }
        header = windowBuffer;
        headerAt = (int) (position - windowStart);
        return windowLength - headerAt >= bytes;
    }

    private void fill(long from) throws IOException {
        windowStart = from;
        windowLength = file.read(window.clear().limit((int) Math.min(window.capacity(), limit - from)), from);
    }

    public BatchDefect defect() {
        return defect;
    }

    /** Describes why {@link #next()} returned false. Must be called before any other method. */
    public String problem() {
        return defect.textAt(header, headerAt, (int) Math.min(limit - position, Integer.MAX_VALUE));
    }

    /** Where the current batch begins; after {@code next()} returned false, where the good batches end. */
    public long position() {
        return position;
    }

    public int sizeInBytes() {
        return (int) size;
    }

    public long baseOffset() {
        return BatchDescriptor.baseOffset(header, headerAt);
    }

    /**
     * Returns the last offset of the current batch.
     *
     * @return an offset, inclusive
     */
    public long lastOffset() {
        return BatchDescriptor.lastOffset(header, headerAt);
    }

    /** Returns the base offset stored behind the current batch, unchecked, or 0 if the file ends before it. */
    public long nextBaseOffset() throws IOException {
        final long at = position + size;
        if (at + Long.BYTES > limit) {
            return 0;
        }
        if (at >= windowStart && at + Long.BYTES <= windowStart + windowLength) {
            return windowBuffer.getLong((int) (at - windowStart), BIG_ENDIAN);
        }
        final ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES);
        file.read(bytes, at);
        return bytes.getLong(0);
    }

    /** Whether compaction has removed records of the current batch. */
    public boolean isCompacted() {
        return BatchDescriptor.recordCount(header, headerAt) <= lastOffset() - baseOffset()
                && !LostBatch.is(header, headerAt);
    }

    public boolean isTransactional() {
        return (BatchDescriptor.attributes(header, headerAt) & BatchDescriptor.TRANSACTIONAL_MASK) != 0;
    }

    public long maxTimestamp() {
        return BatchDescriptor.maxTimestamp(header, headerAt);
    }

    public int storedChecksum() {
        return header.getInt(headerAt + BatchDescriptor.CRC, BIG_ENDIAN);
    }

    public int recordCount() {
        return BatchDescriptor.recordCount(header, headerAt);
    }

    /** Whether the current batch stands for records that salvage has lost. */
    public boolean isLost() {
        return LostBatch.is(header, headerAt);
    }

    public int leaderEpoch() {
        return BatchDescriptor.leaderEpoch(header, headerAt);
    }

    /**
     * Returns whether everything from a position to the limit is zero: an unused tail.
     *
     * @return false when any byte is set
     */
    public boolean isZeroFrom(long from) throws IOException {
        long at = from;
        while (at < limit) {
            fill(at);
            if (windowLength == 0) {
                return true;
            }
            int i = 0;
            while (i + Long.BYTES <= windowLength && windowBuffer.getLong(i) == 0) {
                i += Long.BYTES;
            }
            for (; i < windowLength; i++) {
                if (windowBuffer.getByte(i) != 0) {
                    return false;
                }
            }
            at += windowLength;
        }
        return true;
    }
}
