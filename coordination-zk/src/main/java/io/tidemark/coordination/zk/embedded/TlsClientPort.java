package io.tidemark.coordination.zk.embedded;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.tidemark.coordination.internal.TlsCache;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import org.apache.zookeeper.server.NettyServerCnxnFactory;
import org.apache.zookeeper.server.ServerCnxnFactory;

/**
 * Mutual TLS on the client port. ZooKeeper's secure mode takes its keys from system properties, so this puts a TLS
 * handler in front of its plaintext mode.
 */
final class TlsClientPort {
    private final NettyServerCnxnFactory factory = Internals.create(NettyServerCnxnFactory.class);
    private final ServerBootstrap bootstrap =
            (ServerBootstrap) Internals.get(NettyServerCnxnFactory.class, "bootstrap", factory);

    TlsClientPort(TlsCache tls) {
        // ZooKeeper never stops the thread of its own group.
        Internals.set(
                NettyServerCnxnFactory.class,
                "allChannels",
                factory,
                new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE));
        ChannelHandler plaintext = bootstrap.config().childHandler();
        bootstrap.childHandler(new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel channel) {
                SSLEngine engine = tls.get().context().createSSLEngine();
                engine.setUseClientMode(false);
                engine.setSSLParameters(TlsPeerSockets.accepting());
                channel.pipeline().addLast(new SslHandler(engine), plaintext);
            }
        });
    }

    /** Replaces ZooKeeper's {@code configure}, which warns unless a JVM-wide property limits the connections. */
    ServerCnxnFactory factory(InetSocketAddress address, int connectionsPerHostMax) {
        Internals.set(NettyServerCnxnFactory.class, "localAddress", factory, address);
        factory.setMaxClientCnxnsPerHost(connectionsPerHostMax);
        return factory;
    }

    /** Stops the event loops, also if the port was never bound. */
    void close() {
        var unused = bootstrap.config().group().shutdownGracefully(0, 1, TimeUnit.SECONDS);
        unused = bootstrap.config().childGroup().shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
