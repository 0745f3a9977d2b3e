package io.tidemark.backup.internal;

import io.tidemark.log.io.DirectoryObjectStore;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/** The locations {@code faulty:///DIRECTORY}, whose uploads a test can make hang or fail. */
public final class FaultyStore implements ObjectStore {
    private static final Map<Path, Faults> FAULTS = new ConcurrentHashMap<>();

    /** The faults of all stores below a directory. */
    static final class Faults implements AutoCloseable {
        final AtomicInteger hindered = new AtomicInteger();
        private final Path root;
        private volatile CountDownLatch hang = new CountDownLatch(0);
        private volatile boolean isFull;

        Faults(Path root) {
            this.root = root;
            FAULTS.put(root, this);
        }

        String location() {
            return "faulty://" + root;
        }

        void hang() {
            hang = new CountDownLatch(1);
        }

        /** Rejects objects, and still replaces the manifest. */
        void fill() {
            isFull = true;
        }

        void heal() {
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
        directory.put(key, length, content);
    }

    @Override
    public String replace(String key, String version, byte[] bytes) throws IOException {
        return directory.replace(key, version, bytes);
    }

    @Override
    public Versioned get(String key, int bytesMax) throws IOException {
        return directory.get(key, bytesMax);
    }

    @Override
    public InputStream read(String key, long position, long length) throws IOException {
        return directory.read(key, position, length);
    }

    @Override
    public List<String> list(String prefix, String afterKey, int keysMax) throws IOException {
        return directory.list(prefix, afterKey, keysMax);
    }

    @Override
    public void delete(String key) throws IOException {
        directory.delete(key);
    }
}
