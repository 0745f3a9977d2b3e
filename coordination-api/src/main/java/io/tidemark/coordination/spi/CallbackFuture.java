package io.tidemark.coordination.spi;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A future that a back end may complete on any thread. Dependent actions run on the callback executor. {@link #get} and
 * {@link #join} do not depend on that executor, so they are safe even on its only thread.
 *
 * <p>Back ends call {@link #settle} and {@link #fail}; the inherited methods are for users.
 *
 * @param <T> the type of the result
 */
public class CallbackFuture<T extends @Nullable Object> extends CompletableFuture<T> {
    private final CompletableFuture<T> settled = new CompletableFuture<>();
    private final Executor executor;

    /**
     * Creates an incomplete future.
     *
     * @param executor runs dependent actions; must not reject tasks ({@link CallbackExecutor} never does)
     */
    public CallbackFuture(Executor executor) {
        this.executor = executor;
    }

    /**
     * Completes the future with a value, which is null only for void calls. Returns false if it was already complete.
     */
    public final boolean settle(@Nullable T value) {
        // Allocated first, because a settled future cannot be settled again.
        Runnable completion = () -> super.complete(value);
        boolean first = settled.complete(value);
        if (first) {
            executor.execute(completion);
        }
        return first;
    }

    /** Completes the future exceptionally. Returns false if it was already complete. */
    public final boolean fail(Throwable failure) {
        Runnable completion = () -> super.completeExceptionally(failure);
        boolean first = settled.completeExceptionally(failure);
        if (first) {
            executor.execute(completion);
        }
        return first;
    }

    /** Returns whether the result is set, even if dependent actions have not run yet. */
    public final boolean isSettled() {
        return settled.isDone();
    }

    @Override
    public boolean complete(T value) {
        return settled.complete(value) && super.complete(value);
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
        return settled.completeExceptionally(failure) && super.completeExceptionally(failure);
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        return settled.cancel(mayInterruptIfRunning) && super.cancel(mayInterruptIfRunning);
    }

    @Override
    public T join() {
        return settled.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        return settled.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        return settled.get(timeout, unit);
    }
}
