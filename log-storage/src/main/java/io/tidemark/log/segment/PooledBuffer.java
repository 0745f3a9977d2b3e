package io.tidemark.log.segment;

import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * A direct buffer for a pass over a segment. It saves the copy that the JDK makes for I/O on a heap buffer. The pool
 * holds as many buffers as were ever in use at once, so recovering many logs leaves no direct memory to the garbage
 * collector. Close it once, and do not use the bytes afterwards.
 */
public final class PooledBuffer implements AutoCloseable {
    private static final int CAPACITY = 256 * 1024;
    private static final Queue<PooledBuffer> FREE = new ConcurrentLinkedQueue<>();

    private final ByteBuffer bytes = ByteBuffer.allocateDirect(CAPACITY);

    private PooledBuffer() {}

    public static PooledBuffer acquire() {
        final PooledBuffer free = FREE.poll();
        return free == null ? new PooledBuffer() : free;
    }

    /** Returns the buffer, with arbitrary content, position and limit. */
    public ByteBuffer bytes() {
        return bytes;
    }

    @Override
    public void close() {
        FREE.add(this);
    }
}
