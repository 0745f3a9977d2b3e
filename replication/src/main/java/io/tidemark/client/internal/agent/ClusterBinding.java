package io.tidemark.client.internal.agent;

import io.tidemark.security.Principal;
import io.tidemark.text.LogText;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster id that a client is bound to, and the addresses at which it found another cluster. Owned by the client's
 * thread; {@link #warning()}, the methods about the pool and those that say so are for any thread.
 */
public final class ClusterBinding {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterBinding.class);

    private final Map<HostPort, String> foreignIds = new LinkedHashMap<>();
    private String clusterId = "";
    private volatile BooleanSupplier brokerWaitsForPool = () -> false;
    private volatile String warning = "";
    private volatile Principal principal = Principal.ANONYMOUS;
    private volatile boolean hasAuthorizer;
    private volatile long lostConnections;

    /** The cluster id; empty until the client is bound. */
    public String clusterId() {
        return clusterId;
    }

    /** Returns the name by which the brokers know the client. Thread-safe. */
    Principal principal() {
        return principal;
    }

    /** Only brokers that have an authorizer report a name. */
    void onPrincipal(String name) {
        if (!name.isEmpty()) {
            principal = new Principal(name);
            hasAuthorizer = true;
        }
    }

    /** Returns whether a broker has said that it checks rights. Thread-safe. */
    public boolean hasAuthorizer() {
        return hasAuthorizer;
    }

    /** Counts the established connections that have ended, as they do when a broker restarts. Thread-safe. */
    public long lostConnections() {
        return lostConnections;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the client's thread writes it.
    void onConnectionLost() {
        lostConnections++;
    }

    /** Binds the client, unless it is bound already. */
    public void bind(String id) {
        if (clusterId.isEmpty()) {
            clusterId = id;
        }
    }

    /**
     * Checks the cluster id of a handshake. The first id binds the client.
     *
     * @return why the connection must not be used, or null if it may be
     */
    @Nullable
    String check(HostPort address, String brokerClusterId) {
        if (brokerClusterId.isEmpty()) {
            return "the broker has not joined a cluster yet; its health or log says whether it waits for a repair";
        }
        bind(brokerClusterId);
        if (brokerClusterId.equals(clusterId)) {
            if (foreignIds.remove(address) != null) {
                publishWarning();
            }
            return null;
        }
        if (!brokerClusterId.equals(foreignIds.put(address, brokerClusterId))) {
            LOG.warn(
                    "{}; the client sends nothing there: correct the address, or connect a new client to that cluster",
                    LogText.escape(describe(address)));
            publishWarning();
        }
        return "WRONG_CLUSTER";
    }

    /** Text to append to an error message: names each address of another cluster, and is empty if there is none. */
    public String warning() {
        return warning;
    }

    private void publishWarning() {
        warning = foreignIds.keySet().stream()
                .map(address -> "; " + describe(address))
                .collect(Collectors.joining());
    }

    private String describe(HostPort address) {
        return "the broker belongs to another cluster: address=" + address + ", brokerClusterId="
                + foreignIds.get(address) + ", clientClusterId=" + clusterId;
    }

    /** Sets the source of {@link #brokerWaitsForPool}. Thread-safe. */
    public void watchPool(BooleanSupplier source) {
        brokerWaitsForPool = source;
    }

    /** Returns whether the broker in this process needs a database connection that this client's callers may hold. */
    public boolean brokerWaitsForPool() {
        return brokerWaitsForPool.getAsBoolean();
    }
}
