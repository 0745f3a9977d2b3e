package io.tidemark.coordination.etcd;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.spi.ClientLoop;
import java.io.File;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.MalformedURLException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class EtcdNetworkTest {
    /** Has its own copy of every library, as a new JVM would. */
    private static final class FreshLoader extends URLClassLoader {
        FreshLoader() throws MalformedURLException {
            super(new URL[0], getPlatformClassLoader());
            for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
                addURL(Path.of(entry).toUri().toURL());
            }
        }

        boolean hasLoaded(String name) {
            return findLoadedClass(name) != null;
        }
    }

    @Test
    @Tag("slow")
    void shouldLoadGrpcBeforeTheTimeoutOfARequestBegins() throws Exception {
        try (FreshLoader loader = new FreshLoader();
                ServerSocketChannel server = ServerSocketChannel.open()) {
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .configureBlocking(false);
            Class<?> config = loader.loadClass(CoordinationConfig.class.getName());
            Class<?> provider = loader.loadClass(EtcdCoordinationProvider.class.getName());
            Object client = provider.getMethod("open", URI.class, config)
                    .invoke(
                            provider.getConstructor().newInstance(),
                            URI.create("etcd://127.0.0.1:" + server.socket().getLocalPort()),
                            config.getMethod("defaults").invoke(null));
            try {
                assertTrue(loader.hasLoaded("io.grpc.netty.shaded.io.grpc.netty.NettyClientHandler"));
                assertNull(server.accept());
            } finally {
                ((AutoCloseable) client).close();
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldKeepItsThreadUntilAConnectingChannelHasTerminated() throws Exception {
        EtcdNetwork network = new EtcdNetwork(CoordinationConfig.defaults(), new ClientLoop("test", fault -> {}));
        CompletableFuture<Boolean> connecting = new CompletableFuture<>();
        CompletableFuture<Boolean> resume = new CompletableFuture<>();
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            ManagedChannel channel = network.channel(new EtcdAddress.Member("127.0.0.1", silent.getLocalPort()), null);
            // The callback blocks the channel's task queue, which delays its shutdown.
            channel.notifyWhenStateChanged(ConnectivityState.IDLE, () -> {
                connecting.complete(true);
                resume.join();
            });
            new Thread(() -> channel.getState(true)).start();
            connecting.get();
            channel.shutdownNow();
            FutureTask<Boolean> stopped = new FutureTask<>(() -> network.shutDown(Duration.ofSeconds(100)));
            new Thread(stopped).start();

            assertThrows(TimeoutException.class, () -> stopped.get(500, TimeUnit.MILLISECONDS));
            resume.complete(true);
            assertTrue(stopped.get());
            assertTrue(channel.isTerminated());
        } finally {
            resume.complete(true);
        }
    }
}
