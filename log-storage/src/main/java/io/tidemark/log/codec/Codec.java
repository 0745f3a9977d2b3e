package io.tidemark.log.codec;

import io.tidemark.log.Compression;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** One way to compress bytes, stateless. Thread-safe. */
interface Codec {
    /** Returned when the result would not fit. */
    int NO_ROOM = -1;

    /** The codec; a class of its library is not touched before it is used. */
    static Codec of(Compression compression) {
        return switch (compression) {
            case NONE -> throw new IllegalArgumentException("Compression.NONE has no codec");
            case GZIP -> new GzipCodec();
            case SNAPPY -> new SnappyCodec();
            case LZ4 -> new Lz4Codec();
            case ZSTD -> new ZstdCodec();
        };
    }

    /**
     * Compresses bytes.
     *
     * @return number of bytes of the result, or {@link #NO_ROOM}
     */
    default int compress(byte[] from, int length, byte[] to, int room) throws IOException {
        final FixedOutput target = new FixedOutput(to, room);
        try (OutputStream stream = compressing(target, false)) {
            stream.write(from, 0, length);
        }
        return target.result();
    }

    /** Returns a stream that compresses. A wide one takes more memory to find distant repetitions. */
    OutputStream compressing(OutputStream to, boolean isWide) throws IOException;

    /**
     * Returns a stream that decompresses untrusted input, which it may modify.
     *
     * @param historyMax the most heap that it may take for earlier output, beyond a block of a few MiB
     */
    InputStream decompressing(byte[] from, int length, int historyMax) throws IOException;

    /** Whether to try {@link #decompress} first, because a stream is expensive to create. */
    default boolean prefersArrays() {
        return false;
    }

    /**
     * Decompresses untrusted input in one call.
     *
     * @return number of bytes of the result, or {@link #NO_ROOM}
     */
    default int decompress(byte[] from, int length, byte[] to) throws IOException {
        return NO_ROOM;
    }
}
