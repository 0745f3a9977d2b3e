package io.tidemark.log.write;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.RecordDescriptor;
import io.tidemark.log.memory.Buffers;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/** Encodes a small record as a batch of its own. Most header fields are constant and written once. Not thread-safe. */
public final class SingleRecordEncoder {
    /** Limit for key and value together. Every varint then fits in two bytes. */
    public static final int PAYLOAD_MAX = 4000;

    /** Attributes, timestamp delta, offset delta and header count, which are all 0. */
    private static final int ZERO_FIELDS = 4;

    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, BIG_ENDIAN);

    private final byte[] bytes = new byte[BatchDescriptor.HEADER_LENGTH + RecordDescriptor.OVERHEAD_MAX + PAYLOAD_MAX];
    private final MutableDirectBuffer buffer = Buffers.wrap(bytes);
    private final CRC32C crc = new CRC32C();
    private long encodedTimestamp;

    public SingleRecordEncoder() {
        buffer.putInt(BatchDescriptor.LEADER_EPOCH, -1);
        buffer.putByte(BatchDescriptor.MAGIC, BatchDescriptor.MAGIC_VALUE);
        buffer.putLong(BatchDescriptor.PRODUCER_ID, -1);
        buffer.putShort(BatchDescriptor.PRODUCER_EPOCH, (short) -1);
        buffer.putInt(BatchDescriptor.BASE_SEQUENCE, -1);
        buffer.putInt(BatchDescriptor.RECORD_COUNT, 1, BIG_ENDIAN);
    }

    /** Returns the length of the batch, which starts at index 0 of {@link #buffer}. */
    public int encode(long timestamp, byte @Nullable [] key, byte @Nullable [] value) {
        if (timestamp != encodedTimestamp) {
            encodedTimestamp = timestamp;
            buffer.putLong(BatchDescriptor.BASE_TIMESTAMP, timestamp, BIG_ENDIAN);
            buffer.putLong(BatchDescriptor.MAX_TIMESTAMP, timestamp, BIG_ENDIAN);
        }
        int at = putLength(BatchDescriptor.HEADER_LENGTH, ZERO_FIELDS + sizeOf(key) + sizeOf(value));
        bytes[at++] = 0;
        bytes[at++] = 0;
        bytes[at++] = 0;
        at = putField(putField(at, key), value);
        bytes[at++] = 0;
        INTS.set(bytes, BatchDescriptor.LENGTH, at - BatchDescriptor.LENGTH_OVERHEAD);
        crc.reset();
        crc.update(bytes, BatchDescriptor.ATTRIBUTES, at - BatchDescriptor.ATTRIBUTES);
        INTS.set(bytes, BatchDescriptor.CRC, (int) crc.getValue());
        return at;
    }

    public DirectBuffer buffer() {
        return buffer;
    }

    byte[] bytes() {
        return bytes;
    }

    private static int sizeOf(byte @Nullable [] field) {
        return field == null ? 1 : field.length + (field.length < 64 ? 1 : 2);
    }

    private int putField(int at, byte @Nullable [] field) {
        if (field == null) {
            return putLength(at, -1);
        }
        final int start = putLength(at, field.length);
        System.arraycopy(field, 0, bytes, start, field.length);
        return start + field.length;
    }

    private int putLength(int at, int length) {
        final int zigZag = (length << 1) ^ (length >> 31);
        if (zigZag < 0x80) {
            bytes[at] = (byte) zigZag;
            return at + 1;
        }
        bytes[at] = (byte) (zigZag | 0x80);
        bytes[at + 1] = (byte) (zigZag >>> 7);
        return at + 2;
    }
}
