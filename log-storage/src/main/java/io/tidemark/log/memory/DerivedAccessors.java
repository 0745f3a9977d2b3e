package io.tidemark.log.memory;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.agrona.AsciiEncoding;
import org.agrona.AsciiNumberFormatException;
import org.agrona.DirectBuffer;
import org.agrona.LangUtil;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/** The methods of a buffer that follow from its integer accessors and copies. Their results are those of Agrona. */
public abstract class DerivedAccessors implements MutableDirectBuffer {
    static final ByteOrder NATIVE = ByteOrder.nativeOrder();

    DerivedAccessors() {}

    /** Checks that a range can be written, and grows an expandable buffer. */
    abstract void reserve(int index, int length);

    @Override
    public final short getShort(int index) {
        return getShort(index, NATIVE);
    }

    @Override
    public final void putShort(int index, short value) {
        putShort(index, value, NATIVE);
    }

    @Override
    public final int getInt(int index) {
        return getInt(index, NATIVE);
    }

    @Override
    public final void putInt(int index, int value) {
        putInt(index, value, NATIVE);
    }

    @Override
    public final long getLong(int index) {
        return getLong(index, NATIVE);
    }

    @Override
    public final void putLong(int index, long value) {
        putLong(index, value, NATIVE);
    }

    @Override
    public final char getChar(int index) {
        return getChar(index, NATIVE);
    }

    @Override
    public final void putChar(int index, char value) {
        putChar(index, value, NATIVE);
    }

    @Override
    public final float getFloat(int index) {
        return getFloat(index, NATIVE);
    }

    @Override
    public final void putFloat(int index, float value) {
        putFloat(index, value, NATIVE);
    }

    @Override
    public final double getDouble(int index) {
        return getDouble(index, NATIVE);
    }

    @Override
    public final void putDouble(int index, double value) {
        putDouble(index, value, NATIVE);
    }

    @Override
    public final char getChar(int index, ByteOrder order) {
        return (char) getShort(index, order);
    }

    @Override
    public final void putChar(int index, char value, ByteOrder order) {
        putShort(index, (short) value, order);
    }

    @Override
    public final float getFloat(int index, ByteOrder order) {
        return Float.intBitsToFloat(getInt(index, order));
    }

    @Override
    public final void putFloat(int index, float value, ByteOrder order) {
        putInt(index, Float.floatToRawIntBits(value), order);
    }

    @Override
    public final double getDouble(int index, ByteOrder order) {
        return Double.longBitsToDouble(getLong(index, order));
    }

    @Override
    public final void putDouble(int index, double value, ByteOrder order) {
        putLong(index, Double.doubleToRawLongBits(value), order);
    }

    @Override
    public final void getBytes(int index, byte[] target) {
        getBytes(index, target, 0, target.length);
    }

    @Override
    public final void putBytes(int index, byte[] source) {
        putBytes(index, source, 0, source.length);
    }

    @Override
    public final void getBytes(int index, ByteBuffer target, int length) {
        final int position = target.position();
        getBytes(index, target, position, length);
        target.position(position + length);
    }

    @Override
    public final void putBytes(int index, ByteBuffer source, int length) {
        final int position = source.position();
        putBytes(index, source, position, length);
        source.position(position + length);
    }

    @Override
    public final String getStringAscii(int index) {
        return getStringAscii(index, NATIVE);
    }

    @Override
    public final String getStringAscii(int index, ByteOrder order) {
        return getStringAscii(index, getInt(index, order));
    }

    @Override
    public final String getStringAscii(int index, int length) {
        return getStringWithoutLengthAscii(index + STR_HEADER_LEN, length);
    }

    @Override
    public final String getStringWithoutLengthAscii(int index, int length) {
        return new String(copy(index, length), US_ASCII);
    }

    @Override
    public final String getStringUtf8(int index) {
        return getStringUtf8(index, NATIVE);
    }

    @Override
    public final String getStringUtf8(int index, ByteOrder order) {
        return getStringUtf8(index, getInt(index, order));
    }

