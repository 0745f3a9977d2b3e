package io.tidemark.remote.s3;

import io.tidemark.log.io.ObjectStore;
import java.net.URI;

/** Opens {@code s3://} locations, which {@link S3ObjectStore} describes. */
public final class S3ObjectStoreProvider implements ObjectStore.Provider {
    /** Called by {@link java.util.ServiceLoader}. */
    public S3ObjectStoreProvider() {}

    @Override
    public String scheme() {
        return "s3";
    }

    @Override
    public ObjectStore open(URI location) {
        return S3ObjectStore.open(location);
    }
}
