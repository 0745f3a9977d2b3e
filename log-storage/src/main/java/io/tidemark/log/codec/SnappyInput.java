package io.tidemark.log.codec;

import io.tidemark.log.memory.BulkInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.xerial.snappy.Snappy;

/**
 * Reads snappy frames or one bare block. The library's stream is not used, because it allocates as much as a block
 * claims. Not thread-safe.
 */
final class SnappyInput extends BulkInputStream {
    /** Larger blocks are decompressed in pieces, which is slower. */
    private static final int WHOLE_BLOCK_MAX = 1 << 20;

    private final byte[] from;
    private final ByteBuffer source;
    private final int historyMax;
    private final boolean isFramed;
    /** What remains of a block that did not fit in the caller's array. */
    private InputStream rest = InputStream.nullInputStream();

    SnappyInput(byte[] from, int length, int historyMax) {
        this.from = from;
        this.historyMax = historyMax;
        source = ByteBuffer.wrap(from, 0, length);
        isFramed = length >= Long.BYTES && source.getLong(0) == SnappyCodec.MAGIC;
    }

    @Override
    public int read(byte[] to, int index, int room) throws IOException {
        int count = room == 0 ? 0 : rest.read(to, index, room);
        while (count < 0 && skipHeaders()) {
            count = readBlock(to, index, room);
        }
        return count;
    }

    /** Returns whether a block follows. */
    private boolean skipHeaders() throws IOException {
        while (isFramed
                && source.remaining() >= SnappyCodec.HEADER
                && source.getLong(source.position()) == SnappyCodec.MAGIC) {
            final int least = source.getInt(source.position() + Long.BYTES + Integer.BYTES);
            if (least > SnappyCodec.VERSION) {
                throw new IOException("snappy frames of a newer version: version=" + least);
            }
            source.position(source.position() + SnappyCodec.HEADER);
        }
        return source.hasRemaining();
    }

    /** Begins the next block, and returns -1 if it is empty. */
    private int readBlock(byte[] to, int index, int room) throws IOException {
        final int length = !isFramed ? source.remaining() : source.remaining() < Integer.BYTES ? -1 : source.getInt();
        if (length < 1 || length > source.remaining()) {
            throw new IOException("snappy block does not fit: blockBytes=" + length + ", left=" + source.remaining());
        }
        final int start = source.position();
        source.position(start + length);
        final int claimed = Snappy.uncompressedLength(from, start, length);
        if (claimed < 0) {
            throw new IOException("snappy block claims a negative length: claimedBytes=" + claimed);
        }
        if (claimed > WHOLE_BLOCK_MAX) {
            rest = new SnappyBlockInput(from, start, length, claimed, historyMax);
        } else if (claimed > room) {
            final byte[] block = new byte[claimed];
            rest = new ByteArrayInputStream(block, 0, Snappy.uncompress(from, start, length, block, 0));
        } else {
            final int count = Snappy.uncompress(from, start, length, to, index);
            return count == 0 ? -1 : count;
        }
        return rest.read(to, index, room);
    }
}
