package io.tidemark.metadata.move;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationClosedException;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.metadata.MetadataKeys;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Every request ends. A broker reads through a store before it opens a session, and has no deadline for that. */
class StoreTest {
    private final LocalStore service = LocalStore.create(() -> 0);
    private final Coordination client = service.connect(
            CoordinationConfig.builder().callbackExecutor(Runnable::run).build());

    @AfterEach
    void close() {
        service.close();
    }

    @Test
    void shouldFailARequestWhoseResultIsLostForLackOfMemory() {
        Error full = new OutOfMemoryError("injected");

        Throwable failure = failureOfRead(task -> {
            throw full;
        });

        assertSame(full, MoveFailure.origin(failure));
    }

    @Test
    void shouldNameTheStoreOfAFailedRequest() {
        client.close();

        Throwable failure = failureOfRead(Runnable::run);

        assertInstanceOf(MoveFailure.class, failure);
        assertTrue(failure.getMessage().contains("store=first"), failure::getMessage);
        assertInstanceOf(CoordinationClosedException.class, MoveFailure.origin(failure));
    }

    private Throwable failureOfRead(Executor executor) {
        CompletableFuture<?> read =
                new Store("first", client, executor, Store.Timer.SYSTEM).get(MetadataKeys.CLUSTER_ID);
        assertTrue(read.isDone(), "the request never ends");
        return assertThrows(CompletionException.class, read::join).getCause();
    }
}
