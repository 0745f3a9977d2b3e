package io.tidemark.migration;

import io.tidemark.metadata.move.MoveFailure;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;

/** Runs the steps of a non-blocking operation, and so its progress listener, on the thread that waits for it. */
final class CallingThread implements Executor {
    /** An operation has only a few requests in flight. */
    private final BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>();

    @Override
    public void execute(Runnable step) {
        steps.add(step);
    }

    <T> T await(CompletableFuture<T> operation, String store) {
        try {
            while (!operation.isDone()) {
                steps.take().run();
            }
            return operation.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MigrationException("interrupted: store=" + store + "; run the command again", e);
        } catch (CompletionException e) {
            Throwable failure = MoveFailure.unwrap(e);
            if (failure instanceof MoveFailure) {
                Throwable cause = failure.getCause();
                throw new MigrationException(String.valueOf(failure.getMessage()), cause == null ? failure : cause);
            }
            if (failure instanceof Error fatal) {
                throw fatal;
            }
            throw failure instanceof RuntimeException unchecked ? unchecked : e;
        }
    }
}
