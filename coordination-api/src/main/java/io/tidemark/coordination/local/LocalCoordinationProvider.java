package io.tidemark.coordination.local;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationProvider;
import io.tidemark.coordination.internal.support.LocalUri;
import java.net.URI;

/**
 * The provider for {@code local:}, an in-memory store that is discarded with its only client, and {@code
 * local:/directory}, a durable store that the client opens exclusively. The directory is read immediately, so a locked
 * or corrupt one fails at startup.
 */
public final class LocalCoordinationProvider implements CoordinationProvider {
    private static final String MEMORY = "memory";

    /** Creates the provider; called by {@link java.util.ServiceLoader}. */
    public LocalCoordinationProvider() {}

    @Override
    public String scheme() {
        return "local";
    }

    @Override
    public Coordination open(URI uri, CoordinationConfig config) {
        LocalStore store = MEMORY.equals(uri.getSchemeSpecificPart())
                ? LocalStore.create()
                : LocalStore.open(LocalUri.directory(uri));
        boolean connected = false;
        try {
            Coordination client = store.connect(config, store::close);
            connected = true;
            return client;
        } finally {
            if (!connected) {
                store.close();
            }
        }
    }
}
