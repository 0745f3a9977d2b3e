package io.tidemark.log.codec;

import java.io.IOException;

/** One way to compress bytes, stateless. Thread-safe. */
interface Codec {
    /** Returned when the result would not fit. */
    int NO_ROOM = -1;

    /**
     * Compresses bytes.
     *
     * @return number of bytes of the result, or {@link #NO_ROOM}
     */
    int compress(byte[] from, int length, byte[] to, int room) throws IOException;

    /** Decompresses untrusted input. Must allocate no more than {@code to} allows. */
    void decompress(byte[] from, int length, BoundedBytes to) throws IOException;
}
