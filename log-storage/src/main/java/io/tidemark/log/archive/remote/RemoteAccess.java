package io.tidemark.log.archive.remote;

import io.tidemark.log.RemoteConfig;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.StoreLocation;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.io.retry.RetryingObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The store of one archive, with the threads and the cache that reach it. Contacts it only on demand. Thread-safe. */
public final class RemoteAccess implements AutoCloseable {
    static final int DOWNLOAD_THREADS = 10;

    /** The size of a cache that has no directory. */
    private static final int HEAP_CACHE_BYTES = 8 << 20;

    private final RetryingObjectStore store;
    private final boolean ownsStore;
    private final StoreCalls uploads;
    private final StoreCalls downloads;
    private final DownloadCache cache;
    private final RemoteReader reader;

    /**
     * Opens the configured store.
     *
     * @param config is asked again for the timeout and the cache size
     * @param cacheDirectory null to keep a few downloads on the heap instead
     */
    public RemoteAccess(Supplier<RemoteConfig> config, FileSystem fileSystem, @Nullable Path cacheDirectory) {
        this(config, fileSystem, cacheDirectory, new StoreThreads(), "");
    }

    /** Opens the store with threads that other logs share. {@code storeKey} is from {@link StoreThreads#storeOf}. */
    public RemoteAccess(
            Supplier<RemoteConfig> config,
            FileSystem fileSystem,
            @Nullable Path cacheDirectory,
            StoreThreads threads,
            Object storeKey) {
        final ObjectStore given = config.get().store();
        ownsStore = given == null;
        final ObjectStore opened =
                given != null ? given : StoreLocation.open(config.get().location());
        final Supplier<Duration> timeout = () -> config.get().remoteTimeout();
        store = new RetryingObjectStore(opened, timeout);
        final ObjectStore forReads = new RetryingObjectStore(opened, timeout);
        uploads = new StoreCalls(threads.join(StoreThreads.Kind.UPLOAD, storeKey), StoreProbe.WRITERS, timeout);
        downloads = new StoreCalls(threads.join(StoreThreads.Kind.DOWNLOAD, storeKey), DOWNLOAD_THREADS, timeout);
        cache = new DownloadCache(
                forReads,
                downloads,
                fileSystem,
                cacheDirectory,
                () -> Math.min(
                        config.get().remoteCacheBytes(), cacheDirectory == null ? HEAP_CACHE_BYTES : Long.MAX_VALUE));
        reader = new RemoteReader(new TimedStore(forReads, downloads), cache);
    }

    /** Returns the store for a writer. Hung downloads do not delay its calls. */
    public ObjectStore store() {
        return new TimedStore(store, uploads);
    }

    /** Requests that only read the store. */
    @FunctionalInterface
    public interface Read<T> {
        T from(ObjectStore store) throws IOException;
    }

    /** Reads from {@link #store}, and reports a failure as a {@link RemoteStoreException}. */
    public <T> T read(Read<T> requests) {
        try {
            return requests.from(store());
        } catch (final IOException e) {
            throw failed("the archive cannot be read", store, e);
        }
    }

    /** Makes {@link #store} report failures soon, for an uploader that shows them and then tries again. */
    public void retryBriefly() {
        store.retryBriefly();
    }

    /** Returns the pace of the requests of {@link #store}. */
    public ClosePace pace() {
        return uploads.pace();
    }

    public RemoteReader reader() {
        return reader;
    }

    public void clearCache() {
        cache.clear();
    }

    /** Throws {@link RemoteStoreException} if the store ignores the conditions of writes. */
    public void probe(String run) throws IOException {
        StoreProbe.run(store, uploads, run);
    }

    /** Returns a new name for a writer's run. It has 17 digits; see {@code Manifest.Writer.isRelease04}. */
    public static String newRun(FileSystem fileSystem) {
        final UUID id = fileSystem.newId();
        return "0" + HexFormat.of().toHexDigits(id.getMostSignificantBits() ^ id.getLeastSignificantBits());
    }

    public static RemoteStoreException failed(String what, ObjectStore store, Throwable cause) {
        return new RemoteStoreException(
                what + ": location=" + store.location() + ", cause="
                        + (cause instanceof IOException ? cause.getMessage() : cause),
                cause);
    }

    /** Ends the requests in flight, and every later one. */
    public void abort() {
        uploads.close();
        downloads.close();
    }

    @Override
    public void close() {
        abort();
        cache.close();
        try {
            if (ownsStore) {
                store.close();
            }
        } catch (final IOException e) {
            Warnings.ofLog(
                    String.valueOf(failed("store cannot be closed", store, e).getMessage()));
        }
    }
}
