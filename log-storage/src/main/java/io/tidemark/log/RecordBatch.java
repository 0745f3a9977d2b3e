package io.tidemark.log;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.codec.Decompressor;
import io.tidemark.log.codec.SharedRecordStreams;
import io.tidemark.log.format.BatchChecksum;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.memory.Buffers;
import org.agrona.DirectBuffer;

/**
 * A reusable view of one record batch in a buffer. {@link #wrap} checks the header and size, so accessors never read
 * out of bounds; {@link #ensureValid()} verifies the checksum. Not thread-safe, and valid only as long as the
 * underlying bytes.
 */
public final class RecordBatch {
    private final BatchChecksum checksum = new BatchChecksum();
    private final RecordCursor cursor = new RecordCursor();
    private DirectBuffer buffer = Buffers.empty();
    private int index;
    private int size;

    /** Creates an empty view; wrap a buffer before any other call. */
    public RecordBatch() {}

    /**
     * Wraps the batch at {@code index}, ignoring any bytes after it.
     *
     * @param buffer the buffer that holds the batch
     * @param index where it begins
     * @param length number of bytes that may be read
     * @return this
     * @throws InvalidBatchException if the bytes do not begin with a batch header whose size fits into {@code length}
     */
    public RecordBatch wrap(DirectBuffer buffer, int index, int length) {
        if (index < 0 || length < 0 || length > buffer.capacity() - index) {
            throw new IndexOutOfBoundsException(
                    "index=" + index + ", length=" + length + ", capacity=" + buffer.capacity());
        }
        final BatchDefect defect = BatchValidator.checkHeader(buffer, index, length, Integer.MAX_VALUE);
        if (defect != BatchDefect.NONE) {
            throw rejection(defect, buffer, index, length);
        }
        if (this.buffer != buffer) {
            // Storing a reference costs a GC barrier.
            this.buffer = buffer;
        }
        this.index = index;
        this.size = (int) BatchDescriptor.sizeInBytes(buffer, index);
        return this;
    }

    /** Returns the wrapped buffer. */
    public DirectBuffer buffer() {
        return buffer;
    }

    /**
     * Returns where the batch begins in the buffer.
     *
     * @return as given to {@link #wrap}
     */
    public int index() {
        return index;
    }

    /**
     * Returns the size of the whole batch.
     *
     * @return bytes, header included
     */
    public int sizeInBytes() {
        return size;
    }

    /** Returns the offset of the first record. */
    public long baseOffset() {
        return BatchDescriptor.baseOffset(buffer, index);
    }

    /**
     * Returns the offset of the last record.
     *
     * @return an offset, inclusive
     */
    public long lastOffset() {
        return BatchDescriptor.lastOffset(buffer, index);
    }

    /** Returns the offset after the last record. */
    public long nextOffset() {
        return lastOffset() + 1;
    }

    /**
     * Returns the epoch of the leader that appended the batch.
     *
     * @return an epoch; {@link Log#NO_EPOCH} before it was appended
     */
    public int leaderEpoch() {
        return BatchDescriptor.leaderEpoch(buffer, index);
    }

    /** Returns the record count from the header. */
    public int recordCount() {
        return BatchDescriptor.recordCount(buffer, index);
    }

    /** Returns whether this empty batch stands for records that {@linkplain Log#salvage salvage} found lost. */
    public boolean isLost() {
        return LostBatch.is(buffer, index);
    }

    /**
     * Returns the id of the idempotent producer.
     *
     * @return an id, -1 when there is none
     */
    public long producerId() {
        return buffer.getLong(index + BatchDescriptor.PRODUCER_ID, BIG_ENDIAN);
    }

    /**
     * Returns the epoch of the idempotent producer.
     *
     * @return an epoch, -1 when there is none
     */
    public short producerEpoch() {
        return buffer.getShort(index + BatchDescriptor.PRODUCER_EPOCH, BIG_ENDIAN);
    }

