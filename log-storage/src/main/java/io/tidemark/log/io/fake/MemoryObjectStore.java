package io.tidemark.log.io.fake;

import io.tidemark.log.io.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An {@link ObjectStore} in memory, whose requests a test can delay, drop, fail or apply later. Thread-safe. */
public final class MemoryObjectStore implements ObjectStore {
    /** Lets every request through. */
    public static final Network HEALTHY = (operation, key, request) -> request.run();

    /** The effect of a call on the store. */
    @FunctionalInterface
    public interface Request {
        void run();
    }

    /** Stands between a caller and the store. */
    @FunctionalInterface
    public interface Network {
        /**
         * Runs a request and returns, or throws. A request that it keeps may be run later, and one that runs twice
         * returns its second result.
         *
         * @param operation the name of the method of {@link ObjectStore}
         */
        void send(String operation, String key, Request request) throws IOException;
    }

    private final NavigableMap<String, byte[]> objects;
    private volatile Network network = HEALTHY;

    public MemoryObjectStore() {
        this(new ConcurrentSkipListMap<>());
    }

    private MemoryObjectStore(NavigableMap<String, byte[]> objects) {
        this.objects = objects;
    }

    /** Returns a client of the same objects with a network of its own. */
    public MemoryObjectStore newClient() {
        return new MemoryObjectStore(objects);
    }

    public void use(Network next) {
        network = next;
    }

    /** Returns the objects themselves, for a test to inspect or damage. */
    public NavigableMap<String, byte[]> objects() {
        return objects;
    }

    @Override
    public String location() {
        return "memory://" + Integer.toHexString(System.identityHashCode(objects));
    }

    private <T> @Nullable T call(String operation, String key, Supplier<@Nullable T> effect) throws IOException {
        final AtomicReference<@Nullable T> result = new AtomicReference<>();
        network.send(operation, key, () -> {
            synchronized (objects) {
                result.set(effect.get());
            }
        });
        return result.get();
    }

    private static String versionOf(byte[] bytes) {
        return UUID.nameUUIDFromBytes(bytes).toString();
    }

    @Override
    public void put(String key, long length, Content content) throws IOException {
        final byte[] bytes = new byte[Math.toIntExact(length)];
        try (InputStream in = content.open()) {
            if (in.readNBytes(bytes, 0, bytes.length) < bytes.length) {
                throw new EOFException("the content ends early: key=" + key);
            }
        }
        call("put", key, () -> objects.put(key, bytes));
    }

    @Override
    public @Nullable String replace(String key, @Nullable String version, byte[] bytes) throws IOException {
        return call("replace", key, () -> {
            final byte[] found = objects.get(key);
            if (!Objects.equals(version, found == null ? null : versionOf(found))) {
                return null;
            }
            objects.put(key, bytes.clone());
            return versionOf(bytes);
        });
    }

    @Override
    public @Nullable Versioned get(String key, int bytesMax) throws IOException {
        final byte[] bytes = call("get", key, () -> objects.get(key));
        if (bytes != null && bytes.length > bytesMax) {
            throw new IOException("object is too large: key=" + key + ", sizeBytes=" + bytes.length);
        }
        return bytes == null ? null : new Versioned(bytes.clone(), versionOf(bytes));
    }

    @Override
    public @Nullable InputStream read(String key, long position, long length) throws IOException {
        final byte[] bytes = call("read", key, () -> objects.get(key));
        if (bytes == null) {
            return null;
        }
        final int from = (int) Math.min(position, bytes.length);
        return new ByteArrayInputStream(bytes, from, (int) Math.min(length, bytes.length - from));
    }

    @Override
    public List<String> list(String prefix, String afterKey, int keysMax) throws IOException {
        final String from = afterKey.compareTo(prefix) > 0 ? afterKey : prefix;
        return Objects.requireNonNull(call(
                "list",
                prefix,
                () -> objects.tailMap(from, false).keySet().stream()
                        .takeWhile(key -> key.startsWith(prefix))
                        .limit(keysMax)
                        .toList()));
    }

    @Override
    public void delete(String key) throws IOException {
        call("delete", key, () -> objects.remove(key));
    }
}
