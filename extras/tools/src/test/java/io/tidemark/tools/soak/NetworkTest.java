package io.tidemark.tools.soak;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.fixture.LinkProxy;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The proxy on real sockets, and the selection of links. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class NetworkTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final Network network = new Network();

    @Test
    void shouldDelayOneDirectionWhileTheOtherContinues() throws Exception {
        AtomicBoolean isOpen = new AtomicBoolean();
        CountDownLatch held = new CountDownLatch(2);
        LinkProxy.Link link = new LinkProxy.Link(() -> true, () -> {
            held.countDown();
            return isOpen.get();
        });
        try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK);
                LinkProxy proxy = new LinkProxy(network.newPort(), server.getLocalPort(), 0, prefix -> link)) {
            proxy.listen();
            try (Socket client = new Socket(LOOPBACK, proxy.port());
                    Socket target = server.accept()) {
                target.getOutputStream().write(7);
                target.shutdownOutput();
                held.await();
                client.getOutputStream().write(8);
                assertEquals(8, target.getInputStream().read());
                assertEquals(0, client.getInputStream().available());

                isOpen.set(true);
                assertArrayEquals(new byte[] {7}, client.getInputStream().readAllBytes());
            }
        }
    }

    @Test
    void shouldForwardEveryByteOfADelayedLinkBeforeItsEnd() throws IOException {
        byte[] sent = new byte[3 << 20];
        new Random(1).nextBytes(sent);
        LinkProxy.Link link = new LinkProxy.Link(() -> true, () -> true, Duration.ofMillis(5));
        try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK);
                LinkProxy proxy = new LinkProxy(network.newPort(), server.getLocalPort(), 0, prefix -> link)) {
            proxy.listen();
            try (Socket client = new Socket(LOOPBACK, proxy.port());
                    Socket target = server.accept()) {
                CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
                    try {
                        client.getOutputStream().write(sent);
                        client.shutdownOutput();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
                assertArrayEquals(sent, target.getInputStream().readAllBytes());
                writer.join();
            }
        }
    }

    @Test
    void shouldRefuseConnectionsWhenToldToButNotDuringACut() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK);
                LinkProxy proxy = network.proxyToMember(1, server.getLocalPort())) {
            proxy.listen();
            proxy.refuse();
            // A process that another test is starting can hold a copy of the listening socket for a moment.
            TestDeadline.await("a refused connection", () -> isRefused(proxy.port()));

            proxy.listen();
            Runnable restore = network.cut(1, Network.COORDINATION);
            try (Socket client = new Socket(LOOPBACK, proxy.port())) {
                client.getOutputStream().write(9);
                restore.run();
                try (Socket target = server.accept()) {
                    assertEquals(9, target.getInputStream().read());
                }
            }
        }
    }

    private static boolean isRefused(int port) {
        try {
            new Socket(LOOPBACK, port).close();
            return false;
        } catch (IOException failed) {
            return failed instanceof ConnectException;
        }
    }

    @Test
    void shouldBlockADirectionUntilAllItsCutsHaveEnded() {
        Runnable both = network.cut(1, 2);
        Runnable oneWay = network.cutOneWay(1, 2);
        both.run();

        assertFalse(network.link(1, 2).toTarget().isOpen());
        assertFalse(network.link(2, 1).toClient().isOpen());
        assertTrue(network.link(2, 1).toTarget().isOpen());
        oneWay.run();
        assertTrue(network.link(1, 2).toTarget().isOpen());
    }

    @Test
    void shouldReadTheSenderFromAReleasedHello() throws IOException {
        String hello =
                Files.readAllLines(Path.of("src/test/resources/released/" + PreviousRelease.COMMIT + "/frames.txt"))
                        .stream()
                        .filter(line -> line.startsWith("hello\t"))
                        .findFirst()
                        .orElseThrow();

        int sender = Network.sender(HexFormat.of().parseHex(hello.split("\t", -1)[1]));

        assertTrue(hello.contains("brokerId=" + sender + "\t"), hello);
    }
}
