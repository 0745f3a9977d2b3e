package io.tidemark.conductor.session;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.tidemark.conductor.session.StoreBinding.Header;
import io.tidemark.coordination.Capability;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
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
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.move.MoveFailure;
import io.tidemark.metadata.move.MoveSteps;
import io.tidemark.metadata.move.Store;
import io.tidemark.text.LogText;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker's coordination client, which uses whichever store holds the cluster's metadata. Opening a session first
 * follows the markers of live moves; until that has succeeded once, other requests fail and watches wait. A registered
 * broker changes stores through {@link MoveParticipant}. Thread-safe.
 */
public final class StoreSwitch implements Coordination {
    private static final Logger LOG = LoggerFactory.getLogger(StoreSwitch.class);
    private static final int MARKERS_MAX = 16;

    private final int brokerId;
    private final StoreOpener opener;
    private final Store configured;
    private final List<SwitchedWatch> watches = new CopyOnWriteArrayList<>();
    private volatile @Nullable StoreBinding binding;
    private volatile @Nullable Session session;
    /** Whether a move can be committed without this broker knowing. */
    private volatile boolean isJoined;

    private record Located(Store store, Header header) {}

    public StoreSwitch(int brokerId, String uri, Coordination client, StoreOpener opener) {
        this.brokerId = brokerId;
        this.opener = opener;
        this.configured = store(uri, client);
    }

    /** Returns the store in use, without guard and revision base. */
    public Store current() {
        StoreBinding bound = binding;
        return bound == null ? configured : bound.store();
    }

    public boolean isEmbedded() {
        return Store.isEmbedded(current().name());
    }

    int brokerId() {
        return brokerId;
    }

    CompletableFuture<Store> open(String uri) {
        return opener.open(uri).toCompletableFuture().thenApply(client -> store(uri, client));
    }

    void release(Store store) {
        opener.close(store.client());
    }

    private static Store store(String uri, Coordination client) {
        return new Store(uri, client, Runnable::run, Store.Timer.SYSTEM);
    }

    public boolean isJoined() {
        return isJoined;
    }

    void setJoined(boolean value) {
        isJoined = value;
    }

    /** Uses another store from now on, unless {@code from} has been left already. The caller releases {@code from}. */
    boolean bind(Store from, StoreBinding next) {
        synchronized (this) {
            if (current() != from) {
                return false;
            }
            binding = next;
        }
        // Reads the field again, so that the later of two concurrent calls wins.
        watches.forEach(this::bindWatch);
        return true;
    }

    private void bindWatch(SwitchedWatch watch) {
        StoreBinding bound = binding;
        if (bound != null) {
            watch.bind(bound);
        }
    }

    @Override
    public CompletionStage<Session> openSession(Duration ttl) {
        Store from = current();
        return locate(from, MARKERS_MAX)
                .handle((found, failure) -> {
                    if (failure != null) {
                        return CompletableFuture.<Session>failedStage(MoveFailure.origin(failure));
                    }
                    use(from, found);
                    Store used = current();
                    return used.client().openSession(ttl).thenApply(opened -> opened(used, opened));
                })
                .thenCompose(Function.identity());
    }

    private Session opened(Store in, Session opened) {
        SpanningSession spanning = new SpanningSession(opened);
        session = spanning;
        if (current() != in) {
            var unused = spanning.closeAsync();
        }
        return spanning;
    }

    /** Closes every store that it opens, except the one that it yields. */
    private CompletableFuture<Located> locate(Store at, int markersLeft) {
        return Header.read(at).thenCompose(header -> {
            StoreMarker marker = header.marker().filter(StoreMarker::isFollowed).orElse(null);
            if (marker == null) {
                return completedFuture(new Located(at, header));
            }
            if (markersLeft == 0) {
                throw new ConnectionLostException("the stores refer to each other: " + marker.problem());
            }
            return open(marker.peer())
                    .thenCompose(next -> follow(marker, next, markersLeft - 1).whenComplete((found, failure) -> {
                        if (failure != null || found.store() != next) {
                            release(next);
                        }
                    }))
                    .exceptionally(failure -> {
                        Throwable cause = MoveFailure.origin(failure);
                        throw new ConnectionLostException(
                                "cannot follow the metadata from " + at + " to " + marker.peer() + ": "
                                        + cause.getMessage(),
                                cause);
                    });
        });
    }

