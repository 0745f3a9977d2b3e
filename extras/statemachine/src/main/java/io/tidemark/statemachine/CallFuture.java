package io.tidemark.statemachine;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** A future that throws instead of deadlocking when a thread that would complete it waits for it. */
final class CallFuture<T> extends CompletableFuture<T> {
    private final BooleanSupplier isHostThread;

    CallFuture(BooleanSupplier isHostThread) {
        this.isHostThread = isHostThread;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new CallFuture<>(isHostThread);
    }

    @Override
    public T join() {
        checkMayWait();
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        checkMayWait();
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        checkMayWait();
        return super.get(timeout, unit);
    }

    private void checkMayWait() {
        if (!isDone() && isHostThread.getAsBoolean()) {
            throw new IllegalStateException("a callback or query cannot wait for its own state machine: thread="
                    + Thread.currentThread().getName() + "; use thenCompose, or an async stage with an executor");
        }
    }
}
