package io.tidemark.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayDeque;

/** A pool of equally sized direct buffers for outgoing frames. Transport thread only. */
final class ChunkPool {
    /** About as much as one system call writes. */
    static final int CHUNK_BYTES = 64 * 1024;

    /** The maximum number of pooled chunks; any more are freed. */
    static final int FREE_MAX = 64;

    /** The chunks that {@link #trim} keeps. */
    private static final int FREE_MIN = 2;

    private final ByteBufAllocator allocator;
    private final long freeMax;
    private final ArrayDeque<ByteBuf> free = new ArrayDeque<>();
    private int unusedSinceTrim;
    private boolean closed;

    ChunkPool(ByteBufAllocator allocator, long freeBytesMax) {
        this.allocator = allocator;
        this.freeMax = Math.max(FREE_MIN, Math.min(FREE_MAX, freeBytesMax / CHUNK_BYTES));
    }

    /** Returns an empty chunk with a reference count of 1, which the caller must return. */
    ByteBuf acquire() {
        final ByteBuf chunk = free.pollFirst();
        unusedSinceTrim = Math.min(unusedSinceTrim, free.size());
        return chunk != null ? chunk : allocate(CHUNK_BYTES);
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

    /** Recycles a chunk whose reference count is 1. */
    void recycle(ByteBuf chunk) {
        if (closed || free.size() == freeMax || chunk.capacity() != CHUNK_BYTES) {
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
