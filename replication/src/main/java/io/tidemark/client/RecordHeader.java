package io.tidemark.client;

import org.jspecify.annotations.Nullable;

/** A header of a {@link ConsumedRecord}, copied out of its batch. The array belongs to the caller. */
public final class RecordHeader {
    private final String key;
    private final byte @Nullable [] value;

    /**
     * Creates a header.
     *
     * @param key the key, which need not be unique within a record
     * @param value the value, or null
     */
    public RecordHeader(String key, byte @Nullable [] value) {
        this.key = key;
        this.value = value;
    }

    /** Returns the key, which may be empty. */
    public String key() {
        return key;
    }

    /** Returns the value without copying it, or null if there is none. */
    public byte @Nullable [] value() {
        return value;
    }

    @Override
    public String toString() {
        return "RecordHeader[" + key + "]";
    }
}
