package io.tidemark.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.PendingWriteQueue;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Holds outgoing plaintext until the socket can take it. SslHandler encrypts all that it is given, so a slow reader's
 * replies would otherwise move from the page cache into memory. Queued bytes count against the channel's water marks.
 */
final class TlsSendQueue {
    /** Fits in one record with any cipher suite. */
    private static final int RECORD_BYTES = 16_000;

    /**
     * A process starts with small records. HotSpot uses the processor's AES-GCM instructions only after thousands of
     * calls, whatever their size, and until then each byte costs many times more.
     */
    private static final int FIRST_RECORD_BYTES = 1000;

    private static final AtomicInteger FIRST_RECORDS_LEFT = new AtomicInteger(50_000);

    /** Rounded up to whole records and encrypted, this fits in two chunks. */
    private static final int WRITE_BYTES = 120_000;

    /** While memory is short, a write is one record of this size, which is all that a full socket then holds. */
    private static final int SHORT_WRITE_BYTES = 4000;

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
                write();
            }
        } catch (RuntimeException | Error e) {
            context.fireExceptionCaught(e);
        } finally {
            isSending = false;
        }
    }

    private void write() {
        final int writeBytes = socket.isMemoryShort() ? SHORT_WRITE_BYTES : WRITE_BYTES;
        final int recordBytes = FIRST_RECORDS_LEFT.get() > 0 ? FIRST_RECORD_BYTES : Math.min(RECORD_BYTES, writeBytes);
        for (int bytes = 0; bytes < writeBytes && !queue.isEmpty(); bytes += recordBytes) {
            if (((ByteBuf) queue.current()).isReadable()) {
                final ChannelFuture unused = context.write(nextRecord(recordBytes));
            } else {
                queue.remove().trySuccess();
            }
        }
        context.flush();
    }

    /** Copies, so that SslHandler never refers to a log slice whose lease has ended. */
    private ByteBuf nextRecord(int bytesMax) {
        if (bytesMax == FIRST_RECORD_BYTES) {
            FIRST_RECORDS_LEFT.decrementAndGet();
        }
        final ByteBuf record = context.alloc().heapBuffer(bytesMax);
        while (record.writerIndex() < bytesMax && !queue.isEmpty()) {
            final ByteBuf first = (ByteBuf) queue.current();
            record.writeBytes(first, Math.min(first.readableBytes(), bytesMax - record.writerIndex()));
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
