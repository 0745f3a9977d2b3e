package io.tidemark.coordination.etcd;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.thread.InjectedError;
import io.tidemark.testing.NeedsEtcd;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** After an Error on one of its threads, the client ends its sessions and fails its calls. */
@NeedsEtcd
class EtcdInjectedErrorTest {
    private static final Duration TTL = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    @Test
    @Tag("slow")
    void shouldFailVisiblyAfterAnErrorAtAnyStepAndInItsHandler() throws Exception {
        try (EtcdServer server = EtcdServer.start(directory)) {
            for (int seed = 0; seed < 3; seed++) {
                InjectedError injected = new InjectedError();
                try (Coordination client = injected.call(() -> Coordinations.open(
                        server.uri("/test"),
                        CoordinationConfig.builder()
                                .operationTimeout(Duration.ofSeconds(5))
                                .build()))) {
                    Session session =
                            client.openSession(TTL).toCompletableFuture().get();
                    injected.arm("-etcd", 1 + new Random(seed).nextInt(10), new OutOfMemoryError("seed=" + seed), 2);

                    assertFails(client, session);
                }
            }
        }
    }

    private static void assertFails(Coordination client, Session session) throws Exception {
        try {
            while (true) {
                client.get(Key.of("/key"), ReadMode.LINEARIZABLE)
                        .toCompletableFuture()
                        .get();
            }
        } catch (ExecutionException failed) {
            assertInstanceOf(CoordinationException.class, failed.getCause());
        }
        assertTrue(session.terminated().toCompletableFuture().get().isFinal());
    }
}
