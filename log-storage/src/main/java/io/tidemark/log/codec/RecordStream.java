package io.tidemark.log.codec;

import io.tidemark.log.Compression;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.RecordFields;
import io.tidemark.log.format.Varint;
import io.tidemark.log.memory.Buffers;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of a batch, compressed or not, through the window of a {@link Decompressor}. Only {@link #load}
 * needs memory for a record that is larger than the window. Malformed records are returned as defects; bytes that
 * cannot be decompressed cause an {@code InvalidBatchException}. Reusable, not thread-safe.
 */
public final class RecordStream implements AutoCloseable {
    /** The length, attributes, timestamp delta and offset delta of a record. */
    private static final int PREFIX_BYTES_MAX = 2 * Varint.INT_BYTES_MAX + 1 + Varint.LONG_BYTES_MAX;

    private final Decompressor in = new Decompressor();
    private final RecordFields record;
    private final MutableDirectBuffer prefix = Buffers.wrap(new byte[PREFIX_BYTES_MAX]);
    private int recordCount;
    private int lastDelta;
    private int left;
    private int nextDelta;
    /** The varint that was read last, and the bytes of its record after it. */
    private long number;

    private int rest;
    private @Nullable RecordKey key;
    /** Null if the key is in the window. */
    private @Nullable DirectBuffer keyCopy;

    public RecordStream(RecordFields record) {
        this.record = record;
    }

    /** Moves to before the first record of a batch with a validated header. */
    public void open(DirectBuffer batch, int index, int size) {
        open(batch, index, size, Compression.DECOMPRESSED_BYTES_MAX);
    }

    void open(DirectBuffer batch, int index, int size, int historyMax) {
        recordCount = BatchDescriptor.recordCount(batch, index);
        lastDelta = (int) (BatchDescriptor.lastOffset(batch, index) - BatchDescriptor.baseOffset(batch, index));
        in.open(batch, index, size, historyMax);
        rewind();
    }

    /** Moves back to before the first record. */
    public void rewind() {
        in.rewind();
        left = recordCount;
        nextDelta = 0;
    }

    public boolean hasNext() {
        return left > 0;
    }

    /** Adds to the result of loading or skimming a record the check that no bytes follow the last one. */
    public BatchDefect orLeftInBatch(BatchDefect defect) {
        return defect == BatchDefect.NONE && left == 0 && in.position() < in.limit()
                ? BatchDefect.LEFT_IN_BATCH
                : defect;
    }

    /** Reads the next record into the buffer. Does not advance if it fails, even for lack of memory. */
    public BatchDefect load() {
        return advance(true, ByteSink.DISCARD);
    }

    /** Validates the next record and reads its numbers. Its bytes may not be in the buffer afterwards. */
    public BatchDefect skim() {
        return advance(false, ByteSink.DISCARD);
    }

    /** Like {@link #skim}, and also reads the key as a {@link RecordKey}: see {@link #keyBuffer}. */
    public BatchDefect skimWithKey() {
        keyCopy = null;
        if (readBuffered() < 0) {
            final RecordKey copy = beginKey();
            final BatchDefect defect = advance(false, copy);
            if (defect != BatchDefect.NONE || record.keyOffset() < 0) {
                keyCopy = copy.finish();
                return defect;
            }
        }
        if (record.keyLength() > RecordKey.WHOLE_MAX) {
            final RecordKey copy = beginKey();
            copy.accept(in.buffer(), record.keyOffset(), record.keyLength());
            keyCopy = copy.finish();
        }
        return BatchDefect.NONE;
    }

    private RecordKey beginKey() {
        if (key == null) {
            key = new RecordKey();
        }
        key.begin();
        return key;
    }

    private BatchDefect advance(boolean loads, ByteSink largeKey) {
        int end = readBuffered();
        if (end < 0 && !in.isEnd()) {
            if (!readLength()) {
                return BatchDefect.BAD_RECORD_LENGTH;
            }
            final long size = peekedBytes() + (long) rest;
            in.checkSize(size);
            if (size >= Decompressor.WINDOW_BYTES && !loads) {
                return skimLarge(largeKey);
            }
            in.require((int) size + 1);
            end = readBuffered();
        }
        return end < 0 ? RecordFields.defectOf(end) : BatchDefect.NONE;
    }

    /** Advances if the buffer holds a valid record and shows whether any byte follows it. */
    private int readBuffered() {
        final int limit = in.isEnd() ? in.limit() : in.limit() - 1;
        final int end = record.read(in.buffer(), in.position(), limit, nextDelta, lastDelta - left + 1);
        if (end >= 0) {
            in.position(end);
            countRecord();
        }
        return end;
    }

    private void countRecord() {
        left--;
        nextDelta = record.offsetDelta() + 1;
    }

    /** Applies the rules of {@link RecordFields#read} to a record that passes through the window. */
    private BatchDefect skimLarge(ByteSink largeKey) {
        in.position(in.position() + peekedBytes());
        if (!transfer(1, ByteSink.DISCARD) || !readNumber(Varint.LONG_BYTES_MAX)) {
            return BatchDefect.BAD_RECORD_TIMESTAMP;
        }
        final long timestampDelta = number;
        if (!readNumber(Varint.INT_BYTES_MAX) || number < nextDelta || number > lastDelta - left + 1) {
            return BatchDefect.BAD_RECORD_OFFSET;
        }
        final int offsetDelta = (int) number;
        if (!readField(-1, largeKey)) {
            return BatchDefect.BAD_RECORD_KEY;
        }
        final int keyLength = (int) number;
        if (!readField(-1, ByteSink.DISCARD)) {
            return BatchDefect.BAD_RECORD_VALUE;
        }
        record.describe(timestampDelta, offsetDelta, keyLength, (int) number);
        if (!skimHeaders()) {
            return BatchDefect.BAD_RECORD_HEADERS;
        }
        in.require(1);
        countRecord();
        return rest == 0 ? BatchDefect.NONE : BatchDefect.LEFT_IN_RECORD;
    }

    private boolean skimHeaders() {
        boolean isValid = readNumber(Varint.INT_BYTES_MAX) && number >= 0;
        for (long headers = number; isValid && headers > 0; headers--) {
            isValid = readField(0, ByteSink.DISCARD) && readField(-1, ByteSink.DISCARD);
        }
        return isValid;
    }

    /** Passes over the next record, which was validated before a {@link #rewind}. */
    public void skip() {
        readLength();
        in.transfer(peekedBytes() + rest, ByteSink.DISCARD);
        left--;
    }

    /**
     * Passes on the next record, which was validated before a {@link #rewind}, with its offset delta reduced by {@code
     * firstDelta}. Reads its timestamp delta and offset delta.
     */
    public void copy(int firstDelta, ByteSink to) {
        final int start = in.position();
        if (firstDelta == 0 && readBuffered() >= 0) {
            to.accept(in.buffer(), start, in.position() - start);
            return;
        }
        readLength();
        in.position(in.position() + peekedBytes());
        transfer(1, ByteSink.DISCARD);
        readNumber(Varint.LONG_BYTES_MAX);
        final long timestampDelta = number;
        readNumber(Varint.INT_BYTES_MAX);
        record.describe(timestampDelta, (int) number, -1, -1);
        final int offsetDelta = (int) number - firstDelta;
        int at = Varint.putInt(prefix, 0, 1 + Varint.sizeOf(timestampDelta) + Varint.sizeOf(offsetDelta) + rest);
        prefix.putByte(at++, (byte) 0);
        at = Varint.putLong(prefix, at, timestampDelta);
        to.accept(prefix, 0, Varint.putInt(prefix, at, offsetDelta));
        transfer(rest, to);
        countRecord();
    }

    /** Returns the size that the next record claims, without advancing or validating it. */
    int nextSize() {
        return readLength() ? peekedBytes() + rest : 0;
    }

    /** Sets {@link #rest} to the next record's length, without advancing. */
    private boolean readLength() {
        in.require(Varint.INT_BYTES_MAX);
        final int bytes = peekedBytes();
        rest = bytes < 0 ? 0 : Varint.getInt(in.buffer(), in.position(), bytes);
        return rest > 0;
    }

    /** The size of the length field at the position. */
    private int peekedBytes() {
        return Varint.lengthAt(in.buffer(), in.position(), in.limit(), Varint.INT_BYTES_MAX);
    }

    private boolean readField(int lengthMin, ByteSink to) {
        return readNumber(Varint.INT_BYTES_MAX) && number >= lengthMin && transfer((int) Math.max(0, number), to);
    }

    private boolean readNumber(int bytesMax) {
        in.require(bytesMax);
        final int at = in.position();
        final int bytes = Varint.lengthAt(in.buffer(), at, in.limit(), Math.min(rest, bytesMax));
        if (bytes < 0) {
            return false;
        }
        number = bytesMax == Varint.INT_BYTES_MAX
                ? Varint.getInt(in.buffer(), at, bytes)
                : Varint.getLong(in.buffer(), at, bytes);
        in.position(at + bytes);
        rest -= bytes;
        return true;
    }

    private boolean transfer(int count, ByteSink to) {
        rest -= count;
        return rest >= 0 && in.transfer(count, to);
    }

    public RecordFields record() {
        return record;
    }

    public Decompressor bytes() {
        return in;
    }

    /** After {@link #skimWithKey}: where the key is, or what stands for it in comparisons if it exceeds 64 KiB. */
    public DirectBuffer keyBuffer() {
        return keyCopy == null ? in.buffer() : keyCopy;
    }

    public int keyIndex() {
        return keyCopy == null ? record.keyOffset() : 0;
    }

    /** The length in {@link #keyBuffer}, or -1 for a null key. */
    public int keyLength() {
        return RecordKey.lengthOf(record.keyLength());
    }

    /** Whether the key stays in place until the batch ends. */
    public boolean isKeyStable() {
        return keyCopy == null && in.isEnd();
    }

    @Override
    public void close() {
        in.close();
    }
}
