package io.tidemark.examples;

import io.tidemark.log.io.DirectoryObjectStore;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A store in a directory whose requests hang while a marker file exists, as they do in a network outage. */
final class PausableStore implements ObjectStore {
    private final ObjectStore store;
    private final Path marker;

    PausableStore(Path directory, Path marker) {
        this.store = new DirectoryObjectStore(directory);
        this.marker = marker;
    }

    private ObjectStore resumed() throws InterruptedIOException {
        try {
            while (Files.exists(marker)) {
                Thread.sleep(10);
            }
            return store;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the store is paused: marker=" + marker);
        }
    }

    @Override
    public String location() {
        return store.location();
    }

    @Override
    public void put(String key, long length, Content content) throws IOException {
        resumed().put(key, length, content);
    }

    @Override
    public @Nullable String replace(String key, @Nullable String version, byte[] bytes) throws IOException {
        return resumed().replace(key, version, bytes);
    }

    @Override
    public @Nullable Versioned get(String key, int bytesMax) throws IOException {
        return resumed().get(key, bytesMax);
    }

    @Override
    public @Nullable InputStream read(String key, long position, long length) throws IOException {
        return resumed().read(key, position, length);
    }

    @Override
    public List<String> list(String prefix, String afterKey, int keysMax) throws IOException {
        return resumed().list(prefix, afterKey, keysMax);
    }

    @Override
    public void delete(String key) throws IOException {
        resumed().delete(key);
    }
}
