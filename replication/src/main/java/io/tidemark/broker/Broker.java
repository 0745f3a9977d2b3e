package io.tidemark.broker;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.coordination.Coordination;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One broker of a cluster, running inside this JVM: it keeps replicas of partitions in its data folder, serves them on
 * its port, and takes part in the election of the controller.
 *
 * <p><b>Threading:</b> any thread. {@link #close} must not be called from a callback of the coordination client that
 * was passed in.
 *
 * <p><b>Interrupts:</b> an interrupted {@code start} releases what it has opened and throws
 * {@link BrokerStartException}. All other methods run to completion. The interrupt flag is always kept.
 */
public final class Broker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Broker.class);
    private static final Duration LISTENER_WAIT = Duration.ofSeconds(2);

    private final BrokerConfig config;
    private final BrokerLifecycle parts;
    private final int port;
    private final EmbeddedClients clients;
    private final BrokerMonitor monitor;
    private final Object closeLock = new Object();
    private boolean isClosed;

    private Broker(BrokerConfig config, BrokerLifecycle parts, BrokerMonitor monitor, int port) {
        this.config = config;
        this.parts = parts;
        this.monitor = monitor;
        this.port = port;
        this.clients = new EmbeddedClients(config, port, parts.lanes());
    }

    /**
     * Starts a broker with a coordination client of its own, found by the scheme of {@link BrokerConfig#coordination},
     * and waits until it is registered and has applied the state of the cluster. With {@code local:} the broker is a
     * cluster of its own and keeps the metadata in its data directory.
     *
     * @param config how it runs
     * @return the broker, serving; to be closed by the caller
     * @throws BrokerStartException if it cannot start; one line says what, where and what to do, and nothing is left
     */
    public static Broker start(BrokerConfig config) {
        return launch(config, Optional.empty(), List.of());
    }

    /**
     * Starts a broker with a coordination client that belongs to the caller; it is never closed here.
     *
     * @param config how it runs; its {@code coordination} is not opened
     * @param shared the client, which must stay open longer than the broker
     * @return the broker, serving; to be closed by the caller
     * @throws BrokerStartException if it cannot start; one line says what, where and what to do, and nothing is left
     */
    public static Broker start(BrokerConfig config, Coordination shared) {
        return launch(config, Optional.of(shared), List.of());
    }

    /**
     * Starts a broker like {@link #start(BrokerConfig)}, with a listener that also sees the start.
     *
     * @param config how it runs
     * @param listener receives {@code STARTING} first; if the start fails, {@code FAILED} and {@code CLOSED} follow
     * @return the broker, serving; to be closed by the caller
     * @throws BrokerStartException if it cannot start
     */
    public static Broker start(BrokerConfig config, BrokerListener listener) {
        return launch(config, Optional.empty(), List.of(listener));
    }

    /**
     * Starts a broker like {@link #start(BrokerConfig, Coordination)}, with a listener that also sees the start.
     *
     * @param config how it runs; its {@code coordination} is not opened
     * @param shared the client, which must stay open longer than the broker
     * @param listener receives {@code STARTING} first; if the start fails, {@code FAILED} and {@code CLOSED} follow
     * @return the broker, serving; to be closed by the caller
     * @throws BrokerStartException if it cannot start
     */
    public static Broker start(BrokerConfig config, Coordination shared, BrokerListener listener) {
        return launch(config, Optional.of(shared), List.of(listener));
    }

    private static Broker launch(BrokerConfig config, Optional<Coordination> shared, List<BrokerListener> listeners) {
        BrokerMonitor monitor = new BrokerMonitor(config);
        BrokerLifecycle parts = new BrokerLifecycle(config, monitor);
        try {
            listeners.forEach(monitor::addListener);
            Broker broker = new Broker(config, parts, monitor, parts.start(shared));
            monitor.started();
            LOG.info(
                    "broker {} serves: version={}, address={}, dataDirectory={}",
                    config.brokerId(),
                    version(),
                    broker.address(),
                    config.dataDirectory());
            return broker;
        } catch (RuntimeException | Error thrown) {
            BrokerStartException failed = thrown instanceof BrokerStartException explained
                    ? explained
                    : new BrokerStartException(
                            "broker could not start: brokerId=" + config.brokerId() + ": " + thrown, thrown);
            monitor.enterFailed(String.valueOf(failed.getMessage()), failed);
            parts.close(true);
            monitor.closed("the start failed");
            monitor.awaitListeners(LISTENER_WAIT);
            throw failed;
        }
    }

    private static String version() {
        String version = Broker.class.getPackage().getImplementationVersion();
        return version == null ? "unpackaged" : version;
    }

    /**
     * The number of this broker.
     *
     * @return its id
     */
    public int brokerId() {
        return config.brokerId();
    }

    /**
     * Where clients reach this broker.
     *
     * @return {@code host:port}, with the real port
     */
    public String address() {
        return config.advertisedHost() + ":" + port;
    }

    /**
     * Opens an embedded client with the default configuration.
     *
     * @return a new client
     * @see #client(ClientConfig)
     */
    public Client client() {
        return client(ClientConfig.builder().build());
    }

    /**
     * Opens an embedded client. For partitions that this broker leads, appends enter the broker through its ring and
     * consumers read its segments in place, without a socket. For all others the client uses the network. Ordering and
     * idempotence hold when leadership moves, and callbacks run on the client's own thread.
     *
     * <p>Each call opens a new client with one thread. Closing the broker closes its embedded clients.
     *
     * @param clientConfig the client's settings
     * @return a new client
     * @throws IllegalStateException if the broker is closed
     */
    public Client client(ClientConfig clientConfig) {
        return clients.open(Objects.requireNonNull(clientConfig, "clientConfig"));
    }

    /**
     * Returns the current state. Never blocks; listeners may not have received it yet.
     *
     * @return the state, with its reason and cause
     */
    public BrokerState state() {
        return monitor.state();
    }

    /**
     * Returns the partitions that this broker currently leads.
     *
     * @return an immutable snapshot; empty unless the broker is running
     */
    public List<PartitionLeadership> leaderships() {
        return monitor.leaderships();
    }

    /**
     * Adds a listener, which first receives the current state and leaderships. Does nothing if it is already added.
     *
     * @param listener called on a thread of its own; after the close it receives only {@code CLOSED}
     */
    public void addListener(BrokerListener listener) {
        monitor.addListener(listener);
    }

    /**
     * Removes a listener and discards its undelivered events. Does not wait for a callback that is in progress.
     *
     * @param listener the listener; an unknown one is ignored
     */
    public void removeListener(BrokerListener listener) {
        monitor.removeListener(listener);
    }

    /**
     * Does one duty cycle of a broker that its host runs ({@link ThreadingMode#INVOKER}); never waits. To be called
     * again and again by the thread that started the broker: while it is not, the broker answers nobody, and others
     * take over what it leads only when its session has ended. A thread that finds nothing to do may pause for some
     * hundred microseconds, by which answers then come later.
     *
     * @return count of things done; 0 if there was nothing to do, and always after the close
     * @throws IllegalStateException if the broker has threads of its own, or another thread started it
     */
    public int invoke() {
        return parts.invoke();
    }

    /**
     * What this broker has counted since its start, by name, such as {@code isr.shrinks} or {@code records.appended}.
     *
     * @return the counters, a copy
     */
    public Map<String, Long> counters() {
        return parts.counters();
    }

    /**
     * Stops in good order: others take over what this broker leads, and drop it from the ISRs, while it still serves;
     * then it fails what is pending, gives up the controller's office and its registration, flushes the logs and marks
     * the folder as cleanly stopped. What nobody can take over within half of {@link BrokerConfig#closeTimeout} is left
     * as it is. Idempotent; each step is bounded by {@link BrokerConfig#closeTimeout}, also when the coordination
     * service is away. A broker that its host runs is closed by the thread that started it.
     *
     * <p>If another thread is already closing the broker, waits for it. Then waits up to two seconds for the listeners
     * to receive {@code CLOSED}, unless it is called by one of them.
     */
    @Override
    public void close() {
        stop(true);
    }

    /**
     * Stops as if the process had died: connections break, nothing is flushed or marked, and the registration stays
     * until its session ends. With a coordination client of the caller that is when the caller ends the session or the
     * client; a client of the broker's own is closed here, and the session with it. For tests and demonstrations.
     * Idempotent.
     */
    public void abort() {
        stop(false);
    }

    private void stop(boolean isClean) {
        parts.requireCloser();
        clients.close();
        synchronized (closeLock) {
            if (!isClosed) {
                isClosed = true;
                parts.close(isClean);
                String outcome = isClean ? "is closed" : "was aborted";
                monitor.closed("the broker " + outcome);
                LOG.info("broker {} {}", config.brokerId(), outcome);
            }
        }
        monitor.awaitListeners(LISTENER_WAIT);
    }
}
