package io.tidemark.transport;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.DefaultSelectStrategyFactory;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ManualIoEventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.FastThreadLocalThread;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.internal.PlatformDependent;
import io.tidemark.log.thread.Runner;
import io.tidemark.security.internal.TlsEngines;
import io.tidemark.wire.FrameDescriptor;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A TCP transport that runs Netty's event loop on the owner's thread, inside {@link #poll()} and {@link #park(long)}.
 * Uses native epoll or NIO, as {@link EpollChoice} says. Starts threads only for name lookups and TLS handshakes, and
 * holds no direct memory after {@link #close()}.
 *
 * <p>Netty's own wake-up is lost if no thread is waiting. A wake-up therefore queues a task and also sets a flag that
 * only {@link #park(long)} clears, because {@link #poll()} may consume the task.
 */
public final class NettyTransport implements Transport {
    private static final int BACKLOG = 1024;
    private static final int ADDRESS_ORDERS_MAX = 1024;
    private static final long CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);

    /** A client's buffers shrink after an interval in which it has sent and received less than this. */
    private static final int LIGHT_TRAFFIC_BYTES = 256 * 1024;

    private static final long SHRINK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

    /** A client keeps this much, because freeing direct memory can interrupt every thread of the JVM. */
    private static final int KEPT_BYTES = 32 * 1024;

    /** The events of one wait of a client. Netty's default takes 48 KiB. */
    private static final int CLIENT_EVENTS_MAX = 128;

    /** Running a task is enough to wake the loop. */
    @SuppressWarnings("UnnecessaryLambda") // A method reference would allocate at its first use.
    private static final Runnable AWAKE = () -> {};

    private static final WriteBufferWaterMark WATER_MARKS = new WriteBufferWaterMark(512 * 1024, 2 * 1024 * 1024);

    /** Raw replies are written piece by piece, so a peer that does not read holds little direct memory. */
    private static final WriteBufferWaterMark RAW_WATER_MARKS = new WriteBufferWaterMark(64 * 1024, 128 * 1024);

    private final String name;
    private final int frameLengthMax;
    private final boolean epoll = EpollChoice.IS_EPOLL;
    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true, true);
    private final ChunkPool chunks;
    private final ReplyBuffers replyBuffers;
    private final ReceiveBuffer receiveBuffer;
    private final RecordAllocator recordAllocator = new RecordAllocator();
    private final ManualIoEventLoop loop;
    private final HostResolver resolver;
    private final TlsEngines tls;
    private final HandshakeThreads handshakeThreads;
    private final @Nullable InboundGuards guards;
    private final AtomicBoolean wakeRequested = new AtomicBoolean();
    private final List<ListeningSocket> listeners = new ArrayList<>();
    private final Set<NettyConnection> connections = new HashSet<>();
    private final Set<NamedConnection> searches = new HashSet<>();

    /** By name and port, least recently used first. */
    private final Map<String, AddressOrder> addressOrders = new LinkedHashMap<>(16, 0.75f, true);

    private final ArrayDeque<Runnable> deferred = new ArrayDeque<>();
    private long nextConnectionId = 1;
    private long checkAtNs;
    private long shrinkAtNs;
    private long readBytes;
    private long checkedTrafficBytes;
    private @Nullable HostMemory hostMemory;
    private boolean running;
    private boolean closed;
    private boolean isReleased;
    private @Nullable Throwable failure;

    /** Opens a transport for the calling thread, without limits on accepted connections. */
    public NettyTransport(String name, int frameLengthMax) {
        this(name, frameLengthMax, null, InetAddress::getAllByName);
    }

    NettyTransport(String name, int frameLengthMax, @Nullable InboundLimits limits, HostResolver.Lookup lookup) {
        this(name, frameLengthMax, limits, lookup, TlsEngines.none());
    }

    NettyTransport(
            String name,
            int frameLengthMax,
            @Nullable InboundLimits limits,
            HostResolver.Lookup lookup,
            TlsEngines tls) {
        this.tls = tls;
        this.handshakeThreads = new HandshakeThreads(name, NettyTransport::runner);
        this.name = name;
        this.frameLengthMax = frameLengthMax;
        final boolean isClient = limits == null;
        this.receiveBuffer = new ReceiveBuffer(
                allocator, isClient ? ReceiveBuffer.CLIENT_CAPACITY : ReceiveBuffer.CAPACITY, this::mayEnlargeReads);
        final IoHandlerFactory handlers = epoll
                ? EpollIoHandler.newFactory(isClient ? CLIENT_EVENTS_MAX : 0, DefaultSelectStrategyFactory.INSTANCE)
                : NioIoHandler.newFactory();
        this.loop = new ManualIoEventLoop(Thread.currentThread(), handlers);
        this.resolver = new HostResolver(name + "-resolver", lookup, this::execute);
        this.guards = limits == null ? null : new InboundGuards(limits, this);
        this.checkAtNs = loop.ticker().nanoTime() + CHECK_INTERVAL_NS;
        this.shrinkAtNs = checkAtNs + SHRINK_INTERVAL_NS;
        this.replyBuffers =
                new ReplyBuffers(allocator, directMemoryMax(), limits == null ? null : limits.replyMemory());
        this.chunks = new ChunkPool(
                allocator,
                isClient ? ChunkPool.CLIENT_CHUNK_BYTES : ChunkPool.CHUNK_BYTES,
                limits == null ? Long.MAX_VALUE : limits.replyMemory().limitBytes() / 8);
    }

    /** Returns the JVM's limit on direct memory. */
    public static long directMemoryMax() {
        return PlatformDependent.maxDirectMemory();
    }

    /** Creates a runner for a transport's owner. Netty recycles objects only on its threads. */
    public static Runner runner(String name) {
        return new Runner(name, FastThreadLocalThread::new);
    }

    public static TransportFactory factory() {
        return factory(FrameDescriptor.FRAME_LENGTH_MAX_DEFAULT);
    }

    public static TransportFactory factory(int frameLengthMax) {
        return name -> new NettyTransport(name, frameLengthMax);
    }

    /** Returns a factory for clients. */
    public static TransportFactory factory(TlsEngines tls) {
        return factory(null, tls);
    }

    /** Returns a factory whose transports share these limits. Their handlers must call {@link Connection#admit}. */
    public static TransportFactory factory(@Nullable InboundLimits limits, TlsEngines tls) {
        return name -> new NettyTransport(
                name, FrameDescriptor.FRAME_LENGTH_MAX_DEFAULT, limits, InetAddress::getAllByName, tls);
    }

    @Override
    public int poll() {
        return run(-1);
    }

    @Override
    public int pollAfterPark() {
        return 0;
    }

    @Override
    public void park(long timeoutNs) {
        final boolean wait = timeoutNs > 0 && !wakeRequested.get();
        try {
            run(wait ? timeoutNs : -1);
        } finally {
            // Reading the flag as it is cleared makes what the waker published before visible to the owner.
            wakeRequested.getAndSet(false);
        }
    }

    @Override
    public void wakeUp() {
        // The read-modify-write is a full fence: what the caller published before is visible to an owner that clears
        // the flag later, so a wake-up that finds the flag set may be left out.
        if (!wakeRequested.getAndSet(true)) {
            try {
                execute(AWAKE);
            } catch (OutOfMemoryError e) {
                // The caller has published its event and cannot take it back, so this must not throw.
                loop.wakeup();
            }
        }
    }

    /** Runs a task on the owner's thread, unless the transport is closed. Thread-safe. */
    void execute(Runnable task) {
        if (!loop.isShuttingDown()) {
            try {
                loop.execute(task);
            } catch (RejectedExecutionException e) {
                // The owner may have closed the transport since the check.
                if (!loop.isShuttingDown()) {
                    throw e;
                }
            }
        }
    }

    private int run(long waitNs) {
        checkOpen();
        checkNotRunning();
        running = true;
        try {
            final long nowNs = loop.ticker().nanoTime();
            if (nowNs - checkAtNs >= 0) {
                checkAtNs = nowNs + CHECK_INTERVAL_NS;
                check();
            }
            // Only a broker has deadlines here to wake up for.
            final long limitNs = guards == null ? waitNs : Math.min(waitNs, checkAtNs - nowNs);
            int work = limitNs > 0 && deferred.isEmpty() ? loop.run(limitNs) : loop.runNow();
            work += runDeferred();
            throwFailure();
            return work;
        } finally {
            running = false;
        }
    }

    /** Enforces deadlines, and repeats what a lack of memory has cut short. A timer of Netty's could be lost too. */
    private void check() {
        try {
            listeners.forEach(ListeningSocket::recover);
            connections.forEach(NettyConnection::finishClose);
            List.copyOf(searches).forEach(NamedConnection::recover);
            if (guards != null) {
                guards.check(CHECK_INTERVAL_NS);
            } else if (checkAtNs - shrinkAtNs >= 0) {
                receiveBuffer.forgetFailure();
                shrinkAtNs = checkAtNs + SHRINK_INTERVAL_NS;
                shrinkIfLightlyUsed();
            }
        } catch (OutOfMemoryError e) {
            // The next check catches up.
        }
    }

    /** Shrinks a client's buffers if it has had little traffic since the last call. */
    void shrinkIfLightlyUsed() {
        final long before = checkedTrafficBytes;
        checkedTrafficBytes = readBytes + chunks.recycledBytes();
        if (checkedTrafficBytes - before < LIGHT_TRAFFIC_BYTES) {
            connections.forEach(NettyConnection::shrink);
            if (directMemoryBytes() > KEPT_BYTES) {
                chunks.shrink();
                receiveBuffer.shrink();
            }
        }
    }

    void onRead(int bytes) {
        readBytes += bytes;
    }

    /** A client first lets the shared buffer grow to its full size. */
    boolean mayAddReplyBuffer() {
        return guards != null || (received().capacity() == ReceiveBuffer.CAPACITY && mayEnlargeReads());
    }

    private boolean mayEnlargeReads() {
        if (hostMemory == null) {
            hostMemory = HostMemory.ofThisJvm();
        }
        return hostMemory.mayEnlargeReads();
    }

    private int runDeferred() {
        final int count = deferred.size();
        for (int i = 0; i < count; i++) {
            deferred.remove().run();
        }
        return count;
    }

    private void throwFailure() {
        final Throwable thrown = failure;
        failure = null;
        if (thrown instanceof RuntimeException exception) {
            throw exception;
        }
        if (thrown instanceof Error error) {
            throw error;
        }
        if (thrown != null) {
            throw new TransportException("network handler failed: transport=" + name + ", cause=" + thrown, thrown);
        }
    }

    @Override
    public InetSocketAddress listen(String host, int port, Function<Connection, ConnectionHandler> acceptor) {
        return bind(host, port, connection -> accept(connection, acceptor), WATER_MARKS);
    }

    /** Like {@link #listen}, for another protocol. The same TLS and limits apply. */
    public InetSocketAddress listenRaw(String host, int port, Function<RawConnection, ConnectionHandler> acceptor) {
        return bind(
                host,
                port,
                connection -> {
                    connection.useRawFraming();
                    accept(connection, acceptor);
                },
                RAW_WATER_MARKS);
    }

    private InetSocketAddress bind(
            String host, int port, Consumer<NettyConnection> onAccepted, WriteBufferWaterMark waterMarks) {
        checkOpen();
        final InetSocketAddress address = new InetSocketAddress(host, port);
        if (address.isUnresolved()) {
            throw new TransportException(
                    "cannot listen: address=" + host + ":" + port
                            + ", cause=unknown host; give a name or address of this machine",
                    null);
        }
        final ListeningSocket listener = new ListeningSocket(
                channel -> {
                    final NettyConnection connection =
                            register(channel, configure(channel), text(channel.remoteAddress(), "unknown"));
                    channel.config().setWriteBufferWaterMark(waterMarks);
                    onAccepted.accept(connection);
                    if (guards != null || tls.acceptsTls()) {
                        connection.detectProtocol();
                    }
                    channel.pipeline().addLast(connection.events());
                },
                cause -> report(ConnectionProblem.ACCEPT_FAILED, "cause=" + cause.getMessage()));
        final ChannelFuture bound = listener.bind(
                new ServerBootstrap()
                        .group(loop)
                        .channelFactory(() -> epoll ? new EpollServerSocketChannel() : ListeningSocket.newNioChannel())
                        .option(ChannelOption.SO_REUSEADDR, true)
                        .option(ChannelOption.SO_BACKLOG, BACKLOG)
                        .childOption(ChannelOption.SO_KEEPALIVE, true),
                address);
        while (!bound.isDone()) {
            // Runs tasks only, so that no handler is called from here.
            loop.runNonBlockingTasks(0);
        }
        final Throwable cause = bound.cause();
        if (cause != null) {
            throw new TransportException(bindFailure(host + ":" + port, cause), cause);
        }
        listeners.add(listener);
        return (InetSocketAddress) bound.channel().localAddress();
    }

    private void accept(NettyConnection connection, Function<? super RawConnection, ConnectionHandler> acceptor) {
        if (guards != null) {
            connection.guard(guards.add(connection));
        }
        connection.handler(acceptor.apply(connection));
    }

    @Nullable
    InboundGuards guards() {
        return guards;
    }

    @Override
    public @Nullable ReplyMemory replyMemory() {
        return guards == null ? null : guards.replyMemory();
    }

    void closeEvicted() {
        if (guards != null) {
            guards.closeEvicted();
        }
    }

    TlsEngines tls() {
        return tls;
    }

    HandshakeThreads handshakeThreads() {
        return handshakeThreads;
    }

    /** Reports a problem to the broker's operator. A client's transport has no listener. */
    void report(ConnectionProblem problem, String details) {
        if (guards != null) {
            guards.report(problem, details);
        }
    }

    private static String bindFailure(String address, Throwable cause) {
        final String text = String.valueOf(cause.getMessage());
        final String advice = SocketErrors.bindAdvice(cause);
        return "cannot listen: address=" + address + ", cause=" + text + "; " + advice;
    }

    @Override
    public Connection connect(String host, int port, long timeoutNs, ConnectionHandler handler) {
        checkOpen();
        final ConnectRequest request = new ConnectRequest(host, port, nanoTime(), timeoutNs);
        final InetAddress literal = HostResolver.literal(host);
        if (literal != null) {
            return connect(request, literal, handler);
        }
        final AddressOrder order = addressOrders.computeIfAbsent(request.peer(), peer -> new AddressOrder());
        if (addressOrders.size() > ADDRESS_ORDERS_MAX) {
            addressOrders.remove(addressOrders.keySet().iterator().next());
        }
        final Promise<List<InetAddress>> lookup = loop.newPromise();
        final NamedConnection connection =
                new NamedConnection(this, nextConnectionId++, request, handler, order, lookup);
        lookup.addListener(done -> connection.advance());
        resolver.resolve(host, lookup);
        searches.add(connection);
        connection.advance();
        return connection;
    }

    /** Connects to one address. TLS verifies the host of the request, not the address. */
    Connection connect(ConnectRequest request, InetAddress address, ConnectionHandler handler) {
        final long startNs = nanoTime();
        final Channel channel;
        try {
            channel = epoll ? new EpollSocketChannel() : new NioSocketChannel();
        } catch (ChannelException e) {
            // Typically out of file descriptors. The caller retries, as after any failed attempt.
            final Connection failed = new FailedConnection(nextConnectionId++, request.peer());
            defer(() -> handler.onClosed(failed, request.failed(e)));
            return failed;
        }
        final NettyConnection connection = register(channel, configure(channel), request.peer());
        connection.handler(handler);
        if (tls.connectsWithTls()) {
            connection.whenConnected(() -> connection.startTls(
                    tls.newClientEngine(request.host(), request.port()), request.leftMs(nanoTime())));
        }
        channel.pipeline().addLast(connection.events());
        channel.unsafe().register(loop, new DefaultChannelPromise(channel, loop));
        final ChannelPromise connected = channel.newPromise();
        // The request's timeout replaces Netty's.
        channel.config().setConnectTimeoutMillis(0);
        final Future<?> timeout = schedule(
                () -> connected.tryFailure(request.timedOut("")),
                TimeUnit.MILLISECONDS.toNanos(request.leftMs(startNs)));
        connected.addListener(done -> {
            timeout.cancel(false);
            if (!done.isSuccess()) {
                connection.closeFor(connectFailure(request, startNs, done.cause()));
            }
        });
        // A connect can complete at once, and the handler must not be called before the caller has the connection.
        execute(() -> {
            if (!connected.isDone()) {
                final ChannelFuture unused = channel.connect(new InetSocketAddress(address, request.port()), connected);
            }
        });
        return connection;
    }

    private Throwable connectFailure(ConnectRequest request, long startNs, Throwable cause) {
        if (cause instanceof TransportException) {
            return cause;
        }
        // Match only definite refusals, because they count as evidence that the process has exited.
        return SocketErrors.isRefusal(cause, epoll, nanoTime() - startNs)
                ? new ConnectionRefusedException("connection refused: address=" + request.peer(), cause)
                : request.failed(cause);
    }

    void onSearchEnded(NamedConnection connection) {
        searches.remove(connection);
    }

    long nanoTime() {
        return loop.ticker().nanoTime();
    }

    Future<?> schedule(Runnable task, long delayNs) {
        return loop.schedule(task, delayNs, TimeUnit.NANOSECONDS);
    }

    private ReceiveAllocator configure(Channel channel) {
        final ReceiveAllocator receive = new ReceiveAllocator(receiveBuffer);
        channel.config().setAllocator(allocator);
        channel.config().setRecvByteBufAllocator(receive);
        channel.config().setWriteBufferWaterMark(WATER_MARKS);
        channel.config().setOption(ChannelOption.TCP_NODELAY, true);
        return receive;
    }

    private NettyConnection register(Channel channel, ReceiveAllocator receive, String peer) {
        final NettyConnection connection = new NettyConnection(this, nextConnectionId++, channel, receive, peer);
        connections.add(connection);
        return connection;
    }

    /** Takes over a connection from another transport, or closes it if this one is closed. Thread-safe. */
    void adopt(Handover handover) {
        try {
            loop.execute(() -> arrive(handover));
        } catch (RejectedExecutionException gone) {
            handover.channel().unsafe().closeForcibly();
        }
    }

    private void arrive(Handover handover) {
        final Channel channel = handover.channel();
        if (closed) {
            channel.unsafe().closeForcibly();
            return;
        }
        handover.receive().readInto(receiveBuffer);
        channel.config().setAllocator(allocator);
        final NettyConnection connection = register(channel, handover.receive(), handover.peer());
        connection.adoptTls(handover.tls());
        accept(connection, handover.acceptor());
        final ChannelPromise registered = new DefaultChannelPromise(channel, loop);
        registered.addListener(done -> {
            if (done.isSuccess()) {
                channel.pipeline().addLast(connection.events());
                defer(() -> connection.resumeAfterHandover(handover.first(), handover.rest()));
            } else {
                connection.closeFor(done.cause());
            }
        });
        channel.unsafe().register(loop, registered);
    }

    void onConnectionClosed(NettyConnection connection) {
        connections.remove(connection);
    }

    /** Runs a task on the owner's thread after the network events of this or the next cycle. */
    void defer(Runnable task) {
        deferred.add(task);
    }

    /** Stores a handler's exception for rethrowing to the owner. Later ones are added as suppressed. */
    void fail(Throwable thrown) {
        if (failure == null) {
            failure = thrown;
        } else if (!failure.equals(thrown)) {
            failure.addSuppressed(thrown);
        }
    }

    /** Returns true inside {@link #poll()} and {@link #park(long)}, where handlers may be called. */
    boolean isRunning() {
        return running;
    }

    ReplyBuffers replyBuffers() {
        return replyBuffers;
    }

    ChunkPool chunks() {
        return chunks;
    }

    RecordAllocator recordAllocator() {
        return recordAllocator;
    }

    /** Returns the bytes of the current read. */
    DirectBuffer received() {
        return receiveBuffer.view();
    }

    int frameLengthMax() {
        return frameLengthMax;
    }

    /** Returns the direct memory in use; 0 after {@link #close()}. */
    long directMemoryBytes() {
        return allocator.metric().usedDirectMemory();
    }

    void checkOwner() {
        if (!loop.inEventLoop(Thread.currentThread())) {
            throw new IllegalStateException("transport used by a thread other than its owner: transport=" + name
                    + ", thread=" + Thread.currentThread().getName());
        }
    }

    private void checkOpen() {
        checkOwner();
        if (closed) {
            throw new IllegalStateException("transport is closed: transport=" + name);
        }
    }

    private void checkNotRunning() {
        if (running) {
            throw new IllegalStateException(
                    "transport polled, parked or closed by one of its own handlers: transport=" + name);
        }
    }

    @Override
    public void close() {
        checkOwner();
        if (isReleased) {
            return;
        }
        checkNotRunning();
        closed = true;
        isReleased = true;
        try {
            release();
        } catch (OutOfMemoryError e) {
            // Lets the owner repeat the call.
            isReleased = false;
            throw e;
        }
    }

    private void release() {
        listeners.forEach(ListeningSocket::close);
        List.copyOf(searches).forEach(NamedConnection::close);
        List.copyOf(connections).forEach(NettyConnection::close);
        connections.forEach(NettyConnection::finishClose);
        try {
            while (!loop.isTerminated() && (!connections.isEmpty() || !deferred.isEmpty())) {
                loop.runNow();
                runDeferredToTheLast();
            }
            throwFailure();
        } finally {
            final Future<?> unused = loop.shutdownGracefully(0, 0, TimeUnit.NANOSECONDS);
            while (!loop.isTerminated()) {
                loop.runNow();
            }
            handshakeThreads.close();
            chunks.close();
            receiveBuffer.release();
        }
    }

    private void runDeferredToTheLast() {
        while (!deferred.isEmpty()) {
            try {
                runDeferred();
            } catch (RuntimeException e) {
                // Notify the remaining handlers first, then rethrow.
                fail(e);
            }
        }
    }

    /** Formats an address as {@code host:port}, or returns {@code otherwise} if it is null. */
    static String text(@Nullable SocketAddress address, String otherwise) {
        if (address instanceof InetSocketAddress inet) {
            return inet.getAddress().getHostAddress() + ":" + inet.getPort();
        }
        return otherwise;
    }
}
