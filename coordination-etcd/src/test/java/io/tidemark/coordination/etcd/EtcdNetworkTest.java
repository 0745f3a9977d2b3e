package io.tidemark.coordination.etcd;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.spi.ClientLoop;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class EtcdNetworkTest {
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
