package io.tidemark.log;

import io.tidemark.log.memory.Utf8;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A copy of a record. Immutable and thread-safe provided that its arrays are not modified. */
public final class LogRecord {
    /** A record header. Immutable and thread-safe provided that its arrays are not modified. */
    public static final class Header {
        private final byte[] key;
        private final byte @Nullable [] value;

        /**
         * Creates an instance.
         *
         * @param value null when it has none
         */
        Header(byte[] key, byte @Nullable [] value) {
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

        /** Returns the header's own array with the bytes of the key. */
        public byte[] keyBytes() {
            return key;
        }

        /**
         * Returns the value.
         *
         * @return the header's own array, null when it has no value
         */
        public byte @Nullable [] value() {
            return value;
        }

        @Override
        public String toString() {
            return Utf8.describe(key) + ":" + (value == null ? -1 : value.length);
        }
    }

    /** An estimate of the heap that an array and its share of the record take beside the content. */
    private static final int OBJECT_BYTES = 48;

    private final long offset;
    private final long timestampMs;
    private final byte @Nullable [] key;
    private final byte @Nullable [] value;
    private final List<Header> headers;

    /**
     * Creates an instance.
     *
     * @param key null when it has none
     * @param value null when it has none
     */
    LogRecord(long offset, long timestampMs, byte @Nullable [] key, byte @Nullable [] value, List<Header> headers) {
        this.offset = offset;
        this.timestampMs = timestampMs;
        this.key = key;
        this.value = value;
        this.headers = headers;
    }

    static LogRecord copyOf(RecordCursor cursor) {
        return new LogRecord(
                cursor.offset(),
                cursor.timestamp(),
                cursor.keyLength() < 0 ? null : cursor.key(),
                cursor.valueLength() < 0 ? null : cursor.value(),
                headersOf(cursor));
    }

    /**
     * Collects records until there are enough, the source returns null, or they fill a quarter of the heap. A few
     * compressed batches can expand beyond any heap.
     */
    static List<LogRecord> collect(int recordsMax, Supplier<@Nullable LogRecord> source) {
        if (recordsMax < 0) {
            throw new IllegalArgumentException("recordsMax=" + recordsMax + " is below 0");
        }
        final List<LogRecord> found = new ArrayList<>();
        long bytesLeft = Runtime.getRuntime().maxMemory() / 4;
        while (found.size() < recordsMax && bytesLeft > 0) {
            final LogRecord record = source.get();
            if (record == null) {
                break;
            }
            found.add(record);
            bytesLeft -= record.heapBytes();
        }
        return found;
    }

    long heapBytes() {
        long bytes = heapBytes(key) + heapBytes(value);
        for (final Header header : headers) {
            bytes += OBJECT_BYTES + header.key.length + heapBytes(header.value);
        }
        return bytes;
    }

    private static long heapBytes(byte @Nullable [] bytes) {
        return OBJECT_BYTES + (bytes == null ? 0L : bytes.length);
    }

    private static List<Header> headersOf(RecordCursor cursor) {
        if (cursor.headersCount() == 0) {
            return List.of();
        }
        final List<Header> copies = new ArrayList<>();
        final HeaderCursor headers = cursor.headers();
        while (headers.next()) {
            copies.add(new Header(headers.keyBytes(), headers.value()));
        }
        return List.copyOf(copies);
    }

    /** Returns the offset. */
    public long offset() {
        return offset;
    }

    /**
     * Returns the timestamp.
     *
     * @return milliseconds since the epoch
     */
    public long timestampMs() {
        return timestampMs;
    }

    /**
     * Returns the key.
     *
     * @return the record's own array, empty when it has no key
     */
    public Optional<byte[]> key() {
        return Optional.ofNullable(key);
    }

    /** Returns the value without copying it, or an empty array for a tombstone; see {@link #hasValue()}. */
    public byte[] value() {
        return value == null ? new byte[0] : value;
    }

    /** Returns false for a tombstone, which marks its key as deleted. */
    public boolean hasValue() {
        return value != null;
    }

    /**
     * Returns the headers.
     *
     * @return an immutable list, in the order in which they were added; keys may repeat
     */
    public List<Header> headers() {
        return headers;
    }

    @Override
    public String toString() {
        return "offset=" + offset + ", timestampMs=" + timestampMs + ", keyLength=" + (key == null ? -1 : key.length)
                + ", valueLength=" + (value == null ? -1 : value.length) + ", headers=" + headers;
    }
}
