package io.tidemark.migration;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.internal.UriLogin;
import io.tidemark.coordination.internal.support.LocalUri;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.move.Store;
import io.tidemark.metadata.move.StoreContents;
import io.tidemark.metadata.move.StoreFence;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A coordination store as the source or target of a {@link MetadataMigration}. Not thread-safe. */
public final class MetadataStore implements AutoCloseable {
    private final String name;
    private final Supplier<Coordination> opener;
    private final boolean ownsClient;
    /** Null until the first write to a local store that does not exist, so that reading creates no files. */
    private @Nullable Coordination client;

    private MetadataStore(String name, Supplier<Coordination> opener, boolean ownsClient, boolean exists) {
        this.name =
                name.matches("(?is)\\s*postgres(ql)?://.*") ? UriLogin.of(name).uri() : name;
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
        Path directory = LocalUri.directory(uri).normalize();
        if (!Files.notExists(directory.resolve("coordination.journal"))) {
            return true;
        }
        if (Files.exists(directory.resolve("meta.properties"))) {
            throw new IllegalArgumentException("the path is a broker's data directory: uri=" + uri
                    + "; for a broker with coordination=local: write "
                    + LocalUri.of(directory.resolve("coordination")));
        }
        return false;
    }

    /** Reads all Tidemark keys. The result is one point in time only if no broker is running. */
    StoreContents read() {
        return client == null ? StoreContents.empty(name) : await(Store::readAll);
    }

    StoreFence fence(StoreContents found, StoreMarker marker) {
        return await(requests -> StoreFence.install(requests, found, marker));
    }

    /** Replaces whatever was found, unless this is a dry run. The origin names the snapshot's source in messages. */
    void replace(StoreContents found, MetadataSnapshot snapshot, String origin, MigrationOptions options) {
        found.requireStoppedBrokers(MigrationException::new);
        if (!options.dryRun()) {
            StoreMarker marker =
                    new StoreMarker(StoreMarker.Kind.IMPORTING, snapshot.clusterId(), StoreMarker.IMPORT, origin);
            StoreFence fence = fence(found, marker);
            await(requests -> fence.copyAndRemove(requests, snapshot.entries(), options::report));
        }
    }

    /** Runs an operation on this store to its end. */
    <T> T await(Function<Store, CompletableFuture<T>> operation) {
        return await(this, (requests, same) -> operation.apply(requests));
    }

    /** Runs an operation on this store and another one to its end. */
    <T> T await(MetadataStore other, BiFunction<Store, Store, CompletableFuture<T>> operation) {
        CallingThread thread = new CallingThread();
        return thread.await(operation.apply(requests(thread), other.requests(thread)), name);
    }

    private Store requests(CallingThread thread) {
        return new Store(name, client(), thread, Store.Timer.SYSTEM);
    }

    /** Returns whether reading needs no client, because this is a local store without files. */
    boolean isAbsent() {
        return client == null;
    }

    private Coordination client() {
        if (client == null) {
            client = opener.get();
        }
        return client;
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
