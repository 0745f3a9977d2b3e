package io.tidemark.coordination.etcd;

import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.tidemark.coordination.Capability;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Limits;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnOp;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.coordination.internal.support.BackgroundFailures;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.coordination.spi.WatchFeed;
import io.tidemark.coordination.thread.Runner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The etcd implementation of {@link Coordination}. Thread-safe; all work runs on its loop. */
final class EtcdCoordination implements Coordination {
    private static final Logger LOG = LoggerFactory.getLogger(EtcdCoordination.class);
    private static final Set<Capability> CAPABILITIES =
            Set.of(Capability.STRICT_CAS, Capability.ATOMIC_LIST, Capability.ATOMIC_WATCH);

    private final EtcdContext context;
    private final EtcdNetwork network;
    private final EtcdConnection connection;
    private final EtcdRequests requests;
    private final EtcdReads reads;
    private final EtcdTransactions transactions;
    /** Sessions whose leases have not been revoked yet. Confined to the loop. */
    private final Set<EtcdSession> sessions = new HashSet<>();
    /** Confined to the loop. */
    private final Map<WatchFeed, EtcdWatch> watches = new HashMap<>();

    private final Set<WatchFeed> feeds = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final CountDownLatch sessionsGone = new CountDownLatch(1);

    EtcdCoordination(EtcdAddress address, CoordinationConfig config) {
        this.context = new EtcdContext(address, config, this::onFault);
        this.network = new EtcdNetwork(config, context.loop());
        this.connection = new EtcdConnection(context, network);
        this.requests = new EtcdRequests(context, connection);
        this.reads = new EtcdReads(context, requests);
        this.transactions = new EtcdTransactions(context, requests);
    }

    /** Returns a client that is ready to connect. */
    static EtcdCoordination open(EtcdAddress address, CoordinationConfig config) {
        EtcdCoordination client = new EtcdCoordination(address, config);
        try {
            client.network.load();
            return client;
        } catch (RuntimeException | Error failure) {
            client.close();
            throw failure;
        }
    }

    private <T> EtcdCall<T> startCall(Object operation, boolean write) {
        return context.calls().start(new EtcdCall<T>(context.calls(), operation, write, connection));
    }

    private void onLoop(EtcdCall<?> call, Runnable task) {
        context.loop().execute(() -> {
            if (!call.isDone()) {
                task.run();
            }
        });
    }

    @Override
    public CompletionStage<Session> openSession(Duration ttl) {
        Duration requestedTtl = limits().clampTtl(ttl);
        long seconds = requestedTtl.plusNanos(999_999_999).toSeconds();
        EtcdCall<Session> call = startCall("open session ttl=" + requestedTtl, /* write= */ true);
        LeaseGrantRequest request =
                LeaseGrantRequest.newBuilder().setTTL(seconds).build();
        onLoop(
                call,
                () -> requests.send(call, LeaseGrpc.getLeaseGrantMethod(), request, (response, sentNs) -> {
                    Duration granted = Duration.ofSeconds(response.getTTL());
                    beginSession(call, response.getID(), granted, sentNs);
                }));
        return call.stage();
    }

    private void beginSession(EtcdCall<Session> call, long id, Duration ttl, long sentNs) {
        AtomicReference<@Nullable EtcdSession> begun = new AtomicReference<>();
        EtcdSession opened = new EtcdSession(id, ttl, sentNs, context, connection, () -> sessionGone(begun.get()));
        begun.set(opened);
        sessions.add(opened);
        opened.start();
        if (!call.settle(opened)) {
            // The call has already ended, so revoke the lease.
            opened.closeOnLoop();
        }
    }

    private void sessionGone(@Nullable EtcdSession session) {
        sessions.remove(session);
        if (closed.get() && sessions.isEmpty()) {
            sessionsGone.countDown();
        }
    }

