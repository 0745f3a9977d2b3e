package io.tidemark.metadata.move;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreKeys;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The linearizable requests to one coordination store. They fail with a {@link MoveFailure} that names it.
 */
public final class Store {
    private static final int PROBE_INTERVAL_MS = 5_000;
    private static final int PROBES_MAX = 120;

    private final String name;
    private final Coordination client;
    private final Executor executor;
    private final Timer timer;

    /** Lets a step wait without a thread of its own. */
    @FunctionalInterface
    public interface Timer {
        /** Uses real time. */
        Timer SYSTEM = millis -> new CompletableFuture<Long>().completeOnTimeout(millis, millis, TimeUnit.MILLISECONDS);

        CompletionStage<?> after(long millis);
    }

    /** {@code name} is the store's URI. {@code executor} runs everything that depends on a result. */
    public Store(String name, Coordination client, Executor executor, Timer timer) {
        this.name = name;
        this.client = client;
        this.executor = executor;
        this.timer = timer;
    }

    /** Returns whether the brokers run the service that a URI names. */
    public static boolean isEmbedded(String uri) {
        return uri.toLowerCase(Locale.ROOT).startsWith("zk+embedded:");
    }

    public String name() {
        return name;
    }

    public Coordination client() {
        return client;
    }

    public CompletableFuture<Optional<Entry>> get(Key key) {
        return call(client.get(key, ReadMode.LINEARIZABLE));
    }

    CompletableFuture<List<Entry>> registrations() {
        return list(MetadataKeys.BROKER_IDS);
    }

    public CompletableFuture<List<Entry>> list(Key directory) {
        return call(client.list(directory, ReadMode.LINEARIZABLE)).thenApply(Listing::entries);
    }

    public CompletableFuture<TxnResult> tryCommit(Txn.Builder txn) {
        return call(client.commit(txn.build()));
    }

    /** Commits a transaction; a conflict is a failure. */
    public CompletableFuture<TxnResult.Committed> commit(Txn txn) {
        return call(client.commit(txn)).thenApply(result -> {
            if (result instanceof TxnResult.Conflict conflict) {
                throw changedConcurrently(txn.ops().get(conflict.opIndex()).key());
            }
            return (TxnResult.Committed) result;
        });
    }

    /** Adds a write that succeeds only if the key is still as it was read. */
    public static Txn.Builder put(Txn.Builder txn, Key key, byte[] value, @Nullable Entry read) {
        return read == null ? txn.create(key, value) : txn.update(key, value, read.version());
    }

    /** Reads all Tidemark keys. The result is one point in time only if no broker can write. */
    public CompletableFuture<StoreContents> readAll() {
        SortedMap<Key, Entry> entries = new TreeMap<>();
        // The linearizable read also brings a lagging server up to date before the watches read from it.
        return get(MetadataKeys.CLUSTER_ID).thenCompose(before -> {
            CompletableFuture<?> read = CompletableFuture.completedFuture(before);
            for (Key root : StoreKeys.ROOTS) {
                read = read.thenCompose(done -> readSubtree(root))
                        .thenAccept(listing -> listing.entries().forEach(entry -> entries.put(entry.key(), entry)));
            }
            return read.thenCompose(done -> get(MetadataKeys.CLUSTER_ID)).thenApply(after -> {
                if (!before.equals(after)) {
                    throw changedConcurrently(MetadataKeys.CLUSTER_ID);
                }
                return new StoreContents(name, entries);
            });
        });
    }

    /** Uses a watch because {@link Coordination#list} is not recursive. */
    private CompletableFuture<Listing> readSubtree(Key root) {
        CompletableFuture<Listing> first = new CompletableFuture<>();
        Watch watch = client.watch(root, new WatchListener() {
            @Override
            public void onSnapshot(Listing state) {
                first.complete(state);
            }

            @Override
            public void onChanges(List<Change> changes, long revision) {}
        });
        var unused = watch.ready().whenComplete((done, failure) -> {
            if (failure != null) {
                first.completeExceptionally(failure);
            }
        });
        probe(root, first, PROBES_MAX);
        return call(first).whenComplete((listing, failure) -> watch.close());
    }

    /** A watch has no deadline. These reads fail if the service has become unreachable. */
    private void probe(Key root, CompletableFuture<Listing> first, int left) {
        if (left == 0) {
            first.completeExceptionally(new IllegalStateException("reading timed out: key=" + root));
            return;
        }
        var unused = timer.after(PROBE_INTERVAL_MS).thenRun(() -> {
            if (!first.isDone()) {
                var unusedProbe = client.get(MetadataKeys.CLUSTER_ID, ReadMode.LINEARIZABLE)
                        .whenComplete((entry, failure) -> {
                            if (failure == null) {
                                probe(root, first, left - 1);
                            } else {
                                first.completeExceptionally(failure);
                            }
                        });
            }
        });
    }

    public CompletableFuture<?> pause(long millis) {
        return call(timer.after(millis));
    }

    /** Returns a stage of the request, so that an error in between, such as a lack of memory, fails the result. */
    private <T> CompletableFuture<T> call(CompletionStage<T> request) {
        return request.handleAsync(this::resultOf, executor).toCompletableFuture();
    }

    private <T> T resultOf(T value, @Nullable Throwable failure) {
        if (failure == null) {
            return value;
        }
        Throwable cause = MoveFailure.unwrap(failure);
        throw new MoveFailure(
                "a request failed: store=" + name + ": " + cause.getMessage() + "; it is safe to run the command again",
                cause);
    }

    private MoveFailure changedConcurrently(Key key) {
        return new MoveFailure("the store changed during the operation: store=" + name + ", key=" + key
                + "; stop all brokers and other metadata commands, then run the command again");
    }

    @Override
    public String toString() {
        return name;
    }
}
