package io.tidemark.client.internal.agent;

import io.tidemark.client.AuthenticationException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.transport.Transport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A client's connections, by address and lane. Client thread only. */
public final class BrokerConnections {
    /**
     * Requests in flight at which a connection takes no more reads. Far below the 8,192 at which a broker stops reading
     * a connection, so that waiting reads never hold up other requests.
     */
    private static final int READS_PER_CONNECTION_MAX = 2048;

    /** How long a bootstrap address may stay silent before the later ones are tried too. */
    private static final long BOOTSTRAP_DELAY_NS = 500_000_000L;

    private final Map<Target, BrokerConnection> connections = new LinkedHashMap<>();
    private List<HostPort> bootstrap;
    private final Transport transport;
    private final long connectTimeoutNs;
    private final ClusterBinding cluster;
    private final BatchLimit batchLimit = new BatchLimit();
    private boolean bootstrapStarted;
    private long tryAllAtNs;
    private int turn;

    private record Target(HostPort address, int lane, int index) {}

    BrokerConnections(List<HostPort> bootstrap, Transport transport, long connectTimeoutNs, ClusterBinding cluster) {
        this.cluster = cluster;
        this.bootstrap = bootstrap;
        this.transport = transport;
        this.connectTimeoutNs = connectTimeoutNs;
    }

    /** Returns or creates the connection for requests that name no partition. */
    public BrokerConnection connection(HostPort address) {
        return connection(address, 0);
    }

    /** Returns or creates the connection to a lane. */
    public BrokerConnection connection(HostPort address, int lane) {
        return connection(address, lane, 0);
    }

    private BrokerConnection connection(HostPort address, int lane, int index) {
        return connections.computeIfAbsent(
                new Target(address, lane, index),
                missing -> new BrokerConnection(address, lane, transport, connectTimeoutNs, cluster, batchLimit));
    }

    /** Returns the given connection if it has room for a long poll, or else another to the same lane. */
    BrokerConnection withRoomForRead(BrokerConnection first) {
        BrokerConnection connection = first;
        for (int index = 1; connection.requestsInFlight() >= READS_PER_CONNECTION_MAX; index++) {
            connection = connection(first.address(), first.lane(), index);
        }
        return connection;
    }

    /** Returns the id of the broker that this client is embedded in, or -1. */
    int embeddedBroker() {
        for (BrokerConnection connection : connections.values()) {
            if (connection.embeddedBroker() >= 0) {
                return connection.embeddedBroker();
            }
        }
        return -1;
    }

    /** Returns the address of each broker that has a ready connection, even if it is not registered. */
    public Map<Integer, HostPort> connectedBrokers() {
        final Map<Integer, HostPort> brokers = new LinkedHashMap<>();
        connections.values().stream()
                .filter(BrokerConnection::isReady)
                .forEach(ready -> brokers.put(ready.peerId(), ready.address()));
        return brokers;
    }

    public ClusterBinding cluster() {
        return cluster;
    }

    /**
     * Returns a ready connection or null, and starts connecting the others. Rotates over the known brokers so that a
     * stale or slow one is not queried repeatedly, and avoids silent ones.
     */
    public @Nullable BrokerConnection any(MetadataSnapshot view, long nowNs) {
        if (cluster.clusterId().isEmpty()) {
            connectInOrder(nowNs);
            return null;
        }
        final List<HostPort> candidates = new ArrayList<>(view.addresses());
        for (HostPort address : bootstrap) {
            if (!candidates.contains(address)) {
                candidates.add(address);
            }
        }
        turn++;
        BrokerConnection ready = null;
        for (int i = 0; i < candidates.size(); i++) {
            final BrokerConnection connection = connection(candidates.get(Math.floorMod(turn + i, candidates.size())));
            if (connection.readyOrConnect(nowNs) && (ready == null || (ready.isSilent() && !connection.isSilent()))) {
                ready = connection;
            }
        }
        return ready;
    }

    /**
     * Returns the lasting rejection that blocks a request, or null. A request without a target can go to any broker, so
     * it is blocked only if no other broker accepts the client. If another broker does, a target has a second attempt,
     * because the metadata that chose it may be old.
     *
     * <p>A failed authentication suggests that brokers which are down would reject the client too. One broker that is
     * too old says nothing about them, so the request waits for them.
     */
    public @Nullable TidemarkException rejection(@Nullable BrokerConnection target, long nowNs) {
        if (target != null) {
            final TidemarkException failure = target.rejection(nowNs);
            return failure == null || target.wasRejectedAgain() || !isOtherBrokerReady(target) ? failure : null;
        }
        TidemarkException failure = null;
        boolean undecided = false;
        boolean allReject = true;
        for (BrokerConnection connection : connections.values()) {
            if (connection.lane() == 0) {
                if (connection.isReady()) {
                    return null;
                }
                final TidemarkException own = connection.rejection(nowNs);
                undecided |= connection.mayBeReadySoon(nowNs);
                allReject &= own != null;
                failure = own == null || failure instanceof AuthenticationException ? failure : own;
            }
        }
        return !undecided && (allReject || failure instanceof AuthenticationException) ? failure : null;
    }

    private boolean isOtherBrokerReady(BrokerConnection target) {
        return connections.values().stream()
                .anyMatch(other -> other.isReady() && !other.address().equals(target.address()));
    }

    /** If the bootstrap list mixes clusters, its order should select the cluster, not a race of handshakes. */
    private void connectInOrder(long nowNs) {
        if (!bootstrapStarted) {
            bootstrapStarted = true;
            tryAllAtNs = Deadlines.after(nowNs, Math.min(BOOTSTRAP_DELAY_NS, connectTimeoutNs / 4));
        }
        for (HostPort address : bootstrap) {
            final BrokerConnection connection = connection(address);
            connection.readyOrConnect(nowNs);
            if (!connection.hasFailed() && !Deadlines.passed(nowNs, tryAllAtNs)) {
                return;
            }
        }
    }

    /** Thread-safe. */
    public BatchLimit batchLimit() {
        return batchLimit;
    }

    void flush() {
        connections.values().forEach(BrokerConnection::flush);
    }

    void checkDeadlines(long nowNs) {
        connections.values().forEach(connection -> connection.checkDeadlines(nowNs));
    }

    /** Returns how long no connection needs a check. */
    long quietNs(long nowNs) {
        long quietNs = Deadlines.FOREVER_NS;
        for (BrokerConnection connection : connections.values()) {
            quietNs = Math.min(quietNs, connection.quietNs(nowNs));
        }
        return quietNs;
    }

    /** Redirects overdue requests where possible, and returns whether there were any. */
    boolean checkOverdue(MetadataSnapshot view, long nowNs) {
        boolean overdue = false;
        for (BrokerConnection connection : connections.values()) {
            connection.dropIfMisrouted(view);
            if (connection.checkOverdue(view, nowNs)) {
                overdue = true;
                connection.dropIfReplaced(view);
            }
        }
        return overdue;
    }

    void replaceBootstrap(List<HostPort> addresses) {
        bootstrap = addresses;
    }

    void dropAll(String reason) {
        connections.values().forEach(connection -> connection.drop(reason));
    }

    /** Returns the address and last failure of each connection, for error messages. */
    public String failures() {
        final StringBuilder text = new StringBuilder();
        connections
                .values()
                .forEach(connection -> text.append(text.isEmpty() ? "" : ", ")
                        .append(connection.address())
                        .append(": ")
                        .append(connection.lastFailure()));
        return text.toString();
    }
}
