package io.tidemark.broker;

import io.tidemark.broker.internal.ClusterSampler;
import io.tidemark.broker.internal.http.BrokerHttp;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Mutex;
import io.tidemark.metadata.Release;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.Endpoint;
import io.tidemark.metrics.Metric;
import io.tidemark.security.Principal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker embedded in this JVM. It stores partition replicas in its data directory, serves them on its port, and takes
 * part in the controller election.
 *
 * <pre>{@code
 * BrokerConfig config = BrokerConfig.builder()
 *         .brokerId(1)
 *         .dataDirectory(Path.of("data"))
 *         .coordination("local:")
 *         .build();
 * try (Broker broker = Broker.start(config);
 *         var client = broker.client();
 *         var producer = client.producer()) {
 *     client.admin().createTopic(NewTopic.builder("orders").partitions(1).build());
 *     producer.send("orders", "customer-7".getBytes(UTF_8), "two pears".getBytes(UTF_8)).join();
 * }
 * }</pre>
 *
 * <p>For a cluster, give each broker its own id and directory, and the same coordination URI.
 *
 * <p><b>Threading:</b> thread-safe. {@link #close} must not be called from a callback of the coordination client that
 * was passed in.
 *
 * <p><b>Interrupts:</b> an interrupted {@code start} releases what it has opened and throws {@link
 * BrokerStartException}. All other methods run to completion. The interrupt flag is always kept.
 */
public final class Broker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Broker.class);
    private static final Duration LISTENER_WAIT = Duration.ofSeconds(2);

    private final BrokerConfig config;
    private final BrokerLifecycle lifecycle;
    private final int port;
    private final EmbeddedClients clients;
    private final DatabaseRisks database;
    private final BrokerMonitor monitor;
    private final ClusterSampler sampler;
    private final Mutex closeLock = new Mutex();
    private boolean isClosed;

    private Broker(BrokerConfig config, BrokerLifecycle lifecycle, BrokerMonitor monitor, int port) {
        this.config = config;
        this.lifecycle = lifecycle;
        this.monitor = monitor;
        this.sampler = new ClusterSampler(
                config,
                lifecycle.metrics()::image,
                // A leader that fails during a sample must not delay it for long.
                () -> client(ClientConfig.builder()
                        .requestTimeout(Duration.ofSeconds(5))
                        .build()),
                SystemDependencies.nanoClock(),
                SystemDependencies.epochClock());
        this.port = port;
        this.database = new DatabaseRisks(lifecycle.agents());
        this.clients = new EmbeddedClients(
                config,
                port,
                lifecycle.agents().lanes(),
                lifecycle.security(),
                lifecycle::requireCluster,
                database::waitsForPool);
    }

    /**
     * Starts a broker and waits until it has registered and applied the cluster metadata. The broker opens its own
     * coordination client, selected by the scheme of {@link BrokerConfig#coordination}. With {@code local:} it forms a
     * single-broker cluster and stores the metadata in its data directory.
     *
     * <p>If the repair of a restored coordination store takes more than 3 seconds, this returns a {@code FENCED}
     * broker. Its {@link #state} gives the reason, and it registers when the repair ends.
     *
     * @param config the broker configuration
     * @return the running broker, to be closed by the caller
     * @throws BrokerStartException if it cannot start; all its resources are released
     */
    public static Broker start(BrokerConfig config) {
        return launch(config, Optional.empty(), List.of(), false);
    }

    /**
     * Starts a broker with a coordination client that belongs to the caller; it is never closed here.
     *
     * @param config the broker configuration; its {@code coordination} is not opened
     * @param shared the client, which must stay open longer than the broker
     * @return the running broker, to be closed by the caller
     * @throws BrokerStartException if it cannot start; all its resources are released
     */
    public static Broker start(BrokerConfig config, Coordination shared) {
        return launch(config, Optional.of(shared), List.of(), false);
    }

    /**
     * Starts a broker like {@link #start(BrokerConfig)}, with a listener that also sees the start.
     *
     * @param config the broker configuration
     * @param listener receives {@code STARTING} first; if the start fails, {@code FAILED} and {@code CLOSED} follow
     * @return the running broker, to be closed by the caller
     * @throws BrokerStartException if it cannot start
     */
    public static Broker start(BrokerConfig config, BrokerListener listener) {
        return launch(config, Optional.empty(), List.of(listener), false);
    }

    /**
     * Starts a broker like {@link #start(BrokerConfig, Coordination)}, with a listener that also sees the start.
     *
     * @param config the broker configuration; its {@code coordination} is not opened
     * @param shared the client, which must stay open longer than the broker
     * @param listener receives {@code STARTING} first; if the start fails, {@code FAILED} and {@code CLOSED} follow
     * @return the running broker, to be closed by the caller
     * @throws BrokerStartException if it cannot start
     */
    public static Broker start(BrokerConfig config, Coordination shared, BrokerListener listener) {
        return launch(config, Optional.of(shared), List.of(listener), false);
    }

    /**
     * Starts a broker like {@link #start(BrokerConfig)}, but serves only its {@linkplain #client() embedded clients}
     * until {@link #admitClients} is called. A single broker can so be restored before another process writes to it.
     *
     * <p>Until then the broker is healthy but not ready. Its ports are bound: requests of Kafka clients wait, and
     * native clients are rejected and retry. That includes the embedded clients of other brokers.
     *
     * @param config the broker configuration
     * @return the running broker, to be closed by the caller
     * @throws BrokerStartException if it cannot start; all its resources are released
     */
    public static Broker startEmbeddedOnly(BrokerConfig config) {
        return launch(config, Optional.empty(), List.of(), true);
    }

    private static Broker launch(
            BrokerConfig given, Optional<Coordination> shared, List<BrokerListener> listeners, boolean isEmbeddedOnly) {
        BrokerConfig config = shared.isPresent() ? given : DefaultHost.resolve(given);
        BrokerMonitor monitor = new BrokerMonitor(config);
        BrokerLifecycle lifecycle = new BrokerLifecycle(config, monitor);
        try {
            listeners.forEach(monitor::addListener);
            Broker broker = new Broker(config, lifecycle, monitor, lifecycle.start(shared, isEmbeddedOnly));
            lifecycle.finishStart(broker.sampler);
            LOG.info(
                    "broker {} started: version={}, address={}, dataDirectory={}",
                    config.brokerId(),
                    Release.CURRENT,
                    lifecycle.agents().handoff().isPortUnwanted() ? "none" : broker.address(),
                    config.dataDirectory());
            List<String> hosts = lifecycle.metrics().image().brokers().values().stream()
                    .map(BrokerRegistration::host)
                    .toList();
            DefaultHost.warning(config, hosts).ifPresent(DefaultHost.LOG::warn);
            broker.database.warning(config).ifPresent(LOG::warn);
            return broker;
        } catch (RuntimeException | Error thrown) {
            BrokerStartException failed = thrown instanceof BrokerStartException explained
                    ? explained
                    : new BrokerStartException(
                            "broker could not start: brokerId=" + config.brokerId() + ": " + thrown, thrown);
            monitor.enterFailed(String.valueOf(failed.getMessage()), failed);
            lifecycle.close(true);
            monitor.closed("the start failed");
            monitor.awaitListeners(LISTENER_WAIT);
            throw failed;
        }
    }

    /** Lets a broker from {@link #startEmbeddedOnly} serve clients like any other. Idempotent; never blocks. */
    public void admitClients() {
        lifecycle.admitClients();
    }

    /**
     * Returns whether other processes can use this broker without being told its address, because it admits all clients
     * and its native port or its Kafka port is fixed.
     */
    public boolean isExposed() {
        return !lifecycle.agents().handoff().isEmbeddedOnly() && (config.port() > 0 || config.kafkaPort() > 0);
    }

    /** Returns the broker id. */
    public int brokerId() {
        return config.brokerId();
    }

    /**
     * Returns the advertised {@code host:port}. The port defaults to the one that was bound.
     *
     * <p>A broker with {@code local:} that was given neither a port nor a Kafka port serves only its embedded clients
     * until the first call. From then on, the other processes and accounts of this machine can connect too.
     */
    public String address() {
        lifecycle.agents().handoff().portUnwantedWhile(() -> false);
        return config.advertisedHost() + ":" + port;
    }

    /**
     * Returns the address for a Kafka client's {@code bootstrap.servers}.
     *
     * @return the advertised {@code host:port}, or empty without a {@linkplain BrokerConfig.Builder#kafkaPort port}
     */
    public Optional<String> kafkaAddress() {
        return lifecycle.kafkaEndpoint().map(Endpoint::toString);
    }

    /**
     * Returns the address of the {@linkplain BrokerConfig.Builder#httpListen HTTP server}.
     *
     * @return {@code host:port} with the port that was bound, or empty if the server is off
     */
    public Optional<String> httpAddress() {
        return lifecycle.http().map(BrokerHttp::address);
    }

    /** Returns the URI of the coordination store in use: the configured one, or the target of a live move. */
    public String coordination() {
        return lifecycle.moves().currentUri();
    }

    /**
     * Returns the members of the embedded ZooKeeper that the cluster uses, also if this broker runs none. Never blocks.
     *
     * @return the members and their states; empty with any other coordination service
     */
    public List<EnsembleMember> ensembleMembers() {
        return lifecycle.ensembleMembers();
    }

    /**
     * Gives this broker its credentials for the target of a later live move, instead of {@link
     * BrokerConfig#coordinationNextFile}. They are used only for exactly this URI, and are not stored.
     */
    public void nextCoordinationSecurity(String uri, CoordinationSecurity security) {
        lifecycle.moves().stores().setNext(uri, security);
    }

    /**
     * Moves the whole cluster's metadata to another store while it keeps serving. This also works for a broker with
     * {@code local:}, which other brokers can join afterwards. Returns about one session timeout after the move, when
     * the brokers have left the old store. After a crash, repeat the call.
     *
     * @param uri an unused path of a coordination service, or one that this cluster was moved out of
     * @param security this broker's credentials for it; other brokers use their own
     * @throws IllegalArgumentException if the URI is invalid or its back end is not on the class path
     * @throws IllegalStateException if the move fails; the message says which store the cluster uses
     */
    public void moveCoordination(String uri, CoordinationSecurity security) {
        lifecycle.moves().run(uri, security, false);
    }

    /**
     * Checks that {@link #moveCoordination} can start, and that every running broker reaches the target. Throws as that
     * method does.
     */
    public void checkCoordination(String uri, CoordinationSecurity security) {
        lifecycle.moves().run(uri, security, true);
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
     * <p>Each call opens a new client with one thread. Closing the broker closes its embedded clients. This broker's
     * authorizer does not apply to them. If the broker fails they continue with the other brokers, or with {@code
     * local:} fail all their operations.
     *
     * @param clientConfig the client's settings
     * @return a new client
     * @throws IllegalStateException if the broker is closed, or has failed and uses {@code local:}
     */
    public Client client(ClientConfig clientConfig) {
        return clients.open(Objects.requireNonNull(clientConfig, "clientConfig"), null);
    }

    /**
     * Opens an embedded client that has only the given principal's rights on this broker. Other brokers identify it by
     * the security settings of its configuration, never as this broker.
     *
     * @throws IllegalStateException if the broker is closed
     */
    public Client client(ClientConfig clientConfig, Principal principal) {
        return clients.open(
                Objects.requireNonNull(clientConfig, "clientConfig"), Objects.requireNonNull(principal, "principal"));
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
     * Returns whether the broker is healthy, and whether it is ready. Never blocks.
     *
     * <p>A broker that has started is healthy at once. It is ready when each replica that it had at its start has been
     * in the ISR once. In a rolling restart, stop the next broker only then. Readiness skips offline partitions, so
     * brokers can also start one after the other.
     *
     * @return what {@code /health} and {@code /ready} report, with the reason
     */
    public BrokerHealth health() {
        return lifecycle.probes().both();
    }

    /**
     * Returns the partitions that this broker currently leads. A call during a coordination outage reports them as
     * lost, so the broker then needs elections, as with a {@link BrokerListener}.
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
     * Runs one non-blocking duty cycle in {@link ThreadingMode#INVOKER} mode. The thread that started the broker must
     * call this in a loop. Between calls the broker serves no requests, and its partitions fail over only when its
     * session ends. After an idle cycle the caller may pause for a few hundred microseconds, which adds to latency.
     *
     * @return the work count; 0 if idle or closed
     * @throws IllegalStateException if the broker uses dedicated threads, or another thread started it
     */
    public int invoke() {
        return lifecycle.invoke();
    }

    /** Returns a snapshot of the counters since startup, such as {@code isr.shrinks} and {@code records.appended}. */
    public Map<String, Long> counters() {
        return lifecycle.agents().counters();
    }

    /**
     * Returns a snapshot of all metrics, including the {@link #counters}. Never waits for the network, the disk or a
     * lane, and also works on a failed or closed broker.
     *
     * <p>Consumer groups are sampled by a background thread that this method starts. They are missing from the first
     * snapshot, and a few seconds old in later ones.
     */
    public List<Metric> metrics() {
        return lifecycle.metrics().snapshot(state(), sampler);
    }

    /**
     * Performs a controlled shutdown. The listeners first lose their leaderships, and have up to half of {@link
     * BrokerConfig#closeTimeout} in which they can still use the broker. The embedded clients are closed next; sends
     * that they cannot complete fail. While still serving, the broker transfers its leaderships and leaves the ISRs,
     * again for up to half of the timeout. It then fails pending requests, resigns as controller,
     * deregisters, flushes its logs and writes the clean shutdown marker.
     *
     * <p>Idempotent. Each step is bounded by {@link BrokerConfig#closeTimeout}, even if the coordination service is
     * unreachable. In {@link ThreadingMode#INVOKER} mode, call it from the thread that started the broker.
     *
     * <p>If another thread is already closing the broker, waits for it. Then waits up to two seconds for the listeners
     * to receive {@code CLOSED}, unless it is called by one of them.
     *
     * <p>In {@link ThreadingMode#INVOKER} mode, it does not flush the producers of the embedded clients.
     */
    @Override
    public void close() {
        stop(true);
    }

    /**
     * Simulates a crash, for tests and demos: drops the connections, flushes nothing and writes no clean shutdown
     * marker. Idempotent.
     *
     * <p>The broker stays registered until its session ends. This method closes the broker's own coordination client,
     * and the session with it. With a shared client, the caller must close the session or the client.
     */
    public void abort() {
        stop(false);
    }

    @SuppressWarnings("try") // A Mutex is only entered and left.
    private void stop(boolean isClean) {
        Headroom.requireStack();
        lifecycle.requireCloser();
        lifecycle.probes().brokerStopping();
        sampler.close();
        if (isClean) {
            lifecycle.releaseLeaderships();
        }
        clients.close(isClean);
        try (Mutex unused = closeLock.enter()) {
            if (!isClosed) {
                isClosed = true;
                try {
                    lifecycle.close(isClean);
                } catch (OutOfMemoryError e) {
                    // The next call continues.
                    isClosed = false;
                    throw e;
                }
                String outcome = isClean ? "is closed" : "was aborted";
                monitor.closed("the broker " + outcome);
                LOG.info("broker {} {}", config.brokerId(), outcome);
            }
        }
        monitor.awaitListeners(LISTENER_WAIT);
    }
}
