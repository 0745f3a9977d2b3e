package io.tidemark.coordination.spi;

import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Nothing that a task throws is lost in the executor. */
final class ClientLoopTest {
    @Test
    void shouldReportAnErrorAndRunLaterTasks() {
        CompletableFuture<Throwable> reported = new CompletableFuture<>();
        ClientLoop loop = new ClientLoop("loop", reported::complete);
        Error error = new NoSuchMethodError("injected");
        loop.execute(() -> {
            throw error;
        });
        AtomicBoolean ran = new AtomicBoolean();
        loop.execute(() -> ran.set(true));
        Thread.currentThread().interrupt();
        loop.shutDown(Await.DEADLINE);
        assertTrue(Thread.interrupted());
        assertTrue(ran.get());
        assertSame(error, Await.value(reported));
    }
}
