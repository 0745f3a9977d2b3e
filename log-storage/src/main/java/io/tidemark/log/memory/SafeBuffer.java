package io.tidemark.log.memory;

import static java.nio.ByteOrder.BIG_ENDIAN;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.ReadOnlyBufferException;
import java.util.Arrays;
import java.util.Objects;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A buffer that needs no JVM flag. It behaves like Agrona's {@code UnsafeBuffer} or {@code ExpandableArrayBuffer},
 * except that it has no address, always checks bounds, and respects a read-only {@link ByteBuffer}: it neither writes
 * to one nor reveals its array. The position, limit and order of a byte buffer have no effect, and never change.
 *
 * <p>A byte buffer is accessed only by its own getters, setters and copies. For those, the JVM turns a mapped page that
 * cannot be read into an {@link InternalError}. In {@code mismatch} or a checksum, it would crash.
 */
public class SafeBuffer extends DerivedAccessors {
    private static final VarHandle SHORTS = MethodHandles.byteArrayViewVarHandle(short[].class, BIG_ENDIAN);
    static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, BIG_ENDIAN);
    static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, BIG_ENDIAN);
    private static final int ARRAY_LENGTH_MAX = Integer.MAX_VALUE - 8;
    private static final byte[] NO_BYTES = new byte[0];
    private static final ByteBuffer NO_VIEW = ByteBuffer.wrap(NO_BYTES);

    private final boolean isExpandable;
    private byte @Nullable [] array;
    private @Nullable ByteBuffer byteBuffer;
    /**
     * Holds the bytes if there is no array: a whole, big-endian duplicate of {@link #byteBuffer}. In native order, the
     * compiler can merge the load of an int with its widening, and JDK 17 on x86 crashes if that instruction faults.
     */
    private ByteBuffer view = NO_VIEW;
    /**
     * The view, if it is direct and has the bounds of this buffer. Its own range check is then enough. The getters of
     * this type have one implementation, so a call needs no type check.
     */
    private @Nullable MappedByteBuffer whole;
    /** Where index 0 is in the array or the view. */
    private int offset;

    private int capacity;

    /** Creates a view of no bytes. */
    protected SafeBuffer() {
        isExpandable = false;
        array = NO_BYTES;
    }

    /** Creates an expandable buffer. */
    SafeBuffer(int initialCapacity) {
        isExpandable = true;
        array = new byte[initialCapacity];
        capacity = initialCapacity;
    }

    @Override
    public final void wrap(byte[] bytes) {
        wrap(bytes, 0, bytes.length);
    }

    @Override
    public final void wrap(byte[] bytes, int index, int length) {
        checkWrap(index, length, bytes.length);
        set(bytes, null, NO_VIEW, index, length);
    }

    @Override
    public final void wrap(ByteBuffer bytes) {
        wrap(bytes, 0, bytes.capacity());
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public final void wrap(ByteBuffer bytes, int index, int length) {
        checkWrap(index, length, bytes.capacity());
        if (bytes.hasArray()) {
            set(bytes.array(), bytes, NO_VIEW, bytes.arrayOffset() + index, length);
        } else if (bytes == byteBuffer && array == null) {
            set(null, bytes, view, index, length);
        } else {
            set(null, bytes, bytes.duplicate().clear(), index, length);
        }
    }

    @Override
    public final void wrap(DirectBuffer bytes) {
        wrap(bytes, 0, bytes.capacity());
    }

    @Override
    public final void wrap(DirectBuffer bytes, int index, int length) {
        checkWrap(index, length, bytes.capacity());
        final byte[] heap = bytes.byteArray();
        final ByteBuffer source = bytes.byteBuffer();
        final int start = bytes.wrapAdjustment() + index;
        if (bytes instanceof SafeBuffer other) {
            set(heap, source, other.view, start, length);
        } else if (heap != null) {
            set(heap, source, NO_VIEW, start, length);
        } else if (source != null) {
            wrap(source, start, length);
        } else {
            wrap(0L, length);
        }
    }

    /** Accepts only an empty range. */
    @Override
    public final void wrap(long address, int length) {
        if (length != 0) {
            throw new UnsupportedOperationException(
                    Buffers.needsFlag("wrapping an address", "wrap a byte array or a ByteBuffer"));
        }
        wrap(NO_BYTES);
    }

    private void checkWrap(int index, int length, int available) {
        if (isExpandable) {
            throw new UnsupportedOperationException("an expandable buffer cannot wrap other bytes");
        }
        Objects.checkFromIndexSize(index, length, available);
    }

    /** Stores only the references that change, because each store costs a GC barrier. */
    @SuppressWarnings("ReferenceEquality")
    private void set(byte @Nullable [] heap, @Nullable ByteBuffer source, ByteBuffer bytes, int start, int length) {
        if (array != heap) {
            array = heap;
        }
        if (byteBuffer != source) {
            byteBuffer = source;
        }
        if (view != bytes) {
            view = bytes;
        }
        final MappedByteBuffer direct =
                bytes instanceof MappedByteBuffer mapped && length == mapped.capacity() ? mapped : null;
        if (whole != direct) {
            whole = direct;
        }
        offset = start;
        capacity = length;
    }

    /** Returns the byte buffer, or a duplicate if its limit is below {@code end}. */
    private static ByteBuffer reaching(ByteBuffer bytes, int end) {
        return end <= bytes.limit() ? bytes : bytes.duplicate().clear();
    }

    /** Returns the array or the view, for {@link RawMemory}. */
    final Object memory() {
        final byte[] heap = array;
        return heap != null ? heap : view;
    }

    /** Always throws: an {@code UnsafeBuffer} would read or write at any number that this returned. */
    @Override
    public final long addressOffset() {
        throw new UnsupportedOperationException(
                Buffers.needsFlag("the address of a buffer", "copy its bytes with getBytes"));
    }

    @Override
    public final byte @Nullable [] byteArray() {
        return array;
    }

    @Override
    public final @Nullable ByteBuffer byteBuffer() {
        return byteBuffer;
    }

    @Override
    public final int wrapAdjustment() {
        return offset;
    }

    @Override
    public int capacity() {
        return capacity;
    }

    @Override
    public final boolean isExpandable() {
        return isExpandable;
    }

    @Override
    public final void checkLimit(int limit) {
        if (isExpandable) {
            reserve(limit, 0);
        } else if (limit > capacity) {
            throw new IndexOutOfBoundsException("limit=" + limit + " is beyond capacity=" + capacity);
        }
    }

    @Override
    public final void boundsCheck(int index, int length) {
        if (isOutside(index, length)) {
            throw outside(index, length);
        }
    }

    @Override
    final void reserve(int index, int length) {
        if (isOutside(index, length)) {
            grow(index, length);
        }
    }

    private boolean isOutside(int index, int length) {
        return (index | length) < 0 || index > capacity - length;
    }

    private IndexOutOfBoundsException outside(int index, int length) {
        return new IndexOutOfBoundsException(
                "range is outside the buffer: index=" + index + ", length=" + length + ", capacity=" + capacity);
    }

    private void grow(int index, int length) {
        if (!isExpandable || (index | length) < 0 || index > ARRAY_LENGTH_MAX - length) {
            throw outside(index, length);
        }
        long size = Math.max(capacity, 2);
        while (size < index + length) {
            size = Math.min(size + (size >> 1), ARRAY_LENGTH_MAX);
        }
        array = Arrays.copyOf(Objects.requireNonNull(array), (int) size);
        capacity = (int) size;
    }

    private int toRead(int index, int length) {
        boundsCheck(index, length);
        return offset + index;
    }

    private int toWrite(int index, int length) {
        reserve(index, length);
        return offset + index;
    }

    @Override
    public byte getByte(int index) {
        final MappedByteBuffer direct = whole;
        if (direct != null) {
            return direct.get(index);
        }
        final int at = toRead(index, Byte.BYTES);
        final byte[] heap = array;
        return heap != null ? heap[at] : view.get(at);
    }

    @Override
    public final void putByte(int index, byte value) {
        final MappedByteBuffer direct = whole;
        if (direct != null) {
            direct.put(index, value);
            return;
        }
        final int at = toWrite(index, Byte.BYTES);
        final byte[] heap = array;
        if (heap != null) {
            heap[at] = value;
        } else {
            view.put(at, value);
        }
    }

    @Override
    public short getShort(int index, ByteOrder order) {
        final MappedByteBuffer direct = whole;
        final short bits;
        if (direct != null) {
            bits = direct.getShort(index);
        } else {
            final int at = toRead(index, Short.BYTES);
            final byte[] heap = array;
            bits = heap != null ? (short) SHORTS.get(heap, at) : view.getShort(at);
        }
        return order == BIG_ENDIAN ? bits : Short.reverseBytes(bits);
    }

    @Override
    public final void putShort(int index, short value, ByteOrder order) {
        final short bits = order == BIG_ENDIAN ? value : Short.reverseBytes(value);
        final MappedByteBuffer direct = whole;
        if (direct != null) {
            direct.putShort(index, bits);
            return;
        }
        final int at = toWrite(index, Short.BYTES);
        final byte[] heap = array;
        if (heap != null) {
            SHORTS.set(heap, at, bits);
        } else {
            view.putShort(at, bits);
        }
    }

    @Override
    public int getInt(int index, ByteOrder order) {
        final MappedByteBuffer direct = whole;
        final int bits;
        if (direct != null) {
            bits = direct.getInt(index);
        } else {
            final int at = toRead(index, Integer.BYTES);
            final byte[] heap = array;
            bits = heap != null ? (int) INTS.get(heap, at) : view.getInt(at);
        }
        return order == BIG_ENDIAN ? bits : Integer.reverseBytes(bits);
    }

    @Override
    public final void putInt(int index, int value, ByteOrder order) {
        final int bits = order == BIG_ENDIAN ? value : Integer.reverseBytes(value);
        final MappedByteBuffer direct = whole;
        if (direct != null) {
            direct.putInt(index, bits);
            return;
        }
        final int at = toWrite(index, Integer.BYTES);
        final byte[] heap = array;
        if (heap != null) {
            INTS.set(heap, at, bits);
        } else {
            view.putInt(at, bits);
        }
    }

    @Override
    public long getLong(int index, ByteOrder order) {
        final MappedByteBuffer direct = whole;
        final long bits;
        if (direct != null) {
            bits = direct.getLong(index);
        } else {
            final int at = toRead(index, Long.BYTES);
            final byte[] heap = array;
            bits = heap != null ? (long) LONGS.get(heap, at) : view.getLong(at);
        }
        return order == BIG_ENDIAN ? bits : Long.reverseBytes(bits);
    }

    @Override
    public final void putLong(int index, long value, ByteOrder order) {
        final long bits = order == BIG_ENDIAN ? value : Long.reverseBytes(value);
        final MappedByteBuffer direct = whole;
        if (direct != null) {
            direct.putLong(index, bits);
            return;
        }
        final int at = toWrite(index, Long.BYTES);
        final byte[] heap = array;
        if (heap != null) {
            LONGS.set(heap, at, bits);
        } else {
            view.putLong(at, bits);
        }
    }

    @Override
    public final void setMemory(int index, int length, byte value) {
        final int at = toWrite(index, length);
        final byte[] heap = array;
        if (heap != null) {
            Arrays.fill(heap, at, at + length, value);
            return;
        }
        final long word = (value & 0xffL) * 0x0101_0101_0101_0101L;
        int i = 0;
        for (; i <= length - Long.BYTES; i += Long.BYTES) {
            view.putLong(at + i, word);
        }
        for (; i < length; i++) {
            view.put(at + i, value);
        }
    }

    @Override
    public final void getBytes(int index, byte[] target, int targetIndex, int length) {
        final int at = toRead(index, length);
        final byte[] heap = array;
        if (heap != null) {
            System.arraycopy(heap, at, target, targetIndex, length);
        } else {
            view.get(at, target, targetIndex, length);
        }
    }

    @Override
    public final void putBytes(int index, byte[] source, int sourceIndex, int length) {
        final MappedByteBuffer direct = whole;
        if (direct != null) {
            direct.put(index, source, sourceIndex, length);
            return;
        }
        final int at = toWrite(index, length);
        final byte[] heap = array;
        if (heap != null) {
            System.arraycopy(source, sourceIndex, heap, at, length);
        } else {
            view.put(at, source, sourceIndex, length);
        }
    }

    @Override
    public final void getBytes(int index, ByteBuffer target, int targetIndex, int length) {
        final int at = toRead(index, length);
        if (target.hasArray()) {
            Objects.checkFromIndexSize(targetIndex, length, target.capacity());
            getBytes(index, target.array(), target.arrayOffset() + targetIndex, length);
        } else {
            copyTo(at, reaching(target, targetIndex + length), targetIndex, length);
        }
    }

    @Override
    public final void putBytes(int index, ByteBuffer source, int sourceIndex, int length) {
        final int at = toWrite(index, length);
        final byte[] heap = array;
        final ByteBuffer from = reaching(source, sourceIndex + length);
        if (heap != null) {
            from.get(sourceIndex, heap, at, length);
        } else {
            view.put(at, from, sourceIndex, length);
        }
    }

    @Override
    public final void getBytes(int index, MutableDirectBuffer target, int targetIndex, int length) {
        if (target instanceof SafeBuffer) {
            target.putBytes(targetIndex, this, index, length);
            return;
        }
        // Another class could ask this buffer for its address, or move the position of the view.
        final int at = toRead(index, length);
        final byte[] heap = array;
        if (heap != null) {
            target.putBytes(targetIndex, heap, at, length);
        } else {
            target.putBytes(targetIndex, view.duplicate(), at, length);
        }
    }

    @Override
    public final void putBytes(int index, DirectBuffer source, int sourceIndex, int length) {
        final int at = toWrite(index, length);
        final byte[] heap = array;
        if (heap != null) {
            source.getBytes(sourceIndex, heap, at, length);
        } else if (source instanceof SafeBuffer other) {
            other.copyTo(other.toRead(sourceIndex, length), view, at, length);
        } else if (view.isReadOnly()) {
            // An UnsafeBuffer would not check this.
            throw new ReadOnlyBufferException();
        } else {
            source.getBytes(sourceIndex, view.duplicate(), at, length);
        }
    }

    private void copyTo(int at, ByteBuffer target, int targetIndex, int length) {
        final byte[] heap = array;
        if (heap != null) {
            target.put(targetIndex, heap, at, length);
        } else {
            target.put(targetIndex, view, at, length);
        }
    }

    @Override
    public String toString() {
        return "SafeBuffer{capacity=" + capacity() + ", byteBuffer=" + byteBuffer + "}";
    }
}
