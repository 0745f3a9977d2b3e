package io.tidemark.log.segment;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.io.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Scans a file's batches through a fixed-size window. It reads through the channel, because checksumming an
 * inaccessible mapped page crashes the JVM. Not thread-safe.
 */
public final class BatchScanner {
    private static final int WINDOW = 64 * 1024;

    private final FileHandle file;
    private final long limit;
    private final boolean checksums;
    private final byte[] window;
    private final UnsafeBuffer buffer;
    private final CRC32C crc = new CRC32C();
    private long windowStart;
    private int windowLength;
    private long position;
    private long size;
    private BatchDefect defect = BatchDefect.NONE;

    /** Creates an instance. */
    public BatchScanner(FileHandle file, long from, long limit, boolean checksums) {
        this(file, from, limit, checksums, new byte[WINDOW]);
    }

    /**
     * Creates an instance.
     *
     * @param window holds a header at least, and belongs to the scanner as long as it is used
     */
    BatchScanner(FileHandle file, long from, long limit, boolean checksums, byte[] window) {
        this.file = file;
        this.position = from;
        this.limit = limit;
        this.checksums = checksums;
        this.window = window;
        this.buffer = new UnsafeBuffer(window);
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
        defect = BatchValidator.checkHeader(buffer, at(), (int) Math.min(left, Integer.MAX_VALUE), Integer.MAX_VALUE);
        if (defect == BatchDefect.NONE) {
            defect = BatchValidator.checkPlace(buffer, at());
        }
        if (defect != BatchDefect.NONE) {
            return false;
        }
        final long batchSize = BatchDescriptor.sizeInBytes(buffer, at());
        if (checksums && !matches(batchSize)) {
            defect = BatchDefect.BAD_CRC;
            return false;
        }
        if (!load(BatchDescriptor.HEADER_LENGTH)) {
            defect = BatchDefect.SHORT_HEADER;
            return false;
        }
        size = batchSize;
        return true;
    }

    private boolean matches(long batchSize) throws IOException {
        final int stored = buffer.getInt(at() + BatchDescriptor.CRC, BIG_ENDIAN);
        crc.reset();
        long from = position + BatchDescriptor.ATTRIBUTES;
        final long end = position + batchSize;
        while (from < end) {
            if (from < windowStart || from >= windowStart + windowLength) {
                fill(from);
                if (windowLength == 0) {
                    return false;
                }
            }
            final int start = (int) (from - windowStart);
            final int n = (int) Math.min(end - from, windowLength - start);
            crc.update(window, start, n);
            from += n;
        }
        return (int) crc.getValue() == stored;
    }

    private boolean load(int bytes) throws IOException {
        if (position < windowStart || position + bytes > windowStart + windowLength) {
            fill(position);
        }
        return windowLength - at() >= bytes;
    }

    private void fill(long from) throws IOException {
        windowStart = from;
        windowLength = file.read(ByteBuffer.wrap(window, 0, (int) Math.min(window.length, limit - from)), from);
    }

    private int at() {
        return (int) (position - windowStart);
    }

    public BatchDefect defect() {
        return defect;
    }

    /** Describes why {@link #next()} returned false. Must be called before any other method. */
    public String problem() {
        return defect.textAt(buffer, at(), (int) Math.min(limit - position, Integer.MAX_VALUE));
    }

    /** Where the current batch begins; after {@code next()} returned false, where the good batches end. */
    public long position() {
        return position;
    }

    public int sizeInBytes() {
        return (int) size;
    }

    public long baseOffset() {
        return BatchDescriptor.baseOffset(buffer, at());
    }

    /**
     * Returns the last offset of the current batch.
     *
     * @return an offset, inclusive
     */
    public long lastOffset() {
        return BatchDescriptor.lastOffset(buffer, at());
    }

    public long maxTimestamp() {
        return BatchDescriptor.maxTimestamp(buffer, at());
    }

    public int storedChecksum() {
        return buffer.getInt(at() + BatchDescriptor.CRC, BIG_ENDIAN);
    }

    public int leaderEpoch() {
        return BatchDescriptor.leaderEpoch(buffer, at());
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
            for (int i = 0; i < windowLength; i++) {
                if (window[i] != 0) {
                    return false;
                }
            }
            at += windowLength;
        }
        return true;
    }
}
