package io.tidemark.transport.local;

import io.tidemark.log.LogSlice;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.memory.NativeMemory;
import io.tidemark.transport.Frame;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A pooled request or reply of an in-process connection. It has one owner at a time: the sender until it is published,
 * then the receiver until {@link #release}.
 *
 * <p>A request holds a copy of its batch. The producer reuses or frees its own memory when a send times out, and a
 * stalled lane may read the request later than that.
 */
public final class LocalMessage {
    private static final int DIRECT_ALIGNMENT = 16 * 1024;
    private static final byte[] EMPTY = {};

    private final MessagePool pool;
    private final MutableDirectBuffer buffer = Buffers.wrap(EMPTY);
    private final LogSlice lease = new LogSlice();
    private final Frame frame = new Frame();
    private LocalChannel channel;
    private @Nullable NativeMemory direct;

    LocalMessage(LocalChannel channel, MessagePool pool) {
        this.channel = channel;
        this.pool = pool;
    }

    LocalMessage reuseOn(LocalChannel next) {
        channel = next;
        return this;
    }

    LocalChannel channel() {
        return channel;
    }

    /** The content, valid until the message is released. */
    public Frame frame() {
        return frame;
    }

    int capacity() {
        return buffer.capacity();
    }

    int size() {
        return frame.headerLength() + frame.payloadLength();
    }

    void fill(DirectBuffer header, int index, int length, DirectBuffer payload, int payloadIndex, int payloadLength) {
        ensureCapacity(length + payloadLength);
        buffer.putBytes(0, header, index, length);
        buffer.putBytes(length, payload, payloadIndex, payloadLength);
        frame.wrap(buffer, 0, length, payloadLength);
    }

    /** Takes over the lease of a slice as the payload. */
    void attach(LogSlice slice) {
        slice.transferTo(lease);
        frame.lease(lease);
    }

    private void ensureCapacity(int size) {
        if (size > buffer.capacity()) {
            free();
            if (MessagePool.isSmall(size)) {
                buffer.wrap(new byte[BitUtil.findNextPositivePowerOfTwo(size)]);
            } else if (pool.usesDirectMemory()) {
                direct = NativeMemory.allocate(BitUtil.align(size, DIRECT_ALIGNMENT));
                buffer.wrap(direct.bytes());
            } else {
                buffer.wrap(new byte[size]);
            }
        }
    }

    /** Closes the lease, if the receiver has not taken it, and returns the message to its pool. */
    void release() {
        lease.close();
        if (channel.isClosed() || !pool.offer(this)) {
            free();
        }
    }

    void free() {
        buffer.wrap(EMPTY);
        if (direct != null) {
            direct.close();
            direct = null;
        }
    }
}
