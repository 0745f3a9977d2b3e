package io.tidemark.transport;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.tidemark.log.thread.Headroom;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A port that outlasts failed accepts, whatever their cause. Event loop only.
 *
 * <p>A failure would repeat at once, so it pauses accepting until the owner's next call of {@link #recover}. A timer
 * cannot end the pause, because Netty drops a task that runs out of memory.
 */
public final class ListeningSocket {
    private final Consumer<Channel> setUp;
    private final Consumer<Throwable> onFailure;

    /** Accepted sockets that have no handlers yet. Between cycles, these are the ones whose setup failed. */
    private final List<Channel> unserved = new ArrayList<>();

    private @Nullable Channel channel;

    /** {@code setUp} adds the handlers to an accepted socket, and {@code onFailure} learns why an accept failed. */
    public ListeningSocket(Consumer<Channel> setUp, Consumer<Throwable> onFailure) {
        this.setUp = setUp;
        this.onFailure = onFailure;
    }

    /** Returns a listening channel for a loop that uses NIO. */
    public static NioServerSocketChannel newNioChannel() {
        return new NioChannel();
    }

    /** Starts to bind. The bootstrap provides the loop, the channel and the options. */
    public ChannelFuture bind(ServerBootstrap bootstrap, InetSocketAddress address) {
        final ChannelFuture bound = bootstrap
                .handler(new Events())
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel accepted) {
                        setUp.accept(accepted);
                        unserved.remove(accepted);
                    }
                })
                .bind(address);
        channel = bound.channel();
        return bound;
    }

    /** Resumes accepting, and closes the sockets that nothing serves. Call it regularly, between cycles. */
    public void recover() {
        final Channel listening = channel;
        if (listening != null && listening.isActive()) {
            // Netty and the JDK's selector both note the interest in accepts before they allocate to register it. After
            // a failure they therefore seem to be accepting, and only a change makes them register it again.
            listening.config().setAutoRead(false).setAutoRead(true);
        }
        for (int i = unserved.size() - 1; i >= 0; i--) {
            final Channel accepted = unserved.get(i);
            if (!accepted.isOpen()) {
                unserved.remove(i);
            } else if (accepted.isRegistered()) {
                final ChannelFuture unused = accepted.close();
            } else {
                accepted.unsafe().closeForcibly();
            }
        }
    }

    void close() {
        if (channel != null) {
            final ChannelFuture unused = channel.close();
        }
    }

    private final class Events extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            final Channel accepted = (Channel) message;
            try {
                unserved.add(accepted);
            } catch (OutOfMemoryError e) {
                accepted.unsafe().closeForcibly();
                throw e;
            }
            context.fireChannelRead(accepted);
        }

        @Override
        @SuppressWarnings("deprecation") // Deprecated for outbound handlers only.
        public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
            try {
                context.channel().config().setAutoRead(false);
                onFailure.accept(failure);
            } catch (OutOfMemoryError e) {
                // If this escaped, Netty would deliver the sockets of the current read a second time.
            }
        }
    }

    private static final class NioChannel extends NioServerSocketChannel {
        /** Netty's own channel closes itself after any failure but an {@code IOException}. */
        @Override
        protected boolean closeOnReadError(Throwable cause) {
            return !isActive();
        }

        @Override
        protected int doReadMessages(List<Object> accepted) throws IOException {
            if (!Headroom.hasHeap()) {
                // The client can wait in the backlog. The JDK would lose its socket without closing it.
                config().setAutoRead(false);
                return 0;
            }
            final SocketChannel socket = javaChannel().accept();
            if (socket == null) {
                return 0;
            }
            try {
                accepted.add(new NioSocketChannel(this, socket));
                return 1;
            } catch (RuntimeException | Error e) {
                socket.close();
                throw e;
            }
        }
    }
}
