package io.tidemark.backup.internal;

import io.tidemark.log.io.DirectoryObjectStore;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.ObjectStoreException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** The locations {@code faulty:///DIRECTORY}, whose requests a test can make hang or fail. */
public final class FaultyStore implements ObjectStore {
    private static final Map<Path, Faults> FAULTS = new ConcurrentHashMap<>();

    /** The faults of all stores below a directory. */
    public static final class Faults implements AutoCloseable {
        public final AtomicInteger hindered = new AtomicInteger();
        private final Path root;
        private volatile CountDownLatch hang = new CountDownLatch(0);
        private volatile boolean isFull;

        /** The keys that are listed in a cold storage class, and those of them that were restored. */
        public final Set<String> cold = ConcurrentHashMap.newKeySet();

        public final Set<String> restored = ConcurrentHashMap.newKeySet();
        public final AtomicLong bytesRead = new AtomicLong();

        /** Fails every request for an object of a journal, unless it is null. */
        public volatile IOException failure;

        /** Every write fails if it would take the directory above this size. */
        public volatile long quotaBytes = Long.MAX_VALUE;

        /** Runs before each listing with details. */
        public volatile Runnable beforeListing = () -> {};

        public Faults(Path root) {
            this.root = root;
            FAULTS.put(root, this);
        }

        public String location() {
            return "faulty://" + root;
        }

        public void hang() {
            hang = new CountDownLatch(1);
        }

        /** Rejects objects, and still replaces the manifest. */
        public void fill() {
            isFull = true;
        }

        public void heal() {
            isFull = false;
            hang.countDown();
        }

        @Override
        public void close() {
            heal();
            FAULTS.remove(root);
        }
    }

    /** Found by the service loader. */
    public static final class Provider implements ObjectStore.Provider {
        @Override
        public String scheme() {
            return "faulty";
        }

        @Override
        public ObjectStore open(URI location) {
            final Path path = Path.of(location.getPath());
            return new FaultyStore(location, FAULTS.getOrDefault(path, FAULTS.get(path.getParent())));
        }
    }

    private final String location;
    private final ObjectStore directory;
    private final Faults faults;

    private FaultyStore(URI location, Faults faults) {
        this.location = location.toString();
        this.directory = new DirectoryObjectStore(Path.of(location.getPath()));
        this.faults = faults;
    }

    @Override
    public String location() {
        return location;
    }

    @Override
    public void put(String key, long length, Content content) throws IOException {
        if (faults.isFull || faults.hang.getCount() > 0) {
            faults.hindered.incrementAndGet();
        }
        if (faults.isFull) {
            throw new NoSpaceException("No space left on device");
        }
        try {
            faults.hang.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
        check(key, length);
        directory.put(key, length, content);
    }

    @Override
    public String replace(String key, String version, byte[] bytes) throws IOException {
        check(key, bytes.length);
        return directory.replace(key, version, bytes);
    }

    @Override
    public Versioned get(String key, int bytesMax) throws IOException {
        check(key, 0);
        return directory.get(key, bytesMax);
    }

    @Override
    public InputStream read(String key, long position, long length) throws IOException {
        check(key, 0);
        faults.bytesRead.addAndGet(length);
        return directory.read(key, position, length);
    }

    @Override
    public List<String> list(String prefix, String afterKey, int keysMax) throws IOException {
        return directory.list(prefix, afterKey, keysMax);
    }

    @Override
    public List<Listed> listDetails(String prefix, String afterKey, int keysMax) throws IOException {
        faults.beforeListing.run();
        return directory.listDetails(prefix, afterKey, keysMax).stream()
                .map(object -> new Listed(object.key(), object.sizeBytes(), faults.cold.contains(object.key())))
                .toList();
    }

    private void check(String key, long writtenBytes) throws IOException {
        final IOException failure = faults.failure;
        if (failure != null && !key.contains("clusters/")) {
            throw failure;
        }
        if (writtenBytes == 0 && faults.cold.contains(key) && !faults.restored.contains(key)) {
            throw ObjectStoreException.ofColdObject("the object is in Glacier: key=" + key + "; thaw it");
        }
        if (writtenBytes > 0
                && faults.quotaBytes < Long.MAX_VALUE
                && Store.sizeOf(faults.root) + writtenBytes > faults.quotaBytes) {
            throw new NoSpaceException("the quota is used up; raise it");
        }
    }

    @Override
    public void delete(String key) throws IOException {
        directory.delete(key);
    }
}
