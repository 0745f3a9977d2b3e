package io.tidemark.statemachine.core;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Bytes that are added at the end and removed from the start, in blocks. A position counts all bytes ever added. */
final class ByteQueue {
    private static final int BLOCK_BYTES = 16 << 10;

    private final List<ByteBuffer> blocks = new ArrayList<>();
    private long firstBlock;
    private long end;

    long end() {
        return end;
    }

    void add(byte[] bytes) {
        for (int done = 0; done < bytes.length; ) {
            final int at = (int) (end % BLOCK_BYTES);
            if (at == 0) {
                blocks.add(ByteBuffer.allocate(BLOCK_BYTES));
            }
            final int count = Math.min(bytes.length - done, BLOCK_BYTES - at);
            blockOf(end).put(at, bytes, done, count);
            done += count;
            end += count;
        }
    }

    byte[] get(long position, int length) {
        final byte[] bytes = new byte[length];
        for (int done = 0; done < length; ) {
            final int at = (int) ((position + done) % BLOCK_BYTES);
            final int count = Math.min(length - done, BLOCK_BYTES - at);
            blockOf(position + done).get(at, bytes, done, count);
            done += count;
        }
        return bytes;
    }

    void removeBelow(long position) {
        blocks.subList(0, (int) (position / BLOCK_BYTES - firstBlock)).clear();
        firstBlock = position / BLOCK_BYTES;
    }

    private ByteBuffer blockOf(long position) {
        return blocks.get((int) (position / BLOCK_BYTES - firstBlock));
    }
}
