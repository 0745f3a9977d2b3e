package io.tidemark.coordination;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Connection faults between a client and one real server, shared by the ZooKeeper and etcd back ends. */
@Timeout(300)
public abstract class ConnectionFaultCases {
    protected static final Duration TTL = Duration.ofSeconds(5);
    protected static final Key KEY = Key.of("/key");
    protected static final byte[] VALUE = "v".getBytes(StandardCharsets.UTF_8);

    @TempDir
    Path directory;

    protected TcpProxy proxy;
    protected Coordination direct;
    protected Coordination proxied;
    private final String scheme;
    private final Duration proxiedTimeout;
    private int port;

    protected ConnectionFaultCases(String scheme, Duration proxiedTimeout) {
        this.scheme = scheme;
        this.proxiedTimeout = proxiedTimeout;
    }

    /** Starts the server and returns its port. */
    protected abstract int startServer(Path dataDirectory);

    /** Stops the server. Idempotent. */
    protected abstract void stopServer();

    @BeforeEach
    public void open() {
        port = startServer(directory);
        proxy = TcpProxy.to(port);
        direct = Coordinations.open(uri(port), config("direct", Await.DEADLINE));
        proxied = Coordinations.open(uri(proxy.port()), config("proxied", proxiedTimeout));
        // Load the client library now: in a cold JVM that can exceed the short timeout of the proxied client.
        assertFalse(isPresent(KEY));
    }

    @AfterEach
    public void close() {
        proxied.close();
        direct.close();
        proxy.close();
        stopServer();
    }

    private URI uri(int targetPort) {
        return URI.create(scheme + "://127.0.0.1:" + targetPort + "/test");
    }

    protected CoordinationConfig config(String name, Duration timeout) {
        return CoordinationConfig.builder()
                .clientName(nameOf(name))
                .operationTimeout(timeout)
                .build();
    }

    protected static TxnResult.Committed committed(CompletionStage<TxnResult> stage) {
        return assertInstanceOf(TxnResult.Committed.class, Await.value(stage));
    }

    protected boolean isPresent(Key key) {
        return Await.value(direct.get(key, ReadMode.LINEARIZABLE)).isPresent();
    }

    protected static Txn create(Key key) {
        return Txn.builder().create(key, VALUE).build();
    }

    @Test
    public void shouldNameServersAndTimeoutWhenUnreachable() {
        stopServer();
        try (Coordination client = Coordinations.open(uri(port), config("unreachable", Duration.ofMillis(1500)))) {
            for (CompletionStage<?> stage : List.of(
                    client.get(KEY, ReadMode.LOCAL),
                    client.list(KEY, ReadMode.LINEARIZABLE),
                    client.commit(create(KEY)),
                    client.openSession(TTL))) {
                String text = String.valueOf(
                        Await.failure(ConnectionLostException.class, stage).getMessage());
                assertTrue(text.contains("servers=127.0.0.1:" + port), text);
                assertTrue(text.contains("timeout=PT1.5S"), text);
            }
        }
        assertNoThreadOf("unreachable");
    }

    @Test
    public void shouldReportUnknownOutcomeWhenReplyIsLost() {
        committed(proxied.commit(create(Key.of("/warm"))));
        proxy.holdReplies();
        CompletionStage<TxnResult> lost = proxied.commit(create(KEY));
        Await.until(() -> "write is applied", () -> isPresent(KEY));
        proxy.cut();
        Await.failure(OutcomeUnknownException.class, lost);
        proxy.heal();
        createOnceReachable(proxied, Key.of("/after"));
        Entry entry = Await.value(proxied.get(KEY, ReadMode.LINEARIZABLE)).orElseThrow();
        assertEquals(entry.version().createRevision(), entry.version().modRevision());
    }

    @Test
    public void shouldReportUnknownOutcomeWhenDeadlinePassesInFlight() {
        committed(proxied.commit(create(Key.of("/warm"))));
        proxy.partition();
        Await.failure(OutcomeUnknownException.class, proxied.commit(create(KEY)));
    }

    @Test
    public void shouldRepeatReadWhenConnectionBreaks() {
        committed(direct.commit(create(KEY)));
        try (Coordination patient = Coordinations.open(uri(proxy.port()), config("patient", Await.DEADLINE))) {
            assertTrue(Await.value(patient.get(KEY, ReadMode.LOCAL)).isPresent());
            proxy.holdReplies();
            CompletionStage<Optional<Entry>> read = patient.get(KEY, ReadMode.LINEARIZABLE);
            proxy.cut();
            proxy.heal();
            assertTrue(Await.value(read).isPresent());
        }
    }

    @Test
    public void shouldBeInvalidBeforeOthersSeeTheKeyGoneWhenPartitioned() {
        Session session = Await.value(proxied.openSession(TTL));
        committed(proxied.commit(
                Txn.builder().createEphemeral(KEY, VALUE, session).build()));
        proxy.partition();
        Await.until(
                () -> "key is gone",
                () -> Await.value(direct.get(KEY, ReadMode.LINEARIZABLE)).isEmpty());
        assertFalse(session.isValid(Duration.ZERO));
        assertEquals(Session.State.EXPIRED, session.state());
    }

    @Test
    public void shouldEndEverythingWhenClosedWhileRepliesAreLost() {
        Session session = Await.value(proxied.openSession(TTL));
        committed(proxied.commit(create(Key.of("/warm"))));
        proxy.holdReplies();
        CompletionStage<TxnResult> write = proxied.commit(create(KEY));
        CompletionStage<Optional<Entry>> read = proxied.get(KEY, ReadMode.LINEARIZABLE);
        Await.until(() -> "write is applied", () -> isPresent(KEY));
        proxied.close();
        Await.failure(OutcomeUnknownException.class, write);
        Await.failure(CoordinationClosedException.class, read);
        Await.failure(CoordinationClosedException.class, proxied.get(KEY, ReadMode.LOCAL));
        assertEquals(Session.State.CLOSED, Await.value(session.terminated()));
        assertNoThreadOf("proxied");
    }

    /** Returns a unique client name, because tests run concurrently. */
    private String nameOf(String client) {
        return client + "-" + directory.getFileName();
    }

    private void assertNoThreadOf(String client) {
        Await.until(
                () -> "threads are left: " + Thread.getAllStackTraces().keySet(),
                () -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().startsWith(nameOf(client))));
    }

    /** Retries a create until the client has reconnected. */
    protected void createOnceReachable(Coordination client, Key key) {
        Await.until(() -> "a write goes through: key=" + key, () -> {
            CompletionStage<TxnResult> stage = client.commit(create(key));
            Await.until(() -> "the end of a call", stage.toCompletableFuture()::isDone);
            return !stage.toCompletableFuture().isCompletedExceptionally();
        });
    }
}
