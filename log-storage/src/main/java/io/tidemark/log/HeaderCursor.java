package io.tidemark.log;

import io.tidemark.log.format.Varint;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.memory.Utf8;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a record's headers in place and in order; keys may repeat. Only the methods that return copies
 * allocate. Not thread-safe, and valid only until its {@link RecordCursor} advances.
 */
public final class HeaderCursor {
    private DirectBuffer buffer = Buffers.empty();
    private int left;
    private int next;
    private int keyOffset;
    private int keyLength;
    private int valueOffset;
    private int valueLength;

    HeaderCursor() {}

    /** Positions the cursor before the first header of a validated record. */
    HeaderCursor wrap(DirectBuffer records, int index, int count) {
        buffer = records;
        next = index;
        left = count;
        return this;
    }

    /**
     * Advances to the next header.
     *
     * @return false when there is none
     */
    public boolean next() {
        if (left == 0) {
            return false;
        }
        left--;
        keyLength = readLength(0);
        keyOffset = next;
        next += keyLength;
        valueLength = readLength(-1);
        valueOffset = next;
        next += Math.max(valueLength, 0);
        return true;
    }

    /** The record was checked as a whole, so this fails only if the buffer has changed since. */
    private int readLength(int lengthMin) {
        final int bytes = Varint.lengthAt(buffer, next, buffer.capacity(), Varint.INT_BYTES_MAX);
        final int length = Varint.getInt(buffer, next, bytes);
        if (bytes < 0 || length < lengthMin || length > buffer.capacity() - next - bytes) {
            throw RecordCursor.invalid();
        }
        next += bytes;
        return length;
    }

    /** Returns the buffer that {@link #keyOffset()} and {@link #valueOffset()} refer to. */
    public DirectBuffer buffer() {
        return buffer;
    }

    /** Returns where the key begins in the buffer. */
    public int keyOffset() {
        return keyOffset;
    }

    /**
     * Returns the length of the key.
     *
     * @return bytes, 0 or more
     */
    public int keyLength() {
        return keyLength;
    }

    /** Returns where the value begins in the buffer. */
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

    /**
     * Returns the key as text.
     *
     * @throws IllegalStateException if it is not UTF-8
     */
    public String key() {
        return Utf8.decodeHeaderKey(keyBytes());
    }

    /** Returns a copy of the key's bytes. */
    public byte[] keyBytes() {
        return RecordCursor.copyOf(buffer, keyOffset, keyLength);
    }

    /**
     * Returns a copy of the value.
     *
     * @return new bytes, or null when the value is null
     */
    public byte @Nullable [] value() {
        return valueLength < 0 ? null : RecordCursor.copyOf(buffer, valueOffset, valueLength);
    }
}
