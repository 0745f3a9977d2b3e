package io.tidemark.log.codec;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyError;
import org.xerial.snappy.SnappyOutputStream;

/**
 * Snappy in the frames of snappy-java's streams: eight bytes {@code 82 'SNAPPY' 00}, version 1 and least compatible
 * version 1 (4 bytes each, big-endian), then blocks of a length (4 bytes) and so many bytes. Bytes without this
 * beginning are taken for one bare block, as Kafka takes them.
 */
final class SnappyCodec implements Codec {
    static final long MAGIC = 0x82534e4150505900L;
    static final int VERSION = 1;
    static final int HEADER = 16;

    private static final int BLOCK = 32 * 1024;

    /** Loads the native code. On an unsupported platform, the library throws an error that is no linkage error. */
    SnappyCodec() {
        try {
            final var unused = Snappy.maxCompressedLength(0);
        } catch (final SnappyError e) {
            throw (UnsatisfiedLinkError) new UnsatisfiedLinkError(e.getMessage()).initCause(e);
        }
    }

    @Override
    public int compress(byte[] from, int length, byte[] to, int room) throws IOException {
        if (room < HEADER) {
            return NO_ROOM;
        }
        final ByteBuffer target = ByteBuffer.wrap(to, 0, room);
        target.putLong(MAGIC).putInt(VERSION).putInt(VERSION);
        final byte[] block = new byte[Snappy.maxCompressedLength(BLOCK)];
        for (int at = 0; at < length; at += BLOCK) {
            final int n = Snappy.compress(from, at, Math.min(BLOCK, length - at), block, 0);
            if (target.remaining() < Integer.BYTES + n) {
                return NO_ROOM;
            }
            target.putInt(n).put(block, 0, n);
        }
        return target.position();
    }

    @Override
    public OutputStream compressing(OutputStream to, boolean isWide) {
        return new SnappyOutputStream(to, isWide ? 2 * BLOCK : BLOCK);
    }

    @Override
    public InputStream decompressing(byte[] from, int length, int historyMax) throws IOException {
        if (length == 0) {
            throw new IOException("snappy block is empty");
        }
        return new SnappyInput(from, length, historyMax);
    }
}
