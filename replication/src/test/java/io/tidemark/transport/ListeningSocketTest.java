package io.tidemark.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ManualIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.tidemark.coordination.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Uses real sockets and NIO, as the HTTP server does. */
class ListeningSocketTest {
    private final List<Channel> served = new ArrayList<>();
    private final List<Socket> sockets = new ArrayList<>();
    private final ListeningSocket listener = new ListeningSocket(served::add, failure -> {});
    private final ManualIoEventLoop loop = new ManualIoEventLoop(Thread.currentThread(), NioIoHandler.newFactory());
    private Channel channel;

    @BeforeEach
    void bind() {
        ChannelFuture bound = listener.bind(
                new ServerBootstrap().group(loop).channelFactory(ListeningSocket::newNioChannel),
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        until(bound::isDone);
        channel = bound.channel();
    }

    @AfterEach
    void close() throws IOException {
        var unused = loop.shutdownGracefully(0, 0, TimeUnit.NANOSECONDS);
        until(loop::isTerminated);
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    @Test
    void shouldPauseAfterAFailureUntilItRecovers() throws IOException {
        channel.pipeline().fireExceptionCaught(new IOException("Too many open files"));
        connect();
        loop.runNow();
        assertEquals(List.of(), served);

        listener.recover();
        until(() -> served.size() == 1);
        listener.recover();
        assertTrue(served.get(0).isOpen());
    }

    @Test
    void shouldAcceptAgainAfterAResumptionWasLost() throws IOException {
        channel.pipeline().fireExceptionCaught(new OutOfMemoryError("injected"));
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void read(ChannelHandlerContext context) {
                context.pipeline().remove(this);
            }
        });
        listener.recover();
        connect();
        loop.runNow();
        assertTrue(channel.config().isAutoRead());
        assertEquals(List.of(), served);

        listener.recover();
        until(() -> served.size() == 1);
    }

    @Test
    void shouldCloseASocketWhoseSetupWasLost() throws IOException {
        List<Channel> lost = new ArrayList<>();
        String events = channel.pipeline().firstContext().name();
        channel.pipeline().addAfter(events, "loses", new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                lost.add((Channel) message);
            }
        });
        Socket client = connect();
        until(() -> lost.size() == 1);

        listener.recover();
        assertFalse(lost.get(0).isOpen());
        assertEquals(-1, client.getInputStream().read());
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket();
        sockets.add(socket);
        socket.connect(channel.localAddress());
        return socket;
    }

    private void until(BooleanSupplier condition) {
        Await.until(() -> "the transport", condition, () -> loop.run(1_000_000));
    }
}
