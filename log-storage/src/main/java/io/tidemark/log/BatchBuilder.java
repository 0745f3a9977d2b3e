package io.tidemark.log;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

import io.tidemark.log.codec.Compressor;
import io.tidemark.log.format.BatchChecksum;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.RecordDescriptor;
import io.tidemark.log.format.Varint;
import io.tidemark.log.memory.Buffers;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Builds record batches in off-heap memory. Call {@link #reset()}, {@link #append} while {@link #hasRoomFor} is true,
 * then {@link #build} and read {@link #buffer()}. The memory is reused for each batch and freed by the garbage
 * collector. The codec and the transactional and control flags persist across batches.
 *
 * <p>Not thread-safe. Does not allocate per record; a codec allocates per batch.
 */
public final class BatchBuilder {
    /** Maximum number of records of one batch. */
    public static final int RECORDS_MAX = 1 << 20;

    /** Non-negative values of this many bits take at most two bytes as a varint. */
    private static final int SHORT_VARINT_BITS = 13;

    /** The varint of -1. */
    private static final long NULL_LENGTH = 1;

    private final MutableDirectBuffer buffer;
    private final BatchChecksum checksum = new BatchChecksum();
    /** The same memory, as the target of copies from byte buffers. Its limit never changes. */
    private final ByteBuffer copyTarget;

    private @Nullable Compressor compressor;
    private int attributes;
    private boolean isBuilt;
    private int recordCount;
    private int length;
    private long baseTimestamp;
    private long maxTimestamp;

    /**
     * Creates a builder that allocates its own memory.
     *
     * @param capacityBytes maximum size of a batch, header included
     * @throws IllegalArgumentException if it is smaller than a batch header
     */
    public BatchBuilder(int capacityBytes) {
        this(ByteBuffer.allocateDirect(Math.max(capacityBytes, 0)));
    }

    /**
     * Creates a builder that uses the whole capacity of the given buffer.
     *
     * @param memory a direct buffer for the exclusive use of the builder
     * @throws IllegalArgumentException if it is smaller than a batch header or not direct
     */
    public BatchBuilder(ByteBuffer memory) {
        if (memory.capacity() < BatchDescriptor.HEADER_LENGTH || !memory.isDirect()) {
            throw new IllegalArgumentException(
                    "memory for batches must be direct and large enough for a header: capacityBytes="
                            + memory.capacity() + ", direct=" + memory.isDirect() + ", minimumBytes="
                            + BatchDescriptor.HEADER_LENGTH);
        }
        if (memory.isReadOnly()) {
            throw new IllegalArgumentException("memory for batches is read-only; pass a writable buffer");
        }
        final ByteBuffer whole = memory.duplicate();
        whole.clear();
        buffer = Buffers.wrap(whole);
        copyTarget = whole.duplicate();
        reset();
    }

    /**
     * Sets the compression codec. A batch that would not shrink is left uncompressed. Compression needs additional
     * memory of about twice the largest batch.
     *
     * @param compression the codec; {@link Compression#NONE}, the default, for none
     * @return this
     * @throws MissingCodecException if the codec's library is missing
     */
    public BatchBuilder compression(Compression compression) {
        compressor = compression == Compression.NONE ? null : new Compressor(compression);
        return this;
    }

    /**
     * Shares another builder's codec, if any, and its working memory. Both builders must be used by one thread.
     *
     * @return this
     */
    public BatchBuilder compressionOf(BatchBuilder other) {
        compressor = other.compressor;
        return this;
    }

    /**
     * Marks the records as part of a transaction.
     *
     * @param isTransactional the bit, false by default
     * @return this
     */
    public BatchBuilder transactional(boolean isTransactional) {
        return attribute(BatchDescriptor.TRANSACTIONAL_MASK, isTransactional);
    }

    /**
     * Marks the records as control records.
     *
     * @param isControl the bit, false by default
     * @return this
     */
    public BatchBuilder control(boolean isControl) {
        return attribute(BatchDescriptor.CONTROL_MASK, isControl);
    }

    private BatchBuilder attribute(int mask, boolean isSet) {
        attributes = isSet ? attributes | mask : attributes & ~mask;
        return this;
    }

    /** Begins an empty batch. */
    public void reset() {
        isBuilt = false;
        recordCount = 0;
        length = BatchDescriptor.HEADER_LENGTH;
        baseTimestamp = -1;
        maxTimestamp = -1;
    }

    /**
     * Begins a batch with a copy of another builder's records, so that a batch can continue in larger memory. This
     * builder keeps its own codec and flags.
     *
     * @throws IllegalArgumentException if the other batch is built or does not fit
     */
    public void resetTo(BatchBuilder other) {
        if (other.isBuilt || other.length > buffer.capacity()) {
            throw new IllegalArgumentException("only a batch that fits and is not built can be copied: built="
                    + other.isBuilt + ", sizeBytes=" + other.length + ", capacityBytes=" + buffer.capacity());
        }
        buffer.putBytes(0, other.buffer, 0, other.length);
        isBuilt = false;
        recordCount = other.recordCount;
        length = other.length;
        baseTimestamp = other.baseTimestamp;
        maxTimestamp = other.maxTimestamp;
    }

    /**
     * Returns the maximum size in bytes of a record without headers.
     *
     * @param keyLength bytes of the key, -1 or 0 when there is none
     * @param valueLength bytes of the value, -1 or 0 when there is none
     * @return an upper bound without the batch's header; headers take {@link RecordHeaders#sizeInBytes()} more
     */
    public static long sizeBound(int keyLength, int valueLength) {
        return (long) RecordDescriptor.OVERHEAD_MAX + Math.max(keyLength, 0) + Math.max(valueLength, 0);
    }

    /**
     * Returns whether one more record without headers is guaranteed to fit.
     *
     * @param keyLength bytes of the key, -1 or 0 when there is none
     * @param valueLength bytes of the value, -1 or 0 when there is none
     * @return false when {@link #append} could throw
     */
    public boolean hasRoomFor(int keyLength, int valueLength) {
        return hasRoomFor(keyLength, valueLength, 0);
    }

    /**
     * Returns whether one more record is guaranteed to fit.
     *
     * @param keyLength bytes of the key, -1 or 0 when there is none
     * @param valueLength bytes of the value, -1 or 0 when there is none
     * @param headersBytes size of the headers as {@link RecordHeaders#sizeInBytes()} states it
     * @return false when {@link #append} could throw
     */
    public boolean hasRoomFor(int keyLength, int valueLength, int headersBytes) {
        return recordCount < RECORDS_MAX
                && sizeBound(keyLength, valueLength) + headersBytes <= buffer.capacity() - length;
    }

    /**
     * Adds a record without headers.
     *
     * @param timestamp milliseconds since the Unix epoch, -1 for none
     * @param key bytes, or null
     * @param value bytes, or null: a tombstone
     * @throws IllegalStateException if the record may not fit, see {@link #hasRoomFor}, or the batch is built
     */
    public void append(long timestamp, byte @Nullable [] key, byte @Nullable [] value) {
        append(timestamp, key, value, null);
    }

    /**
     * Adds a record.
     *
     * @param timestamp milliseconds since the Unix epoch, -1 for none
     * @param key bytes, or null
     * @param value bytes, or null: a tombstone
     * @param headers copied, or null for none
     * @throws IllegalStateException if the record may not fit, see {@link #hasRoomFor}, or the batch is built
     */
    public void append(
            long timestamp, byte @Nullable [] key, byte @Nullable [] value, @Nullable RecordHeaders headers) {
        if (headers == null && value != null && isCommon(timestamp, key, value)) {
            appendCommon(timestamp, key, value);
        } else {
            appendAny(timestamp, key, value, headers);
        }
    }

    /** Whether the record may follow earlier ones, has a one-byte key length and needs no varint above two bytes. */
    private boolean isCommon(long timestamp, byte @Nullable [] key, byte[] value) {
        final int keyBytes = key == null ? 0 : key.length;
        final long bound = sizeBound(keyBytes, value.length);
        return !isBuilt
                && recordCount > 0
                && timestamp >= baseTimestamp
                && shortVarintSize(keyBytes) == 1
                && (bound | (timestamp - baseTimestamp) | recordCount) >>> SHORT_VARINT_BITS == 0
                && bound <= buffer.capacity() - length;
    }

    /** Writes the same bytes as {@link #appendAny}. A store may pass its fields' end, but not the size bound. */
    private void appendCommon(long timestamp, byte @Nullable [] key, byte[] value) {
        final MutableDirectBuffer target = buffer;
        final int delta = (int) (timestamp - baseTimestamp);
        // The attributes, which are 0, the timestamp delta, the offset delta and the key length.
        final int offsetAt = 1 + shortVarintSize(delta);
        final int keyLengthAt = offsetAt + shortVarintSize(recordCount);
        final long fields = (shortVarint(delta) << Byte.SIZE) | (shortVarint(recordCount) << (Byte.SIZE * offsetAt));
        final int valueLengthAt = keyLengthAt + 1 + (key == null ? 0 : key.length);
        final int body = valueLengthAt + shortVarintSize(value.length) + value.length + 1;
        final int start = length + shortVarintSize(body);
        target.putShort(length, (short) shortVarint(body), LITTLE_ENDIAN);
        if (key == null) {
            final long lengths = NULL_LENGTH | (shortVarint(value.length) << Byte.SIZE);
            target.putLong(start, fields | (lengths << (Byte.SIZE * keyLengthAt)), LITTLE_ENDIAN);
        } else {
            putKey(start, fields, keyLengthAt, key, value.length);
        }
        final int headersAt = start + body - 1;
        target.putBytes(headersAt - value.length, value);
        target.putByte(headersAt, (byte) 0);
        length = start + body;
        recordCount++;
        maxTimestamp = Math.max(maxTimestamp, timestamp);
    }

    private void putKey(int start, long fields, int keyLengthAt, byte[] key, int valueLength) {
        final int keyAt = start + keyLengthAt + 1;
        buffer.putLong(start, fields | (shortVarint(key.length) << (Byte.SIZE * keyLengthAt)), LITTLE_ENDIAN);
        buffer.putBytes(keyAt, key);
        buffer.putShort(keyAt + key.length, (short) shortVarint(valueLength), LITTLE_ENDIAN);
    }

    private void appendAny(
            long timestamp, byte @Nullable [] key, byte @Nullable [] value, @Nullable RecordHeaders headers) {
        final int keyLength = key == null ? -1 : key.length;
        final int valueLength = value == null ? -1 : value.length;
        int at = beginRecord(timestamp, keyLength, valueLength, headers);
        at = putField(at, key, keyLength);
        at = putField(at, value, valueLength);
        endRecord(at, timestamp, headers);
    }

    /**
     * Adds a record with a value and neither key nor headers.
     *
     * @param timestamp milliseconds since the Unix epoch, -1 for none
     * @param value the buffer that holds the bytes
     * @param valueIndex the index of the first byte
     * @param valueLength number of bytes
     * @throws IllegalStateException if the record may not fit, see {@link #hasRoomFor}, or the batch is built
     */
    public void append(long timestamp, DirectBuffer value, int valueIndex, int valueLength) {
        if (valueIndex < 0 || valueLength < 0 || valueLength > value.capacity() - valueIndex) {
            throw new IllegalArgumentException("the value is outside its buffer: index=" + valueIndex + ", length="
                    + valueLength + ", capacity=" + value.capacity());
        }
        append(timestamp, value, 0, -1, valueIndex, valueLength);
    }

    /**
     * Adds a record whose key and value are in one buffer, without headers.
     *
     * @param timestamp milliseconds since the Unix epoch, -1 for none
     * @param source the buffer that holds the bytes
     * @param keyIndex the index of the first byte of the key
     * @param keyLength number of bytes of the key, -1 when it is null
     * @param valueIndex the index of the first byte of the value
     * @param valueLength number of bytes of the value, -1 when it is null
     * @throws IllegalStateException if the record may not fit, see {@link #hasRoomFor}, or the batch is built
     */
    public void append(
            long timestamp, DirectBuffer source, int keyIndex, int keyLength, int valueIndex, int valueLength) {
        Objects.requireNonNull(source, "source");
        if (keyLength < -1 || valueLength < -1) {
            throw new IllegalArgumentException("length is below -1: keyLength=" + keyLength + ", valueLength="
                    + valueLength + "; use -1 for null");
        }
        int at = beginRecord(timestamp, keyLength, valueLength, null);
        at = putField(at, source, keyIndex, keyLength);
        at = putField(at, source, valueIndex, valueLength);
        endRecord(at, timestamp, null);
    }

    /**
     * Adds a record whose key and value are the remaining bytes of two buffers. Their positions do not change.
     *
     * @param timestamp milliseconds since the Unix epoch, -1 for none
     * @param key bytes, or null
     * @param value bytes, or null: a tombstone
     * @param headers copied, or null for none
     * @throws IllegalStateException if the record may not fit, see {@link #hasRoomFor}, or the batch is built
     */
    public void appendBuffers(
            long timestamp, @Nullable ByteBuffer key, @Nullable ByteBuffer value, @Nullable RecordHeaders headers) {
        final int keyLength = key == null ? -1 : key.remaining();
        final int valueLength = value == null ? -1 : value.remaining();
        int at = beginRecord(timestamp, keyLength, valueLength, headers);
        at = putField(at, key, keyLength);
        at = putField(at, value, valueLength);
        endRecord(at, timestamp, headers);
    }

    /**
     * Adds a record whose key and value are two whole buffers, from index 0 to their capacity.
     *
     * @param timestamp milliseconds since the Unix epoch, -1 for none
     * @param key bytes, or null
     * @param value bytes, or null: a tombstone
     * @param headers copied, or null for none
     * @throws IllegalStateException if the record may not fit, see {@link #hasRoomFor}, or the batch is built
     */
    public void appendBuffers(
            long timestamp, @Nullable DirectBuffer key, @Nullable DirectBuffer value, @Nullable RecordHeaders headers) {
        final int keyLength = key == null ? -1 : key.capacity();
        final int valueLength = value == null ? -1 : value.capacity();
        int at = beginRecord(timestamp, keyLength, valueLength, headers);
        at = putField(at, key, 0, keyLength);
        at = putField(at, value, 0, valueLength);
        endRecord(at, timestamp, headers);
    }

    private void checkAppend(long timestamp, int keyLength, int valueLength, int headersBytes) {
        if (isBuilt) {
            throw new IllegalStateException("the batch is already built: recordCount=" + recordCount
                    + "; reset the builder before the first record of the next batch");
        }
        if (timestamp < BatchDescriptor.NO_TIMESTAMP) {
            throw new IllegalArgumentException("timestamp is below -1: timestamp=" + timestamp
                    + "; use milliseconds since the Unix epoch, or -1 for none");
        }
        if (!hasRoomFor(keyLength, valueLength, headersBytes)) {
            throw new IllegalStateException("record does not fit into the batch: recordCount=" + recordCount
                    + ", usedBytes=" + length + ", capacityBytes=" + buffer.capacity() + ", keyLength=" + keyLength
                    + ", valueLength=" + valueLength + ", headersBytes=" + headersBytes
                    + "; build this batch and begin another");
        }
    }

    /** Writes the fields before the key and returns their end. The record counts only after {@link #endRecord}. */
    private int beginRecord(long timestamp, int keyLength, int valueLength, @Nullable RecordHeaders headers) {
        checkAppend(timestamp, keyLength, valueLength, headers == null ? 0 : headers.sizeInBytes());
        if (recordCount == 0) {
            baseTimestamp = timestamp;
        }
        final long timestampDelta = timestamp - baseTimestamp;
        final int body = 1
                + varintSize(timestampDelta)
                + varintSize(recordCount)
                + varintSize(keyLength)
                + Math.max(keyLength, 0)
                + varintSize(valueLength)
                + Math.max(valueLength, 0)
                + (headers == null ? 1 : varintSize(headers.count()) + headers.sizeInBytes());
        if ((body | timestampDelta | recordCount) >>> SHORT_VARINT_BITS == 0) {
            return putShortPrefix(body, (int) timestampDelta);
        }
        final int at = putVarint(length, body);
        buffer.putByte(at, (byte) 0);
        return putVarint(putVarint(at + 1, timestampDelta), recordCount);
    }

    /** Writes length, attributes and both deltas with one store. {@link #sizeBound} covers its spare bytes. */
    private int putShortPrefix(int body, int timestampDelta) {
        final int timestampAt = shortVarintSize(body) + 1;
        final int offsetAt = timestampAt + shortVarintSize(timestampDelta);
        final long word = shortVarint(body)
                | (shortVarint(timestampDelta) << (Byte.SIZE * timestampAt))
                | (shortVarint(recordCount) << (Byte.SIZE * offsetAt));
        final int end = length + offsetAt + shortVarintSize(recordCount);
        buffer.putLong(length, word, LITTLE_ENDIAN);
        return end;
    }

    private static long shortVarint(int value) {
        return value < 64 ? value << 1 : (((value << 1) & 0x7f) | 0x80 | ((value >>> 6) << Byte.SIZE));
    }

    private static int shortVarintSize(int value) {
        return value < 64 ? 1 : 2;
    }

    private void endRecord(int at, long timestamp, @Nullable RecordHeaders headers) {
        if (headers == null) {
            length = putVarint(at, 0);
        } else {
            final int start = putVarint(at, headers.count());
            buffer.putBytes(start, headers.buffer(), 0, headers.sizeInBytes());
            length = start + headers.sizeInBytes();
        }
        recordCount++;
        maxTimestamp = Math.max(maxTimestamp, timestamp);
    }

    private int putField(int at, byte @Nullable [] source, int fieldLength) {
        final int start = putVarint(at, fieldLength);
        if (source == null || fieldLength <= 0) {
            return start;
        }
        buffer.putBytes(start, source, 0, fieldLength);
        return start + fieldLength;
    }

    private int putField(int at, @Nullable ByteBuffer source, int fieldLength) {
        final int start = putVarint(at, fieldLength);
        if (source == null || fieldLength <= 0) {
            return start;
        }
        copyTarget.put(start, source, source.position(), fieldLength);
        return start + fieldLength;
    }

    private int putField(int at, @Nullable DirectBuffer source, int index, int fieldLength) {
        final int start = putVarint(at, fieldLength);
        if (source == null || fieldLength <= 0) {
            return start;
        }
        buffer.putBytes(start, source, index, fieldLength);
        return start + fieldLength;
    }

    private static int varintSize(long value) {
        final long zigZag = (value << 1) ^ (value >> 63);
        if (zigZag >>> 7 == 0) {
            return 1;
        }
        return zigZag >>> 14 == 0 ? 2 : Varint.sizeOf(value);
    }

    /** Nearly all varints of a record take one or two bytes, which are written with one store. */
    private int putVarint(int at, long value) {
        final long zigZag = (value << 1) ^ (value >> 63);
        if (zigZag >>> 7 == 0) {
            buffer.putByte(at, (byte) zigZag);
            return at + 1;
        }
        if (zigZag >>> 14 == 0) {
            buffer.putShort(at, (short) (((zigZag | 0x80) << 8) | (zigZag >>> 7)), BIG_ENDIAN);
            return at + 2;
        }
        return Varint.putLong(buffer, at, value);
    }

    /** Returns the number of records so far. */
    public int recordCount() {
        return recordCount;
    }

    /**
     * Completes the batch, compressing it if a codec is set. Its offset is 0 and its epoch {@code NO_EPOCH} until a
     * log assigns them. No more records can be appended; a second call only updates the producer fields.
     *
     * @param producerId id of the idempotent producer, -1 when there is none
     * @param producerEpoch its epoch, -1 when there is none
     * @param baseSequence sequence number of the first record, -1 when there is none
     * @return the length of the batch in bytes
     * @throws IllegalStateException if the batch has no record
     */
    public int build(long producerId, short producerEpoch, int baseSequence) {
        if (recordCount == 0) {
            throw new IllegalStateException("a batch without records cannot be built; append at least one record");
        }
        if (!isBuilt) {
            final int codec = compressRecords();
            isBuilt = true;
            buffer.putShort(BatchDescriptor.ATTRIBUTES, (short) (attributes | codec), BIG_ENDIAN);
        }
        buffer.putLong(BatchDescriptor.BASE_OFFSET, 0, BIG_ENDIAN);
        buffer.putInt(BatchDescriptor.LENGTH, length - BatchDescriptor.LENGTH_OVERHEAD, BIG_ENDIAN);
        buffer.putInt(BatchDescriptor.LEADER_EPOCH, BatchDescriptor.NO_EPOCH, BIG_ENDIAN);
        buffer.putByte(BatchDescriptor.MAGIC, BatchDescriptor.MAGIC_VALUE);
        buffer.putInt(BatchDescriptor.LAST_OFFSET_DELTA, recordCount - 1, BIG_ENDIAN);
        buffer.putLong(BatchDescriptor.BASE_TIMESTAMP, baseTimestamp, BIG_ENDIAN);
        buffer.putLong(BatchDescriptor.MAX_TIMESTAMP, maxTimestamp, BIG_ENDIAN);
        buffer.putInt(BatchDescriptor.RECORD_COUNT, recordCount, BIG_ENDIAN);
        restamp(producerId, producerEpoch, baseSequence);
        return length;
    }

    private int compressRecords() {
        final Compressor compress = compressor;
        if (compress == null) {
            return Compression.NONE.id();
        }
        final int plain = length - BatchDescriptor.HEADER_LENGTH;
        final int packed = compress.compress(buffer, BatchDescriptor.HEADER_LENGTH, plain);
        length = BatchDescriptor.HEADER_LENGTH + packed;
        return packed < plain ? compress.compression().id() : Compression.NONE.id();
    }

    /**
     * Replaces the producer fields and checksum of the built batch, for a retry after the producer epoch was bumped.
     * The offset and records are unchanged.
     *
     * @param producerId id of the idempotent producer, -1 when there is none
     * @param producerEpoch its epoch, -1 when there is none
     * @param baseSequence sequence number of the first record, -1 when there is none
     */
    public void restamp(long producerId, short producerEpoch, int baseSequence) {
        buffer.putLong(BatchDescriptor.PRODUCER_ID, producerId, BIG_ENDIAN);
        buffer.putShort(BatchDescriptor.PRODUCER_EPOCH, producerEpoch, BIG_ENDIAN);
        buffer.putInt(BatchDescriptor.BASE_SEQUENCE, baseSequence, BIG_ENDIAN);
        final int from = BatchDescriptor.ATTRIBUTES;
        buffer.putInt(BatchDescriptor.CRC, checksum.sum(buffer, from, length - from), BIG_ENDIAN);
    }

    /**
     * Returns the buffer that holds the batch, from index 0 on. It is overwritten by the next batch.
     *
     * @return the builder's memory
     */
    public DirectBuffer buffer() {
        return buffer;
    }

    /**
     * Returns the size of the batch so far.
     *
     * @return bytes, header included
     */
    public int length() {
        return length;
    }
}
