package io.tidemark.log.format;

import static java.nio.ByteOrder.BIG_ENDIAN;

import org.agrona.DirectBuffer;

/**
 * Validates a batch header and keeps the fields that iterating over its records needs. Each buffer access costs about
 * 20 instructions, so repeated reads would dominate a scan of small batches. Reusable, not thread-safe.
 */
public final class BatchHeader {
    /** Position of the 8 bytes that end with the attributes and the last offset delta. */
    private static final int ATTRIBUTES_WORD = BatchDescriptor.LAST_OFFSET_DELTA - Integer.BYTES;

    private int size;
    private int attributes;
    private int lastOffsetDelta;
    private int recordCount;

    public BatchHeader() {}

    /** Returns false, and keeps the previous header, if {@link BatchValidator#checkHeader} would find a defect. */
    public boolean read(DirectBuffer buffer, int index, int available) {
        if (available < BatchDescriptor.HEADER_LENGTH) {
            return false;
        }
        final long bytes = BatchDescriptor.sizeInBytes(buffer, index);
        final long word = buffer.getLong(index + ATTRIBUTES_WORD, BIG_ENDIAN);
        final int bits = (short) (word >>> Integer.SIZE);
        final int count = BatchDescriptor.recordCount(buffer, index);
        if (bytes < BatchDescriptor.HEADER_LENGTH
                || bytes > available
                || buffer.getByte(index + BatchDescriptor.MAGIC) != BatchDescriptor.MAGIC_VALUE
                || BatchValidator.checkFields(buffer, index, bits, count, (int) word) != BatchDefect.NONE) {
            return false;
        }
        size = (int) bytes;
        attributes = bits;
        lastOffsetDelta = (int) word;
        recordCount = count;
        return true;
    }

    public int size() {
        return size;
    }

    public int attributes() {
        return attributes;
    }

    public int lastOffsetDelta() {
        return lastOffsetDelta;
    }

    public int recordCount() {
        return recordCount;
    }
}
