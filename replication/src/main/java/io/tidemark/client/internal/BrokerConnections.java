package io.tidemark.client.internal;

import io.tidemark.transport.Transport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** All links of a client, by address and lane. Owned by the client's thread. */
final class BrokerConnections {
    /**
     * Requests in flight at which a connection takes no more reads. Far below the 8,192 at which a broker stops reading
     * a connection, so that waiting reads never hold up other requests.
     */
    private static final int READS_PER_LINK_MAX = 2048;

    /** How long a bootstrap address may stay silent before the later ones are tried too. */
    private static final long BOOTSTRAP_DELAY_NS = 500_000_000L;

    private final Map<Target, BrokerConnection> links = new LinkedHashMap<>();
    private final List<HostPort> bootstrap;
    private final Transport transport;
    private final long connectTimeoutNs;
    private final ClusterBinding cluster;
    private boolean bootstrapStarted;
    private long tryAllAtNs;
    private int turn;

    private record Target(HostPort address, int lane, int index) {}

    /**
     * Links to nowhere yet.
     *
     * @param bootstrap addresses that the client was given
     * @param transport of the client
     * @param connectTimeoutNs longest time for connecting and the greeting together
     * @param cluster that the brokers must belong to
     */
    BrokerConnections(List<HostPort> bootstrap, Transport transport, long connectTimeoutNs, ClusterBinding cluster) {
        this.cluster = cluster;
        this.bootstrap = bootstrap;
        this.transport = transport;
        this.connectTimeoutNs = connectTimeoutNs;
    }

    /**
     * The link to a broker, for requests that name no partition.
     *
     * @param address of a broker
     * @return made if there was none
     */
    BrokerConnection link(HostPort address) {
        return link(address, 0);
    }

    /**
     * The link to a lane of a broker.
     *
     * @param address of a broker
     * @param lane its number, from 0
     * @return made if there was none
     */
    BrokerConnection link(HostPort address, int lane) {
        return link(address, lane, 0);
    }

    private BrokerConnection link(HostPort address, int lane, int index) {
        return links.computeIfAbsent(
                new Target(address, lane, index),
                missing -> new BrokerConnection(address, lane, transport, connectTimeoutNs, cluster));
    }

    /** The given link if it has room for a read that may wait at the broker, or else another to the same lane. */
    BrokerConnection withRoomForRead(BrokerConnection first) {
        BrokerConnection link = first;
        for (int index = 1; link.requestsInFlight() >= READS_PER_LINK_MAX; index++) {
            link = link(first.address(), first.lane(), index);
        }
        return link;
    }

    ClusterBinding cluster() {
        return cluster;
    }

    /**
     * A link that is ready, in turn over all brokers that are known, so that one that is wrong or slow is not asked
     * again and again. Connects those that are not ready.
     *
     * @param view what is known
     * @param nowNs now
     * @return a ready link, or null if there is none yet
     */
    @Nullable
    BrokerConnection any(MetadataSnapshot view, long nowNs) {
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
            final BrokerConnection link = link(candidates.get(Math.floorMod(turn + i, candidates.size())));
            if (link.readyOrConnect(nowNs) && ready == null) {
                ready = link;
            }
        }
        return ready;
    }

    /** If the bootstrap list mixes clusters, its order should select the cluster, not a race of handshakes. */
    private void connectInOrder(long nowNs) {
        if (!bootstrapStarted) {
            bootstrapStarted = true;
            tryAllAtNs = Deadlines.after(nowNs, Math.min(BOOTSTRAP_DELAY_NS, connectTimeoutNs / 4));
        }
        for (HostPort address : bootstrap) {
            final BrokerConnection link = link(address);
            link.readyOrConnect(nowNs);
            if (!link.hasFailed() && !Deadlines.passed(nowNs, tryAllAtNs)) {
                return;
            }
        }
    }

    /** Writes what was sent. */
    void flush() {
        links.values().forEach(BrokerConnection::flush);
    }

    /**
     * Drops links whose requests wait beyond their deadlines.
     *
     * @param nowNs now
     */
    void checkDeadlines(long nowNs) {
        links.values().forEach(link -> link.checkDeadlines(nowNs));
    }

    /**
     * Closes all connections.
     *
     * @param why for messages
     */
    void dropAll(String why) {
        links.values().forEach(link -> link.drop(why));
    }

    /**
     * Why no broker could be reached.
     *
     * @return address and last failure of each link
     */
    String failures() {
        final StringBuilder text = new StringBuilder();
        links.values()
                .forEach(link -> text.append(text.isEmpty() ? "" : ", ")
                        .append(link.address())
                        .append(": ")
                        .append(link.lastFailure()));
        return text.toString();
    }
}
