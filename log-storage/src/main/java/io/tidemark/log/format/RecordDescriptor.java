package io.tidemark.log.format;

/**
 * Layout of a record inside a batch: {@code length: varint, attributes: int8, timestampDelta: varlong, offsetDelta:
 * varint, keyLength: varint, key, valueLength: varint, value, headerCount: varint, headers}, where each header is
 * {@code keyLength: varint, key, valueLength: varint, value}. A length of -1 represents null (not for the key of a
 * header). {@code length} counts the bytes after its own field.
 */
public final class RecordDescriptor {
    /**
     * Maximum number of bytes that a record takes beside key, value and headers; the number of the headers is counted.
     */
    public static final int OVERHEAD_MAX = 5 * Varint.INT_BYTES_MAX + 1 + Varint.LONG_BYTES_MAX;

    private RecordDescriptor() {}
}
