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

    private final ByteBufAllocator allocator;
    private final ArrayDeque<ByteBuf> free = new ArrayDeque<>();
    private boolean closed;

    ChunkPool(ByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    /** Returns an empty chunk with a reference count of 1, which the caller must return. */
    ByteBuf acquire() {
        final ByteBuf chunk = free.pollFirst();
        return chunk != null ? chunk : allocator.directBuffer(CHUNK_BYTES, CHUNK_BYTES);
    }

    /** Recycles a chunk whose reference count is 1. */
    void recycle(ByteBuf chunk) {
        if (closed || free.size() == FREE_MAX) {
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
