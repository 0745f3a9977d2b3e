package io.tidemark.coordination.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.coordination.Await;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class QuickHostProviderTest {
    @Test
    void shouldSkipAServerUntilItsNameResolves() {
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        AtomicInteger slowLookups = new AtomicInteger();
        QuickHostProvider provider =
                new QuickHostProvider(() -> ZkAddress.parse(URI.create("zk://slow:1,app_zk_2:2")), host -> {
                    if (host.equals("slow")) {
                        slowLookups.incrementAndGet();
                        released.join();
                    }
                    return new InetAddress[] {InetAddress.getLoopbackAddress()};
                });
        for (int round = 0; round < 3; round++) {
            awaitServer(provider, 2);
        }
        Await.until(() -> "the slow lookup to start", () -> slowLookups.get() > 0);
        assertEquals(1, slowLookups.get());
        released.complete(true);
        awaitServer(provider, 1);
    }

    // A server that rejects the login has still established the session, which ZooKeeper reports as onConnected.
    @Test
    void shouldPauseLongerAfterEachRoundUntilALoginIsAccepted() {
        QuickHostProvider provider = new QuickHostProvider(
                () -> ZkAddress.parse(URI.create("zk://127.0.0.1:1,127.0.0.1:2")), InetAddress::getAllByName);
        List<Long> pausesMs = new ArrayList<>();
        for (int attempt = 0; attempt < 10; attempt++) {
            if (attempt == 7) {
                provider.onAccepted();
            }
            pausesMs.add(provider.nextPauseNs() / 1_000_000);
            provider.onConnected();
        }
        assertEquals(List.of(0L, 0L, 100L, 0L, 112L, 0L, 126L, 0L, 0L, 100L), pausesMs);
    }

    @Test
    void shouldParseIpAddressesOnTheCallingThread() throws Exception {
        Thread caller = Thread.currentThread();
        BoundedResolver resolver = new BoundedResolver(host -> {
            assertEquals(caller, Thread.currentThread());
            return InetAddress.getAllByName(host);
        });
        assertEquals(1, resolver.getAllByName("127.0.0.1").length);
        assertEquals(1, resolver.getAllByName("::1").length);
    }

    private static void awaitServer(QuickHostProvider provider, int port) {
        InetSocketAddress expected = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        Await.until(() -> "the server " + expected, () -> provider.next(0).equals(expected));
    }
}
