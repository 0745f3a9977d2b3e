package io.tidemark.log.codec;

import io.tidemark.log.memory.BulkInputStream;
import java.io.IOException;

/**
 * Decompresses one large snappy block in pieces, which the library cannot do. librdkafka and other clients write a
 * whole batch as one block.
 *
 * <p>A block is its decompressed length, then elements: literals, and copies of earlier output. A first pass validates
 * them and finds the longest distance of a copy. Only that much output is kept, which is at most 64 KiB for the
 * reference compressor. Not thread-safe.
 */
final class SnappyBlockInput extends BulkInputStream {
    private static final int LITERAL = 0;
    private static final int SHORT_COPY = 1;
    private static final int COPY = 2;
    /** A literal's tag holds lengths below this, and otherwise the size of a length field. */
    private static final int LONG_LITERAL = 60;

    private final byte[] from;
    private final int end;
    /** A ring of the latest output of earlier reads. */
    private final byte[] history;

    private int historyEnd;
    private int at;
    /** The bytes that the current element has yet to produce. */
    private int left;
    /** How far back the current element copies from; 0 for a literal. */
    private int distance;

    SnappyBlockInput(byte[] from, int index, int length, int claimed, int historyMax) throws IOException {
        this.from = from;
        end = index + length;
        int first = index + 1;
        while (first < end && from[first - 1] < 0) {
            first++;
        }
        at = first;
        final int distanceMax = validate(claimed);
        if (distanceMax > historyMax) {
            throw new LimitException("copyDistance=" + distanceMax + ", copyDistanceMax=" + historyMax);
        }
        history = new byte[distanceMax];
        at = first;
        left = 0;
    }

    private int validate(int claimed) throws IOException {
        int distanceMax = 1;
        long produced = 0;
        while (at < end) {
            readTag();
            if (distance > produced) {
                throw malformed();
            }
            distanceMax = Math.max(distanceMax, distance);
            produced += left;
            at += distance == 0 ? left : 0;
        }
        if (produced != claimed) {
            throw new IOException("snappy block has a wrong length: claimedBytes=" + claimed + ", bytes=" + produced);
        }
        return distanceMax;
    }

    private void readTag() throws IOException {
        final int tag = from[at++] & 0xff;
        final int type = tag & 3;
        final int upper = tag >>> 2;
        if (type == LITERAL) {
            left = 1 + (upper < LONG_LITERAL ? upper : readLittleEndian(upper - LONG_LITERAL + 1));
            distance = 0;
        } else if (type == SHORT_COPY) {
            left = 4 + (upper & 7);
            distance = (upper >>> 3 << Byte.SIZE) | readLittleEndian(1);
        } else {
            left = 1 + upper;
            distance = readLittleEndian(type == COPY ? Short.BYTES : Integer.BYTES);
        }
        if (type == LITERAL ? left < 0 || left > end - at : distance <= 0) {
            throw malformed();
        }
    }

    private int readLittleEndian(int bytes) throws IOException {
        if (bytes > end - at) {
            throw malformed();
        }
        int value = 0;
        for (int i = 0; i < bytes; i++) {
            value |= (from[at++] & 0xff) << (Byte.SIZE * i);
        }
        return value;
    }

    private IOException malformed() {
        return new IOException("snappy element is malformed: position=" + at);
    }

    @Override
    public int read(byte[] to, int index, int room) throws IOException {
        int done = 0;
        while (done < room && (left > 0 || at < end)) {
            if (left == 0) {
                readTag();
            }
            final int count = Math.min(left, room - done);
            if (distance == 0) {
                System.arraycopy(from, at, to, index + done, count);
                at += count;
            } else {
                copy(to, index, done, count);
            }
            done += count;
            left -= count;
        }
        remember(to, index + done, Math.min(done, history.length));
        return done == 0 && room > 0 ? -1 : done;
    }

    /** Copies byte by byte, because a copy may overlap its own output. */
    private void copy(byte[] to, int index, int done, int count) {
        for (int i = done; i < done + count; i++) {
            final int source = i - distance;
            to[index + i] =
                    source >= 0 ? to[index + source] : history[Math.floorMod(historyEnd + source, history.length)];
        }
    }

    private void remember(byte[] output, int outputEnd, int count) {
        final int first = Math.min(count, history.length - historyEnd);
        System.arraycopy(output, outputEnd - count, history, historyEnd, first);
        System.arraycopy(output, outputEnd - count + first, history, 0, count - first);
        historyEnd = (historyEnd + count) % history.length;
    }
}
