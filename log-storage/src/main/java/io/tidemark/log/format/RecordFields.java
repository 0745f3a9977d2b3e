package io.tidemark.log.format;

import io.tidemark.log.memory.RawMemory;
import java.nio.MappedByteBuffer;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Parses and validates one record in a single pass, without throwing or allocating. Errors are negative results for
 * {@link #defectOf}. Reusable, not thread-safe. See {@link RecordDescriptor} for the layout.
 */
public final class RecordFields {
    private static final int BAD_LENGTH = -1;
    private static final int BAD_TIMESTAMP = -2;
    private static final int BAD_OFFSET = -3;
    private static final int BAD_KEY = -4;
    private static final int BAD_VALUE = -5;
    private static final int BAD_HEADERS = -6;
    private static final int LEFT_OVER = -7;
    private static final int UNCOMMON = -8;
    /** The bytes before the key in {@link #readCommon}. */
    private static final int PREFIX_BYTES_MAX = 8;

    /** From this length on, a read of the byte after a value stops the CPU from prefetching the value. */
    private static final int LONG_VALUE_BYTES = 256;

    private int number;
    private long timestampDelta;
    private int offsetDelta;
    private int keyOffset;
    private int keyLength;
    private int valueOffset;
    private int valueLength;
    private int headersOffset;
    private int headersCount;

    public RecordFields() {}

    /**
     * Returns what a negative result of {@link #read} means.
     *
     * @param result below 0
     */
    public static BatchDefect defectOf(int result) {
        return switch (result) {
            case BAD_TIMESTAMP -> BatchDefect.BAD_RECORD_TIMESTAMP;
            case BAD_OFFSET -> BatchDefect.BAD_RECORD_OFFSET;
            case BAD_KEY -> BatchDefect.BAD_RECORD_KEY;
            case BAD_VALUE -> BatchDefect.BAD_RECORD_VALUE;
            case BAD_HEADERS -> BatchDefect.BAD_RECORD_HEADERS;
            case LEFT_OVER -> BatchDefect.LEFT_IN_RECORD;
            default -> BatchDefect.BAD_RECORD_LENGTH;
        };
    }

    /**
     * Reads the record that begins at an index, and checks that it is one.
     *
     * @param limit end of the batch, exclusive
     * @return the first index after the record, or a negative number for {@link #defectOf}
     */
    public int read(DirectBuffer buffer, int index, int limit, int deltaMin, int deltaMax) {
        return read(buffer, index, limit, deltaMin, deltaMax, false);
    }

    /**
     * Reads a record, and may check less if its bytes were verified before.
     *
     * @param isTrusted whether a single byte after a long value is taken to be the header count 0, the only valid one
     */
    public int read(DirectBuffer buffer, int index, int limit, int deltaMin, int deltaMax, boolean isTrusted) {
        final int end = index < 0 || limit > buffer.capacity()
                ? UNCOMMON
                : readCommon(RawMemory.base(buffer), RawMemory.address(buffer), index, limit, isTrusted);
        return end >= 0 && offsetDelta >= deltaMin && offsetDelta <= deltaMax
                ? end
                : readAny(buffer, index, limit, deltaMin, deltaMax);
    }

    /**
     * Reads a record without headers whose varints are short, with two range checks instead of one per byte. Returns a
     * negative number for any other bytes, valid or not. Branches per varint size predict well, so that no load waits
     * for the previous one.
     *
     * @param memory with {@code address}, the bytes of a buffer that has the range from the index to the limit
     */
    private int readCommon(@Nullable Object memory, long address, int index, int limit, boolean isTrusted) {
        if (limit - index < PREFIX_BYTES_MAX) {
            return UNCOMMON;
        }
        final long start = address + index;
        final long ahead = RawMemory.readAhead(memory, start);
        int at = 0;
        int length = RawMemory.getByte(memory, start, at++, ahead);
        if (length < 0) {
            length = (length & 0x7f) | RawMemory.getByte(memory, start, at++, ahead) << 7;
        }
        // A negative length has its lowest bit set, and is rejected below.
        final int end = at++ + (length >> 1);
        int timestamp = RawMemory.getByte(memory, start, at++, ahead);
        if (timestamp < 0) {
            timestamp = (timestamp & 0x7f) | RawMemory.getByte(memory, start, at++, ahead) << 7;
        }
        int offset = RawMemory.getByte(memory, start, at++, ahead);
        if (offset < 0) {
            offset = (offset & 0x7f) | RawMemory.getByte(memory, start, at++, ahead) << 7;
        }
        final int key = RawMemory.getByte(memory, start, at++, ahead);
        final int keyAt = at;
        if (key > 1) {
            at += key >> 1;
        }
        if ((length | timestamp | offset | key | -(length & 1)) < 0 || end > limit - index || end - at < 2) {
            return UNCOMMON;
        }
        int value = RawMemory.getByte(memory, start, at++, ahead);
        if (value < 0) {
            value = (value & 0x7f) | RawMemory.getByte(memory, start, at++, ahead) << 7;
        }
        if (value < 0
                || Math.min(decode(key), decode(value)) < -1
                || value >> 1 != end - 1 - at
                || (!(isTrusted && end - at > LONG_VALUE_BYTES) && RawMemory.getByte(memory, start + end - 1) != 0)) {
            return UNCOMMON;
        }
        timestampDelta = decode(timestamp);
        offsetDelta = decode(offset);
        keyOffset = index + keyAt;
        keyLength = decode(key);
        valueOffset = index + at;
        valueLength = decode(value);
        headersOffset = index + end;
        headersCount = 0;
        return index + end;
    }

    /**
     * Like {@link #readCommon}, for a trusted record that ends at the limit and whose deltas are 0. Returns false for
     * any other bytes, valid or not.
     *
     * @param origin where index 0 is in the file, which is big-endian
     */
    public boolean readSingle(MappedByteBuffer file, int origin, int index, int limit) {
        if (limit - index < PREFIX_BYTES_MAX) {
            return false;
        }
        // Each shift moves the next byte to read into the lowest place.
        long ahead = Long.reverseBytes(file.getLong(origin + index));
        int at = index;
        int length = (byte) ahead;
        if (length < 0) {
            ahead >>= Byte.SIZE;
            at++;
            length = (length & 0x7f) | (byte) ahead << 7;
        }
        // The attributes and both deltas, three zeros, lie between the length and that of the key.
        final int key = (byte) (ahead >> 32);
        final int keyAt = at + 5;
        if (length != 2L * (limit - at - 1) || (int) ahead >> Byte.SIZE != 0) {
            return false;
        }
        at = keyAt;
        ahead >>= 40;
        if (key != 1) {
            at += key >> 1;
            if (key < 0 || (key & 1) != 0 || limit - at < Short.BYTES) {
                return false;
            }
            ahead = (file.get(origin + at) & 0xff) | file.get(origin + at + 1) << Byte.SIZE;
        }
        int value = (byte) ahead;
        if (value < 0) {
            at++;
            value = (value & 0x7f) | (byte) (ahead >> Byte.SIZE) << 7;
        }
        at++;
        final int left = limit - 1 - at;
        if (left < 0 || value != 2 * left || (left < LONG_VALUE_BYTES && file.get(origin + limit - 1) != 0)) {
            return false;
        }
        timestampDelta = 0;
        offsetDelta = 0;
        keyOffset = keyAt;
        keyLength = decode(key);
        valueOffset = at;
        valueLength = left;
        headersOffset = limit;
        headersCount = 0;
        return true;
    }

    private static int decode(int zigZag) {
        return (zigZag >>> 1) ^ -(zigZag & 1);
    }

    /** Like {@link #read}, without the fast path. */
    int readAny(DirectBuffer buffer, int index, int limit, int deltaMin, int deltaMax) {
        final int start = readNumber(buffer, index, limit);
        if (start < 0 || number < 1 || number > limit - start) {
            return BAD_LENGTH;
        }
        final int end = start + number;
        final int offsetAt = readTimestamp(buffer, start + 1, end);
        if (offsetAt < 0) {
            return BAD_TIMESTAMP;
        }
        final int keyAt = readNumber(buffer, offsetAt, end);
        offsetDelta = number;
        if (keyAt < 0 || offsetDelta < deltaMin || offsetDelta > deltaMax) {
            return BAD_OFFSET;
        }
        keyOffset = readNumber(buffer, keyAt, end);
        keyLength = number;
        final int valueAt = endOfField(keyOffset, end, -1);
        if (valueAt < 0) {
            return BAD_KEY;
        }
        valueOffset = readNumber(buffer, valueAt, end);
        valueLength = number;
        final int headersAt = endOfField(valueOffset, end, -1);
        if (headersAt < 0) {
            return BAD_VALUE;
        }
        final int headersEnd = readHeaders(buffer, headersAt, end);
        if (headersEnd < 0) {
            return BAD_HEADERS;
        }
        return headersEnd == end ? end : LEFT_OVER;
    }

    /**
     * Reads a varint into {@link #number} and returns the next index, negative if malformed. The one- and two-byte
     * cases have their own branches, which predict well and avoid a data dependency between fields.
     */
    private int readNumber(DirectBuffer buffer, int index, int limit) {
        if (index < limit) {
            final int first = buffer.getByte(index);
            if (first >= 0) {
                number = decode(first);
                return index + 1;
            }
            if (index + 1 < limit) {
                final int second = buffer.getByte(index + 1);
                if (second >= 0) {
                    final int raw = (first & 0x7f) | (second << 7);
                    number = decode(raw);
                    return index + 2;
                }
            }
        }
        return readLongNumber(buffer, index, limit);
    }

    private int readLongNumber(DirectBuffer buffer, int index, int limit) {
        final int length = Varint.lengthAt(buffer, index, limit, Varint.INT_BYTES_MAX);
        if (length < 0) {
            return BAD_LENGTH;
        }
        number = Varint.getInt(buffer, index, length);
        return index + length;
    }

    private int readTimestamp(DirectBuffer buffer, int index, int limit) {
        if (index < limit) {
            final int first = buffer.getByte(index);
            if (first >= 0) {
                final int delta = decode(first);
                timestampDelta = delta;
                return index + 1;
            }
        }
        final int length = Varint.lengthAt(buffer, index, limit, Varint.LONG_BYTES_MAX);
        if (length < 0) {
            return BAD_TIMESTAMP;
        }
        timestampDelta = Varint.getLong(buffer, index, length);
        return index + length;
    }

    /** The end of a field whose length is {@link #number}; negative when it cannot be. */
    private int endOfField(int start, int limit, int lengthMin) {
        if (start < 0 || number < lengthMin || number > limit - start) {
            return BAD_LENGTH;
        }
        return start + Math.max(number, 0);
    }

    private int readHeaders(DirectBuffer buffer, int index, int limit) {
        int at = readNumber(buffer, index, limit);
        headersCount = number;
        headersOffset = at;
        // A header takes at least two bytes, so a hostile count cannot make this loop long.
        if (at < 0 || headersCount < 0 || headersCount > (limit - at) / 2) {
            return BAD_HEADERS;
        }
        for (int i = 0; i < headersCount; i++) {
            at = endOfField(readNumber(buffer, at, limit), limit, 0);
            at = at < 0 ? at : endOfField(readNumber(buffer, at, limit), limit, -1);
            if (at < 0) {
                return BAD_HEADERS;
            }
        }
        return at;
    }

    /** Sets the numbers of a record that is in no buffer. Its indexes are -1. */
    public void describe(long timestampDelta, int offsetDelta, int keyLength, int valueLength) {
        this.timestampDelta = timestampDelta;
        this.offsetDelta = offsetDelta;
        this.keyLength = keyLength;
        this.valueLength = valueLength;
        keyOffset = -1;
        valueOffset = -1;
        headersOffset = -1;
        headersCount = 0;
    }

    public long timestampDelta() {
        return timestampDelta;
    }

    public int offsetDelta() {
        return offsetDelta;
    }

    public int keyOffset() {
        return keyOffset;
    }

    /**
     * Returns the length of the key.
     *
     * @return bytes, -1 when the key is null
     */
    public int keyLength() {
        return keyLength;
    }

    public int valueOffset() {
        return valueOffset;
    }

    /**
     * Returns the length of the value.
     *
     * @return bytes, -1 when the value is null
     */
    public int valueLength() {
        return valueLength;
    }

    public int headersOffset() {
        return headersOffset;
    }

    public int headersCount() {
        return headersCount;
    }
}
