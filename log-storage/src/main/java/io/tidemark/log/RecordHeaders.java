package io.tidemark.log;

import io.tidemark.log.format.Varint;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.memory.Utf8;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A reusable, ordered list of encoded headers for a record to append. Keys may repeat. Adding a key as bytes does not
 * allocate. Not thread-safe.
 */
public final class RecordHeaders {
    /** Maximum number of bytes that the headers of one record may take: 1 MiB. */
    public static final int BYTES_MAX = 1 << 20;

    private final MutableDirectBuffer bytes = Buffers.expandable(64);
    private int length;
    private int count;

    /** Creates an empty list. */
    public RecordHeaders() {}

    /**
     * Removes all headers.
     *
     * @return this
     */
    public RecordHeaders clear() {
        length = 0;
        count = 0;
        return this;
    }

    /**
     * Adds a header.
     *
     * @param key encoded as UTF-8; may be empty
     * @param value bytes, or null
     * @return this
     * @throws IllegalArgumentException if the headers would take more than {@link #BYTES_MAX}; nothing was added
     */
    public RecordHeaders add(String key, byte @Nullable [] value) {
        return add(key.getBytes(StandardCharsets.UTF_8), value);
    }

    /**
     * Adds a header.
     *
     * @param key UTF-8; may be empty
     * @param value bytes, or null
     * @return this
     * @throws IllegalArgumentException if the headers would take more than {@link #BYTES_MAX}; nothing was added
     */
    public RecordHeaders add(byte[] key, byte @Nullable [] value) {
        final int valueLength = value == null ? -1 : value.length;
        final int at = begin(key, valueLength);
        if (value != null) {
            bytes.putBytes(at, value);
        }
        return end(at, valueLength);
    }

    /**
     * Adds a header whose value resides in a buffer.
     *
     * @param key UTF-8; may be empty
     * @param value the buffer that holds the bytes
     * @param valueIndex the index of the first byte
     * @param valueLength number of bytes
     * @return this
     * @throws IllegalArgumentException if the headers would take more than {@link #BYTES_MAX}; nothing was added
     */
    public RecordHeaders add(byte[] key, DirectBuffer value, int valueIndex, int valueLength) {
        Objects.checkFromIndexSize(valueIndex, valueLength, value.capacity());
        final int at = begin(key, valueLength);
        bytes.putBytes(at, value, valueIndex, valueLength);
        return end(at, valueLength);
    }

    /**
     * Returns an independent copy.
     *
     * @return a new list with the same headers
     */
    public RecordHeaders copy() {
        final RecordHeaders copy = new RecordHeaders();
        copy.bytes.putBytes(0, bytes, 0, length);
        copy.length = length;
        copy.count = count;
        return copy;
    }

    /** Writes all of a header but its value, and returns where that belongs. */
    private int begin(byte[] key, int valueLength) {
        final long after = length + 2L * Varint.INT_BYTES_MAX + key.length + Math.max(valueLength, 0);
        if (after > BYTES_MAX) {
            throw new IllegalArgumentException("headers of a record are too large: headerCount=" + count
                    + ", usedBytes=" + length + ", keyLength=" + key.length + ", valueLength=" + valueLength
                    + ", bytesMax=" + BYTES_MAX + "; put large data in the value");
        }
        final int at = Varint.putInt(bytes, length, key.length);
        bytes.putBytes(at, key);
        return Varint.putInt(bytes, at + key.length, valueLength);
    }

    private RecordHeaders end(int at, int valueLength) {
        length = at + Math.max(valueLength, 0);
        count++;
        return this;
    }

    /** Returns whether a header has this key. */
    public boolean contains(String key) {
        final byte[] wanted = key.getBytes(StandardCharsets.UTF_8);
        final HeaderCursor header = new HeaderCursor().wrap(bytes, 0, count);
        while (header.next()) {
            if (Arrays.equals(header.keyBytes(), wanted)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Passes the key and a copy of the value of each header to an action, in order. A value may be null.
     *
     * @throws IllegalStateException at a key that is not UTF-8; {@link #forEachBytes} takes any
     */
    public void forEach(BiConsumer<String, byte @Nullable []> action) {
        forEachBytes((key, value) -> action.accept(Utf8.decodeHeaderKey(key), value));
    }

    /** Like {@link #forEach}, with a copy of the bytes of each key. */
    public void forEachBytes(BiConsumer<byte[], byte @Nullable []> action) {
        final HeaderCursor header = new HeaderCursor().wrap(bytes, 0, count);
        while (header.next()) {
            action.accept(header.keyBytes(), header.value());
        }
    }

    /** Returns the number of headers. */
    public int count() {
        return count;
    }

    /** Returns the encoded size in bytes, excluding the header count. */
    public int sizeInBytes() {
        return length;
    }

    /**
     * Returns the headers in the bytes of the format.
     *
     * @return a buffer, from 0 to {@link #sizeInBytes()}
     */
    DirectBuffer buffer() {
        return bytes;
    }
}
