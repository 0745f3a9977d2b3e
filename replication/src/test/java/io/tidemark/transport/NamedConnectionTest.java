package io.tidemark.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.util.NetUtil;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.FreePorts;
import io.tidemark.log.memory.Buffers;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.DevelopmentCa;
import io.tidemark.security.internal.TlsEngines;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Connections to a name with several loopback addresses. One thread runs all transports. */
@SuppressWarnings("try") // A silent socket only has to be open.
class NamedConnectionTest {
    private static final long HOUR_NS = TimeUnit.HOURS.toNanos(1);
    private static final MutableDirectBuffer HEADER = Buffers.wrap(new byte[8]);
    private static final String NAME = "brokers.test";
    private static final String A = "127.0.0.11";
    private static final String B = "127.0.0.12";
    private static final String C = "127.0.0.13";

    private final int port = FreePorts.next();
    private final List<NettyTransport> transports = new ArrayList<>();
    private final List<RecordingHandler> served = new ArrayList<>();
    private NettyTransport client = open(TlsEngines.none());
    private volatile List<String> addresses = List.of(A, B, C);

    private enum Peer {
        REPLIES,
        SILENT,
        CLOSES
    }

    @BeforeAll
    static void requireAddresses() {
        try (ServerSocket unused = new ServerSocket(0, 1, InetAddress.getByName(A))) {
            // The address is usable.
        } catch (IOException e) {
            assumeTrue(false, "this machine has only one IPv4 loopback address");
        }
    }

    @AfterEach
    void close() {
        transports.forEach(NettyTransport::close);
    }

    @Test
    void shouldPassAddressesThatRefuseOrClose() {
        listen(B, Peer.CLOSES);
        listen(C, Peer.REPLIES);
        assertRepliedBy(C, connect(HOUR_NS));
    }

    @Test
    void shouldPassASilentAddressAndCloseItsSocket() {
        listen(A, Peer.SILENT);
        listen(B, Peer.REPLIES);
        RecordingHandler handler = connect(HOUR_NS);
        assertRepliedBy(B, handler);
        until(() -> served.stream().filter(RecordingHandler::isClosed).count() == served.size() - 1);
        send(handler.connection());
        until(() -> handler.payloads.size() == 2);
        assertEquals(List.of("open"), handler.events);
    }

    @Test
    void shouldUseIpv6BesideIpv4() throws IOException {
        assumeTrue(NetworkInterface.getByInetAddress(NetUtil.LOCALHOST6) != null, "this machine has no IPv6");
        addresses = List.of(A, "::1");
        NettyTransport server = listen("::1", Peer.REPLIES);
        assertRepliedBy("0:0:0:0:0:0:0:1", connect(HOUR_NS));
        server.close();
        transports.remove(server);
        listen(A, Peer.REPLIES);
        assertRepliedBy(A, connect(HOUR_NS));
    }

    @Test
    void shouldFollowANameThatVanishesAndChanges() {
        listen(A, Peer.REPLIES);
        listen(B, Peer.REPLIES);
        addresses = List.of(A);
        assertRepliedBy(A, connect(HOUR_NS));
        addresses = List.of();
        assertTrue(failure(HOUR_NS).toString().contains("unknown host"));
        addresses = List.of(C, B);
        assertRepliedBy(B, connect(HOUR_NS));
    }

    @Test
    void shouldSkipThroughAllAddressesWhateverTheOrderOfALookup() {
        AddressOrder order = new AddressOrder();
        List<InetAddress> firsts = new ArrayList<>();
        for (List<String> found : List.of(List.of(A, B, C), List.of(A, C, B), List.of(B, A, C))) {
            InetAddress first = order.update(parse(found)).get(0);
            order.prefer(first);
            order.skip(first);
            firsts.add(first);
        }
        assertEquals(parse(List.of(A, B, C)), firsts);
    }

    @Test
    void shouldReportARefusalOfAllAddresses() {
        assertInstanceOf(ConnectionRefusedException.class, failure(HOUR_NS));
    }

    // Other brokers would mistake a refusal for the end of the process that has accepted the connection.
    @Test
    void shouldNotReportARefusalIfAnAddressAccepts() {
        listen(B, Peer.CLOSES);
        Throwable failure = failure(HOUR_NS);
        assertEquals(TransportException.class, failure.getClass());
        assertTrue(failure.toString().contains(A + ": connection refused; " + B + ": closed by"), failure::toString);
    }

    @Test
    void shouldNotRepeatAnythingButTheFirstFrame() {
        addresses = List.of(A, B);
        listen(A, Peer.SILENT);
        RecordingHandler handler = connect(HOUR_NS);
        until(() -> handler.connection != null);
        send(handler.connection());
        assertEquals(A + ":" + port, handler.connection().remoteAddress());
        until(() -> !served.isEmpty() && served.get(0).payloads.size() == 2);
    }

