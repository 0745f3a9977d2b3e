package io.tidemark.log;

import com.github.luben.zstd.ZstdOutputStream;
import io.tidemark.log.format.BatchChecksum;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.Varint;
import io.tidemark.log.memory.Buffers;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.GZIPOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream;
import org.agrona.MutableDirectBuffer;
import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyOutputStream;

/** Builds a compressed batch as a stream, so that its records never exist in memory. A record's time is its number. */
final class ExpandingBatch {
    private static final byte[] ZEROS = new byte[64 << 10];

    /** How other clients compress. */
    enum Framing {
        GZIP(Compression.GZIP),
        SNAPPY(Compression.SNAPPY),
        BARE_SNAPPY(Compression.SNAPPY),
        LZ4(Compression.LZ4),
        ZSTD(Compression.ZSTD);

        final Compression compression;

        Framing(Compression compression) {
            this.compression = compression;
        }
    }

    private final Framing framing;
    private final ByteArrayOutputStream packed = new ByteArrayOutputStream();
    private final OutputStream out;
    private final MutableDirectBuffer number = Buffers.wrap(new byte[Varint.LONG_BYTES_MAX]);
    private int count;
    private int bytes;

    ExpandingBatch(Framing framing) throws IOException {
        this.framing = framing;
        out = new BufferedOutputStream(
                switch (framing) {
                    case GZIP -> new GZIPOutputStream(packed);
                    case SNAPPY -> new SnappyOutputStream(packed);
                    case BARE_SNAPPY -> new BareSnappy();
                    case LZ4 -> new LZ4FrameOutputStream(packed, LZ4FrameOutputStream.BLOCKSIZE.SIZE_4MB);
                    case ZSTD -> new ZstdOutputStream(packed);
                },
                ZEROS.length);
    }

    /** Joins the elements of separately compressed pieces, as the reference compressor does. */
    private final class BareSnappy extends OutputStream {
        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] from, int index, int length) throws IOException {
            final byte[] block = Snappy.compress(Arrays.copyOfRange(from, index, index + length));
            final int first = Varint.lengthAt(Buffers.wrap(block), 0, block.length, Varint.INT_BYTES_MAX);
            packed.write(block, first, block.length - first);
        }
    }

    /** Adds a record with one header. Its key is zeros and a last byte; its value and header value are zeros. */
    ExpandingBatch add(int keyBytes, int keyEnd, int valueBytes, int headerBytes) throws IOException {
        final int fields = sizeOf(keyBytes) + sizeOf(valueBytes) + sizeOf(headerBytes);
        putNumber(1 + 2 * Varint.sizeOf(count) + fields + 2);
        putNumber(0);
        putNumber(count);
        putNumber(count++);
        putNumber(keyBytes);
        if (keyBytes > 0) {
            putZeros(keyBytes - 1);
            out.write(keyEnd);
            bytes++;
        }
        putNumber(valueBytes);
        putZeros(valueBytes);
        putNumber(1);
        putNumber(0);
        putNumber(headerBytes);
        putZeros(headerBytes);
        return this;
    }

    private static int sizeOf(int fieldBytes) {
        return Varint.sizeOf(fieldBytes) + Math.max(0, fieldBytes);
    }

    private void putNumber(int value) throws IOException {
        final int length = Varint.putInt(number, 0, value);
        out.write(number.byteArray(), 0, length);
        bytes += length;
    }

    private void putZeros(int length) throws IOException {
        for (int left = length; left > 0; left -= ZEROS.length) {
            out.write(ZEROS, 0, Math.min(left, ZEROS.length));
        }
        bytes += Math.max(0, length);
    }

    int count() {
        return count;
    }

    int decompressedBytes() {
        return bytes;
    }

    MutableDirectBuffer build() throws IOException {
        out.close();
        final ByteArrayOutputStream records = new ByteArrayOutputStream();
        for (int left = framing == Framing.BARE_SNAPPY ? bytes : 0; left > 0; left >>>= 7) {
            records.write(left < 0x80 ? left : left | 0x80);
        }
        packed.writeTo(records);
        return batchOf(framing.compression, count, records.toByteArray());
    }

    /** Puts a header before records whose timestamps count from 0. */
    static MutableDirectBuffer batchOf(Compression compression, int count, byte[] records) {
        final ByteBuffer batch = ByteBuffer.allocate(BatchDescriptor.HEADER_LENGTH + records.length);
        batch.putLong(0).putInt(batch.capacity() - 12).putInt(0).put((byte) 2).putInt(0);
        batch.putShort((short) compression.id()).putInt(count - 1).putLong(0).putLong(count - 1);
        batch.putLong(-1).putShort((short) -1).putInt(-1).putInt(count).put(records);
        final MutableDirectBuffer bytes = Buffers.wrap(batch);
        batch.putInt(BatchDescriptor.CRC, new BatchChecksum().sum(bytes, 21, batch.capacity() - 21));
        return bytes;
    }
}
