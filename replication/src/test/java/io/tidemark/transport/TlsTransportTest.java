package io.tidemark.transport;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.TlsStore;
import io.tidemark.coordination.internal.TlsMaterial;
import io.tidemark.log.memory.Buffers;
import io.tidemark.security.ClientAuth;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.DevelopmentCa;
import io.tidemark.security.internal.TlsEngines;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** TLS on real sockets. One thread runs all transports. */
@Tag("slow")
class TlsTransportTest {
    private static final long HOUR_NS = TimeUnit.HOURS.toNanos(1);
    private static final int MIB = 1 << 20;
    private static final MutableDirectBuffer HEADER = Buffers.wrap(new byte[8]);

    private final List<NettyTransport> transports = new ArrayList<>();
    private final List<ConnectionProblem> problems = new ArrayList<>();
    private final List<RecordingHandler> served = new ArrayList<>();
    private final InboundLimits limits = new InboundLimits(
            new ConnectionQuota(8, 8),
            new RequestMemory(MIB),
            new RequestMemory(MIB),
            new ReplyMemory(1024 * MIB),
            new InboundLimits.Timeouts(HOUR_NS, HOUR_NS, HOUR_NS),
            (problem, details) -> problems.add(problem));
    private final Path directory;
    private final DevelopmentCa ca;
    private int port;

    TlsTransportTest(@TempDir Path directory) {
        this.directory = directory;
        ca = DevelopmentCa.create(directory);
    }