    @Override
    public final String getStringUtf8(int index, int length) {
        return getStringWithoutLengthUtf8(index + STR_HEADER_LEN, length);
    }

    @Override
    public final String getStringWithoutLengthUtf8(int index, int length) {
        return new String(copy(index, length), UTF_8);
    }

    private byte[] copy(int index, int length) {
        boundsCheck(index, length);
        final byte[] bytes = new byte[length];
        getBytes(index, bytes);
        return bytes;
    }

    @Override
    public final int getStringAscii(int index, Appendable target) {
        return getStringAscii(index, target, NATIVE);
    }

    @Override
    public final int getStringAscii(int index, Appendable target, ByteOrder order) {
        return getStringWithoutLengthAscii(index + STR_HEADER_LEN, getInt(index, order), target);
    }

    @Override
    public final int getStringAscii(int index, int length, Appendable target) {
        boundsCheck(index, STR_HEADER_LEN + length);
        return append(index + STR_HEADER_LEN, length, target);
    }

    @Override
    public final int getStringWithoutLengthAscii(int index, int length, Appendable target) {
        boundsCheck(index, length);
        return append(index, length, target);
    }

    private int append(int index, int length, Appendable target) {
        try {
            for (int i = 0; i < length; i++) {
                target.append((char) ascii((char) getByte(index + i)));
            }
        } catch (final IOException e) {
            LangUtil.rethrowUnchecked(e);
        }
        return length;
    }

    private static byte ascii(char c) {
        return (byte) (c > Byte.MAX_VALUE ? '?' : c);
    }

    @Override
    public final int putStringAscii(int index, @Nullable String value) {
        return putStringAscii(index, value, NATIVE);
    }

    @Override
    public final int putStringAscii(int index, @Nullable CharSequence value) {
        return putStringAscii(index, value, NATIVE);
    }

    @Override
    public final int putStringAscii(int index, @Nullable String value, ByteOrder order) {
        return putStringAscii(index, (CharSequence) value, order);
    }

    @Override
    public final int putStringAscii(int index, @Nullable CharSequence value, ByteOrder order) {
        final int length = value == null ? 0 : value.length();
        reserve(index, STR_HEADER_LEN + length);
        putInt(index, length, order);
        return STR_HEADER_LEN + putStringWithoutLengthAscii(index + STR_HEADER_LEN, value);
    }

    @Override
    public final int putStringWithoutLengthAscii(int index, @Nullable String value) {
        return putStringWithoutLengthAscii(index, value, 0, Integer.MAX_VALUE);
    }

    @Override
    public final int putStringWithoutLengthAscii(int index, @Nullable CharSequence value) {
        return putStringWithoutLengthAscii(index, value, 0, Integer.MAX_VALUE);
    }

    @Override
    public final int putStringWithoutLengthAscii(int index, @Nullable String value, int from, int lengthMax) {
        return putStringWithoutLengthAscii(index, (CharSequence) value, from, lengthMax);
    }

    @Override
    public final int putStringWithoutLengthAscii(int index, @Nullable CharSequence value, int from, int lengthMax) {
        if (value == null) {
            return 0;
        }
        final int length = Math.min(value.length() - from, lengthMax);
        reserve(index, length);
        for (int i = 0; i < length; i++) {
            putByte(index + i, ascii(value.charAt(from + i)));
        }
        return length;
    }

    @Override
    public final int putStringUtf8(int index, @Nullable String value) {
        return putStringUtf8(index, value, NATIVE, Integer.MAX_VALUE);
    }

    @Override
    public final int putStringUtf8(int index, @Nullable String value, ByteOrder order) {
        return putStringUtf8(index, value, order, Integer.MAX_VALUE);
    }

    @Override
    public final int putStringUtf8(int index, @Nullable String value, int bytesMax) {
        return putStringUtf8(index, value, NATIVE, bytesMax);
    }

