package io.tidemark.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.NotSslRecordException;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Copies TLS records between the transport's direct buffers and the heap, where the JDK's ciphers are fastest. It
 * passes on whole records only, so a connection holds at most one between reads, and never the shared read buffer.
 */
final class TlsRecords extends ChannelDuplexHandler {
    static final byte HANDSHAKE = 22;
    static final byte MAJOR_VERSION = 3;

    private static final int HEADER_BYTES = 5;
    private static final int BODY_BYTES_MAX = 18 * 1024;

    /** Netty buffers all input while a handshake step waits for its thread. */
    private static final int HANDSHAKE_BYTES_MAX = 128 * 1024;

    /** Reached only by a peer that keeps requesting key updates and reads nothing. */
    private static final int BYTES_IN_FLIGHT_MAX = 16 * ChunkPool.CHUNK_BYTES;

    private final Runnable onDrained;
    private final ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    private ChunkSource pool;
    private @Nullable ByteBuf incoming;
    private @Nullable ByteBuf outgoing;
    private int incomingBytes;
    private int bytesInFlight;
    private int handshakeBytes;
    private boolean isEstablished;

    TlsRecords(ChunkSource pool, Runnable onDrained) {
        this.pool = pool;
        this.onDrained = onDrained;
    }

    /** Switches to another transport's pool. The handler must be drained. */
    void usePool(ChunkSource next) {
        pool = next;
    }

    void onEstablished() {
        isEstablished = true;
    }

    /** Returns whether the socket has accepted everything that was flushed. */
    boolean isDrained() {
        return bytesInFlight == 0;
    }

    boolean isMemoryShort() {
        return pool.memory().isShort();
    }

    @Override
    public void read(ChannelHandlerContext context) {
        // SslHandler asks for more input even while reading is paused.
        if (context.channel().config().isAutoRead()) {
            context.read();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) throws SSLException {
        final ByteBuf bytes = (ByteBuf) message;
        try {
            while (bytes.isReadable() && context.channel().isOpen()) {
                if (incoming != null) {
                    incoming.writeBytes(bytes, Math.min(bytes.readableBytes(), incomingBytes - incoming.writerIndex()));
                } else if (!header.put(bytes.readByte()).hasRemaining()) {
                    incoming = beginRecord(context);
                }
                final ByteBuf record = incoming;
                if (record != null && record.writerIndex() == incomingBytes) {
                    incoming = null;
                    context.fireChannelRead(record);
                }
            }
        } finally {
            bytes.release();
        }
    }

    private ByteBuf beginRecord(ChannelHandlerContext context) throws SSLException {
        header.clear();
        final int bodyBytes = Short.toUnsignedInt(header.getShort(3));
        if (header.get(1) != MAJOR_VERSION || bodyBytes > BODY_BYTES_MAX) {
            throw new NotSslRecordException();
        }
        if (isEstablished && header.get(0) == HANDSHAKE) {
            throw new SSLException("renegotiation is not supported");
        }
        incomingBytes = HEADER_BYTES + bodyBytes;
        handshakeBytes += isEstablished ? 0 : incomingBytes;
        if (handshakeBytes > HANDSHAKE_BYTES_MAX || bytesInFlight > BYTES_IN_FLIGHT_MAX) {
            throw new SSLException("the peer sent too many handshake messages");
        }
        return context.alloc().heapBuffer(incomingBytes).writeBytes(header.array());
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        final ByteBuf records = (ByteBuf) message;
        try {
            while (records.isReadable() && context.channel().isOpen()) {
                final ByteBuf chunk = outgoing == null ? pool.acquire(records.readableBytes()) : outgoing;
                outgoing = chunk;
                chunk.writeBytes(records, Math.min(records.readableBytes(), chunk.writableBytes()));
                if (!chunk.isWritable()) {
                    writeChunk(context);
                }
            }
        } catch (OutOfMemoryError e) {
            // Netty would only fail the promise, and the connection would stay open without these bytes.
            context.fireExceptionCaught(e);
        } finally {
            records.release();
        }
        promise.trySuccess();
    }

    @Override
    public void flush(ChannelHandlerContext context) {
        writeChunk(context);
        context.flush();
    }

    private void writeChunk(ChannelHandlerContext context) {
        final ByteBuf chunk = outgoing;
        if (chunk == null) {
            return;
        }
        outgoing = null;
        bytesInFlight += chunk.capacity();
        final ChannelFuture unused = context.write(chunk.retain()).addListener(done -> {
            bytesInFlight -= chunk.capacity();
            pool.recycle(chunk);
            if (!done.isSuccess()) {
                context.fireExceptionCaught(done.cause());
            } else if (isDrained()) {
                onDrained.run();
            }
        });
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (incoming != null) {
            incoming.release();
            incoming = null;
        }
        if (outgoing != null) {
            pool.recycle(outgoing);
            outgoing = null;
        }
    }
}