    @AfterEach
    void close() {
        transports.forEach(NettyTransport::close);
        transports.forEach(transport -> assertEquals(0, transport.directMemoryBytes()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.3", "TLSv1.2"})
    void shouldCarryFramesOfAllSizesBothWaysAndNameTheClient(String version) {
        listen(mutual());
        RecordingHandler client = connected(ca.config("alice").tlsVersions(List.of(version)));
        assertEquals("CN=alice", last().connection().peerPrincipal());
        assertTrue(last().connection().admit(false));
        List<byte[]> sent = new ArrayList<>();
        for (int size : new int[] {0, 1, 15_984, 16_384, 70_000, 3 * MIB / 2, 5}) {
            byte[] payload = new byte[size];
            new SplittableRandom(size).nextBytes(payload);
            sent.add(payload);
            send(client, payload);
            send(last(), payload);
        }
        until(() -> client.payloads.size() == sent.size() && last().payloads.size() == sent.size());
        assertArrayEquals(sent.toArray(), client.payloads.toArray());
        assertArrayEquals(sent.toArray(), last().payloads.toArray());
        last().connection().close();
        assertFalse(last().connection().isOpen());
        until(client::isClosed);
        assertNull(client.cause);
        assertEquals(List.of(), problems);
    }

    @Test
    void shouldStopReadingWhileARequestWaitsForMemory() {
        listen(mutual());
        RecordingHandler client = connected(ca.config("alice"));
        assertTrue(last().connection().admit(false));
        RequestMemory.Reservation taken = limits.clientMemory().reserve(2 * MIB, () -> {});
        int frames = 0;
        while (client.connection().isWritable()) {
            send(client, new byte[2 * MIB]);
            frames++;
            until(() -> limits.clientMemory().waitingCount() == 1);
        }
        assertEquals(0, last().payloads.size());
        limits.clientMemory().release(taken);
        int expected = frames;
        until(() -> last().payloads.size() == expected && client.events.contains("writable"));
    }

    @Test
    void shouldKeepTheSessionAndTheOrderAcrossAHandover() {
        TlsEngines engines = TlsEngines.ofBroker(mutual().build());
        NettyTransport target = open(limits, engines);
        RecordingHandler next = new RecordingHandler();
        RecordingHandler first = new RecordingHandler() {
            @Override
            public void onFrame(Connection from, Frame frame) {
                from.handOver(frame, target, connection -> next);
            }
        };
        port = open(limits, engines).listen("127.0.0.1", 0, connection -> first).getPort();
        RecordingHandler client = connect(ca.config("alice"));
        until(() -> client.connection != null && first.connection != null);
        for (int i = 0; i < 50; i++) {
            send(client, new byte[3000 + i]);
        }
        until(() -> next.payloads.size() == 50);
        for (int i = 0; i < 50; i++) {
            assertEquals(3000 + i, next.payloads.get(i).length);
        }
        assertEquals("CN=alice", next.connection().peerPrincipal());
        send(next, new byte[100_000]);
        until(() -> client.payloads.size() == 1);
    }

    @Test
    void shouldRejectAnUntrustedBroker() {
        listen(DevelopmentCa.create(directory.resolve("other")).config("broker"));
        assertRejected(connect(anonymous()), "the broker's certificate is not trusted");
    }

    @Test
    void shouldVerifyTheHostNameUnlessDisabled() {
        listen(anonymous().keyStore(ca.issue("broker", List.of("elsewhere.example"), Duration.ofDays(1))));
        assertRejected(connect(anonymous()), "another host name");
        connected(anonymous().verifyHostname(false));
    }

    @Test
    void shouldRejectAnExpiredBroker() throws Exception {
        Path expired = ca.issue("broker", List.of("127.0.0.1"), Duration.ofDays(-1));
        SSLContext context = TlsMaterial.read(
                        TlsConfig.ofTrust(TlsStore.of(ca.trustStore())).withKey(TlsStore.of(expired)))
                .context();
        try (ServerSocket server =
                context.getServerSocketFactory().createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = server.getLocalPort();
            CompletableFuture<?> accepted = CompletableFuture.runAsync(() -> assertThrows(IOException.class, () -> {
                try (SSLSocket socket = (SSLSocket) server.accept()) {
                    socket.startHandshake();
                }
            }));
            assertRejected(connect(anonymous()), "has expired");
            accepted.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.3", "TLSv1.2"})
    void shouldRejectAMissingOrUntrustedClientCertificate(String version) {
        listen(mutual().tlsVersions(List.of(version)));
        assertRejected(connect(anonymous()), "requires a certificate");
        Path foreign = DevelopmentCa.create(directory.resolve("other")).issue("alice");
        assertRejected(connect(anonymous().keyStore(foreign)), "requires a certificate");
        assertTrue(served.stream().allMatch(handler -> handler.connection == null));
        assertEquals(Collections.nCopies(2, ConnectionProblem.INBOUND_TLS_FAILED), problems);
    }

    @Test
    void shouldNotResumeTheSessionOfAClientThatIsNoLongerTrusted() throws IOException {
        Path trust = Files.copy(ca.trustStore(), directory.resolve("clients.crt"));
        TlsEngines engines = listen(mutual().trustStore(trust)).tls();
        RecordingHandler before = connected(ca.config("alice"));
        // The session ticket precedes this frame.
        send(last(), new byte[1]);
        until(() -> before.payloads.size() == 1);
        Files.write(
                trust,
                Files.readAllBytes(
                        DevelopmentCa.create(directory.resolve("other")).trustStore()));
        engines.reload();
        engines.reload();

        RecordingHandler after = new RecordingHandler();
        transports.get(1).connect("127.0.0.1", port, HOUR_NS, after);

        until(after::isClosed);
        assertNull(last().connection);
        assertFalse(before.isClosed());
    }

    @Test
    void shouldNotFallBackToPlaintext() {
        listen(SecurityConfig.builder());
        RecordingHandler client = connect(anonymous());
        assertRejected(client, "the broker does not use TLS");
        assertNull(client.connection);
        assertEquals(List.of(ConnectionProblem.TLS_NOT_ENABLED), problems);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldDetectPlaintextThatStartsLikeTlsAndArrivesByteByByte(boolean isAllowed) throws IOException {
        NettyTransport server = listen(mutual().allowPlaintext(isAllowed));
        byte[] frame = Arrays.copyOf(new byte[] {0x16, 0x03, 0, 0, 8}, 4 + 0x0316);
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setTcpNoDelay(true);
            until(() -> served.size() == 1);
            for (byte next : frame) {
                socket.getOutputStream().write(next);
                server.poll();
            }
            until(() -> last().payloads.size() == 1);
            assertEquals(!isAllowed, last().connection().violatesTlsRequirement());
        }
    }

    @Test
    void shouldTimeOutAnIncompleteHandshake() throws IOException {
        NettyTransport server = listen(mutual());
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream().write(new byte[] {0x16, 3, 3, 1, 0, 1});
            until(() -> served.size() == 1);
            server.poll();
            Objects.requireNonNull(server.guards()).check(HOUR_NS);
            until(last()::isClosed);
            assertEquals(List.of(ConnectionProblem.HANDSHAKE_TIMEOUT), problems);
        }
    }

    @Test
    void shouldTreatAQuietConnectionAsIdleAfterItsTlsHandshake() {
        NettyTransport server = listen(mutual());
        connected(ca.config("alice"));
        Objects.requireNonNull(server.guards()).check(HOUR_NS);
        Objects.requireNonNull(server.guards()).check(HOUR_NS);
        until(last()::isClosed);
        assertEquals(List.of(), problems);
    }

    @Test
    void shouldKeepServingAfterAMalformedHandshake() throws IOException {
        listen(mutual());
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream().write(new byte[] {0x16, 3, 3, 0, 5, 1, 0, 0, 1, 9});
            until(() -> served.size() == 1 && last().isClosed());
        }
        assertEquals(List.of(ConnectionProblem.INBOUND_TLS_FAILED), problems);
        connected(ca.config("alice"));
    }

    @Test
    void shouldReportASilentPeerAsNeitherDeadNorRejecting() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            RecordingHandler client = new RecordingHandler();
            open(null, TlsEngines.ofClient(anonymous().build()))
                    .connect("127.0.0.1", silent.getLocalPort(), TimeUnit.MILLISECONDS.toNanos(100), client);
            until(client::isClosed);
            assertEquals(
                    TransportException.class,
                    Objects.requireNonNull(client.cause).getClass());
        }
    }

    private SecurityConfig.Builder mutual() {
        return ca.config("broker").clientAuth(ClientAuth.REQUIRED);
    }

    private SecurityConfig.Builder anonymous() {
        return SecurityConfig.builder().trustStore(ca.trustStore());
    }

    private NettyTransport open(@Nullable InboundLimits inbound, TlsEngines engines) {
        NettyTransport transport =
                (NettyTransport) NettyTransport.factory(inbound, engines).open("test");
        transports.add(transport);
        return transport;
    }

    private NettyTransport listen(SecurityConfig.Builder config) {
        NettyTransport server = open(limits, TlsEngines.ofBroker(config.build()));
        port = server.listen("127.0.0.1", 0, connection -> {
                    served.add(new RecordingHandler());
                    return last();
                })
                .getPort();
        return server;
    }

    private RecordingHandler connect(SecurityConfig.Builder config) {
        RecordingHandler client = new RecordingHandler();
        open(null, TlsEngines.ofClient(config.build())).connect("127.0.0.1", port, HOUR_NS, client);
        return client;
    }

    private RecordingHandler connected(SecurityConfig.Builder config) {
        RecordingHandler client = connect(config);
        until(() -> client.isClosed() || (client.connection != null && last().connection != null));
        assertFalse(client.isClosed(), () -> String.valueOf(client.cause));
        return client;
    }

    private RecordingHandler last() {
        return served.get(served.size() - 1);
    }

    private static void send(RecordingHandler from, byte[] payload) {
        from.connection().send(HEADER, 0, 8, Buffers.wrap(payload), 0, payload.length);
        from.connection().flush();
    }

    private void assertRejected(RecordingHandler client, String expected) {
        until(client::isClosed);
        String text = String.valueOf(client.cause);
        assertInstanceOf(AuthenticationFailure.class, client.cause, text);
        assertTrue(text.contains(expected), text);
    }

    private void until(BooleanSupplier condition) {
        Await.until(() -> "the transport", condition, () -> transports.forEach(transport -> transport.park(200_000)));
    }
}
