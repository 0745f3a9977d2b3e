package io.tidemark.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HostResolverTest {
    private static final long HOUR_NS = TimeUnit.HOURS.toNanos(1);

    private final CompletableFuture<InetAddress> slowLookup = new CompletableFuture<>();
    private final AtomicInteger slowLookups = new AtomicInteger();
    private final NettyTransport transport =
            new NettyTransport("test", 1024, null, host -> new InetAddress[] {lookUp(host)});
    private final int port = transport
            .listen("127.0.0.1", 0, connection -> new RecordingHandler())
            .getPort();

    @AfterEach
    void close() {
        transport.close();
        slowLookup.complete(InetAddress.getLoopbackAddress());
    }

    @Test
    void shouldConnectWhileOtherNamesAreSlow() {
        for (int i = 0; i < 20; i++) {
            connect("slow" + i, HOUR_NS);
        }
        RecordingHandler fast = connect("fast", HOUR_NS);
        until(() -> fast.connection != null);
        assertEquals(List.of("open"), fast.events);
    }

    @Test
    void shouldTimeOutAndShareTheLookupWithLaterAttempts() {
        RecordingHandler first = connect("slow", 1);
        until(first::isClosed);
        assertTrue(String.valueOf(first.cause).contains("name lookup timed out"));
        RecordingHandler abandoned = new RecordingHandler();
        transport.connect("slow", port, HOUR_NS, abandoned).close();
        RecordingHandler last = connect("slow", HOUR_NS);
        until(abandoned::isClosed);
        slowLookup.complete(InetAddress.getLoopbackAddress());
        until(() -> last.connection != null);
        assertEquals(1, slowLookups.get());
        assertEquals(List.of("closed"), abandoned.events);
    }

    @Test
    void shouldReportAnUnknownHost() {
        RecordingHandler client = connect("unknown", HOUR_NS);
        until(client::isClosed);
        assertTrue(String.valueOf(client.cause).contains("address=unknown:" + port + ", cause=unknown host"));
        assertFalse(client.cause instanceof ConnectionRefusedException);
    }

    private InetAddress lookUp(String host) throws UnknownHostException {
        if (host.equals("unknown")) {
            throw new UnknownHostException(host);
        }
        if (host.startsWith("slow")) {
            slowLookups.incrementAndGet();
            return slowLookup.join();
        }
        return InetAddress.getLoopbackAddress();
    }

    private RecordingHandler connect(String host, long timeoutNs) {
        RecordingHandler handler = new RecordingHandler();
        transport.connect(host, port, timeoutNs, handler);
        return handler;
    }

    private void until(BooleanSupplier condition) {
        Await.until(() -> "the transport", condition, () -> transport.park(1_000_000));
    }
}
