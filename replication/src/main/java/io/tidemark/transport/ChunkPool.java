package io.tidemark.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayDeque;

/**
 * A pool of direct buffers for outgoing frames. Each new one is twice as large as the last, up to {@link #CHUNK_BYTES}.
 * Transport thread only.
 */
final class ChunkPool {
    /** About as much as one system call writes. */
    static final int CHUNK_BYTES = 64 * 1024;

    /** The size of a client's first chunk. */
    static final int CLIENT_CHUNK_BYTES = 2 * 1024;

    /** The maximum number of pooled chunks; any more are freed. */
    static final int FREE_MAX = 64;

    /** The chunks that {@link #trim} keeps. */
    private static final int FREE_MIN = 2;

    private final ByteBufAllocator allocator;
    private final long freeMax;
    private final ArrayDeque<ByteBuf> free = new ArrayDeque<>();
    private final int firstBytes;
    private int nextBytes;
    private long recycledBytes;
    private int unusedSinceTrim;
    private boolean closed;

    ChunkPool(ByteBufAllocator allocator, int firstBytes, long freeBytesMax) {
        this.firstBytes = firstBytes;
        this.nextBytes = firstBytes;
        this.allocator = allocator;
        this.freeMax = Math.max(FREE_MIN, Math.min(FREE_MAX, freeBytesMax / CHUNK_BYTES));
    }

    /** Returns an empty chunk with a reference count of 1, which the caller must return. */
    ByteBuf acquire() {
        final ByteBuf chunk = free.pollFirst();
        unusedSinceTrim = Math.min(unusedSinceTrim, free.size());
        if (chunk != null) {
            return chunk;
        }
        final ByteBuf added = allocate(nextBytes);
        nextBytes = Math.min(CHUNK_BYTES, 2 * nextBytes);
        return added;
    }

    /** Like {@link #acquire}, for another size. */
    ByteBuf allocate(int bytes) {
        return allocator.directBuffer(bytes, bytes);
    }

    /** Frees the chunks that were not needed since the last call. */
    void trim() {
        for (int i = 0; i < unusedSinceTrim && free.size() > FREE_MIN; i++) {
            free.removeLast().release();
        }
        unusedSinceTrim = free.size();
    }

    /** Frees the pooled chunks that are larger than the first. */
    void shrink() {
        for (int i = free.size(); i > 0; i--) {
            if (free.getFirst().capacity() > firstBytes) {
                free.removeFirst().release();
            } else {
                free.addLast(free.removeFirst());
            }
        }
        nextBytes = Math.min(nextBytes, 2 * firstBytes);
    }

    /** Returns the bytes that have passed through chunks so far. */
    long recycledBytes() {
        return recycledBytes;
    }

    /** Recycles a chunk whose reference count is 1. */
    void recycle(ByteBuf chunk) {
        recycledBytes += chunk.writerIndex();
        if (closed || free.size() == freeMax || chunk.capacity() < firstBytes) {
            chunk.release();
        } else {
            free.addFirst(chunk.clear());
        }
    }

    /** Frees the pooled chunks. Chunks returned later are freed too. */
    void close() {
        closed = true;
        free.forEach(ByteBuf::release);
        free.clear();
    }
}