    @Test
    void shouldReportACloseDuringTheSearchOnce() {
        listen(A, Peer.SILENT);
        listen(B, Peer.SILENT);
        RecordingHandler handler = connect(HOUR_NS);
        until(() -> served.size() == 2 && handler.connection != null);
        client.close();
        transports.remove(client);
        assertEquals(List.of("open", "closed"), handler.events);
        assertNull(handler.cause);
        until(() -> served.stream().allMatch(RecordingHandler::isClosed));
    }

    @Test
    @Tag("slow")
    void shouldPassFailedHandshakesAndVerifyTheName(@TempDir Path directory) throws IOException {
        DevelopmentCa ca = DevelopmentCa.create(directory);
        client = open(TlsEngines.ofClient(
                SecurityConfig.builder().trustStore(ca.trustStore()).build()));
        listen(A, Peer.REPLIES, tls(ca, "for-its-address", A));
        listen(C, Peer.REPLIES, tls(ca, "for-the-name", NAME));
        try (ServerSocket unused = new ServerSocket(port, 8, InetAddress.getByName(B))) {
            addresses = List.of(A, B);
            Throwable failure = failure(TimeUnit.SECONDS.toNanos(6));
            assertInstanceOf(AuthenticationFailure.class, failure);
            assertTrue(failure.toString().contains("is for another host name"), failure::toString);
            addresses = List.of(A, B, C);
            assertRepliedBy(C, connect(HOUR_NS));
        }
    }

    // With TLS, a socket that never completes the handshake looks like an address that drops packets.
    @Test
    @Tag("slow")
    void shouldBelieveOnlyTheRefusalOfTheAddressThatServed(@TempDir Path directory) throws IOException {
        DevelopmentCa ca = DevelopmentCa.create(directory);
        client = open(TlsEngines.ofClient(
                SecurityConfig.builder().trustStore(ca.trustStore()).build()));
        addresses = List.of(A, B);
        long timeoutNs = TimeUnit.SECONDS.toNanos(1);
        try (ServerSocket unused = new ServerSocket(port, 8, InetAddress.getByName(B))) {
            assertEquals(TransportException.class, failure(timeoutNs).getClass());
            NettyTransport server = listen(A, Peer.REPLIES, tls(ca, "broker", NAME));
            assertRepliedBy(A, connect(HOUR_NS));
            server.close();
            transports.remove(server);
            assertInstanceOf(ConnectionRefusedException.class, failure(timeoutNs));
        }
    }

    private static TlsEngines tls(DevelopmentCa ca, String subject, String host) {
        return TlsEngines.ofBroker(SecurityConfig.builder()
                .keyStore(ca.issue(subject, List.of(host), Duration.ofDays(1)))
                .build());
    }

    private static List<InetAddress> parse(List<String> texts) {
        return texts.stream().map(NetUtil::createInetAddressFromIpAddressString).toList();
    }

    private InetAddress[] lookUp(String host) throws UnknownHostException {
        List<InetAddress> found = parse(addresses);
        if (found.isEmpty()) {
            throw new UnknownHostException(host);
        }
        return found.toArray(InetAddress[]::new);
    }

    private NettyTransport open(TlsEngines tls) {
        NettyTransport transport = new NettyTransport("test", 1024, null, this::lookUp, tls);
        transports.add(transport);
        return transport;
    }

    private NettyTransport listen(String address, Peer peer) {
        return listen(address, peer, TlsEngines.none());
    }

    private NettyTransport listen(String address, Peer peer, TlsEngines tls) {
        NettyTransport server = open(tls);
        server.listen(address, port, accepted -> {
            served.add(new RecordingHandler() {
                @Override
                public void onFrame(Connection from, Frame frame) {
                    super.onFrame(from, frame);
                    if (peer == Peer.REPLIES) {
                        send(from);
                    } else if (peer == Peer.CLOSES) {
                        from.close();
                    }
                }
            });
            return served.get(served.size() - 1);
        });
        return server;
    }

    private RecordingHandler connect(long timeoutNs) {
        RecordingHandler handler = new RecordingHandler() {
            @Override
            public void onOpen(Connection opened) {
                super.onOpen(opened);
                send(opened);
            }
        };
        client.connect(NAME, port, timeoutNs, handler);
        return handler;
    }

    private static void send(Connection connection) {
        connection.send(HEADER, 0, HEADER.capacity());
        connection.flush();
    }

    private Throwable failure(long timeoutNs) {
        RecordingHandler handler = connect(timeoutNs);
        until(handler::isClosed);
        return Objects.requireNonNull(handler.cause);
    }

    private void assertRepliedBy(String address, RecordingHandler handler) {
        until(() -> handler.isClosed() || !handler.payloads.isEmpty());
        assertEquals(List.of("open"), handler.events, () -> String.valueOf(handler.cause));
        assertEquals(address + ":" + port, handler.connection().remoteAddress());
    }

    private void until(BooleanSupplier condition) {
        Await.until(() -> "the transports", condition, () -> transports.forEach(each -> each.park(100_000)));
    }
}
