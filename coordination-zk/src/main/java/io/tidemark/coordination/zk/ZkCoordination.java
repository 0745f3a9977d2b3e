package io.tidemark.coordination.zk;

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
import io.tidemark.coordination.spi.WatchFeed;
import io.tidemark.coordination.thread.Runner;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The ZooKeeper implementation of {@link Coordination}. Thread-safe; all work runs on its loop. */
final class ZkCoordination implements Coordination {
    private static final Logger LOG = LoggerFactory.getLogger(ZkCoordination.class);

    private final ZkContext context;
    private final ZkWatches watches;
    private final SharedConnection shared;
    private final ZkReads reads;
    private final ZkTransactions transactions;
    /** Sessions that are open or being opened; owned by the loop. */
    private final Set<SessionOpening> sessions = new HashSet<>();

    private final Set<WatchFeed> feeds = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean closed = new AtomicBoolean();

    ZkCoordination(ZkAddress address, CoordinationConfig config) {
        this.context = new ZkContext(address, config, this::onFault);
        this.watches = new ZkWatches(context);
        this.shared = new SharedConnection(context, watches);
        this.reads = new ZkReads(context, shared);
        this.transactions = new ZkTransactions(context, shared);
    }

    @Override
    public CompletionStage<Session> openSession(Duration ttl) {
        Duration requestedTtl = limits().clampTtl(ttl);
        AtomicReference<@Nullable SessionOpening> begun = new AtomicReference<>();
        Runnable onEnd = () -> context.loop().execute(() -> endOpening(begun.get()));
        ZkCall<Session> call = ZkCall.start(context.calls(), "open session ttl=" + requestedTtl, onEnd);
        context.loop().execute(() -> {
            if (!call.isDone()) {
                SessionOpening opening =
                        new SessionOpening(context, shared::raiseFloor, call, requestedTtl, sessions::remove);
                begun.set(opening);
                sessions.add(opening);
                opening.start();
            }
        });
        return call.stage();
    }

    private static void endOpening(@Nullable SessionOpening opening) {
        if (opening != null) {
            opening.callEnded();
        }
    }

    @Override
    public CompletionStage<Optional<Entry>> get(Key key, ReadMode mode) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(mode, "mode");
        limits().check(key);
        ZkCall<Optional<Entry>> call = ZkCall.start(context.calls(), "get key=" + key);
        context.loop().execute(() -> reads.get(call, key, mode));
        return call.stage();
    }

    @Override
    public CompletionStage<Listing> list(Key dir, ReadMode mode) {
        Objects.requireNonNull(dir, "dir");
        Objects.requireNonNull(mode, "mode");
        limits().check(dir);
        ZkCall<Listing> call = ZkCall.start(context.calls(), "list dir=" + dir);
        context.loop().execute(() -> reads.list(call, dir, mode));
        return call.stage();
    }

    @Override
    public CompletionStage<TxnResult> commit(Txn txn) {
        limits().check(txn);
        ZkTransactions.Route route = route(txn);
        ZkCall<TxnResult> call = ZkCall.start(context.calls(), txn);
        context.loop().execute(() -> {
            if (!call.isDone()) {
                transactions.commit(call, txn, route);
            }
        });
        return call.stage();
    }

    /** An ephemeral node can be created only on its owner's connection. */
    private ZkTransactions.Route route(Txn txn) {
        ZkSession owner = null;
        for (TxnOp op : txn.ops()) {
            if (op.kind() != TxnOp.Kind.CREATE_EPHEMERAL) {
                continue;
            }
            if (!(op.session() instanceof ZkSession session) || !session.belongsTo(context.calls())) {
                throw new IllegalArgumentException("ephemeral key names a session of another client: key=" + op.key()
                        + ", session=" + op.session());
            }
            if (owner != null && owner != session) {
                throw new IllegalArgumentException(
                        "a ZooKeeper transaction can create ephemeral keys for only one session:" + " first=" + owner
                                + ", second=" + session + "; split it");
            }
            owner = session;
        }
        return owner == null ? transactions.sharedRoute() : owner;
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
                watches.add(feed);
                shared.ensureConnecting();
            });
        }
        return feed;
    }

    private void onWatchClosed(WatchFeed feed) {
        feeds.remove(feed);
        context.loop().execute(() -> watches.remove(feed));
    }

    @Override
    public Limits limits() {
        return Limits.PORTABLE;
    }

    @Override
    public Set<Capability> capabilities() {
        return Set.of();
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
        context.calls().close(Runnable::run);
        context.loop().execute(this::closeOnLoop);
        if (!context.awaitHandlesClosed(timeout)) {
            LOG.warn(
                    "Timed out stopping the ZooKeeper client: servers={}, waited={}",
                    context.address().servers(),
                    timeout);
        }
        context.loop().shutDown(timeout);
        context.callbacks().close();
    }

    private void closeOnLoop() {
        for (SessionOpening session : List.copyOf(sessions)) {
            session.close();
        }
        shared.close();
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
        for (SessionOpening session : List.copyOf(sessions)) {
            BackgroundFailures.run("ending a session", session::fence);
        }
        AtomicBoolean isCloser = new AtomicBoolean();
        // As a cleanup, the release is repeated if it runs out of memory.
        Runnable cleanup = () -> {
            if (isCloser.get()) {
                release();
            }
        };
        new Runner(context.config().clientName() + "-zk-fault")
                .newThread(() -> isCloser.set(closed.compareAndSet(false, true)), cleanup)
                .start();
    }
}
