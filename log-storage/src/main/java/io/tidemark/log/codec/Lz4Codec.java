package io.tidemark.log.codec;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import net.jpountz.lz4.LZ4FrameInputStream;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream.BLOCKSIZE;

/**
 * LZ4 frames of independent blocks of 64 KiB without content checksum, as Kafka's producer writes them. The format
 * allows blocks of up to 4 MiB, and reading holds one at a time.
 */
final class Lz4Codec implements Codec {
    @Override
    public OutputStream compressing(OutputStream to, boolean isWide) throws IOException {
        return new LZ4FrameOutputStream(to, isWide ? BLOCKSIZE.SIZE_4MB : BLOCKSIZE.SIZE_64KB);
    }

    @Override
    public InputStream decompressing(byte[] from, int length, int historyMax) throws IOException {
        return new LZ4FrameInputStream(new ByteArrayInputStream(from, 0, length));
    }
}
