package io.tidemark.log;

import io.tidemark.log.codec.Decompressor;
import io.tidemark.log.codec.RecordStream;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.RecordFields;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.memory.RawMemory;
import java.nio.MappedByteBuffer;
import java.util.Objects;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the records of a {@link RecordBatch} without allocating. Lengths are validated, so malformed records
 * cause an {@link InvalidBatchException} and never an out-of-bounds read. Not thread-safe, and valid only as long as
 * the batch. The cursor of a tail is valid until the tail moves; see {@link LogTail#record()}.
 */
public final class RecordCursor {
    private static final int NOT_PLAIN =
            BatchDescriptor.COMPRESSION_MASK | BatchDescriptor.TRANSACTIONAL_MASK | BatchDescriptor.CONTROL_MASK;

    private final RecordFields record = new RecordFields();
    private final HeaderCursor headers = new HeaderCursor();
    private DirectBuffer buffer = Buffers.empty();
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
    /** For {@link #tryNext}: where the batch starts, and where the verified bytes end, which is 0 if it is off. */
    private int batchIndex;

    private int batchesEnd;
    /** Whether those bytes are read in place, where a change after their verification need not be noticed. */
    private boolean isTrusted;
    /** Without the JVM flag, the file that holds such bytes. It may be unmapped while the buffer is empty. */
    private @Nullable MappedByteBuffer mapping;
    /** Where the buffer starts in that file. */
    private int origin;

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

    /** Lets {@link #tryNext} continue from the current uncompressed batch to the verified ones that follow it. */
    void follow(int index, int end, boolean isInPlace) {
        isTrusted = isInPlace && buffer.byteArray() == null;
        mapping = isTrusted && RawMemory.base(buffer) instanceof MappedByteBuffer file ? file : null;
        origin = mapping == null ? 0 : buffer.wrapAdjustment();
        batchIndex = index;
        batchesEnd = end;
    }

    boolean isFollowing() {
        return batchesEnd > 0;
    }

    int batchIndex() {
        return batchIndex;
    }

    int batchEnd() {
        return limit;
    }

    /**
     * Advances to the next record, across batches, in the common case. Otherwise it stays in place, and {@link #next}
     * or {@link RecordBatch} has to decide what the bytes are. It stores each field once, after all checks, because
     * reading fields back takes most of the time of the general path.
     *
     * @param offsetMin the offset after the current record
     * @return the record's offset, or -1
     */
    long tryNext(long offsetMin) {
        final DirectBuffer batches = buffer;
        final int end = batchesEnd;
        if (end == 0 || end > batches.capacity()) {
            return -1;
        }
        final int left = recordCount - 1 - number;
        if (left == 0) {
            if (mapping != null) {
                if (tryNextSingle(mapping, limit, end, offsetMin)) {
                    return offsetMin;
                }
                // Other kinds of batches pay for one attempt in each window.
                mapping = null;
            }
            return tryNextBatch(batches, limit, end, offsetMin);
        }
        final int recordEnd = record.read(batches, next, limit, delta + 1, lastDelta - left + 1, isTrusted);
        if (recordEnd < 0 || (left == 1 && recordEnd != limit)) {
            return -1;
        }
        number++;
        next = recordEnd;
        delta = record.offsetDelta();
        return baseOffset + delta;
    }

    /**
     * Takes only a batch as {@link Log#append(byte[], byte[])} writes it. Most of its fields are constants, and no read
     * tests the type of the memory, which makes this faster than {@link #tryNextBatch}.
     */
    private boolean tryNextSingle(MappedByteBuffer file, int index, int end, long offset) {
        final int at = origin + index;
        if (end - index < BatchDescriptor.HEADER_LENGTH || file.getInt(at + BatchDescriptor.RECORD_COUNT) != 1) {
            return false;
        }
        final int size = BatchDescriptor.LENGTH_OVERHEAD + file.getInt(at + BatchDescriptor.LENGTH);
        if (size < BatchDescriptor.HEADER_LENGTH
                || size > end - index
                || file.getLong(at + BatchDescriptor.BASE_OFFSET) != offset
                || file.get(at + BatchDescriptor.MAGIC) != BatchDescriptor.MAGIC_VALUE
                // The last offset delta follows the attributes.
                || file.getLong(at + BatchDescriptor.ATTRIBUTES) >>> Short.SIZE != 0
                || file.getLong(at + BatchDescriptor.PRODUCER_ID) != -1
                || !record.readSingle(file, origin, index + BatchDescriptor.HEADER_LENGTH, index + size)) {
            return false;
        }
        baseOffset = offset;
        lastDelta = 0;
        isAppendTime = false;
        baseTimestamp = file.getLong(at + BatchDescriptor.BASE_TIMESTAMP);
        recordCount = 1;
        batchIndex = index;
        limit = index + size;
        next = index + size;
        number = 0;
        delta = 0;
        return true;
    }

    /** Takes only a whole, uncompressed batch outside any transaction, with one range check for its header. */
    private long tryNextBatch(DirectBuffer batches, int index, int end, long offsetMin) {
        if (end - index < BatchDescriptor.HEADER_LENGTH) {
            return -1;
        }
        final Object memory = RawMemory.base(batches);
        final long at = RawMemory.address(batches) + index;
        final long base = RawMemory.getLong(memory, at + BatchDescriptor.BASE_OFFSET);
        final int length = RawMemory.getInt(memory, at + BatchDescriptor.LENGTH);
        final int attributes = RawMemory.getByte(memory, at + BatchDescriptor.ATTRIBUTES + 1);
        final int last = RawMemory.getInt(memory, at + BatchDescriptor.LAST_OFFSET_DELTA);
        final int count = RawMemory.getInt(memory, at + BatchDescriptor.RECORD_COUNT);
        final boolean isStamped = (attributes & BatchDescriptor.TIMESTAMP_TYPE_MASK) != 0;
        final long timestamp = RawMemory.getLong(
                memory, at + (isStamped ? BatchDescriptor.MAX_TIMESTAMP : BatchDescriptor.BASE_TIMESTAMP));
        if (length < BatchDescriptor.HEADER_LENGTH - BatchDescriptor.LENGTH_OVERHEAD
                || length > end - index - BatchDescriptor.LENGTH_OVERHEAD
                || RawMemory.getByte(memory, at + BatchDescriptor.MAGIC) != BatchDescriptor.MAGIC_VALUE
                || (attributes & NOT_PLAIN) != 0
                || count < 1
                || count - 1 > last
                || base < offsetMin
                || !hasValidProducer(memory, at)) {
            return -1;
        }
        final int batchEnd = index + BatchDescriptor.LENGTH_OVERHEAD + length;
        final int recordEnd =
                record.read(batches, index + BatchDescriptor.HEADER_LENGTH, batchEnd, 0, last - count + 1, isTrusted);
        if (recordEnd < 0 || (count == 1 && recordEnd != batchEnd)) {
            return -1;
        }
        final int first = record.offsetDelta();
        baseOffset = base;
        lastDelta = last;
        isAppendTime = isStamped;
        baseTimestamp = timestamp;
        recordCount = count;
        batchIndex = index;
        limit = batchEnd;
        next = recordEnd;
        number = 0;
        delta = first;
        return base + first;
    }

    private static boolean hasValidProducer(@Nullable Object memory, long at) {
        final long id = RawMemory.getLong(memory, at + BatchDescriptor.PRODUCER_ID);
        return id == -1
                || (id >= 0
                        && RawMemory.getByte(memory, at + BatchDescriptor.PRODUCER_EPOCH) >= 0
                        && RawMemory.getInt(memory, at + BatchDescriptor.BASE_SEQUENCE) >= -1);
    }

    /** Skips the remaining records. */
    void finish() {
        batchesEnd = 0;
        mapping = null;
        recordCount = 0;
        isStreamed = false;
        trim();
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
     * @throws IllegalStateException if a tail has released the bytes
     */
    public boolean next() {
        if (number + 1 >= recordCount) {
            return isStreamed && nextStreamed();
        }
        if (limit > buffer.capacity()) {
            throw invalid();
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
        return copyOf(buffer, record.keyOffset(), record.keyLength());
    }

    /** Returns a copy of the value. A null value yields an empty array and a {@link #valueLength()} of -1. */
    public byte[] value() {
        return copyOf(buffer, record.valueOffset(), record.valueLength());
    }

    /** Checks the range itself, because Agrona's check can be switched off. */
    static byte[] copyOf(DirectBuffer buffer, int index, int length) {
        if (length <= 0) {
            return new byte[0];
        }
        if (index < 0 || length > buffer.capacity() - index) {
            throw invalid();
        }
        final byte[] bytes = new byte[length];
        buffer.getBytes(index, bytes);
        return bytes;
    }

    static IllegalStateException invalid() {
        return new IllegalStateException(
                "record is not valid any more; copy what you need before its tail moves or is closed");
    }
}
