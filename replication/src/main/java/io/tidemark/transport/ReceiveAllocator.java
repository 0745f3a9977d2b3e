package io.tidemark.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Makes a channel read into its transport's buffer. Netty requests the allocator's handle only once, so a channel that
 * changes transport keeps the handle and switches the buffer. Transport thread only.
 */
final class ReceiveAllocator extends DefaultMaxMessagesRecvByteBufAllocator {
    /** The maximum consecutive reads of one connection, for fairness. */
    private static final int READS_MAX = 4;

    private ReceiveBuffer buffer;
    private @Nullable InboundGuard guard;
    private @Nullable ReplyBuffer replies;

    ReceiveAllocator(ReceiveBuffer buffer) {
        super(READS_MAX);
        this.buffer = buffer;
    }

    void limitReadsBy(InboundGuard value) {
        guard = value;
    }

    /** Switches to the buffer of the transport that adopted the channel. */
    void readInto(ReceiveBuffer next) {
        buffer = next;
    }

    /** Switches to a private buffer or, with null, back to the transport's. */
    void readIntoOwn(@Nullable ReplyBuffer own) {
        replies = own;
    }

    @Override
    @SuppressWarnings("deprecation") // Netty has no other way to give a channel its handle.
    public RecvByteBufAllocator.Handle newHandle() {
        return new SharedHandle();
    }

    private final class SharedHandle extends MaxMessageHandle {
        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            if (replies != null) {
                return replies.lend();
            }
            if (guard == null) {
                return buffer.lend(ReceiveBuffer.CAPACITY);
            }
            guard.onSocketRead();
            return buffer.lend(guard.readBytesMax());
        }

        @Override
        public int guess() {
            return ReceiveBuffer.CAPACITY;
        }
    }
}
