package io.tidemark.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.PendingWriteQueue;
import java.nio.channels.ClosedChannelException;

/**
 * Holds outgoing plaintext until the socket can take it. SslHandler encrypts all that it is given, so a slow reader's
 * replies would otherwise move from the page cache into memory. Queued bytes count against the channel's water marks.
 */
final class TlsSendQueue {
    /** Fits in one record with any cipher suite. */
    private static final int RECORD_BYTES = 16_000;

    /** Encrypted, this many records fill two chunks. */
    private static final int RECORDS_PER_WRITE = 8;

    private final ChannelHandlerContext context;
    private final TlsRecords socket;
    private final PendingWriteQueue queue;
    private boolean isSending;

    TlsSendQueue(ChannelHandlerContext context, TlsRecords socket) {
        this.context = context;
        this.socket = socket;
        this.queue = new PendingWriteQueue(context);
    }

    void add(Object bytes, ChannelPromise promise) {
        queue.add(bytes, promise);
    }

    /** Encrypts and writes until the queue is empty or the socket is full. */
    void send() {
        if (isSending) {
            return;
        }
        isSending = true;
        try {
            while (!queue.isEmpty() && socket.isDrained() && context.channel().isActive()) {
                for (int i = 0; i < RECORDS_PER_WRITE && !queue.isEmpty(); i++) {
                    final ChannelFuture unused = context.write(nextRecord());
                }
                context.flush();
            }
        } catch (RuntimeException | Error e) {
            context.fireExceptionCaught(e);
        } finally {
            isSending = false;
        }
    }

    /** Copies, so that SslHandler never refers to a log slice whose lease has ended. */
    private ByteBuf nextRecord() {
        final ByteBuf record = context.alloc().heapBuffer(RECORD_BYTES);
        while (record.isWritable() && !queue.isEmpty()) {
            final ByteBuf first = (ByteBuf) queue.current();
            record.writeBytes(first, Math.min(first.readableBytes(), record.writableBytes()));
            if (!first.isReadable()) {
                queue.remove().trySuccess();
            }
        }
        return record;
    }

    void discard() {
        if (!queue.isEmpty()) {
            queue.removeAndFailAll(new ClosedChannelException());
        }
    }
}
