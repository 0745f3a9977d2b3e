package io.tidemark.coordination.etcd;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationProvider;
import io.tidemark.coordination.Credentials;
import java.net.URI;

/**
 * The provider for {@code etcd://h1:2379,h2:2379/prefix}. The optional prefix is prepended to every key. Thread-safe.
 *
 * <p>The connect timeout bounds connecting to a member, authenticating and a first read; after it the next member is
 * tried. Credentials are an etcd user and password. TLS supports PEM and PKCS12 files.
 *
 * <p>The first {@code open} in a JVM loads gRPC, which can take some seconds. It does not connect.
 */
public final class EtcdCoordinationProvider implements CoordinationProvider {
    /** Creates the provider; called by {@link java.util.ServiceLoader}. */
    public EtcdCoordinationProvider() {}

    @Override
    public String scheme() {
        return "etcd";
    }

    @Override
    public Coordination open(URI uri, CoordinationConfig config) {
        config.credentials()
                .filter(given -> given.method() != Credentials.Method.PASSWORD)
                .ifPresent(other -> {
                    throw new IllegalArgumentException("etcd supports only password authentication: method="
                            + other.method() + "; use Credentials.password");
                });
        return EtcdCoordination.open(EtcdAddress.parse(uri), config);
    }
}
