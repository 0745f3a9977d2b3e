package io.tidemark.tools.verify;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Walks the uncompressed records of one batch. A record is: varint length, int8 attributes, varlong timestampDelta,
 * varint offsetDelta, varint key length and key, varint value length and value, varint header count and headers.
 * Variable-length numbers are zig-zag encoded, seven bits a byte, the lowest first; a length of -1 means null.
 */
public final class RecordWalk {
    private static final int VARINT_SHIFT_MAX = 28;
    private static final int VARLONG_SHIFT_MAX = 63;

    private final LoggedBatch batch;
    private final ByteBuffer in;
    private int read;
    private int lastDelta = -1;

    RecordWalk(LoggedBatch batch, ByteBuffer in) {
        this.batch = batch;
        this.in = in;
    }

    /**
     * Returns the next record, or null at the end.
     *
     * @throws InvalidLogException if the records do not match the batch header
     */
    public @Nullable LoggedRecord next() throws InvalidLogException {
        if (read == batch.recordCount()) {
            if (in.hasRemaining()) {
                throw corrupt("bytes remain after the last record: left=" + in.remaining());
            }
            return null;
        }
        try {
            LoggedRecord record = readRecord();
            read++;
            return record;
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw corrupt("a record extends past its batch: record=" + read);
        }
    }

    private LoggedRecord readRecord() throws InvalidLogException {
        int length = readVarint();
        if (length < 0 || length > in.remaining()) {
            throw corrupt("a record extends past its batch: record=" + read + ", length=" + length);
        }
        int end = in.position() + length;
        in.get();
        long ownTimestamp = batch.baseTimestamp() + readVarlong();
        long timestamp = batch.isAppendTime() ? batch.maxTimestamp() : ownTimestamp;
        int delta = readVarint();
        if (delta <= lastDelta || delta > batch.lastOffsetDelta()) {
            throw corrupt("offsets in the batch are not increasing: record=" + read + ", offsetDelta=" + delta
                    + ", before=" + lastDelta + ", lastOffsetDelta=" + batch.lastOffsetDelta());
        }
        lastDelta = delta;
        ByteBuffer key = readBytes();
        ByteBuffer value = readBytes();
        List<LoggedRecord.Header> headers = readHeaders();
        if (in.position() != end) {
            throw corrupt("record length mismatch: record=" + read + ", length=" + length + ", actual="
                    + (in.position() - end + length));
        }
        return new LoggedRecord(batch.baseOffset() + delta, timestamp, key, value, headers);
    }

    private List<LoggedRecord.Header> readHeaders() throws InvalidLogException {
        int count = readVarint();
        if (count < 0 || count > in.remaining() / 2) {
            throw corrupt("a record has an invalid number of headers: record=" + read + ", headers=" + count);
        }
        List<LoggedRecord.Header> headers = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            ByteBuffer key = readBytes();
            if (key == null) {
                throw corrupt("a header has no key: record=" + read + ", header=" + i);
            }
            headers.add(new LoggedRecord.Header(key, readBytes()));
        }
        return headers;
    }

    private @Nullable ByteBuffer readBytes() throws InvalidLogException {
        int length = readVarint();
        if (length < 0) {
            return null;
        }
        if (length > in.remaining()) {
            throw corrupt("a field extends past its batch: record=" + read + ", length=" + length);
        }
        ByteBuffer bytes = in.slice(in.position(), length).asReadOnlyBuffer();
        in.position(in.position() + length);
        return bytes;
    }

    private int readVarint() throws InvalidLogException {
        return (int) readZigZag(VARINT_SHIFT_MAX);
    }

    private long readVarlong() throws InvalidLogException {
        return readZigZag(VARLONG_SHIFT_MAX);
    }

    private long readZigZag(int shiftMax) throws InvalidLogException {
        long raw = 0;
        for (int shift = 0; shift <= shiftMax; shift += 7) {
            byte next = in.get();
            raw |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                return (raw >>> 1) ^ -(raw & 1);
            }
        }
        throw corrupt("a varint is too long: record=" + read);
    }

    private InvalidLogException corrupt(String what) {
        return new InvalidLogException(
                what + ", baseOffset=" + batch.baseOffset() + ", recordCount=" + batch.recordCount(),
                batch.file(),
                batch.position());
    }
}
