package io.tidemark.log.memory;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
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
    private static final VarHandle SHORTS = MethodHandles.byteArrayViewVarHandle(short[].class, NATIVE);
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, NATIVE);
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, NATIVE);
    private static final int ARRAY_LENGTH_MAX = Integer.MAX_VALUE - 8;
    private static final byte[] NO_BYTES = new byte[0];
    private static final ByteBuffer NO_VIEW = ByteBuffer.wrap(NO_BYTES);

    private final boolean isExpandable;
    private byte @Nullable [] array;
    private @Nullable ByteBuffer byteBuffer;
    /** Holds the bytes if there is no array: {@link #byteBuffer} or a duplicate of it. */
    private ByteBuffer view = NO_VIEW;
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

    /** Allocates nothing if the range is within the limit of the byte buffer. */
    @Override
    @SuppressWarnings("ReferenceEquality")
    public final void wrap(ByteBuffer bytes, int index, int length) {
        checkWrap(index, length, bytes.capacity());
        if (bytes.hasArray()) {
            set(bytes.array(), bytes, NO_VIEW, bytes.arrayOffset() + index, length);
        } else {
            set(null, bytes, reaching(bytes == byteBuffer ? view : bytes, index + length), index, length);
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
        offset = start;
        capacity = length;
    }

    /** Takes a duplicate of the byte buffer, so that another thread may change the limit of the original. */
    final void detach() {
        if (array == null) {
            view = view.duplicate().clear().order(NATIVE);
        }
    }

    /** Returns the byte buffer, or a duplicate if its limit is below {@code end}. */
    private static ByteBuffer reaching(ByteBuffer bytes, int end) {
        return end <= bytes.limit() ? bytes : bytes.duplicate().clear();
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
        final int at = toRead(index, Byte.BYTES);
        final byte[] heap = array;
        return heap != null ? heap[at] : reaching(view, at + Byte.BYTES).get(at);
    }

    @Override
    public final void putByte(int index, byte value) {
        final int at = toWrite(index, Byte.BYTES);
        final byte[] heap = array;
        if (heap != null) {
            heap[at] = value;
        } else {
            reaching(view, at + Byte.BYTES).put(at, value);
        }
    }

    @Override
    public short getShort(int index, ByteOrder order) {
        final int at = toRead(index, Short.BYTES);
        final byte[] heap = array;
        if (heap != null) {
            final short bits = (short) SHORTS.get(heap, at);
            return order == NATIVE ? bits : Short.reverseBytes(bits);
        }
        final ByteBuffer bytes = reaching(view, at + Short.BYTES);
        final short bits = bytes.getShort(at);
        return order == bytes.order() ? bits : Short.reverseBytes(bits);
    }

    @Override
    public final void putShort(int index, short value, ByteOrder order) {
        final int at = toWrite(index, Short.BYTES);
        final byte[] heap = array;
        if (heap != null) {
            SHORTS.set(heap, at, order == NATIVE ? value : Short.reverseBytes(value));
        } else {
            final ByteBuffer bytes = reaching(view, at + Short.BYTES);
            bytes.putShort(at, order == bytes.order() ? value : Short.reverseBytes(value));
        }
    }

    @Override
    public int getInt(int index, ByteOrder order) {
        final int at = toRead(index, Integer.BYTES);
        final byte[] heap = array;
        if (heap != null) {
            final int bits = (int) INTS.get(heap, at);
            return order == NATIVE ? bits : Integer.reverseBytes(bits);
        }
        final ByteBuffer bytes = reaching(view, at + Integer.BYTES);
        final int bits = bytes.getInt(at);
        return order == bytes.order() ? bits : Integer.reverseBytes(bits);
    }

    @Override
    public final void putInt(int index, int value, ByteOrder order) {
        final int at = toWrite(index, Integer.BYTES);
        final byte[] heap = array;
        if (heap != null) {
            INTS.set(heap, at, order == NATIVE ? value : Integer.reverseBytes(value));
        } else {
            final ByteBuffer bytes = reaching(view, at + Integer.BYTES);
            bytes.putInt(at, order == bytes.order() ? value : Integer.reverseBytes(value));
        }
    }

    @Override
    public long getLong(int index, ByteOrder order) {
        final int at = toRead(index, Long.BYTES);
        final byte[] heap = array;
        if (heap != null) {
            final long bits = (long) LONGS.get(heap, at);
            return order == NATIVE ? bits : Long.reverseBytes(bits);
        }
        final ByteBuffer bytes = reaching(view, at + Long.BYTES);
        final long bits = bytes.getLong(at);
        return order == bytes.order() ? bits : Long.reverseBytes(bits);
    }

    @Override
    public final void putLong(int index, long value, ByteOrder order) {
        final int at = toWrite(index, Long.BYTES);
        final byte[] heap = array;
        if (heap != null) {
            LONGS.set(heap, at, order == NATIVE ? value : Long.reverseBytes(value));
        } else {
            final ByteBuffer bytes = reaching(view, at + Long.BYTES);
            bytes.putLong(at, order == bytes.order() ? value : Long.reverseBytes(value));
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
        final ByteBuffer bytes = reaching(view, at + length);
        final long word = (value & 0xffL) * 0x0101_0101_0101_0101L;
        int i = 0;
        for (; i <= length - Long.BYTES; i += Long.BYTES) {
            bytes.putLong(at + i, word);
        }
        for (; i < length; i++) {
            bytes.put(at + i, value);
        }
    }

    @Override
    public final void getBytes(int index, byte[] target, int targetIndex, int length) {
        final int at = toRead(index, length);
        final byte[] heap = array;
        if (heap != null) {
            System.arraycopy(heap, at, target, targetIndex, length);
        } else {
            reaching(view, at + length).get(at, target, targetIndex, length);
        }
    }

    @Override
    public final void putBytes(int index, byte[] source, int sourceIndex, int length) {
        final int at = toWrite(index, length);
        final byte[] heap = array;
        if (heap != null) {
            System.arraycopy(source, sourceIndex, heap, at, length);
        } else {
            reaching(view, at + length).put(at, source, sourceIndex, length);
        }
    }

    @Override
    public final void getBytes(int index, ByteBuffer target, int targetIndex, int length) {
        final int at = toRead(index, length);
        final byte[] heap = array;
        if (target.hasArray()) {
            Objects.checkFromIndexSize(targetIndex, length, target.capacity());
            getBytes(index, target.array(), target.arrayOffset() + targetIndex, length);
        } else if (heap != null) {
            reaching(target, targetIndex + length).put(targetIndex, heap, at, length);
        } else {
            reaching(target, targetIndex + length).put(targetIndex, reaching(view, at + length), at, length);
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
            reaching(view, at + length).put(at, from, sourceIndex, length);
        }
    }

    /** Never passes this buffer to the target, which could ask for its address. */
    @Override
    public final void getBytes(int index, MutableDirectBuffer target, int targetIndex, int length) {
        final int at = toRead(index, length);
        final byte[] heap = array;
        if (heap != null) {
            target.putBytes(targetIndex, heap, at, length);
        } else {
            target.putBytes(targetIndex, reaching(view, at + length), at, length);
        }
    }

    @Override
    public final void putBytes(int index, DirectBuffer source, int sourceIndex, int length) {
        final int at = toWrite(index, length);
        final byte[] heap = array;
        if (heap != null) {
            source.getBytes(sourceIndex, heap, at, length);
        } else if (view.isReadOnly()) {
            // An UnsafeBuffer would not check this.
            throw new ReadOnlyBufferException();
        } else {
            source.getBytes(sourceIndex, reaching(view, at + length), at, length);
        }
    }

    @Override
    public String toString() {
        return "SafeBuffer{capacity=" + capacity() + ", byteBuffer=" + byteBuffer + "}";
    }
}
