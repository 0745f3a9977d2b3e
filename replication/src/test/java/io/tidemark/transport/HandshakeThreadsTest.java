package io.tidemark.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.embedded.EmbeddedChannel;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class HandshakeThreadsTest {
    private final HandshakeThreads threads = new HandshakeThreads("test", NettyTransport::runner);
    private final List<Object> events = new ArrayList<>();
    private final Connection connection = (Connection) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                events.add(arguments == null ? method.getName() : arguments[0]);
                return null;
            });

    @Test
    void shouldBoundPasswordChecksAndSkipThoseOfClosedConnections() throws Exception {
        EmbeddedChannel open = new EmbeddedChannel();
        EmbeddedChannel closing = new EmbeddedChannel();
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        CompletableFuture<Integer> checksBeforeLast = new CompletableFuture<>();
        AtomicInteger checks = new AtomicInteger();
        try {
            threads.checkPassword(connection, open, () -> started.complete(true) && release.join(), result -> {});
            started.get();
            for (int i = 1; i < HandshakeThreads.PASSWORD_CHECKS_MAX; i++) {
                threads.checkPassword(connection, closing, checks::incrementAndGet, result -> {});
            }
            threads.checkPassword(connection, open, () -> checksBeforeLast.complete(checks.get()), result -> {});
            assertEquals(List.of(), events);

            threads.checkPassword(connection, open, checks::incrementAndGet, result -> {});
            assertEquals(List.of(ConnectionProblem.TOO_MANY_LOGINS, "close"), events);

            CompletableFuture.runAsync(() -> {}, threads.executor(open)).get();
            closing.close().sync();
            release.complete(true);
            assertEquals(0, checksBeforeLast.get());
        } finally {
            release.complete(true);
            threads.close();
        }
    }
}
