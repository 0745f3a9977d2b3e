package io.tidemark.broker;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.internal.TidemarkClient;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Mutex;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.ring.LaneProxy;
import io.tidemark.security.Principal;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.BrokerSecurity;
import io.tidemark.transport.LoginTransport;
import io.tidemark.transport.NettyTransport;
import io.tidemark.transport.TransportFactory;
import io.tidemark.transport.local.LocalTransport;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Opens a broker's in-process clients and closes them before the broker stops. Thread-safe. */
@SuppressWarnings("try") // A Mutex is only entered and left.
final class EmbeddedClients {
    private final BrokerConfig broker;
    private final int port;
    private final List<LaneProxy> proxies;
    private final TransportFactory brokerNetwork;
    private final Runnable requireCluster;
    private final BooleanSupplier waitsForPool;
    private final Mutex lock = new Mutex();
    private final List<TidemarkClient> clients = new ArrayList<>();
    private boolean closed;

    EmbeddedClients(
            BrokerConfig broker,
            int port,
            List<LaneAgent> lanes,
            BrokerSecurity security,
            Runnable requireCluster,
            BooleanSupplier waitsForPool) {
        this.waitsForPool = waitsForPool;
        this.requireCluster = requireCluster;
        this.broker = broker;
        this.port = port;
        this.proxies = lanes.stream().map(LaneAgent::proxy).toList();
        this.brokerNetwork = SystemDependencies.withLogin(NettyTransport.factory(security.tls()), broker, security);
    }

    /** A client with a principal never borrows the broker's identity, which has all rights on other brokers. */
    Client open(ClientConfig config, @Nullable Principal principal) {
        Headroom.requireStack();
        try (Mutex unused = lock.enter()) {
            return add(config, principal);
        }
    }

    private Client add(ClientConfig config, @Nullable Principal principal) {
        if (closed) {
            throw new IllegalStateException(
                    "cannot open a client, the broker is closed: brokerId=" + broker.brokerId());
        }
        requireCluster.run();
        clients.removeIf(TidemarkClient::hasStopped);
        TransportFactory network = principal == null && config.security().equals(SecurityConfig.none())
                ? brokerNetwork
                : LoginTransport.ofClient(config.security(), SystemDependencies.nanoClock());
        TransportFactory transports = name -> new LocalTransport(
                network.open(name), broker.advertisedHost(), port, proxies, principal, requireCluster);
        TidemarkClient client =
                TidemarkClient.embedded(broker.advertisedHost(), port, withIdleYield(config), transports);
        client.watchPool(waitsForPool);
        clients.add(client);
        return client;
    }

    private ClientConfig withIdleYield(ClientConfig config) {
        return new ClientConfig(
                config.connectTimeout(),
                config.requestTimeout(),
                config.coordinationSecurity(),
                config.security(),
                config.prefetchBytes(),
                config.idleYield().isZero() ? broker.idleYield() : config.idleYield());
    }

    /**
     * Every caller waits for the clients, so that a second does not stop the broker while they flush. The exception is
     * a callback of one of them, for which the first caller is waiting.
     */
    void close(boolean isClean) {
        List<TidemarkClient> open;
        try (Mutex unused = lock.enter()) {
            if (closed && clients.stream().anyMatch(TidemarkClient::isOwnThread)) {
                return;
            }
            closed = true;
            open = List.copyOf(clients);
        }
        // An invoked broker makes no progress while its host is in this call.
        if (isClean && broker.threading() == ThreadingMode.DEDICATED) {
            TidemarkClient.drain(open);
        }
        open.forEach(TidemarkClient::stop);
        try (Mutex unused = lock.enter()) {
            clients.clear();
        }
    }
}
