package io.tidemark.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.tidemark.log.memory.Buffers;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * The read buffer shared by all connections of a transport. Each read is handled before the next, so reads allocate
 * nothing.
 */
final class ReceiveBuffer {
    static final int CAPACITY = 256 * 1024;

    private final ByteBuf bytes;
    private final MutableDirectBuffer view;

    ReceiveBuffer(ByteBufAllocator allocator) {
        bytes = allocator.directBuffer(CAPACITY, CAPACITY);
        view = Buffers.wrap(bytes.nioBuffer(0, CAPACITY));
    }

    /** Returns a view with the same indices as Netty's buffer. */
    DirectBuffer view() {
        return view;
    }

    void release() {
        bytes.release();
    }

    /** Returns the empty buffer with room for at most this many bytes. It must be released before the next read. */
    ByteBuf lend(int bytesMax) {
        if (bytes.refCnt() != 1) {
            throw new IllegalStateException(
                    "a read began before the bytes of the last one were handled: references=" + bytes.refCnt());
        }
        final int start = Math.max(0, CAPACITY - bytesMax);
        return bytes.setIndex(start, start).retain();
    }
}
