package io.tidemark.coordination.postgres;

import io.tidemark.coordination.Capability;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Limits;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.coordination.internal.SharedDatabase;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.coordination.spi.CallbackExecutor;
import io.tidemark.coordination.spi.ClientLoop;
import io.tidemark.coordination.spi.PendingCalls;
import io.tidemark.coordination.spi.RemoteSession;
import io.tidemark.coordination.spi.WatchFeed;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A coordination client that keeps a cluster's metadata in PostgreSQL. It uses two connections. Thread-safe.
 *
 * <pre>{@code
 * Coordination coordination = PostgresCoordination.open(dataSource, "shop", CoordinationConfig.defaults());
 * Broker broker = Broker.start(config, coordination);
 * }</pre>
 */
public final class PostgresCoordination implements Coordination, SharedDatabase {
    private static final Logger LOG = LoggerFactory.getLogger(PostgresCoordination.class);
    private static final Set<Capability> CAPABILITIES =
            Set.of(Capability.STRICT_CAS, Capability.ATOMIC_LIST, Capability.ATOMIC_WATCH);

    /** An ordinary role sees that there are standbys, but not their states. A slot shows one that is disconnected. */
    private static final String ASYNCHRONOUS_STANDBY = """
            SELECT bool_or(coalesce(r.sync_state = 'async', current_setting('synchronous_standby_names') = ''))
            FROM pg_stat_replication r FULL JOIN pg_replication_slots s ON s.active_pid = r.pid
            WHERE s.slot_type IS DISTINCT FROM 'logical'""";

    private final Connector connector;
    private final CoordinationConfig config;
    private final String servers;
    private final ClientLoop loop;
    private final CallbackExecutor callbacks;
    private final PendingCalls calls;

    /** The calls that end sessions, which continue while the client closes. */
    private final PendingCalls releases;

    private final Store store;
    private final Watches watches;
    private final CallThread callThread;
    private final SessionThread sessionThread;

    /** The sessions that may still exist in the database. */
    private final Set<PostgresSession> sessions = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean closed = new AtomicBoolean();
    private final CountDownLatch sessionsGone = new CountDownLatch(1);
    private volatile boolean hasAsynchronousStandby;

    PostgresCoordination(Connector connector, Location location, CoordinationConfig config) {
        this.connector = connector;
        this.config = config;
        this.servers = connector.servers();
        // A lost task may have been the timer of a session.
        loop = new ClientLoop(config.clientName() + "-postgres", fault -> {
            LOG.error("Ending the sessions of a PostgreSQL client after an internal error", fault);
            sessions.forEach(PostgresSession::expired);
        });
        callbacks = new CallbackExecutor(config);
        calls = new PendingCalls(loop, callbacks, config, "PostgreSQL", servers);
        releases = new PendingCalls(loop, callbacks, config, "PostgreSQL", servers);
        store = new Store(location, this::lostCommits);
        watches = new Watches(store);
        String name = config.clientName() + "-postgres-calls";
        callThread = new CallThread(this, name, new Link(connector, loop, config), store, watches);
        sessionThread = new SessionThread(this, new Link(connector, loop, config), store, callThread, config);
    }

    /**
     * Opens a client on the application's data source. From its first call until it is closed, the client keeps two
     * connections. It opens them outside a HikariCP pool, and borrows them from any other. It never joins the
     * application's transactions. The tables are in the connections' search path.
     *
     * @param dataSource gives connections of the PostgreSQL JDBC driver to the primary server; not closed here
     * @param cluster the name of the cluster, which separates it from others in the same database
     * @param config the client's settings, without credentials and TLS, which belong to the data source
     * @return the client, which the caller must close
     * @throws IllegalArgumentException if the name or the settings are invalid, or the pool is known to be too small
     */
    public static Coordination open(DataSource dataSource, String cluster, CoordinationConfig config) {
        if (config.credentials().isPresent() || config.tls().isPresent()) {
            throw new IllegalArgumentException(
                    "a DataSource has its own credentials and TLS settings; remove those of the coordination client");
        }
        return new PostgresCoordination(new Pool(dataSource), Location.of("", cluster), config);
    }

    @Override
    public CompletionStage<Session> openSession(Duration ttl) {
        Duration granted = limits().clampTtl(ttl);
        long id = store.newSessionId();
        return submit(
                calls,
                new Call.Write<Session>(
                        callThread, calls, "open session ttl=" + granted, List.of(Operation.open(id, granted))) {
                    private long sentNs;

                    @Override
                    void prepare() {
                        sentNs = config.nanoClock().getAsLong();
                    }

                    @Override
                    void complete(Store.Outcome outcome) {
                        PostgresSession session = new PostgresSession(id, granted, sentNs);
                        session.begin();
                        if (!settle(session) || closed.get()) {
                            var unused = session.closeAsync();
                        }
                    }
                });
    }

    @Override
    public CompletionStage<Optional<Entry>> get(Key key, ReadMode mode) {
        Objects.requireNonNull(mode, "mode");
        limits().check(key);
        return submit(calls, new Call.Get(callThread, calls, key));
    }

    @Override
    public CompletionStage<Listing> list(Key dir, ReadMode mode) {
        Objects.requireNonNull(mode, "mode");
        limits().check(dir);
        return submit(calls, new Call.Children(callThread, calls, dir));
    }