    /**
     * Returns the sequence number of the first record.
     *
     * @return a number, -1 when there is none
     */
    public int baseSequence() {
        return buffer.getInt(index + BatchDescriptor.BASE_SEQUENCE, BIG_ENDIAN);
    }

    /** Returns the sequence of the last record, or -1 if there is none. Sequences wrap to 0 on overflow. */
    public int lastSequence() {
        final int first = baseSequence();
        return first < 0 ? -1 : (first + lastOffsetDelta()) & Integer.MAX_VALUE;
    }

    /** Returns the first record's timestamp as set by the producer, in milliseconds since the Unix epoch. */
    public long baseTimestamp() {
        return buffer.getLong(index + BatchDescriptor.BASE_TIMESTAMP, BIG_ENDIAN);
    }

    /**
     * Returns the largest timestamp in milliseconds since the Unix epoch. {@link #timestampType()} gives its source.
     */
    public long maxTimestamp() {
        return buffer.getLong(index + BatchDescriptor.MAX_TIMESTAMP, BIG_ENDIAN);
    }

    /**
     * Returns the attribute bits.
     *
     * @return bits 0-2 codec, 3 timestamp type, 4 transactional, 5 control
     */
    public int attributes() {
        return BatchDescriptor.attributes(buffer, index);
    }

    /** Returns whether this is a control batch. */
    public boolean isControl() {
        return (attributes() & BatchDescriptor.CONTROL_MASK) != 0;
    }

    /**
     * Returns whether the records are part of a transaction.
     *
     * @return the transactional bit
     */
    public boolean isTransactional() {
        return (attributes() & BatchDescriptor.TRANSACTIONAL_MASK) != 0;
    }

    /** Returns the timestamp type. With {@link TimestampType#APPEND_TIME}, every record has {@link #maxTimestamp()}. */
    public TimestampType timestampType() {
        return BatchDescriptor.isAppendTime(buffer, index) ? TimestampType.APPEND_TIME : TimestampType.CREATE_TIME;
    }

    /**
     * Returns how the records are compressed.
     *
     * @return the codec
     */
    public Compression compression() {
        return Compression.ofId(BatchDescriptor.codec(buffer, index));
    }

    /**
     * Returns whether the records are compressed.
     *
     * @return true when the attributes name a codec
     */
    public boolean isCompressed() {
        return BatchDescriptor.codec(buffer, index) != 0;
    }

    /**
     * Returns whether the checksum matches. Reads every byte of the batch; safe on mapped files.
     *
     * @return false when the bytes were changed
     */
    public boolean isValid() {
        final int from = BatchDescriptor.ATTRIBUTES;
        return storedChecksum() == checksum.sumMapped(buffer, index + from, size - from);
    }

    /**
     * Verifies the checksum, reading the whole batch.
     *
     * @throws CorruptBatchException if the bytes were changed
     */
    public void ensureValid() {
        if (!isValid()) {
            throw new CorruptBatchException("batch checksum mismatch: field=crc, stored=0x"
                    + Integer.toHexString(storedChecksum()) + ", baseOffset=" + baseOffset() + ", sizeInBytes=" + size
                    + "; the bytes have changed since the batch was built");
        }
    }

    /** Returns the cursor that {@link #records()} resets. */
    RecordCursor cursor() {
        return cursor;
    }

    int lastOffsetDelta() {
        return buffer.getInt(index + BatchDescriptor.LAST_OFFSET_DELTA, BIG_ENDIAN);
    }

    int storedChecksum() {
        return buffer.getInt(index + BatchDescriptor.CRC, BIG_ENDIAN);
    }

    /**
     * Returns this view's single cursor, reset to before the first record. Compressed records are decompressed into the
     * view's memory, up to {@link Compression#DECOMPRESSED_BYTES_MAX}; others are read in place. The bytes of
     * all records stay valid until the next cursor is requested; {@link #streamRecords()} needs less memory.
     *
     * @return the cursor
     * @throws MissingCodecException if the library of the batch's codec is missing
     * @throws InvalidBatchException if the records cannot be decompressed
     */
    public RecordCursor records() {
        return open(true);
    }

