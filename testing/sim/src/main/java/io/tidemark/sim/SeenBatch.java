package io.tidemark.sim;

import io.tidemark.log.memory.Buffers;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.Inflater;
import java.util.zip.InflaterInputStream;
import org.agrona.DirectBuffer;

/**
 * A record batch, parsed from message format v2 independently of the classes under test.
 *
 * @param base the first offset
 * @param next the offset after the last record
 * @param epoch the leader epoch
 * @param hash a hash of all bytes
 * @param ids the record ids, in order
 */
record SeenBatch(long base, long next, int epoch, long hash, List<Long> ids) {
    private static final int EPOCH_AT = 12;
    private static final int CODEC_AT = 22;
    private static final int CODEC_MASK = 7;
    private static final int LAST_DELTA_AT = 23;
    private static final int COUNT_AT = 57;
    private static final int HEADER_BYTES = 61;
    private static final int GZIP_HEADER_BYTES = 10;

    static SeenBatch read(DirectBuffer buffer, int size) {
        long base = bigLong(buffer, 0);
        long hash = 0xcbf29ce484222325L;
        int i = 0;
        for (; i + Long.BYTES <= size; i += Long.BYTES) {
            hash = (hash ^ buffer.getLong(i, ByteOrder.BIG_ENDIAN)) * 0x100000001b3L;
            hash ^= hash >>> 29;
        }
        for (; i < size; i++) {
            hash = (hash ^ buffer.getByte(i)) * 0x100000001b3L;
        }
        List<Long> ids = new ArrayList<>();
        boolean isCompressed = (buffer.getByte(CODEC_AT) & CODEC_MASK) != 0;
        Cursor cursor = isCompressed ? new Cursor(inflate(buffer, size), 0) : new Cursor(buffer, HEADER_BYTES);
        for (int left = bigInt(buffer, COUNT_AT); left > 0; left--) {
            ids.add(cursor.nextId());
        }
        long next = base + bigInt(buffer, LAST_DELTA_AT) + 1;
        return new SeenBatch(base, next, bigInt(buffer, EPOCH_AT), hash, ids);
    }

    /** Simulated producers use only gzip. Its trailer is ignored, because that is where faults corrupt a batch. */
    private static DirectBuffer inflate(DirectBuffer buffer, int size) {
        byte[] packed = new byte[size - HEADER_BYTES - GZIP_HEADER_BYTES];
        buffer.getBytes(size - packed.length, packed);
        Inflater inflater = new Inflater(true);
        try (InputStream records = new InflaterInputStream(new ByteArrayInputStream(packed), inflater)) {
            return Buffers.wrap(records.readAllBytes());
        } catch (IOException failed) {
            throw new IllegalStateException("a batch cannot be decompressed: offset=" + bigLong(buffer, 0), failed);
        } finally {
            inflater.end();
        }
    }

    private static long bigLong(DirectBuffer buffer, int at) {
        return ((long) bigInt(buffer, at) << Integer.SIZE) | (bigInt(buffer, at + Integer.BYTES) & 0xffffffffL);
    }

    private static int bigInt(DirectBuffer buffer, int at) {
        int value = 0;
        for (int i = 0; i < Integer.BYTES; i++) {
            value = (value << Byte.SIZE) | (buffer.getByte(at + i) & 0xff);
        }
        return value;
    }

    boolean isSameAs(SeenBatch other) {
        return base == other.base && next == other.next && epoch == other.epoch && hash == other.hash;
    }

    @Override
    public String toString() {
        return "[" + base + "," + next + ") epoch=" + epoch + " hash=" + Long.toHexString(hash);
    }

    private static final class Cursor {
        private final DirectBuffer buffer;
        private int at;

        private Cursor(DirectBuffer buffer, int at) {
            this.buffer = buffer;
            this.at = at;
        }

        private long nextId() {
            int end = (int) number();
            end += at;
            at++;
            number();
            number();
            int keyLength = (int) number();
            at += Math.max(0, keyLength);
            int valueLength = (int) number();
            long id = -1;
            if (valueLength >= Long.BYTES) {
                id = bigLong(buffer, at);
            }
            at = end;
            return id;
        }

        private long number() {
            long raw = 0;
            int shift = 0;
            byte b;
            do {
                b = buffer.getByte(at++);
                raw |= (b & 0x7fL) << shift;
                shift += 7;
            } while (b < 0);
            return (raw >>> 1) ^ -(raw & 1);
        }
    }
}
