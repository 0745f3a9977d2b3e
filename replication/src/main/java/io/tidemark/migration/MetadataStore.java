package io.tidemark.migration;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.metadata.MetadataKeys;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A coordination store as the source or target of a {@link MetadataMigration}. Not thread-safe. */
public final class MetadataStore implements AutoCloseable {
    private static final int PROBE_INTERVAL_S = 5;
    private static final int PROBES_MAX = 120;

    private final String name;
    private final Supplier<Coordination> opener;
    private final boolean ownsClient;
    /** Null until the first write to a local store that does not exist, so that reading creates no files. */
    private @Nullable Coordination client;

    private MetadataStore(String name, Supplier<Coordination> opener, boolean ownsClient, boolean exists) {
        this.name = name;
        this.opener = opener;
        this.ownsClient = ownsClient;
        this.client = exists ? opener.get() : null;
    }

    /**
     * Opens a store. A broker configured with {@code local:} has its store at {@code local:/DATA/coordination}.
     *
     * @param uri a coordination URI
     * @param config credentials, TLS settings and timeouts for this store
     * @return the store, which the caller closes
     * @throws IllegalArgumentException if the URI is invalid or names a store in memory
     * @throws CoordinationException if a local store is in use or corrupt
     */
    public static MetadataStore open(String uri, CoordinationConfig config) {
        URI parsed = Coordinations.parse(uri);
        boolean exists = !"local".equalsIgnoreCase(parsed.getScheme()) || localStoreExists(parsed);
        return new MetadataStore(uri, () -> Coordinations.open(parsed, config), true, exists);
    }

    /**
     * Uses an existing client, which {@link #close} leaves open. Do not use the result in the client's callbacks.
     *
     * @param client the client
     * @param name identifies the store in messages, usually by its URI
     * @return the store
     */
    public static MetadataStore of(Coordination client, String name) {
        return new MetadataStore(name, () -> client, false, true);
    }

    private static boolean localStoreExists(URI uri) {
        if (uri.isOpaque()
                || uri.getRawAuthority() != null
                || uri.getRawQuery() != null
                || uri.getRawFragment() != null) {
            throw new IllegalArgumentException("a local store needs an absolute path here; for a broker with"
                    + " coordination=local: write local:/DATA_DIRECTORY/coordination");
        }
        Path directory = Path.of(uri.getPath()).normalize();
        if (!Files.notExists(directory.resolve("coordination.journal"))) {
            return true;
        }
        if (Files.exists(directory.resolve("meta.properties"))) {
            throw new IllegalArgumentException("the path is a broker's data directory: uri=" + uri
                    + "; for a broker with coordination=local: write local:"
                    + directory.toUri().getRawPath() + "coordination");
        }
        return false;
    }

    /** Reads all Tidemark keys. The result is one point in time only if no broker is running. */
    StoreContents read() {
        SortedMap<Key, Entry> entries = new TreeMap<>();
        if (client != null) {
            // The linearizable read also brings a lagging server up to date before the watches read from it.
            Optional<Entry> before = readClusterId();
            for (Key root : StoreContents.ROOTS) {
                readSubtree(root).entries().forEach(entry -> entries.put(entry.key(), entry));
            }
            if (!before.equals(readClusterId())) {
                throw changedConcurrently(MetadataKeys.CLUSTER_ID);
            }
        }
        return new StoreContents(name, entries);
    }

    private Optional<Entry> readClusterId() {
        return await(client().get(MetadataKeys.CLUSTER_ID, ReadMode.LINEARIZABLE));
    }

    /** Uses a watch because {@link Coordination#list} is not recursive. */
    private Listing readSubtree(Key root) {
        CompletableFuture<Listing> first = new CompletableFuture<>();
        WatchListener listener = new WatchListener() {
            @Override
            public void onSnapshot(Listing state) {
                first.complete(state);
            }

            @Override
            public void onChanges(List<Change> changes, long revision) {}
        };
        try (Watch watch = client().watch(root, listener)) {
            for (int i = 0; i < PROBES_MAX; i++) {
                try {
                    watch.ready().toCompletableFuture().get(PROBE_INTERVAL_S, TimeUnit.SECONDS);
                    return first.get();
                } catch (TimeoutException slow) {
                    // A watch has no deadline. This read fails if the service has become unreachable.
                    var unused = readClusterId();
                }
            }
        } catch (ExecutionException | InterruptedException e) {
            throw failed(e);
        }
        throw new MigrationException(
                "reading timed out: store=" + name + ", key=" + root + "; check the service and run the command again");
    }

    /** Commits a transaction; a conflict is a failure. */
    TxnResult.Committed commit(Txn txn) {
        TxnResult result = await(client().commit(txn));
        if (result instanceof TxnResult.Conflict conflict) {
            throw changedConcurrently(txn.ops().get(conflict.opIndex()).key());
        }
        return (TxnResult.Committed) result;
    }

    private Coordination client() {
        if (client == null) {
            client = opener.get();
        }
        return client;
    }

    private <T> T await(CompletionStage<T> call) {
        try {
            return call.toCompletableFuture().get();
        } catch (ExecutionException | InterruptedException e) {
            throw failed(e);
        }
    }

    private MigrationException failed(Exception failure) {
        if (failure instanceof InterruptedException) {
            Thread.currentThread().interrupt();
            return new MigrationException("interrupted: store=" + name + "; run the command again", failure);
        }
        Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
        return new MigrationException(
                "a request failed: store=" + name + ": " + cause.getMessage() + "; it is safe to run the command again",
                cause);
    }

    private MigrationException changedConcurrently(Key key) {
        return new MigrationException("the store changed during the operation: store=" + name + ", key=" + key
                + "; stop all brokers and other metadata commands, then run the command again");
    }

    /** Closes the client if {@link #open} created it. */
    @Override
    public void close() {
        if (ownsClient && client != null) {
            client.close();
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
