package io.tidemark.log.archive.upload;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The index at the end of an object of batches. A block is whole batches of up to 64 KiB, or one larger batch, and is
 * the unit in which records are verified. After a version number, each block has its end offset, largest timestamp, end
 * position and CRC32C, in big-endian order.
 */
public final class BlockIndex {
    public static final int BLOCK_BYTES = 64 << 10;
    public static final int ENTRY_BYTES = 28;

    private static final int VERSION = 1;

    private final ByteBuffer bytes;

    /** Wraps verified bytes. */
    public BlockIndex(byte[] bytes) {
        this.bytes = ByteBuffer.wrap(bytes);
    }

    public int blocks() {
        return (bytes.capacity() - Integer.BYTES) / ENTRY_BYTES;
    }

    private static int at(int block) {
        return Integer.BYTES + block * ENTRY_BYTES;
    }

    public long endOffset(int block) {
        return bytes.getLong(at(block));
    }

    public long maxTimestamp(int block) {
        return bytes.getLong(at(block) + 8);
    }

    public long position(int block) {
        return block == 0 ? 0 : bytes.getLong(at(block - 1) + 16);
    }

    public int length(int block) {
        return (int) (position(block + 1) - position(block));
    }

    public int crc(int block) {
        return bytes.getInt(at(block) + 24);
    }

    /** Returns the first block that ends above an offset, or {@link #blocks()}. */
    public int find(long offset) {
        int low = 0;
        int high = blocks();
        while (low < high) {
            final int middle = (low + high) >>> 1;
            if (endOffset(middle) > offset) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /** Reads the blocks from {@code first} up to {@code end}, and returns the first corrupt one, or {@code end}. */
    int verify(InputStream in, int first, int end) throws IOException {
        for (int block = first; block < end; block++) {
            final CRC32C crc = new CRC32C();
            for (int left = length(block); left > 0; left -= BLOCK_BYTES) {
                crc.update(in.readNBytes(Math.min(left, BLOCK_BYTES)));
            }
            if ((int) crc.getValue() != crc(block)) {
                return block;
            }
        }
        return end;
    }

    /** Builds the index of batches that are added in order. */
    static final class Builder {
        private final ByteArrayOutputStream out = new ByteArrayOutputStream();
        private final CRC32C crc = new CRC32C();
        private long position;
        private long blockBytes;
        private long endOffset;
        private long maxTimestamp = Long.MIN_VALUE;

        Builder() {
            out.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(VERSION).array());
        }

        /** Announces a batch, whose bytes follow. */
        void begin(int size, long nextOffset, long timestamp) {
            if (blockBytes + size > BLOCK_BYTES) {
                endBlock();
            }
            blockBytes += size;
            endOffset = nextOffset;
            maxTimestamp = Math.max(maxTimestamp, timestamp);
        }

        /** Returns how many bytes of further batches fit the current block. */
        int room() {
            return (int) Math.max(0, BLOCK_BYTES - blockBytes);
        }

        void update(byte[] bytes, int from, int length) {
            crc.update(bytes, from, length);
        }

        private void endBlock() {
            if (blockBytes > 0) {
                position += blockBytes;
                out.writeBytes(ByteBuffer.allocate(ENTRY_BYTES)
                        .putLong(endOffset)
                        .putLong(maxTimestamp)
                        .putLong(position)
                        .putInt((int) crc.getValue())
                        .array());
                blockBytes = 0;
                maxTimestamp = Long.MIN_VALUE;
                crc.reset();
            }
        }

        byte[] build() {
            endBlock();
            return out.toByteArray();
        }
    }
}
