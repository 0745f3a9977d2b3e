package io.tidemark.transport.http;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.ManualIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import io.tidemark.log.thread.Runner;
import io.tidemark.transport.ListeningSocket;
import io.tidemark.transport.TransportException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/** Serves GET and HEAD on the thread that calls {@link #run}. The other methods are thread-safe. */
public final class HttpServer {
    private static final int SEND_BUFFER_BYTES = 256 * 1024;
    private static final long CYCLE_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final HttpAddress address;
    private final Duration timeout;
    private final Function<String, CompletionStage<HttpReply>> routes;
    private final Executor renderer;
    private final Consumer<Throwable> onFailure;
    /** Real sockets time out in real time, whatever clock the broker has. */
    private final NanoClock clock = SystemNanoClock.INSTANCE;

    private final HttpConnections connections = new HttpConnections(clock);
    private final CompletableFuture<InetSocketAddress> bound = new CompletableFuture<>();
    private final ListeningSocket listener = new ListeningSocket(this::setUp, failure -> {});
    private long checkAtNs = clock.nanoTime();
    private volatile @Nullable ManualIoEventLoop running;
    private volatile boolean isStopping;

    /**
     * Creates a server without opening anything.
     *
     * @param timeout the lifetime of a connection, which serves one request
     * @param routes maps a path to its reply, without blocking
     * @param renderer renders the chunks of long replies, so that they do not delay other requests
     * @param onFailure called if a reply cannot be completed, which closes its connection
     */
    public HttpServer(
            HttpAddress address,
            Duration timeout,
            Function<String, CompletionStage<HttpReply>> routes,
            Executor renderer,
            Consumer<Throwable> onFailure) {
        this.onFailure = onFailure;
        this.renderer = renderer;
        this.address = address;
        this.timeout = timeout;
        this.routes = routes;
    }

    /** Waits until the server listens. Throws {@link TransportException} if it cannot; {@link #run} then returns. */
    public InetSocketAddress awaitAddress() {
        try {
            return bound.join();
        } catch (CompletionException e) {
            throw new TransportException(
                    "cannot listen for HTTP: address=" + address + ", cause=" + e.getCause(), e.getCause());
        }
    }

    /** Makes {@link #run} close all sockets and return. */
    public void stop() {
        isStopping = true;
        ManualIoEventLoop loop = running;
        if (loop != null) {
            loop.wakeup();
        }
    }

    /** Serves until {@link #stop}, also after a lack of memory. Closes the port before it throws anything else. */
    public void run(Runner runner) {
        try {
            serve(new ManualIoEventLoop(Thread.currentThread(), NioIoHandler.newFactory()), runner);
        } catch (RuntimeException | Error e) {
            if (!bound.completeExceptionally(e)) {
                throw e;
            }
        }
    }

    private void serve(ManualIoEventLoop loop, Runner runner) {
        running = loop;
        try {
            Runnable cycle = () -> {
                // An interrupt from the host would make every select return at once.
                Thread.interrupted();
                loop.run(CYCLE_NS);
                checkIfDue();
            };
            bind(loop);
            while (!isStopping && !bound.isCompletedExceptionally()) {
                runner.attempt(cycle);
            }
        } finally {
            Future<?> unused = loop.shutdownGracefully(0, 0, TimeUnit.NANOSECONDS);
            while (!loop.isTerminated()) {
                loop.runNow();
            }
        }
    }

    /** Not a timer of Netty's, which a lack of memory would cancel. */
    private void checkIfDue() {
        long nowNs = clock.nanoTime();
        if (nowNs - checkAtNs >= 0) {
            checkAtNs = nowNs + CYCLE_NS;
            listener.recover();
            connections.closeOpenedBefore(nowNs - timeout.toNanos());
        }
    }

    private void setUp(Channel accepted) {
        new HttpExchange((SocketChannel) accepted, connections, routes, renderer, onFailure).start();
    }

    private void bind(ManualIoEventLoop loop) {
        InetSocketAddress local = new InetSocketAddress(address.host(), address.port());
        if (local.isUnresolved()) {
            bound.completeExceptionally(new UnknownHostException(address.host()));
            return;
        }
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(loop)
                .channelFactory(ListeningSocket::newNioChannel)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.ALLOCATOR, new UnpooledByteBufAllocator(false, true))
                .childOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        ChannelFuture result = listener.bind(bootstrap, local);
        while (!result.isDone()) {
            loop.runNow();
        }
        if (result.isSuccess()) {
            bound.complete((InetSocketAddress) result.channel().localAddress());
        } else {
            bound.completeExceptionally(result.cause());
        }
    }
}
