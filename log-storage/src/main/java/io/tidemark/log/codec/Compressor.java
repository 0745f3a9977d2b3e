package io.tidemark.log.codec;

import io.tidemark.log.Compression;
import io.tidemark.log.MissingCodecException;
import java.io.IOException;
import java.io.OutputStream;
import org.agrona.MutableDirectBuffer;

/** Compresses the records of batches. Keeps at most 2 MiB between calls. Not thread-safe. */
public final class Compressor {
    private static final int PROBE_BYTES = 64;
    private static final int RETAINED_BYTES_MAX = 1 << 20;

    private final Compression compression;
    private final Codec codec;
    private byte[] plain = new byte[0];
    private byte[] packed = new byte[0];

    public Compressor(Compression compression) {
        this.compression = compression;
        try {
            codec = Codec.of(compression);
            // Fail early if the library is missing.
            codec.compress(new byte[1], 1, new byte[PROBE_BYTES], PROBE_BYTES);
        } catch (final IOException e) {
            throw new IllegalStateException("codec does not work: codec=" + compression.label(), e);
        } catch (final LinkageError e) {
            throw new MissingCodecException(compression, e);
        }
    }

    public Compression compression() {
        return compression;
    }

    /** Returns a stream that compresses, and must be closed. A wide one takes more memory to find distant repeats. */
    public OutputStream stream(OutputStream to, boolean isWide) throws IOException {
        return codec.compressing(to, isWide);
    }

    /** Compresses in place and returns the new length, or changes nothing if the result would not be smaller. */
    public int compress(MutableDirectBuffer buffer, int index, int length) {
        final byte[] from = plain.length < length ? new byte[length] : plain;
        final byte[] to = packed.length < length ? new byte[length] : packed;
        if (length <= RETAINED_BYTES_MAX) {
            plain = from;
            packed = to;
        }
        buffer.getBytes(index, from, 0, length);
        final int result;
        try {
            result = codec.compress(from, length, to, length - 1);
        } catch (final IOException e) {
            throw new IllegalStateException(
                    "records cannot be compressed: codec=" + compression.label() + ", bytes=" + length, e);
        }
        if (result == Codec.NO_ROOM) {
            return length;
        }
        buffer.putBytes(index, to, 0, result);
        return result;
    }
}
