package io.tidemark.log;

import io.tidemark.log.codec.Decompressor;
import io.tidemark.log.codec.RecordStream;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.RecordFields;
import java.util.Objects;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the records of a {@link RecordBatch} without allocating. Lengths are validated, so malformed records
 * cause an {@link InvalidBatchException} and never an out-of-bounds read. Not thread-safe, and valid only as long as
 * the batch.
 */
public final class RecordCursor {
    private final RecordFields record = new RecordFields();
    private final HeaderCursor headers = new HeaderCursor();
    private DirectBuffer buffer = new UnsafeBuffer(new byte[0]);
    private long baseOffset;
    private int lastDelta;
    private long baseTimestamp;
    private boolean isAppendTime;
    private int recordCount;
    private int limit;
    private int next;
    private int number;
    private int delta;
    /** Created by the first compressed batch. */
    private @Nullable RecordStream stream;

    private boolean isStreamed;

    RecordCursor() {}

    /** Positions the cursor before the first record. */
    RecordCursor wrap(RecordBatch batch, int attributes, DirectBuffer records, int from, int to) {
        if (buffer != records) {
            // Storing a reference costs a GC barrier.
            buffer = records;
        }
        baseOffset = batch.baseOffset();
        lastDelta = batch.lastOffsetDelta();
        isAppendTime = (attributes & BatchDescriptor.TIMESTAMP_TYPE_MASK) != 0;
        baseTimestamp = isAppendTime ? batch.maxTimestamp() : batch.baseTimestamp();
        recordCount = batch.recordCount();
        limit = to;
        next = from;
        number = -1;
        delta = -1;
        isStreamed = false;
        return this;
    }

    /** Opens a compressed batch. Unless it is loaded whole, {@link #next} decompresses what exceeds the window. */
    RecordCursor decompress(RecordBatch batch, int attributes, boolean loadsAll) {
        if (stream == null) {
            stream = new RecordStream(record);
        }
        final Decompressor bytes = stream.bytes();
        // A failure must not leave the cursor in the previous batch.
        recordCount = 0;
        isStreamed = false;
        stream.open(batch.buffer(), batch.index(), batch.sizeInBytes());
        if (loadsAll) {
            bytes.loadAll();
        }
        wrap(batch, attributes, bytes.buffer(), 0, bytes.limit());
        if (!bytes.isEnd()) {
            // Sends every next() to its last branch, so that other batches need no test per record.
            recordCount = 0;
            isStreamed = true;
        }
        return this;
    }

    /** Frees what a large compressed batch holds. */
    void trim() {
        if (stream != null) {
            stream.close();
        }
    }

    /**
     * Advances to the next record.
     *
     * @return false when there is none
     * @throws InvalidBatchException if the bytes are not a valid record, or a stream of them cannot be decompressed
     */
    public boolean next() {
        if (number + 1 >= recordCount) {
            return isStreamed && nextStreamed();
        }
        number++;
        // Kafka's compaction leaves gaps in a batch, so deltas grow but need not count.
        final int deltaMax = lastDelta - (recordCount - 1 - number);
        final int end = record.read(buffer, next, limit, delta + 1, deltaMax);
        if (end < 0) {
            throw malformed(RecordFields.defectOf(end));
        }
        delta = record.offsetDelta();
        if (number + 1 == recordCount && end != limit) {
            throw malformed(BatchDefect.LEFT_IN_BATCH);
        }
        next = end;
        return true;
    }

    private boolean nextStreamed() {
        final RecordStream records = Objects.requireNonNull(stream);
        if (!records.hasNext()) {
            records.close();
            return false;
        }
        final BatchDefect defect = records.orLeftInBatch(records.load());
        number++;
        if (defect != BatchDefect.NONE) {
            throw malformed(defect);
        }
        delta = record.offsetDelta();
        return true;
    }

    private InvalidBatchException malformed(BatchDefect defect) {
        return new InvalidBatchException("malformed record: " + defect.text() + ", baseOffset=" + baseOffset
                + ", record=" + number + (isStreamed ? "" : ", index=" + next + ", limit=" + limit)
                + "; the batch is malformed or corrupt");
    }

    /** Returns the buffer that {@link #keyOffset()} and {@link #valueOffset()} refer to. */
    public DirectBuffer buffer() {
        return buffer;
    }

    /** Returns the log offset of the current record. */
    public long offset() {
        return baseOffset + delta;
    }

    /** Returns the current record's create time or its batch's append time, in milliseconds since the Unix epoch. */
    public long timestamp() {
        return isAppendTime ? baseTimestamp : baseTimestamp + record.timestampDelta();
    }

    /** Returns where the key begins in the buffer. */
    public int keyOffset() {
        return record.keyOffset();
    }

    /**
     * Returns the length of the key.
     *
     * @return bytes, -1 when the key is null
     */
    public int keyLength() {
        return record.keyLength();
    }

    /** Returns where the value begins in the buffer. */
    public int valueOffset() {
        return record.valueOffset();
    }

    /**
     * Returns the length of the value.
     *
     * @return bytes, -1 when the value is null
     */
    public int valueLength() {
        return record.valueLength();
    }

    /** Returns the number of headers. */
    public int headersCount() {
        return record.headersCount();
    }

    /** Returns this cursor's single header cursor, reset to before the first header of the current record. */
    public HeaderCursor headers() {
        return headers.wrap(buffer, record.headersOffset(), record.headersCount());
    }

    /** Returns a copy of the key. A null key yields an empty array and a {@link #keyLength()} of -1. */
    public byte[] key() {
        return copyOf(record.keyOffset(), record.keyLength());
    }

    /** Returns a copy of the value. A null value yields an empty array and a {@link #valueLength()} of -1. */
    public byte[] value() {
        return copyOf(record.valueOffset(), record.valueLength());
    }

    private byte[] copyOf(int index, int length) {
        final byte[] bytes = new byte[Math.max(length, 0)];
        buffer.getBytes(index, bytes);
        return bytes;
    }
}
