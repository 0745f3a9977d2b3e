package io.tidemark.log.codec;

import io.tidemark.log.Compression;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.format.BatchDescriptor;
import java.io.IOException;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Decompresses records into bounded memory. The input is copied first, because a fault on a mapped page in native code
 * would crash the JVM. Not thread-safe.
 */
public final class Decompressor {
    private final int retainedMax;
    private final BoundedBytes records;
    private final UnsafeBuffer view = new UnsafeBuffer(new byte[0]);
    private final @Nullable Codec[] codecs = new Codec[BatchDescriptor.COMPRESSION_MAX + 1];
    private byte[] packed = new byte[0];

    public Decompressor(int retainedMax, int bytesMax) {
        this.retainedMax = retainedMax;
        records = new BoundedBytes(bytesMax);
    }

    /** Decompresses a batch with a validated header into {@link #buffer()} and returns the length. */
    public int open(DirectBuffer batch, int index, int size) {
        final int id = BatchDescriptor.codec(batch, index);
        final Compression compression = Compression.ofId(id);
        final int length = size - BatchDescriptor.HEADER_LENGTH;
        if (packed.length < length || packed.length > Math.max(length, retainedMax)) {
            packed = new byte[length];
        }
        batch.getBytes(index + BatchDescriptor.HEADER_LENGTH, packed, 0, length);
        records.clear(retainedMax);
        try {
            Codec codec = codecs[id];
            if (codec == null) {
                codec = Codecs.of(compression);
                codecs[id] = codec;
            }
            codec.decompress(packed, length, records);
        } catch (final IOException | RuntimeException e) {
            // Codecs throw many exception types on malformed input, including unchecked ones.
            throw rejected(batch, index, compression, e);
        } catch (final LinkageError e) {
            throw new MissingCodecException(compression, e);
        }
        view.wrap(records.array());
        return records.length();
    }

    private static InvalidBatchException rejected(
            DirectBuffer batch, int index, Compression compression, Exception cause) {
        final InvalidBatchException rejected = new InvalidBatchException(
                "records cannot be decompressed: field=records, codec=" + compression.label() + ", baseOffset="
                        + BatchDescriptor.baseOffset(batch, index) + ", index=" + index + ", problem="
                        + cause.getMessage() + "; the batch is malformed or corrupt");
        rejected.initCause(cause);
        return rejected;
    }

    public DirectBuffer buffer() {
        return view;
    }
}
