package io.tidemark.backup.internal.restore;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.Compression;
import io.tidemark.log.HeaderCursor;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.codec.Compressor;
import io.tidemark.log.format.BatchChecksum;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.Varint;
import io.tidemark.log.memory.Buffers;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * Packs records into large batches at their original offsets. Unlike a {@code BatchBuilder}, it can leave offsets
 * without a record. A batch gets the last codec that any of its records had.
 */
final class BatchPacker {
    /** The size of the records of a batch before compression, unless it has only one. */
    static final int BATCH_BYTES = 256 << 10;

    /** "RSTD" in ASCII. The first sequence has no other meaning in a batch without a producer. */
    private static final int MARK = 0x52535444;

    /** The length, attributes, timestamp delta and offset delta of a record. */
    private static final int PREFIX_BYTES_MAX = 21;

    private static final int BUFFER_BYTES = BatchDescriptor.HEADER_LENGTH + BATCH_BYTES + PREFIX_BYTES_MAX;

    private final Map<Compression, Compressor> compressors = new EnumMap<>(Compression.class);
    private final BatchChecksum checksum = new BatchChecksum();
    private final byte[] reused = new byte[BUFFER_BYTES];
    private byte[] bytes = reused;
    private MutableDirectBuffer buffer = Buffers.wrap(reused);
    private Compression codec = Compression.NONE;
    private int length = BatchDescriptor.HEADER_LENGTH;
    private int count;
    private long baseTimestamp = BatchDescriptor.NO_TIMESTAMP;
    private long maxTimestamp = BatchDescriptor.NO_TIMESTAMP;

    static boolean hasPacked(RecordBatch batch) {
        return batch.producerId() == -1 && batch.baseSequence() == MARK;
    }

    /** Returns the size of a record's key, value and headers, with their lengths. */
    static int contentBytes(RecordCursor record) {
        int size = fieldBytes(record.keyLength())
                + fieldBytes(record.valueLength())
                + Varint.sizeOf(record.headersCount());
        if (record.headersCount() > 0) {
            for (final HeaderCursor header = record.headers(); header.next(); ) {
                size += fieldBytes(header.keyLength()) + fieldBytes(header.valueLength());
            }
        }
        return size;
    }

    private static int fieldBytes(int fieldLength) {
        return Varint.sizeOf(fieldLength) + Math.max(0, fieldLength);
    }

    boolean hasRoomFor(int contentBytes) {
        return (long) length + PREFIX_BYTES_MAX + contentBytes <= BUFFER_BYTES;
    }

    /** Adds a record. One for which there is no room must be the first of its batch. */
    void add(RecordCursor record, int contentBytes, int offsetDelta, Compression recordCodec) {
        if (!hasRoomFor(contentBytes)) {
            bytes = new byte[length + PREFIX_BYTES_MAX + contentBytes];
            buffer = Buffers.wrap(bytes);
        }
        final long timestamp = record.timestamp();
        baseTimestamp = count++ == 0 ? timestamp : baseTimestamp;
        maxTimestamp = Math.max(maxTimestamp, timestamp);
        codec = recordCodec == Compression.NONE ? codec : recordCodec;
        final long timestampDelta = timestamp - baseTimestamp;
        int at = Varint.putInt(
                buffer, length, 1 + Varint.sizeOf(timestampDelta) + Varint.sizeOf(offsetDelta) + contentBytes);
        buffer.putByte(at, (byte) 0);
        at = Varint.putInt(buffer, Varint.putLong(buffer, at + 1, timestampDelta), offsetDelta);
        at = putField(at, record.buffer(), record.keyOffset(), record.keyLength());
        at = putField(at, record.buffer(), record.valueOffset(), record.valueLength());
        at = Varint.putInt(buffer, at, record.headersCount());
        if (record.headersCount() > 0) {
            for (final HeaderCursor header = record.headers(); header.next(); ) {
                at = putField(at, header.buffer(), header.keyOffset(), header.keyLength());
                at = putField(at, header.buffer(), header.valueOffset(), header.valueLength());
            }
        }
        length = at;
    }

    private int putField(int at, DirectBuffer source, int index, int fieldLength) {
        final int start = Varint.putInt(buffer, at, fieldLength);
        if (fieldLength <= 0) {
            return start;
        }
        buffer.putBytes(start, source, index, fieldLength);
        return start + fieldLength;
    }

    /** Returns the batch for a range of offsets, which may have no record, and begins the next. */
    byte[] finish(long baseOffset, long nextOffset) {
        final int plainBytes = length - BatchDescriptor.HEADER_LENGTH;
        final int packedBytes = codec == Compression.NONE
                ? plainBytes
                : compressors
                        .computeIfAbsent(codec, Compressor::new)
                        .compress(buffer, BatchDescriptor.HEADER_LENGTH, plainBytes);
        final int size = BatchDescriptor.HEADER_LENGTH + packedBytes;
        buffer.putLong(BatchDescriptor.BASE_OFFSET, baseOffset, BIG_ENDIAN);
        buffer.putInt(BatchDescriptor.LENGTH, size - BatchDescriptor.LENGTH_OVERHEAD, BIG_ENDIAN);
        buffer.putInt(BatchDescriptor.LEADER_EPOCH, BatchDescriptor.NO_EPOCH, BIG_ENDIAN);
        buffer.putByte(BatchDescriptor.MAGIC, BatchDescriptor.MAGIC_VALUE);
        buffer.putShort(BatchDescriptor.ATTRIBUTES, (short) (packedBytes < plainBytes ? codec.id() : 0), BIG_ENDIAN);
        buffer.putInt(BatchDescriptor.LAST_OFFSET_DELTA, Math.toIntExact(nextOffset - 1 - baseOffset), BIG_ENDIAN);
        buffer.putLong(BatchDescriptor.BASE_TIMESTAMP, baseTimestamp, BIG_ENDIAN);
        buffer.putLong(BatchDescriptor.MAX_TIMESTAMP, maxTimestamp, BIG_ENDIAN);
        buffer.putLong(BatchDescriptor.PRODUCER_ID, -1, BIG_ENDIAN);
        buffer.putShort(BatchDescriptor.PRODUCER_EPOCH, (short) -1, BIG_ENDIAN);
        buffer.putInt(BatchDescriptor.BASE_SEQUENCE, MARK, BIG_ENDIAN);
        buffer.putInt(BatchDescriptor.RECORD_COUNT, count, BIG_ENDIAN);
        final int crc = checksum.sum(buffer, BatchDescriptor.ATTRIBUTES, size - BatchDescriptor.ATTRIBUTES);
        buffer.putInt(BatchDescriptor.CRC, crc, BIG_ENDIAN);
        final byte[] batch =
                bytes.length > BUFFER_BYTES && packedBytes == plainBytes ? bytes : Arrays.copyOf(bytes, size);
        bytes = reused;
        buffer = Buffers.wrap(reused);
        codec = Compression.NONE;
        length = BatchDescriptor.HEADER_LENGTH;
        count = 0;
        baseTimestamp = BatchDescriptor.NO_TIMESTAMP;
        maxTimestamp = BatchDescriptor.NO_TIMESTAMP;
        return batch;
    }
}
