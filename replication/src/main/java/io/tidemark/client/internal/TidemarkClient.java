package io.tidemark.client.internal;

import io.tidemark.client.Admin;
import io.tidemark.client.AuthenticationException;
import io.tidemark.client.BrokersUnreachableException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ResendOptions;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.Topic;
import io.tidemark.client.internal.admin.ClientAdmin;
import io.tidemark.client.internal.agent.BrokerDiscovery;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.client.internal.agent.MetadataCall;
import io.tidemark.client.internal.agent.MetadataReplyReader;
import io.tidemark.client.internal.consumer.Consumers;
import io.tidemark.client.internal.listener.Listeners;
import io.tidemark.client.internal.listener.Resend;
import io.tidemark.client.internal.producer.Producers;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.thread.Headroom;
import io.tidemark.metrics.Metric;
import io.tidemark.transport.HostMemory;
import io.tidemark.transport.LoginTransport;
import io.tidemark.transport.PortProbe;
import io.tidemark.transport.TransportFactory;
import io.tidemark.wire.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link Client} with an agent on a dedicated thread. Thread-safe. */
public final class TidemarkClient implements Client {
    private static final Logger LOG = LoggerFactory.getLogger(TidemarkClient.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);
    private static final ClientAgent.Clocks SYSTEM_CLOCKS =
            new ClientAgent.Clocks(SystemNanoClock.INSTANCE, SystemEpochClock.INSTANCE);

    private final ClientAgent agent;
    private final Producers producers;
    private final Consumers consumers;
    private final ClientThread thread;
    private final ClientAdmin admin;
    private final Listeners listeners;
    private volatile boolean hasFailureListener;

    /** Starts the client thread. */
    private TidemarkClient(ClientAgent agent, ClientConfig config) {
        this.agent = agent;
        final CompressionThread compression = new CompressionThread(agent);
        // Added first, so that it ends after the producers.
        agent.add(compression);
        this.producers = new Producers(agent, compression);
        this.consumers = new Consumers(agent, config.prefetchBytes());
        this.listeners = new Listeners(this, agent, config.prefetchBytes());
        this.thread = ClientThread.start(agent);
        this.admin = new ClientAdmin(agent.started().join());
    }

    /** Connects over TCP with the system clocks; see {@link Client#connect(String, ClientConfig)}. */
    public static TidemarkClient connect(String target, ClientConfig config) {
        return connect(target, config, /* awaitsBroker= */ true);
    }

    /** Without {@code awaitsBroker}, the client's first calls wait for a broker instead. */
    public static TidemarkClient connect(String target, ClientConfig config, boolean awaitsBroker) {
        Objects.requireNonNull(target, "target");
        Objects.requireNonNull(config, "config");
        final BrokerAddresses brokers = BrokerAddresses.of(target, config);
        final TransportFactory transports = LoginTransport.ofClient(config.security(), SYSTEM_CLOCKS.nanoClock());
        final TidemarkClient client = awaitsBroker
                ? connect(brokers, config, transports, SYSTEM_CLOCKS)
                : new TidemarkClient(agentFor(brokers, config, transports, SYSTEM_CLOCKS), config);
        if (target.contains("://")) {
            client.agent.discoverWith(
                    new BrokerDiscovery(() -> BrokerAddresses.of(target, config).addresses()));
        }
        return client;
    }

    /**
     * Starts a client and waits for the first metadata.
     *
     * @throws BrokersUnreachableException if no broker replies in time
     */
    static TidemarkClient connect(
            BrokerAddresses brokers, ClientConfig config, TransportFactory transports, ClientAgent.Clocks clocks) {
        final List<HostPort> addresses = brokers.addresses();
        final ClientAgent agent = agentFor(brokers, config, transports, clocks);
        final TidemarkClient client = new TidemarkClient(agent, config);
        boolean connected = false;
        try {
            final ClientAgent.Context context = agent.started().join();
            final long deadlineNs =
                    Deadlines.after(clocks.nanoClock().nanoTime(), Deadlines.durationNs(config.connectTimeout()));
            final MetadataReplyReader reply = firstMetadata(agent, context, addresses, deadlineNs, config);
            agent.inspect(() -> {
                context.metadata().update(reply);
                return true;
            });
            connected = true;
            return client;
        } finally {
            if (!connected) {
                client.stop();
            }
        }
    }

    private static ClientAgent agentFor(
            BrokerAddresses brokers, ClientConfig config, TransportFactory transports, ClientAgent.Clocks clocks) {
        final ClientAgent agent = new ClientAgent(brokers.addresses(), config, transports, clocks);
        agent.cluster().bind(brokers.clusterId());
        return agent;
    }

    /** Starts the client of a broker in this process. Does not wait for the broker, which the caller may be running. */
    public static TidemarkClient embedded(String host, int port, ClientConfig config, TransportFactory transports) {
        final ClientAgent agent = new ClientAgent(List.of(new HostPort(host, port)), config, transports, SYSTEM_CLOCKS);
        return new TidemarkClient(agent, config);
    }