    /**
     * Like {@link #records()}, but a record's bytes are valid only until the cursor advances. A compressed batch then
     * needs memory for its compressed bytes, a window of 1 MiB, and the current record if that is larger. If {@link
     * RecordCursor#next()} runs out of memory, it can be called again.
     *
     * @return the cursor
     * @throws MissingCodecException if the library of the batch's codec is missing
     * @throws InvalidBatchException if the first records cannot be decompressed; the cursor reports later ones
     */
    public RecordCursor streamRecords() {
        return open(false);
    }

    private RecordCursor open(boolean loadsAll) {
        final int attributes = attributes();
        if ((attributes & BatchDescriptor.COMPRESSION_MASK) != 0) {
            return cursor.decompress(this, attributes, loadsAll);
        }
        cursor.trim();
        return cursor.wrap(this, attributes, buffer, index + BatchDescriptor.HEADER_LENGTH, index + size);
    }

    /**
     * Returns the timestamp of the first record at or after an offset, without loading keys or values.
     *
     * @return milliseconds since the Unix epoch, or {@link #maxTimestamp()} if there is no such record
     * @throws InvalidBatchException if the records cannot be decompressed or are malformed
     */
    public long timestampAt(long offset) {
        final long[] found = {maxTimestamp()};
        SharedRecordStreams.find(buffer, index, size, (at, timestamp) -> {
            found[0] = at >= offset ? timestamp : found[0];
            return at >= offset;
        });
        return found[0];
    }

    /**
     * Computes what {@link #maxTimestamp()} should be from the records, without loading keys or values.
     *
     * @return milliseconds since the Unix epoch, at least -1
     * @throws InvalidBatchException if the records cannot be decompressed or are malformed
     */
    public long computeMaxTimestamp() {
        final long[] max = {BatchDescriptor.NO_TIMESTAMP};
        SharedRecordStreams.find(buffer, index, size, (at, timestamp) -> {
            max[0] = Math.max(max[0], timestamp);
            return false;
        });
        return max[0];
    }

    /**
     * Describes each record of a batch that is to be appended, without loading keys or values.
     *
     * @throws InvalidBatchException at the first record that cannot be decompressed or is malformed
     */
    public void summarizeRecords(RecordSummaryHandler handler) {
        SharedRecordStreams.summarize(buffer, index, size, handler);
    }

    /**
     * Returns a copy of the encoded records, decompressed if necessary.
     *
     * @return new bytes
     * @throws MissingCodecException if the library of the batch's codec is missing
     * @throws InvalidBatchException if the records cannot be decompressed
     */
    public byte[] recordBytes() {
        try (Decompressor bytes = new Decompressor()) {
            bytes.open(buffer, index, size, Compression.DECOMPRESSED_BYTES_MAX);
            return bytes.copyAll();
        }
    }

    /** A bad field that the checksum covers is corruption if the checksum does not match. */
    private InvalidBatchException rejection(BatchDefect defect, DirectBuffer bytes, int at, int length) {
        final String message = "invalid record batch: " + defect.textAt(bytes, at, length) + ", index=" + at
                + ", length=" + length + "; pass whole batches";
        final boolean isCovered = defect == BatchDefect.BAD_ATTRIBUTES
                || defect == BatchDefect.BAD_COUNT
                || defect == BatchDefect.BAD_PRODUCER;
        final int from = BatchDescriptor.ATTRIBUTES;
        return isCovered
                        && bytes.getInt(at + BatchDescriptor.CRC, BIG_ENDIAN)
                                != checksum.sumMapped(
                                        bytes, at + from, (int) BatchDescriptor.sizeInBytes(bytes, at) - from)
                ? new CorruptBatchException(message)
                : new InvalidBatchException(message);
    }

    /**
     * Frees the memory of a large compressed batch, which requesting the next cursor also does. The cursor is invalid
     * afterwards. The view keeps up to 2 MiB for reuse.
     */
    public void trim() {
        cursor.trim();
    }
}