    private CompletableFuture<Located> follow(StoreMarker marker, Store next, int markersLeft) {
        return next.get(MetadataKeys.CLUSTER_ID)
                .thenCompose(id -> {
                    String clusterId = id.map(StoreMarker::clusterIdOf).orElse("none");
                    if (!clusterId.equals(marker.clusterId())) {
                        throw new ConnectionLostException("that store does not hold this cluster: clusterId="
                                + marker.clusterId() + ", storeClusterId=" + clusterId);
                    }
                    return marker.moved() ? MoveSteps.open(next, marker.operation()) : completedFuture(false);
                })
                .thenCompose(opened -> locate(next, markersLeft));
    }

    private void use(Store from, Located found) {
        StoreBinding bound = binding;
        boolean isElsewhere = found.store() != from;
        if (bound != null && !isElsewhere && (bound.store() != from || bound.refresh(found.header()))) {
            return;
        }
        if (!bind(from, new StoreBinding(found.store(), found.header()))) {
            release(found.store());
            return;
        }
        Session last = session;
        if (last != null) {
            var unused = last.closeAsync();
        }
        if (isElsewhere) {
            LOG.warn(
                    "Broker {} follows its cluster's metadata from {} to {}; set coordination to the new URI",
                    brokerId,
                    LogText.escape(from.name()),
                    LogText.escape(found.store().name()));
            release(from);
        }
    }

    @Override
    public CompletionStage<Optional<Entry>> get(Key key, ReadMode mode) {
        return read(bound -> bound.store().client().get(key, mode).thenApply(found -> found.map(bound::raise)));
    }

    @Override
    public CompletionStage<Listing> list(Key dir, ReadMode mode) {
        return read(bound -> bound.store().client().list(dir, mode).thenApply(bound::raise));
    }

    /**
     * While the broker has joined a move, a read counts only if the source is still unmarked afterwards. Other brokers
     * may have switched and started epoch 5 in the target, and the frozen source would return epoch 4 as the latest.
     */
    private <T> CompletionStage<T> read(Function<StoreBinding, CompletionStage<T>> request) {
        return call(bound -> !isJoined
                ? request.apply(bound)
                : request.apply(bound)
                        .thenCompose(result -> bound.store()
                                .client()
                                .get(MetadataKeys.CLUSTER_ID, ReadMode.LINEARIZABLE)
                                .thenApply(id -> {
                                    if (StoreMarker.of(id).isPresent()) {
                                        throw new ConnectionLostException(
                                                "the metadata is being moved: store=" + bound.store());
                                    }
                                    return result;
                                })));
    }

    @Override
    public CompletionStage<TxnResult> commit(Txn txn) {
        return call(bound -> bound.commit(txn));
    }

    private <T> CompletionStage<T> call(Function<StoreBinding, CompletionStage<T>> request) {
        StoreBinding bound = binding;
        return bound == null
                ? CompletableFuture.failedFuture(
                        new ConnectionLostException("the store has not replied yet: store=" + configured))
                : request.apply(bound);
    }

    @Override
    public Watch watch(Key dir, WatchListener listener) {
        SwitchedWatch watch = new SwitchedWatch(dir, listener, watches::remove);
        watches.add(watch);
        bindWatch(watch);
        return watch;
    }

    @Override
    public Limits limits() {
        return current().client().limits();
    }

    @Override
    public Set<Capability> capabilities() {
        return current().client().capabilities();
    }

    @Override
    public void close() {
        release(current());
    }
}
