package io.tidemark.log.codec;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** Gzip, as the JDK does it. Its window is always 32 KiB. */
final class GzipCodec implements Codec {
    private static final int CHUNK = 8192;

    @Override
    public OutputStream compressing(OutputStream to, boolean isWide) throws IOException {
        return new GZIPOutputStream(to, CHUNK);
    }

    @Override
    public InputStream decompressing(byte[] from, int length, int historyMax) throws IOException {
        return new GZIPInputStream(new ByteArrayInputStream(from, 0, length), CHUNK);
    }
}
