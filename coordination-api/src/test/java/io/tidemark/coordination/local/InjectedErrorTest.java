package io.tidemark.coordination.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.spi.ClientLoop;
import io.tidemark.coordination.thread.InjectedError;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An Error at the n-th step of a thread, and again in its handler, leaves no call waiting. The argument is a seed. */
class InjectedErrorTest {
    private final InjectedError injected = new InjectedError();

    private Error arm(String thread, int seed) {
        Error error = seed % 2 == 0 ? new OutOfMemoryError("injected") : new LinkageError("injected");
        injected.arm(thread, 1 + new Random(seed).nextInt(4), error, 2);
        return error;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void shouldReportTheFaultOfALoopAndRunTheOtherTasks(int seed) throws Exception {
        CompletableFuture<Throwable> fault = new CompletableFuture<>();
        ClientLoop loop = injected.call(() -> new ClientLoop("loop", fault::complete));
        Error error = arm("loop", seed);
        AtomicInteger ran = new AtomicInteger();

        for (int i = 0; i < 8; i++) {
            loop.execute(ran::incrementAndGet);
        }
        loop.shutDown(Await.DEADLINE);

        assertSame(error, fault.get());
        assertEquals(7, ran.get());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5})
    void shouldEndEveryCallAndKeepAcknowledgedWrites(int seed, @TempDir Path directory) throws Exception {
        List<Key> acknowledged = new ArrayList<>();
        try (LocalStore store = injected.call(() -> LocalStore.open(directory));
                Coordination client = store.connect(CoordinationConfig.defaults())) {
            arm(seed < 4 ? "journal" : "timer", seed);
            for (int i = 0; i < 8 || !injected.hasThrown(); i++) {
                Key key = Key.of("/key" + i);
                try {
                    client.openSession(Duration.ofSeconds(10))
                            .thenCompose(session -> client.commit(
                                    Txn.builder().create(key, new byte[1]).build()))
                            .toCompletableFuture()
                            .get();
                    acknowledged.add(key);
                } catch (ExecutionException failed) {
                    assertTrue(seed < 4 && failed.getCause() instanceof CoordinationException, failed::toString);
                }
            }
        }
        try (LocalStore store = LocalStore.open(directory);
                Coordination client = store.connect(CoordinationConfig.defaults())) {
            for (Key key : acknowledged) {
                assertTrue(client.get(key, ReadMode.LINEARIZABLE)
                        .toCompletableFuture()
                        .get()
                        .isPresent());
            }
        }
    }
}
