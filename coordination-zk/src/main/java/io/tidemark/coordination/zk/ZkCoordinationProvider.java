package io.tidemark.coordination.zk;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationProvider;
import java.net.URI;

/**
 * The provider for {@code zk://h1:2181,h2:2181/chroot}. The optional chroot is created by the first write. Thread-safe.
 *
 * <p>The connect timeout applies to each server, within the bounds set by the ensemble's tick time; ZooKeeper's client
 * waits up to two seconds between attempts. PASSWORD credentials use the {@code digest} scheme and SASL credentials use
 * DIGEST-MD5; new nodes are accessible only to that user. TLS needs no system properties, and host names are always
 * verified.
 */
public final class ZkCoordinationProvider implements CoordinationProvider {
    /** Creates the provider; called by {@link java.util.ServiceLoader}. */
    public ZkCoordinationProvider() {}

    @Override
    public String scheme() {
        return "zk";
    }

    @Override
    public Coordination open(URI uri, CoordinationConfig config) {
        if (config.tls().isPresent() && !config.tls().get().verifyHostname()) {
            // Netty verifies the host name regardless of the ZooKeeper setting.
            throw new IllegalArgumentException(
                    "ZooKeeper's client always verifies the host name; connect using names that appear in"
                            + " the servers' certificates");
        }
        return new ZkCoordination(ZkAddress.parse(uri), config);
    }
}
