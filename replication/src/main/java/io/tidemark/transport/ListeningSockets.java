package io.tidemark.transport;

import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Keeps a port open after an accept has failed, whatever the cause. */
public final class ListeningSockets {
    private ListeningSockets() {}

    /** Netty's own channel closes itself after any failure but an {@code IOException}, such as a full heap. */
    public static NioServerSocketChannel newNioChannel() {
        return new NioServerSocketChannel() {
            @Override
            protected boolean closeOnReadError(Throwable cause) {
                return !isActive();
            }
        };
    }

    /** Returns a handler that pauses accepting after a failure, which would otherwise repeat at once. */
    public static ChannelHandler backoff(long pauseMs, Consumer<Throwable> onFailure) {
        return new ChannelInboundHandlerAdapter() {
            @Override
            @SuppressWarnings("deprecation") // Deprecated for outbound handlers only.
            public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
                final ChannelConfig config = context.channel().config();
                // First, so that the pause does not begin if there is no memory to end it.
                final Future<?> unused =
                        context.executor().schedule(() -> config.setAutoRead(true), pauseMs, TimeUnit.MILLISECONDS);
                config.setAutoRead(false);
                onFailure.accept(failure);
            }
        };
    }
}
