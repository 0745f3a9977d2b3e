package io.tidemark.coordination.etcd;

import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.spi.ClientLoop;
import io.tidemark.coordination.thread.Runner;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Creates a client's channels, which share one network thread. Confined to the loop, after {@link #load}. */
final class EtcdNetwork {
    /** Exceeds a page of {@link SubtreeReader#PAGE_KEYS} values of the maximum size. */
    private static final int REPLY_BYTES_MAX = 128 * 1024 * 1024;
    /** The minimum that gRPC and etcd allow. */
    private static final long PING_SECONDS = 10;
    /** Large enough for gRPC to disable the idle timeout. */
    private static final long IDLE_DAYS = 365;

    private static final long LOAD_SECONDS_MAX = 60;

    private final CoordinationConfig config;
    private final ClientLoop loop;
    private volatile boolean isStopping;
    private final Queue<ManagedChannel> channels = new ConcurrentLinkedQueue<>();
    private @Nullable EventLoopGroup group;

    EtcdNetwork(CoordinationConfig config, ClientLoop loop) {
        this.loop = loop;
        this.config = config;
    }

    /**
     * Loads and initializes gRPC, which takes seconds of CPU time and would otherwise use up the timeout of the first
     * request. It sends a request to an unresolved address, which fails before anything reaches the network.
     */
    void load() {
        ManagedChannel channel =
                channel(NettyChannelBuilder.forAddress(InetSocketAddress.createUnresolved("none", 1)), null);
        CountDownLatch ended = new CountDownLatch(1);
        try {
            ClientCall<RangeRequest, RangeResponse> call =
                    channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            ended.countDown();
                        }
                    },
                    new Metadata());
            call.sendMessage(RangeRequest.getDefaultInstance());
            var unused = ended.await(LOAD_SECONDS_MAX, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } finally {
            channel.shutdownNow();
        }
    }

    ManagedChannel channel(EtcdAddress.Member member, @Nullable SslContext tls) {
        return channel(builderFor(member), tls);
    }

    private ManagedChannel channel(NettyChannelBuilder builder, @Nullable SslContext tls) {
        long connectMs = config.connectTimeout().toMillis();
        builder.eventLoopGroup(group())
                .channelType(NioSocketChannel.class)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, Math.toIntExact(connectMs))
                .maxInboundMessageSize(REPLY_BYTES_MAX)
                .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(connectMs, TimeUnit.MILLISECONDS)
                .directExecutor();
        // Never resend a write, and keep idle connections open.
        builder.disableRetry().idleTimeout(IDLE_DAYS, TimeUnit.DAYS);
        ManagedChannel channel = tls == null
                ? builder.usePlaintext().build()
                : builder.sslContext(tls).build();
        channels.removeIf(ManagedChannel::isTerminated);
        channels.add(channel);
        return channel;
    }

    // The replacement for nameResolverFactory is a JVM-wide registry, which belongs to the host application.
    @SuppressWarnings("deprecation")
    private static NettyChannelBuilder builderFor(EtcdAddress.Member member) {
        if (URI.create("//" + member).getHost() != null) {
            return NettyChannelBuilder.forAddress(member.plainHost(), member.port());
        }
        LenientResolver resolver = new LenientResolver(member);
        return NettyChannelBuilder.forTarget(resolver.getDefaultScheme() + ":///" + member)
                .nameResolverFactory(resolver);
    }

    /** An Error ends Netty's event loop permanently. */
    private void reportEnd(Runner runner) {
        if (!isStopping) {
            loop.fault(new IllegalStateException("the etcd client's network thread has ended", runner.failure()));
        }
    }

    @SuppressWarnings("deprecation") // An application may use an older gRPC, whose Netty has no replacement.
    private EventLoopGroup group() {
        EventLoopGroup running = group;
        if (running == null) {
            String name = config.clientName() + "-etcd-network";
            Runner runner = new Runner(name);
            ThreadFactory threads = task -> runner.newThread(task, () -> reportEnd(runner));
            running = new NioEventLoopGroup(1, threads);
            group = running;
        }
        return running;
    }

    /** Stops the network thread and returns whether it exited in time. Close the channels first. */
    boolean shutDown(Duration timeout) {
        isStopping = true;
        EventLoopGroup running = group;
        if (running == null) {
            return true;
        }
        try {
            // A channel closes asynchronously, and uses the network thread until it has terminated.
            Deadline deadline = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
            for (ManagedChannel channel : channels) {
                channel.awaitTermination(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
            }
            return running.shutdownGracefully(0, timeout.toNanos(), TimeUnit.NANOSECONDS)
                    .await(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