    @Override
    public CompletionStage<Optional<Entry>> get(Key key, ReadMode mode) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(mode, "mode");
        limits().check(key);
        EtcdCall<Optional<Entry>> call = startCall("get key=" + key, /* write= */ false);
        onLoop(call, () -> reads.get(call, key, mode));
        return call.stage();
    }

    @Override
    public CompletionStage<Listing> list(Key dir, ReadMode mode) {
        Objects.requireNonNull(dir, "dir");
        Objects.requireNonNull(mode, "mode");
        limits().check(dir);
        EtcdCall<Listing> call = startCall("list dir=" + dir, /* write= */ false);
        onLoop(call, () -> reads.list(call, dir, mode));
        return call.stage();
    }

    @Override
    public CompletionStage<TxnResult> commit(Txn txn) {
        limits().check(txn);
        List<EtcdSession> owners = owners(txn);
        EtcdCall<TxnResult> call = startCall(txn, /* write= */ true);
        onLoop(call, () -> transactions.commit(call, txn, owners));
        return call.stage();
    }

    private List<EtcdSession> owners(Txn txn) {
        List<EtcdSession> owners = new ArrayList<>();
        for (TxnOp op : txn.ops()) {
            if (op.kind() != TxnOp.Kind.CREATE_EPHEMERAL) {
                continue;
            }
            if (!(op.session() instanceof EtcdSession session) || !session.belongsTo(context.calls())) {
                throw new IllegalArgumentException("ephemeral key names a session of another client: key=" + op.key()
                        + ", session=" + op.session());
            }
            if (!owners.contains(session)) {
                owners.add(session);
            }
        }
        return owners;
    }

    @Override
    public Watch watch(Key dir, WatchListener listener) {
        limits().check(dir);
        WatchFeed feed = new WatchFeed(dir, listener, context.config(), context.callbacks(), this::onWatchClosed);
        feeds.add(feed);
        if (closed.get()) {
            feed.close();
        } else {
            context.loop().execute(() -> {
                EtcdWatch watch = new EtcdWatch(context, connection, feed);
                watches.put(feed, watch);
                connection.add(watch);
            });
        }
        return feed;
    }

    private void onWatchClosed(WatchFeed feed) {
        feeds.remove(feed);
        context.loop().execute(() -> {
            EtcdWatch watch = watches.remove(feed);
            if (watch != null) {
                watch.close();
            }
        });
    }

    @Override
    public Limits limits() {
        return Limits.PORTABLE;
    }

    @Override
    public Set<Capability> capabilities() {
        return CAPABILITIES;
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            release();
        }
    }

    private void release() {
        Duration timeout = context.config().operationTimeout();
        for (WatchFeed feed : feeds) {
            feed.close();
        }
        // Only the loop knows which requests were sent.
        context.calls().close(context.loop());
        context.loop().execute(this::closeSessions);
        awaitSessionsGone(timeout);
        context.loop().execute(connection::close);
        context.loop().shutDown(timeout);
        if (!Uninterruptibly.await(timeout, this::shutDownNetwork)) {
            LOG.warn(
                    "Timed out stopping the etcd client's network thread: servers={}, waited={}",
                    context.address().servers(),
                    timeout);
        }
        context.callbacks().close();
    }

    private boolean shutDownNetwork(long timeout, TimeUnit unit) throws InterruptedException {
        boolean hasEnded = network.shutDown(Duration.ofNanos(unit.toNanos(timeout)));
        if (!hasEnded && Thread.interrupted()) {
            throw new InterruptedException();
        }
        return hasEnded;
    }

    private void closeSessions() {
        connection.stopConnecting();
        for (EtcdSession session : List.copyOf(sessions)) {
            session.closeOnLoop();
        }
        if (sessions.isEmpty()) {
            sessionsGone.countDown();
        }
    }

    private void awaitSessionsGone(Duration timeout) {
        if (!Uninterruptibly.await(timeout, sessionsGone::await)) {
            LOG.warn(
                    "Timed out revoking etcd leases, which will expire after their TTL: servers={}," + " waited={}",
                    context.address().servers(),
                    timeout);
        }
    }

    /** Closes the client after a loop task throws, because its state can no longer be trusted. */
    private void onFault(Throwable fault) {
        if (closed.get()) {
            LOG.warn(
                    "Coordination client failed while closing: servers={}",
                    context.address().servers(),
                    fault);
            return;
        }
        LOG.error(
                "Closing the coordination client after an internal error; open a new one: servers={}",
                context.address().servers(),
                fault);
        for (EtcdSession session : List.copyOf(sessions)) {
            BackgroundFailures.run("ending a session", session::expired);
        }
        AtomicBoolean isCloser = new AtomicBoolean();
        // As a cleanup, the release is repeated if it runs out of memory.
        Runnable cleanup = () -> {
            if (isCloser.get()) {
                release();
            }
        };
        new Runner(context.config().clientName() + "-etcd-fault")
                .newThread(() -> isCloser.set(closed.compareAndSet(false, true)), cleanup)
                .start();
    }
}
