package io.tidemark.log.codec;

import io.tidemark.log.Compression;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Bounds the window that zstd frames make a stream allocate. A header may ask for gigabytes, but records within the
 * size limit never refer back further than that limit, so a larger window can be reduced without changing the result.
 */
final class ZstdFrames {
    static final int WINDOW_LOG_MAX = Integer.numberOfTrailingZeros(Compression.DECOMPRESSED_BYTES_MAX);

    private static final int MAGIC = 0xFD2FB528;
    private static final int SKIPPABLE_MAGIC = 0x184D2A50;
    private static final int SINGLE_SEGMENT = 0x20;
    private static final int HAS_CHECKSUM = 0x04;
    /** The upper five bits are the exponent, counted from 10. */
    private static final int WINDOW_DESCRIPTOR_MAX = (WINDOW_LOG_MAX - 10) << 3;

    private static final int RUN_LENGTH_BLOCK = 1;

    private ZstdFrames() {}

    /** Rewrites the frame headers in place, and rejects a frame that declares too much content. */
    static void limitWindows(byte[] bytes, int length) throws IOException {
        final ByteBuffer in = ByteBuffer.wrap(bytes, 0, length).order(ByteOrder.LITTLE_ENDIAN);
        while (in.hasRemaining()) {
            final int magic = require(in, 2 * Integer.BYTES).getInt();
            if (magic == MAGIC) {
                limitWindow(in);
            } else if ((magic & ~0xf) == SKIPPABLE_MAGIC) {
                skip(in, in.getInt());
            } else {
                throw new IOException("zstd frame has an unknown magic number: position=" + in.position());
            }
        }
    }

    private static void limitWindow(ByteBuffer in) throws IOException {
        final int flags = in.get() & 0xff;
        final boolean hasWindow = (flags & SINGLE_SEGMENT) == 0;
        if (hasWindow && (in.get() & 0xff) > WINDOW_DESCRIPTOR_MAX) {
            in.put(in.position() - 1, (byte) WINDOW_DESCRIPTOR_MAX);
        }
        // The dictionary id takes 0, 1, 2 or 4 bytes.
        skip(in, (1 << (flags & 3)) >> 1);
        final int sizeBytes = hasWindow && flags >>> 6 == 0 ? 0 : 1 << (flags >>> 6);
        if (Long.compareUnsigned(readUnsigned(in, sizeBytes), Compression.DECOMPRESSED_BYTES_MAX) > 0) {
            throw LimitException.ofSize(Compression.DECOMPRESSED_BYTES_MAX);
        }
        boolean isLast = false;
        while (!isLast) {
            final int header = (int) readUnsigned(in, 3);
            isLast = (header & 1) != 0;
            skip(in, ((header >>> 1) & 3) == RUN_LENGTH_BLOCK ? 1 : header >>> 3);
        }
        skip(in, (flags & HAS_CHECKSUM) == 0 ? 0 : Integer.BYTES);
    }

    private static long readUnsigned(ByteBuffer in, int bytes) throws IOException {
        require(in, bytes);
        long value = 0;
        for (int i = 0; i < bytes; i++) {
            value |= (in.get() & 0xffL) << (Byte.SIZE * i);
        }
        return value;
    }

    private static void skip(ByteBuffer in, int bytes) throws IOException {
        require(in, bytes).position(in.position() + bytes);
    }

    private static ByteBuffer require(ByteBuffer in, int bytes) throws IOException {
        if (bytes < 0 || bytes > in.remaining()) {
            throw new IOException("zstd frame is incomplete: position=" + in.position());
        }
        return in;
    }
}
