package io.tidemark.log.codec;

import io.tidemark.log.Compression;
import io.tidemark.log.MissingCodecException;
import java.io.IOException;
import org.agrona.MutableDirectBuffer;

/** Compresses the records of batches. Keeps memory of about twice the largest batch. Not thread-safe. */
public final class Compressor {
    private static final int PROBE_BYTES = 64;

    private final Compression compression;
    private final Codec codec;
    private byte[] plain = new byte[0];
    private byte[] packed = new byte[0];

    public Compressor(Compression compression) {
        this.compression = compression;
        try {
            codec = Codecs.of(compression);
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

    /** Compresses in place and returns the new length, or changes nothing if the result would not be smaller. */
    public int compress(MutableDirectBuffer buffer, int index, int length) {
        if (plain.length < length) {
            plain = new byte[length];
        }
        if (packed.length < length) {
            packed = new byte[length];
        }
        buffer.getBytes(index, plain, 0, length);
        final int result;
        try {
            result = codec.compress(plain, length, packed, length - 1);
        } catch (final IOException e) {
            throw new IllegalStateException(
                    "records cannot be compressed: codec=" + compression.label() + ", bytes=" + length, e);
        }
        if (result == Codec.NO_ROOM) {
            return length;
        }
        buffer.putBytes(index, packed, 0, result);
        return result;
    }
}
