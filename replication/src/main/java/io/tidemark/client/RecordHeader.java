package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.log.memory.Utf8;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A header of a {@link ConsumedRecord}, copied out of its batch. The arrays belong to the caller. */
public final class RecordHeader {
    private final byte[] key;
    private final byte @Nullable [] value;

    /**
     * Creates a header.
     *
     * @param key the key, which need not be unique within a record
     * @param value the value, or null
     */
    public RecordHeader(String key, byte @Nullable [] value) {
        this(key.getBytes(UTF_8), value);
    }

    /** Creates a header from the bytes of its key, which are not copied. */
    public RecordHeader(byte[] key, byte @Nullable [] value) {
        this.key = key;
        this.value = value;
    }

    /**
     * Returns the key as text, which may be empty.
     *
     * @throws IllegalStateException if it is not UTF-8
     */
    public String key() {
        return Utf8.decodeHeaderKey(key);
    }

    /** Returns the bytes of the key without copying them. */
    public byte[] keyBytes() {
        return key;
    }

    /** Returns whether the key is this text. Unlike {@link #key()}, it works for any bytes. */
    public boolean hasKey(String text) {
        return Arrays.equals(key, text.getBytes(UTF_8));
    }

    /** Returns the value without copying it, or null if there is none. */
    public byte @Nullable [] value() {
        return value;
    }

    @Override
    public String toString() {
        return "RecordHeader[" + Utf8.describe(key) + "]";
    }
}
