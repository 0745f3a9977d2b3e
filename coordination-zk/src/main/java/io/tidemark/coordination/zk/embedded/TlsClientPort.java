package io.tidemark.coordination.zk.embedded;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.ssl.SslHandler;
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

    /**
     * Makes ZooKeeper's shutdown only stop the event loops, which closes their channels. If it knows of a bound port,
     * it waits for the channels on a thread that its older versions never stop.
     */
    void beforeShutdown() {
        Internals.set(NettyServerCnxnFactory.class, "parentChannel", factory, null);
    }

    /** Stops the event loops, also if the port was never bound. */
    void close() {
        var unused = bootstrap.config().group().shutdownGracefully(0, 1, TimeUnit.SECONDS);
        unused = bootstrap.config().childGroup().shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
