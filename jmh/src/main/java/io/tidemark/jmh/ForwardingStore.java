package io.tidemark.jmh;

import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Passes each request on to another store, after a pause. Thread-safe. */
class ForwardingStore implements ObjectStore {
    /** What a request waits for. */
    @FunctionalInterface
    interface Pause {
        void await() throws InterruptedException;
    }

    private final ObjectStore store;
    private final Pause pause;

    ForwardingStore(ObjectStore store, Pause pause) {
        this.store = store;
        this.pause = pause;
    }

    private ObjectStore afterPause() throws IOException {
        try {
            pause.await();
            return store;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the request was given up");
        }
    }

    @Override
    public String location() {
        return store.location();
    }

    @Override
    public void put(String key, long length, Content content) throws IOException {
        afterPause().put(key, length, content);
    }

    @Override
    public @Nullable String replace(String key, @Nullable String version, byte[] bytes) throws IOException {
        return afterPause().replace(key, version, bytes);
    }

    @Override
    public @Nullable Versioned get(String key, int bytesMax) throws IOException {
        return afterPause().get(key, bytesMax);
    }

    @Override
    public @Nullable InputStream read(String key, long position, long length) throws IOException {
        return afterPause().read(key, position, length);
    }

    @Override
    public List<String> list(String prefix, String afterKey, int keysMax) throws IOException {
        return afterPause().list(prefix, afterKey, keysMax);
    }

    @Override
    public void delete(String key) throws IOException {
        afterPause().delete(key);
    }
}