    @Override
    public CompletionStage<TxnResult> commit(Txn txn) {
        limits().check(txn);
        return submit(calls, new Commit(callThread, calls, txn, store.location()));
    }

    private <T> CompletionStage<T> submit(PendingCalls tracker, Call<T> call) {
        start();
        callThread.submit(tracker.start(call));
        return call.stage();
    }

    private void start() {
        callThread.start();
        sessionThread.start();
    }

    @Override
    public Watch watch(Key dir, WatchListener listener) {
        limits().check(dir);
        WatchFeed feed = new WatchFeed(dir, listener, config, callbacks, watches::remove);
        start();
        watches.add(feed);
        if (closed.get()) {
            feed.close();
        }
        callThread.wake();
        return feed;
    }

    @Override
    public Limits limits() {
        return Limits.PORTABLE;
    }

    @Override
    public Set<Capability> capabilities() {
        return CAPABILITIES;
    }

    /** Connects one link, and takes the other one off any other server. */
    void connect(Link link) {
        link.connect();
        Link other = link == callThread.link ? sessionThread.link : callThread.link;
        if (!other.server().isEmpty() && !other.server().equals(link.server())) {
            other.abort();
        }
        if (link == callThread.link) {
            ifPermitted(link, Tables.migration(store.location().schema()), row -> {});
            ifPermitted(link, ASYNCHRONOUS_STANDBY, row -> hasAsynchronousStandby = row.getBoolean(1));
        }
    }

    private static void ifPermitted(Link link, String sql, Link.RowReader reader) {
        try {
            link.query(sql, List.of(), reader);
        } catch (CoordinationException failure) {
            if (!link.isOpen()) {
                throw failure;
            }
            LOG.debug("Skipping an optional statement: {}", failure.getMessage());
        }
    }

    @Override
    public boolean waitsForPool() {
        return connector.waitsForPool();
    }

    @Override
    public boolean hasAsynchronousStandby() {
        return hasAsynchronousStandby;
    }

    void awaitFirstLook() {
        sessionThread.awaitFirstLook();
    }

    List<RemoteSession> sessions() {
        return List.copyOf(sessions);
    }

    boolean hasSessions() {
        return !sessions.isEmpty();
    }

    boolean isClosed() {
        return closed.get();
    }

    String servers() {
        return servers;
    }

    /** Whatever the client knows may be wrong now, including which keys its sessions own. */
    private void lostCommits(CoordinationException cause) {
        LOG.warn("{}. This client ends its sessions, and reads the store again", cause.getMessage());
        for (PostgresSession session : sessions) {
            session.isOrphaned = true;
            session.expired();
        }
        sessionThread.unclosed.clear();
        callThread.failQueued(cause);
    }

    @Override
    public void close() {
        if (closed.getAndSet(true)) {
            return;
        }
        long endNs = LinkThread.nowNs() + config.operationTimeout().toNanos();
        Supplier<Duration> left = () -> Duration.ofNanos(Math.max(0, endNs - LinkThread.nowNs()));
        watches.close();
        calls.close(Runnable::run);
        sessionThread.stop();
        sessionThread.endFirstLook();
        loop.execute(() -> {
            sessions.forEach(PostgresSession::closeOnLoop);
            removeSession(null);
        });
        if (!Uninterruptibly.await(left.get(), sessionsGone::await)) {
            LOG.warn("Timed out closing sessions, which will expire after their TTL: servers={}", servers);
        }
        releases.close(Runnable::run);
        callThread.stop();
        callThread.join(left.get());
        sessionThread.join(left.get());
        loop.shutDown(config.operationTimeout());
        callbacks.close();
    }

    private void removeSession(@Nullable PostgresSession session) {
        if (session != null) {
            sessions.remove(session);
        }
        if (closed.get() && sessions.isEmpty()) {
            sessionsGone.countDown();
        }
    }

    /** A row of {@code tidemark_sessions}, which the {@link SessionThread} renews. */
    private final class PostgresSession extends RemoteSession {
        /**
         * Whether the database has lost commits. The keys then stay for a TTL, so that no other client takes them over
         * before all have noticed the loss.
         */
        private volatile boolean isOrphaned;

        PostgresSession(long id, Duration ttl, long sentNs) {
            super(id, ttl, sentNs, calls);
        }

        void begin() {
            sessions.add(this);
            loop.execute(this::enforceDeadline);
        }

        @Override
        protected void release() {
            if (isOrphaned) {
                released(new ConnectionLostException("PostgreSQL has lost commits; the keys expire with the TTL"));
                return;
            }
            var call = new Call.Write<Boolean>(callThread, releases, "close " + this, List.of(Operation.close(id()))) {
                @Override
                void complete(Store.Outcome outcome) {
                    settle(true);
                }

                @Override
                protected void onEnded() {
                    super.onEnded();
                    // Not a dependent stage, because the callbacks' thread may be the one that waits in close.
                    released(failure());
                }
            };
            var unused = submit(releases, call);
        }

        private void released(@Nullable CoordinationException failure) {
            if (failure != null && !isOrphaned) {
                sessionThread.unclosed.add(id());
            }
            completeRelease(failure);
            removeSession(this);
        }
    }
}
