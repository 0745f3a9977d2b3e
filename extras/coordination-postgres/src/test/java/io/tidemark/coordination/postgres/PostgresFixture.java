package io.tidemark.coordination.postgres;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.ContractCase;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationFixture;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.TcpProxy;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Gives a case a server for itself and a cluster of its own. Each client connects through a proxy. */
class PostgresFixture implements CoordinationFixture {
    private static final AtomicInteger CLUSTERS = new AtomicInteger();

    final String cluster = "cluster-" + CLUSTERS.incrementAndGet();
    final TestServer server;

    private final Queue<TestServer> idle;
    private final Map<Coordination, TcpProxy> proxies = new ConcurrentHashMap<>();
    private boolean isStopped;

    /** Takes a server from the idle ones or starts another, and returns it to them at the end. */
    PostgresFixture(Queue<TestServer> idle, Path directory) {
        this.idle = idle;
        // Defaults that the back end must not depend on.
        server = Objects.requireNonNullElseGet(
                idle.poll(),
                () -> TestServer.create(
                                directory, "default_transaction_isolation = serializable", "synchronous_commit = off")
                        .start());
    }

    int port() {
        return server.port();
    }

    Coordination open(int port, CoordinationConfig config) {
        return Coordinations.open(LocalPostgres.uri(cluster, Stream.of(port)), config);
    }

    @Override
    public Coordination openClient(CoordinationConfig.Builder config) {
        TcpProxy proxy = TcpProxy.to(port());
        Coordination client = open(proxy.port(), config.build());
        proxies.put(client, proxy);
        return client;
    }

    @Override
    public Duration ttl() {
        return Duration.ofSeconds(4);
    }

    @Override
    public Duration expirySlack() {
        return Duration.ofSeconds(2);
    }

    @Override
    public void cutOff(Coordination client) {
        TcpProxy proxy = proxies.get(client);
        Await.until(() -> "the request to drop", () -> !proxy.awaitsRequest());
        proxy.cut();
    }

    @Override
    public void heal(Coordination client) {
        proxies.get(client).heal();
    }

    @Override
    public void expire(Session session) {
        server.sql("CALL tidemark_write('', '" + cluster + "', 0, 0, " + session.id() / 2 + ", '{1}', '{CLOSE}',"
                + " '{\"\"}', '{\"\"}', '{0}', '{" + session.id() + "}', '{0}', NULL)");
    }

    @Override
    public void stopService() {
        server.postgres.stop(/* isCrash= */ false);
        isStopped = true;
    }

    @Override
    public void startService() {
        server.start();
        isStopped = false;
    }

    @Override
    public void dropNextRequest(Coordination client) {
        proxies.get(client).onRequest("tidemark_write", proxies.get(client)::loseRequests);
    }

    @Override
    public void dropNextReply(Coordination client) {
        proxies.get(client).onRequest("tidemark_write", proxies.get(client)::holdReplies);
    }

    @Override
    public void compactHistory() {
        fillHistory(openClient(CoordinationConfig.builder()));
    }

    /** Commits more revisions than the history keeps. */
    static void fillHistory(Coordination client) {
        IntStream.range(0, 1_100)
                .mapToObj(i -> client.commit(Txn.builder()
                        .create(Key.of("/filler/" + i), new byte[0])
                        .build()))
                .toList()
                .forEach(ContractCase::committed);
    }

    @Override
    public Optional<Coordination> openIntruder() {
        ContractCase.read(openClient(CoordinationConfig.builder()), "/creates-the-tables");
        server.sql("DROP ROLE IF EXISTS guest; CREATE ROLE guest LOGIN");
        Coordination client = Coordinations.open(
                server.uri(cluster).replace("user=tidemark", "user=guest"), CoordinationConfig.defaults());
        proxies.put(client, TcpProxy.to(port()));
        return Optional.of(client);
    }

    @Override
    public void passTime() {
        LockSupport.parkNanos(5_000_000);
    }

    @Override
    public long nowNs() {
        return System.nanoTime();
    }

    void closeClients() {
        proxies.forEach((client, proxy) -> {
            proxy.heal();
            client.close();
            proxy.close();
        });
    }

    @Override
    public void close() {
        closeClients();
        if (isStopped) {
            server.start();
        }
        idle.add(server);
    }
}
