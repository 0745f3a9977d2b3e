package io.tidemark.log.codec;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/** Bytes that grow up to a limit. Not thread-safe. */
final class BoundedBytes {
    private static final int LEAST = 4096;

    private final int bytesMax;
    private byte[] bytes = new byte[0];
    private int length;

    BoundedBytes(int bytesMax) {
        this.bytesMax = bytesMax;
    }

    int bytesMax() {
        return bytesMax;
    }

    void clear(int retainedMax) {
        length = 0;
        if (bytes.length > retainedMax) {
            bytes = new byte[0];
        }
    }

    void reserve(int more) throws IOException {
        if (more > bytesMax - length) {
            throw new IOException("decompressed records exceed the size limit: decompressedBytes="
                    + (length + (long) more) + ", decompressedBytesMax=" + bytesMax);
        }
        if (more > bytes.length - length) {
            final long grown = Math.max(LEAST, Math.max(length + (long) more, 2L * bytes.length));
            bytes = Arrays.copyOf(bytes, (int) Math.min(grown, bytesMax));
        }
    }

    /** The memory; it changes with {@link #reserve}. */
    byte[] array() {
        return bytes;
    }

    int length() {
        return length;
    }

    void added(int count) {
        length += count;
    }

    void readAll(InputStream stream) throws IOException {
        while (true) {
            if (length == bytes.length && length < bytesMax) {
                reserve(1);
            }
            if (length == bytesMax) {
                if (stream.read() >= 0) {
                    reserve(1);
                }
                return;
            }
            final int n = stream.read(bytes, length, bytes.length - length);
            if (n < 0) {
                return;
            }
            length += n;
        }
    }
}
