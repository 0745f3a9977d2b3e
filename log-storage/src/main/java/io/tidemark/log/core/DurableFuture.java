package io.tidemark.log.core;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A future, or a stage that depends on it, which a waiting thread completes itself if the completing thread is late.
 * That thread may be in an earlier callback that waits for this future, or for a lock of the waiting thread.
 */
final class DurableFuture<T extends @Nullable Object> extends CompletableFuture<T> {
    private static final long PATIENCE_NS = 20_000_000;

    /** Completes the first future of the chain if its outcome is known. */
    private final Runnable completeIfDecided;

    DurableFuture(Runnable completeIfDecided) {
        this.completeIfDecided = completeIfDecided;
    }

    @Override
    public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
        return new DurableFuture<>(completeIfDecided);
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        long leftNs = unit.toNanos(timeout);
        while (leftNs > 0 && !await(Math.min(leftNs, PATIENCE_NS))) {
            leftNs -= PATIENCE_NS;
        }
        return super.get(0, TimeUnit.NANOSECONDS);
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        while (!isDone()) {
            await(PATIENCE_NS);
        }
        return super.get();
    }

    @Override
    public T join() {
        boolean isInterrupted = false;
        while (!isDone()) {
            try {
                await(PATIENCE_NS);
            } catch (final InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        return super.join();
    }

    /** Returns whether this is done. */
    private boolean await(long timeoutNs) throws InterruptedException {
        try {
            super.get(timeoutNs, TimeUnit.NANOSECONDS);
        } catch (final TimeoutException e) {
            completeIfDecided.run();
        } catch (final ExecutionException | CancellationException e) {
            // The caller's own call throws it.
        }
        return isDone();
    }
}