    @Override
    public final int putStringUtf8(int index, @Nullable String value, ByteOrder order, int bytesMax) {
        final byte[] bytes = String.valueOf(value).getBytes(UTF_8);
        if (bytes.length > bytesMax) {
            throw new IllegalArgumentException("Encoded string larger than maximum size: " + bytesMax);
        }
        reserve(index, STR_HEADER_LEN + bytes.length);
        putInt(index, bytes.length, order);
        putBytes(index + STR_HEADER_LEN, bytes);
        return STR_HEADER_LEN + bytes.length;
    }

    @Override
    public final int putStringWithoutLengthUtf8(int index, @Nullable String value) {
        final byte[] bytes = String.valueOf(value).getBytes(UTF_8);
        putBytes(index, bytes);
        return bytes.length;
    }

    @Override
    public final int parseIntAscii(int index, int length) {
        return AsciiEncoding.parseIntAscii(getStringWithoutLengthAscii(index, length), 0, length);
    }

    @Override
    public final int parseNaturalIntAscii(int index, int length) {
        return AsciiEncoding.parseIntAscii(unsigned(index, length), 0, length);
    }

    @Override
    public final long parseLongAscii(int index, int length) {
        return AsciiEncoding.parseLongAscii(getStringWithoutLengthAscii(index, length), 0, length);
    }

    @Override
    public final long parseNaturalLongAscii(int index, int length) {
        return AsciiEncoding.parseLongAscii(unsigned(index, length), 0, length);
    }

    private String unsigned(int index, int length) {
        final String text = getStringWithoutLengthAscii(index, length);
        if (text.startsWith("-")) {
            throw new AsciiNumberFormatException("error parsing a natural number: " + text);
        }
        return text;
    }

    @Override
    public final int putIntAscii(int index, int value) {
        return putLongAscii(index, value);
    }

    @Override
    public final int putNaturalIntAscii(int index, int value) {
        return putLongAscii(index, value);
    }

    @Override
    public final int putNaturalLongAscii(int index, long value) {
        return putLongAscii(index, value);
    }

    @Override
    public final int putLongAscii(int index, long value) {
        return putStringWithoutLengthAscii(index, Long.toString(value));
    }

    @Override
    public final void putNaturalPaddedIntAscii(int index, int length, int value) {
        reserve(index, length);
        int rest = value;
        for (int i = length - 1; i >= 0; i--) {
            putByte(index + i, (byte) ('0' + rest % 10));
            rest /= 10;
        }
        if (rest != 0) {
            throw new NumberFormatException("Cannot write " + value + " in " + length + " bytes");
        }
    }

    /** Writes nothing for 0. */
    @Override
    public final int putNaturalIntAsciiFromEnd(int value, int endExclusive) {
        final String digits = Integer.toString(value);
        reserve(endExclusive - digits.length(), digits.length());
        return value <= 0
                ? endExclusive
                : endExclusive - putStringWithoutLengthAscii(endExclusive - digits.length(), digits);
    }

    /** Compares signed words in native byte order and then signed bytes, which is not lexicographic. */
    @Override
    public final int compareTo(DirectBuffer other) {
        final int length = Math.min(capacity(), other.capacity());
        int result = 0;
        int i = 0;
        for (; result == 0 && i <= length - Long.BYTES; i += Long.BYTES) {
            result = Long.compare(getLong(i), other.getLong(i));
        }
        for (; result == 0 && i < length; i++) {
            result = Byte.compare(getByte(i), other.getByte(i));
        }
        return result != 0 ? result : Integer.compare(capacity(), other.capacity());
    }

    @Override
    public final boolean equals(@Nullable Object other) {
        return other instanceof DerivedAccessors that
                && isExpandable() == that.isExpandable()
                && capacity() == that.capacity()
                && compareTo(that) == 0;
    }

    @Override
    public final int hashCode() {
        final int length = capacity();
        int hash = 19;
        int i = 0;
        for (; i <= length - Long.BYTES; i += Long.BYTES) {
            hash = 31 * hash + Long.hashCode(getLong(i));
        }
        for (; i < length; i++) {
            hash = 31 * hash + getByte(i);
        }
        return hash;
    }
}