    private static MetadataReplyReader firstMetadata(
            ClientAgent agent,
            ClientAgent.Context context,
            List<HostPort> addresses,
            long deadlineNs,
            ClientConfig config) {
        final MetadataCall call = new MetadataCall(Set.of(), 0, deadlineNs);
        agent.execute(() -> context.calls().add(call));
        if (PortProbe.fitsIn(config.connectTimeout())) {
            probeIfLate(agent, call.result(), addresses);
        }
        try {
            return agent.await(call.result());
        } catch (TidemarkException e) {
            if (e instanceof ClientClosedException
                    || e instanceof AuthenticationException
                    || e.reason() == ErrorCode.UNSUPPORTED_VERSION
                    || e.getCause() instanceof InterruptedException) {
                throw e;
            }
            if (e.reason() == ErrorCode.BACK_PRESSURE) {
                throw new BrokersUnreachableException("the brokers are still starting or are busy: addresses="
                        + addresses + ", connectTimeoutMs="
                        + config.connectTimeout().toMillis()
                        + "; try again, and if this lasts, check the brokers' logs and the coordination service");
            }
            final String failures = agent.inspect(() -> context.connections().failures());
            throw new BrokersUnreachableException("no broker replied: addresses=" + addresses + ", connectTimeoutMs="
                    + config.connectTimeout().toMillis() + ", failures=[" + failures
                    + "]; check that brokers are running there"
                    + agent.cluster().warning());
        }
    }

    /** Ends the wait early if every address belongs to another service. */
    private static void probeIfLate(ClientAgent agent, Future<?> reply, List<HostPort> addresses) {
        // After a handshake the port is right, and the broker is only slow.
        if (PortProbe.isLate(reply)
                && agent.inspect(() -> agent.cluster().clusterId().isEmpty())) {
            PortProbe.wrongBrokerPorts(
                            addresses.stream().map(HostPort::toString).toList())
                    .ifPresent(problem -> {
                        throw new BrokersUnreachableException(problem);
                    });
        }
    }

    @Override
    public Producer producer(ProducerConfig config) {
        return producers.open(config, HostMemory.ofThisJvm());
    }

    @Override
    public Consumer consumer(ConsumerConfig config) {
        return consumers.open(config);
    }

    @Override
    public <T> Listener.Builder<T> listen(Topic<T> topic, String group) {
        return listeners.builder(topic, group);
    }

    @Override
    public List<ListenerStatus> listeners() {
        return listeners.statuses();
    }

    @Override
    public long resendDeadLetters(String topic, ResendOptions options) {
        return new Resend(this, topic, options).run(() -> false);
    }

    @Override
    public Admin admin() {
        return admin;
    }

    @Override
    public List<Metric> metrics() {
        return agent.metrics().snapshot();
    }

    @Override
    public boolean isFailed() {
        return agent.isFailed();
    }

    @Override
    public void onFailure(java.util.function.Consumer<ClientClosedException> listener) {
        Objects.requireNonNull(listener, "listener");
        hasFailureListener = true;
        agent.onFailure(listener);
    }

    /** Makes waiting sends fail early while the condition holds. */
    public void watchPool(BooleanSupplier brokerWaitsForPool) {
        agent.cluster().watchPool(brokerWaitsForPool);
    }

    ClientAgent agent() {
        return agent;
    }

    Producers producers() {
        return producers;
    }

    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    @Override
    public void close(Duration timeout) {
        final long timeoutNs = Deadlines.timeoutNs(timeout);
        if (agent.isOwnThread() && !agent.isCleanedUp()) {
            throw new IllegalStateException("the client was closed from a callback: it would deadlock");
        }
        Headroom.requireStack();
        try {
            if (timeoutNs > 0) {
                drain(List.of(this), timeoutNs);
            } else {
                listeners.beginClose(0);
            }
        } finally {
            thread.stop();
        }
        // The listener has been told that all incomplete sends have failed, and closes the client to replace it.
        if (!(hasFailureListener && isFailed())) {
            producers.throwUnseen();
        }
    }

    /** Closes the listeners, producers and consumers of several clients, with the default close timeout. */
    public static void drain(List<TidemarkClient> clients) {
        drain(clients, CLOSE_TIMEOUT.toNanos());
    }

    /** An earlier interrupt, as in a task that is shutting down, must not discard records. A new one ends the wait. */
    private static void drain(List<TidemarkClient> clients, long timeoutNs) {
        clients.forEach(client -> client.listeners.beginClose(timeoutNs));
        clients.forEach(client -> client.listeners.awaitClosed(timeoutNs));
        final CompletableFuture<?> all = CompletableFuture.allOf(clients.stream()
                .filter(client -> !client.agent.isOwnThread() && !client.agent.isStopping() && !client.isFailed())
                .map(client -> client.producers.drain().thenCompose(flushed -> client.consumers.drain()))
                .toArray(CompletableFuture<?>[]::new));
        boolean interrupted = Thread.interrupted();
        try {
            all.get(timeoutNs, TimeUnit.NANOSECONDS);
        } catch (InterruptedException | ExecutionException | TimeoutException e) {
            interrupted |= e instanceof InterruptedException;
            LOG.warn(
                    "closing the client before all sends and commits are confirmed: timeoutMs={}, cause={}",
                    TimeUnit.NANOSECONDS.toMillis(timeoutNs),
                    e.toString());
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Closes the client from any thread. Called from a callback, it takes effect when the callback returns. */
    public void stop() {
        thread.stop();
    }

    /** Whether the caller is a callback of this client. */
    public boolean isOwnThread() {
        return agent.isOwnThread();
    }

    /** Whether the client's thread has ended. */
    public boolean hasStopped() {
        return thread.hasEnded();
    }
}
