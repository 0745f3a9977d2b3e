package io.tidemark.log.codec;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.ZstdInputStream;
import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.function.LongSupplier;

/**
 * Zstandard. A call on whole arrays uses its target as the window, while a stream allocates one in native memory.
 */
final class ZstdCodec implements Codec {
    private static final int LEVEL = 3;

    @Override
    public int compress(byte[] from, int length, byte[] to, int room) throws IOException {
        return result(() -> Zstd.compressByteArray(to, 0, room, from, 0, length, LEVEL));
    }

    @Override
    public OutputStream compressing(OutputStream to, boolean isWide) throws IOException {
        final ZstdOutputStreamNoFinalizer stream = new ZstdOutputStreamNoFinalizer(to, LEVEL);
        return isWide ? stream.setLong(ZstdFrames.WINDOW_LOG_MAX) : stream;
    }

    @Override
    public InputStream decompressing(byte[] from, int length, int historyMax) throws IOException {
        ZstdFrames.limitWindows(from, length);
        // This stream's finalizer frees the window of a cursor that the application abandons.
        return new ZstdInputStream(new ByteArrayInputStream(from, 0, length));
    }

    @Override
    public boolean prefersArrays() {
        return true;
    }

    @Override
    public int decompress(byte[] from, int length, byte[] to) throws IOException {
        return result(() -> Zstd.decompressByteArray(to, 0, to.length, from, 0, length));
    }

    /** The library throws for every error, although the documentation of these calls also mentions error codes. */
    private static int result(LongSupplier call) throws IOException {
        try {
            return (int) call.getAsLong();
        } catch (final ZstdException e) {
            if (e.getErrorCode() == Zstd.errDstSizeTooSmall()) {
                return NO_ROOM;
            }
            throw new IOException("zstd: " + e.getMessage(), e);
        }
    }
}
