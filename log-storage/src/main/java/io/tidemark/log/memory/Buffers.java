package io.tidemark.log.memory;

import java.nio.ByteBuffer;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/** Creates every buffer that Tidemark uses. A buffer from {@code wrap} is a view, and can wrap other bytes later. */
public final class Buffers {
    private static final byte[] NO_BYTES = new byte[0];

    private Buffers() {}

    /** Returns a new view of no bytes. */
    public static MutableDirectBuffer empty() {
        return wrap(NO_BYTES);
    }

    public static MutableDirectBuffer wrap(byte[] bytes) {
        return new UnsafeBuffer(bytes);
    }

    public static MutableDirectBuffer wrap(byte[] bytes, int index, int length) {
        return new UnsafeBuffer(bytes, index, length);
    }

    public static MutableDirectBuffer wrap(ByteBuffer bytes) {
        return new UnsafeBuffer(bytes);
    }

    public static MutableDirectBuffer wrap(ByteBuffer bytes, int index, int length) {
        return new UnsafeBuffer(bytes, index, length);
    }

    public static MutableDirectBuffer wrap(DirectBuffer bytes) {
        return new UnsafeBuffer(bytes);
    }

    public static MutableDirectBuffer wrap(DirectBuffer bytes, int index, int length) {
        return new UnsafeBuffer(bytes, index, length);
    }

    /** Returns a buffer on the heap that grows when a write passes its end. */
    public static MutableDirectBuffer expandable(int initialCapacity) {
        return new ExpandableArrayBuffer(initialCapacity);
    }
}
