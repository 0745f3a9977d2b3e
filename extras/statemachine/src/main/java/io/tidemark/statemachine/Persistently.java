package io.tidemark.statemachine;

import io.tidemark.log.thread.Runner;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Completes calls that are in no queue any more, and waits while the host has no memory for that. */
final class Persistently {
    private Persistently() {}

    /** The action comes first, so that it is created before the calls are taken from their queue. */
    static <T> void forEach(Consumer<T> action, List<T> calls) {
        for (int i = 0; i < calls.size(); ) {
            try {
                action.accept(calls.get(i));
                i++;
            } catch (OutOfMemoryError e) {
                Runner.pause();
            }
        }
    }

    static void fail(CompletableFuture<?> future, Throwable failure) {
        while (true) {
            try {
                future.completeExceptionally(failure);
                return;
            } catch (OutOfMemoryError e) {
                Runner.pause();
            }
        }
    }
}
