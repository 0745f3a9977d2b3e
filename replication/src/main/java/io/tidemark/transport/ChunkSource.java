package io.tidemark.transport;

import io.netty.buffer.ByteBuf;

/** Takes one connection's chunks from the pool, and charges them to its account. Transport thread only. */
record ChunkSource(ChunkPool pool, ReplyMemory.Account memory) {
    private static final int SMALL_BYTES_MIN = 1024;

    /** Returns an empty chunk. While memory is short, it is little larger than the bytes that are waiting for it. */
    ByteBuf acquire(int wantedBytes) {
        final ByteBuf chunk = wantedBytes < ChunkPool.CHUNK_BYTES && memory.isShort()
                ? pool.allocate(Math.max(SMALL_BYTES_MIN, wantedBytes))
                : pool.acquire();
        memory.add(chunk.capacity());
        return chunk;
    }

    void recycle(ByteBuf chunk) {
        memory.add(-chunk.capacity());
        pool.recycle(chunk);
    }
}
