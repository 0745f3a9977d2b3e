package io.tidemark.transport;

import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.LoginSource;
import io.tidemark.security.internal.ScramLogin;
import io.tidemark.security.internal.TlsEngines;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/** Logs in on every outbound connection before its handler sees it open. The connect timeout includes the login. */
public final class LoginTransport implements Transport {

    private final Transport network;
    private final Supplier<ScramLogin> login;
    private final NanoClock clock;
    private final ConnectionProblem.Listener problems;
    private final List<OutboundLogin> pending = new ArrayList<>();

    private LoginTransport(
            Transport network, Supplier<ScramLogin> login, NanoClock clock, ConnectionProblem.Listener problems) {
        this.network = network;
        this.login = login;
        this.clock = clock;
        this.problems = problems;
    }

    /** Returns the factory itself if there is no login. */
    public static TransportFactory around(
            TransportFactory networks,
            @Nullable Supplier<ScramLogin> login,
            NanoClock clock,
            ConnectionProblem.Listener problems) {
        if (login == null) {
            return networks;
        }
        return name -> new LoginTransport(networks.open(name), login, clock, problems);
    }

    /** Returns the network of a client, which reports failed logins through its calls. */
    public static TransportFactory ofClient(SecurityConfig security, NanoClock clock) {
        return around(
                NettyTransport.factory(TlsEngines.ofClient(security)),
                LoginSource.ofClient(security),
                clock,
                (problem, details) -> {});
    }

    @Override
    public Connection connect(String host, int port, long timeoutNs, ConnectionHandler handler) {
        final OutboundLogin attempt = new OutboundLogin(login.get(), handler, problems, clock.nanoTime(), timeoutNs);
        final Connection connection = network.connect(host, port, timeoutNs, attempt);
        pending.add(attempt);
        return connection;
    }

    @Override
    public int poll() {
        return network.poll() + checkPending();
    }

    @Override
    public int pollAfterPark() {
        return network.pollAfterPark() + checkPending();
    }

    @Override
    public void park(long timeoutNs) {
        network.park(timeoutNs);
        checkPending();
    }

    private int checkPending() {
        int ended = 0;
        for (int i = pending.size() - 1; i >= 0; i--) {
            if (pending.get(i).tick(clock.nanoTime())) {
                pending.remove(i);
                ended++;
            }
        }
        return ended;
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
    public Transport unwrap() {
        return network.unwrap();
    }

    @Override
    public void close() {
        network.close();
    }
}
