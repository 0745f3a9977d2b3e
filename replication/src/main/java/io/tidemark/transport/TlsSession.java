package io.tidemark.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * The TLS state of one channel. From the socket, its pipeline is {@link TlsRecords}, Netty's SslHandler, this handler
 * and the connection. Owned by the thread of the channel's current transport.
 */
final class TlsSession extends ChannelDuplexHandler {
    private final Channel channel;
    private final SSLEngine engine;
    private final TlsRecords records;
    private NettyTransport transport;
    private NettyConnection connection;
    private @Nullable TlsSendQueue queue;
    private @Nullable String principal;
    private boolean isEstablished;
    private boolean hasFailed;

    TlsSession(NettyTransport transport, NettyConnection connection, Channel channel, SSLEngine engine) {
        this.transport = transport;
        this.connection = connection;
        this.channel = channel;
        this.engine = engine;
        this.records = new TlsRecords(connection.sendBuffer().chunks(), this::send);
    }

    /** Starts the handshake on the active channel. A timeout of 0 is none. */
    void start(long timeoutMs) {
        final SslHandler handler =
                new SslHandler(engine, transport.handshakeThreads().executor(channel));
        handler.setHandshakeTimeoutMillis(timeoutMs);
        // The send queue already fills records.
        handler.setWrapDataSize(0);
        channel.config().setAllocator(transport.recordAllocator());
        // A client's SslHandler writes as soon as it is added.
        channel.pipeline().addFirst(this).addFirst("records", records).addAfter("records", "ssl", handler);
    }

    /** Returns whether all output is written, as a handover requires. */
    boolean isDrained() {
        return records.isDrained();
    }

    void moveTo(NettyTransport nextTransport, NettyConnection nextConnection) {
        transport = nextTransport;
        connection = nextConnection;
        queue = null;
        records.usePool(nextConnection.sendBuffer().chunks());
        channel.config().setAllocator(transport.recordAllocator());
    }

    @Nullable
    String principal() {
        return principal;
    }

    /** Releases the unsent chunks and log slices of a closed channel. */
    void release() {
        if (queue != null) {
            queue.discard();
        }
    }

    private void send() {
        if (queue != null) {
            queue.send();
        }
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (queue == null) {
            queue = new TlsSendQueue(context, records);
        }
        queue.add(message, promise);
    }

    @Override
    public void flush(ChannelHandlerContext context) {
        send();
    }

    /** Sends close_notify if the socket takes it. Unlike SslHandler, never waits. */
    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) {
        if (isEstablished && !hasFailed && channel.isActive()) {
            final ChannelFuture unused = context.close();
        }
        channel.unsafe().close(promise);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) throws CertificateException {
        if (event instanceof SslHandshakeCompletionEvent handshake && !isEstablished) {
            if (handshake.isSuccess()) {
                principal = engine.getUseClientMode() ? null : transport.tls().clientPrincipal(engine);
                isEstablished = true;
                records.onEstablished();
                context.fireChannelActive();
            } else {
                // SslHandler closes the channel after it has sent the alert.
                onFailure(handshake.cause());
            }
        } else if (event instanceof SslCloseCompletionEvent closure && closure.isSuccess()) {
            final NettyConnection current = connection;
            transport.defer(() -> {
                if (current.isOpen()) {
                    current.close();
                }
            });
        }
    }

    /** Whatever a peer makes the engine throw ends only this connection. */
    @Override
    @SuppressWarnings("deprecation") // Deprecated for outbound handlers only.
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
        if (failure instanceof Error) {
            context.fireExceptionCaught(failure);
        } else {
            onFailure(failure);
            final ChannelFuture unused = channel.close();
        }
    }

    private void onFailure(Throwable failure) {
        if (hasFailed) {
            return;
        }
        hasFailed = true;
        final boolean isOutbound = engine.getUseClientMode();
        final Throwable explained = TlsErrors.explain(failure, isOutbound, isEstablished);
        connection.setCause(explained);
        if (!TlsErrors.isDisconnect(failure)) {
            transport.report(
                    isOutbound ? ConnectionProblem.OUTBOUND_TLS_FAILED : ConnectionProblem.INBOUND_TLS_FAILED,
                    "peer=" + connection.remoteAddress() + ", cause=" + explained.getMessage());
        }
    }
}
