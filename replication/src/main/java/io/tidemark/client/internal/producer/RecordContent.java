package io.tidemark.client.internal.producer;

import io.tidemark.client.ProducerRecord;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.RecordHeaders;
import java.nio.ByteBuffer;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a key and a value in the form that the application has passed, because a wrapper would cost an allocation for
 * each record. Both are arrays, {@link ByteBuffer}s or {@link DirectBuffer}s, and each may be null. In place of an
 * array, the value may be a {@link ProducerRecord}, which also supplies the timestamp.
 */
final class RecordContent {
    /** In place of a {@link #range}: all of the value. */
    static final long WHOLE = -1;

    private RecordContent() {}

    /** Selects a part of a {@link DirectBuffer} as the value of a record that has no key and no headers. */
    static long range(int index, int length) {
        return ((long) index << Integer.SIZE) | length;
    }

    static long size(@Nullable Object key, @Nullable Object value, long range, @Nullable RecordHeaders headers) {
        return range != WHOLE
                ? (int) range
                : (long) length(key) + length(bytesOf(value)) + (headers == null ? 0 : headers.sizeInBytes());
    }

    private static int length(@Nullable Object bytes) {
        if (bytes == null) {
            return 0;
        } else if (bytes instanceof byte[] array) {
            return array.length;
        }
        return bytes instanceof ByteBuffer buffer ? buffer.remaining() : ((DirectBuffer) bytes).capacity();
    }

    private static @Nullable Object bytesOf(@Nullable Object value) {
        return value instanceof ProducerRecord record ? record.value() : value;
    }

    /** Returns the timestamp that the application chose, or null. */
    static @Nullable Long timestampOf(@Nullable Object value) {
        return value instanceof ProducerRecord record ? record.timestamp() : null;
    }

    static int hash(Object key) {
        if (key instanceof byte[] array) {
            return Murmur2.hash(array);
        }
        return key instanceof ByteBuffer buffer ? Murmur2.hash(buffer) : Murmur2.hash((DirectBuffer) key);
    }

    static void write(
            BatchBuilder batch,
            long timestamp,
            @Nullable Object key,
            @Nullable Object value,
            long range,
            @Nullable RecordHeaders headers) {
        final Object bytes = bytesOf(value);
        final Object either = bytes != null ? bytes : key;
        if (either == null || either instanceof byte[]) {
            batch.append(timestamp, (byte[]) key, (byte[]) bytes, headers);
        } else if (either instanceof ByteBuffer) {
            batch.appendBuffers(timestamp, (ByteBuffer) key, (ByteBuffer) bytes, headers);
        } else if (range == WHOLE) {
            batch.appendBuffers(timestamp, (DirectBuffer) key, (DirectBuffer) bytes, headers);
        } else {
            batch.append(timestamp, (DirectBuffer) either, (int) (range >>> Integer.SIZE), (int) range);
        }
    }

    static byte @Nullable [] copy(@Nullable Object keyOrValue, long range) {
        final Object bytes = bytesOf(keyOrValue);
        if (bytes == null) {
            return null;
        } else if (bytes instanceof byte[] array) {
            return array.clone();
        }
        final byte[] copy = new byte[range == WHOLE ? length(bytes) : (int) range];
        if (bytes instanceof ByteBuffer buffer) {
            buffer.get(buffer.position(), copy);
        } else {
            ((DirectBuffer) bytes).getBytes(range == WHOLE ? 0 : (int) (range >>> Integer.SIZE), copy);
        }
        return copy;
    }
}
