package io.tidemark.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.ReferenceCountUtil;
import io.tidemark.log.memory.Buffers;
import java.util.function.BooleanSupplier;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * The read buffer shared by all connections of a transport. Each read is handled before the next, so reads allocate
 * nothing. A client's buffer starts small, and grows after a read that has filled it.
 */
final class ReceiveBuffer {
    static final int CAPACITY = 256 * 1024;
    static final int CLIENT_CAPACITY = 4 * 1024;

    private final int capacityMin;
    private final BooleanSupplier mayGrow;
    private ByteBuf bytes;
    private MutableDirectBuffer view;
    private boolean hasFailed;

    ReceiveBuffer(ByteBufAllocator allocator, int capacityMin, BooleanSupplier mayGrow) {
        this.capacityMin = capacityMin;
        this.mayGrow = mayGrow;
        bytes = allocator.directBuffer(capacityMin, capacityMin);
        view = Buffers.wrap(bytes.nioBuffer(0, capacityMin));
    }

    /** Allows another attempt to grow after a lack of memory. */
    void forgetFailure() {
        hasFailed = false;
    }

    /** Returns to the initial size. Must not be called during a read. */
    void shrink() {
        if (bytes.capacity() > capacityMin) {
            resize(capacityMin);
        }
    }

    private void resize(int capacity) {
        ByteBuf unused = null;
        try {
            final ByteBuf next = bytes.alloc().directBuffer(capacity, capacity);
            unused = next;
            view = Buffers.wrap(next.nioBuffer(0, capacity));
            unused = bytes;
            bytes = next;
        } catch (OutOfMemoryError e) {
            // Any size works, and each failed attempt stalls the thread.
            hasFailed = true;
        }
        ReferenceCountUtil.release(unused);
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
        if (bytes.capacity() < CAPACITY && !bytes.isWritable() && !hasFailed && mayGrow.getAsBoolean()) {
            resize(4 * bytes.capacity());
        }
        final int start = Math.max(0, bytes.capacity() - bytesMax);
        return bytes.setIndex(start, start).retain();
    }
}
