package io.tidemark.log.clean;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.Compression;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.codec.ByteSink;
import io.tidemark.log.codec.Compressor;
import io.tidemark.log.codec.Decompressor;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Collects records after a copy of a batch's header, and compresses them with its codec: in one call if they are few,
 * otherwise as a stream. Reusable, not thread-safe.
 */
final class RewrittenBatch implements ByteSink {
    private static final int HEADER = BatchDescriptor.HEADER_LENGTH;

    private final MutableDirectBuffer plain = Buffers.expandable(128);
    private final Packed packed = new Packed();
    private int plainSize;
    private int codec;
    private int sizeMax;
    private boolean isWide;
    private boolean isStreamed;
    private @Nullable OutputStream stream;
    /** Only the last codec's, because each keeps buffers. */
    private @Nullable Compressor compressor;

    /** The stream's output, which is only counted beyond the maximum size. */
    private final class Packed extends OutputStream {
        private final MutableDirectBuffer bytes = Buffers.expandable(128);
        private int size;

        @Override
        public void write(int value) {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] from, int index, int length) {
            if (length <= sizeMax - size) {
                bytes.putBytes(size, from, index, length);
            }
            size += length;
        }
    }

    void begin(RecordBatch original, int sizeMax, boolean isWide) {
        this.sizeMax = sizeMax;
        this.isWide = isWide;
        codec = original.compression().id();
        plain.putBytes(0, original.buffer(), original.index(), HEADER);
        plainSize = HEADER;
        packed.size = HEADER;
        isStreamed = false;
    }

    @Override
    public void accept(DirectBuffer buffer, int index, int length) {
        if (codec != 0 && plainSize - HEADER + length > Decompressor.WINDOW_BYTES) {
            drain();
        }
        plain.putBytes(plainSize, buffer, index, length);
        plainSize += length;
    }

    private void drain() {
        try {
            if (stream == null) {
                stream = compressor().stream(packed, isWide);
                isStreamed = true;
            }
            if (!isIncomplete()) {
                stream.write(plain.byteArray(), HEADER, plainSize - HEADER);
            }
            plainSize = HEADER;
        } catch (final IOException e) {
            throw new UncheckedIOException("records cannot be compressed", e);
        }
    }

    /** Whether output was dropped because it exceeded the maximum size. */
    boolean isIncomplete() {
        return packed.size > sizeMax;
    }

    /** Returns the size of the batch. Clears the codec if it saves nothing. */
    int finish() throws IOException {
        if (isStreamed) {
            drain();
            close();
            packed.bytes.putBytes(0, plain, 0, HEADER);
            return packed.size;
        }
        final int length = plainSize - HEADER;
        final int result = codec == 0 || length == 0 ? length : compressor().compress(plain, HEADER, length);
        if (result == length) {
            final int attributes = BatchDescriptor.attributes(plain, 0) & ~BatchDescriptor.COMPRESSION_MASK;
            plain.putShort(BatchDescriptor.ATTRIBUTES, (short) attributes, BIG_ENDIAN);
        }
        return HEADER + result;
    }

    /** The finished batch, from index 0. */
    MutableDirectBuffer buffer() {
        return isStreamed ? packed.bytes : plain;
    }

    /** Frees the codec's native memory. */
    void close() throws IOException {
        final OutputStream open = stream;
        stream = null;
        if (open != null) {
            open.close();
        }
    }

    private Compressor compressor() {
        if (compressor == null || compressor.compression().id() != codec) {
            compressor = new Compressor(Compression.ofId(codec));
        }
        return compressor;
    }
}
