package io.tidemark.transport.local;

import io.tidemark.security.Principal;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Transport;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The transport of an embedded client: connects to its own broker in process, and to all others over the network. */
public final class LocalTransport implements Transport {
    /** How soon a request that met a full ring is offered again, unless a reply wakes the client earlier. */
    private static final long RETRY_NS = 1_000_000L;

    private final Transport network;
    private final String localHost;
    private final int localPort;
    private final @Nullable String principal;
    private final List<? extends LocalLane> lanes;
    private final List<ClientEnd> connections = new ArrayList<>();
    private final Runnable check;
    private long count;

    /** Takes over a network transport. Host and port are those that the local broker advertises. */
    public LocalTransport(Transport network, String localHost, int localPort, List<? extends LocalLane> lanes) {
        this(network, localHost, localPort, lanes, null, () -> {});
    }

    /**
     * With a principal, in-process connections have its rights. Without one, they are trusted.
     *
     * @param check runs in every poll, and throws if the client can never be served again
     */
    public LocalTransport(
            Transport network,
            String localHost,
            int localPort,
            List<? extends LocalLane> lanes,
            @Nullable Principal principal,
            Runnable check) {
        this.check = check;
        this.principal = principal == null ? null : principal.name();
        this.network = network;
        this.localHost = localHost;
        this.localPort = localPort;
        this.lanes = lanes;
    }

    @Override
    public Connection connect(String host, int port, long timeoutNs, ConnectionHandler handler) {
        if (port != localPort || !host.equals(localHost)) {
            return network.connect(host, port, timeoutNs, handler);
        }
        ClientEnd connection = new ClientEnd(
                new LocalChannel(network::wakeUp, principal, "in-process", null), count++, lanes, handler);
        connections.add(connection);
        network.wakeUp();
        return connection;
    }

    @Override
    public int poll() {
        check.run();
        return network.poll() + pollLocal();
    }

    @Override
    public int pollAfterPark() {
        check.run();
        return network.pollAfterPark() + pollLocal();
    }

    /** Polls only the in-process connections, for an owner that polls the network itself. */
    public int pollLocal() {
        int work = 0;
        for (int i = connections.size() - 1; i >= 0; i--) {
            ClientEnd connection = connections.get(i);
            work += connection.poll();
            if (connection.isClosed()) {
                connections.remove(i).notifyClosed();
                work++;
            }
        }
        return work;
    }

    /** Local events that end the wait are handled by the next {@link #poll}. */
    @Override
    public void park(long timeoutNs) {
        long waitNs = timeoutNs;
        for (int i = 0; i < connections.size(); i++) {
            if (connections.get(i).hasBacklog()) {
                waitNs = Math.min(waitNs, RETRY_NS);
            }
        }
        network.park(waitNs);
    }

    @Override
    public void wakeUp() {
        network.wakeUp();
    }

    @Override
    public InetSocketAddress listen(String host, int port, Function<Connection, ConnectionHandler> acceptor) {
        return network.listen(host, port, acceptor);
    }

    @Override
    public void close() {
        try {
            connections.forEach(ClientEnd::close);
            pollLocal();
        } finally {
            network.close();
        }
    }
}
