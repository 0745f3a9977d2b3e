package io.tidemark.client.internal.producer;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The future of a send, or a stage that depends on it. It tells the send when the application is given a failure, or
 * adds a stage that will be. A stage such as {@code thenAccept} only passes the failure on to another of these.
 */
public abstract class SendStage<T> extends CompletableFuture<T> {
    abstract SendFuture send();

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return send().newStage();
    }

    /** Adds an action that does not count as the application's look at a failure. */
    public final void watch(BiConsumer<? super T, ? super Throwable> action) {
        var unused = super.whenComplete(action);
    }

    @Override
    public T join() {
        try {
            return super.join();
        } catch (CompletionException e) {
            send().onSeen();
            throw e;
        }
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        try {
            return super.get();
        } catch (ExecutionException e) {
            send().onSeen();
            throw e;
        }
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        try {
            return super.get(timeout, unit);
        } catch (ExecutionException e) {
            send().onSeen();
            throw e;
        }
    }

    @Override
    public T getNow(T valueIfAbsent) {
        return isDone() ? join() : valueIfAbsent;
    }

    @Override
    public boolean isCompletedExceptionally() {
        final boolean hasFailed = super.isCompletedExceptionally();
        if (hasFailed && !isCancelled()) {
            send().onSeen();
        }
        return hasFailed;
    }

    /** Overrides the method that futures have since Java 19. */
    public Throwable exceptionNow() {
        if (isDone() && !isCancelled()) {
            try {
                join();
            } catch (CompletionException e) {
                return Objects.requireNonNullElse(e.getCause(), e);
            }
        }
        throw new IllegalStateException("the future has not failed: " + this);
    }

    @Override
    public CompletableFuture<T> whenComplete(BiConsumer<? super T, ? super Throwable> action) {
        send().onSeen();
        return super.whenComplete(action);
    }

    @Override
    public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> action) {
        send().onSeen();
        return super.whenCompleteAsync(action);
    }

    @Override
    public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> action, Executor executor) {
        send().onSeen();
        return super.whenCompleteAsync(action, executor);
    }

    @Override
    public <U> CompletableFuture<U> handle(BiFunction<? super T, Throwable, ? extends U> fn) {
        send().onSeen();
        return super.handle(fn);
    }

    @Override
    public <U> CompletableFuture<U> handleAsync(BiFunction<? super T, Throwable, ? extends U> fn) {
        send().onSeen();
        return super.handleAsync(fn);
    }

    @Override
    public <U> CompletableFuture<U> handleAsync(BiFunction<? super T, Throwable, ? extends U> fn, Executor executor) {
        send().onSeen();
        return super.handleAsync(fn, executor);
    }

    @Override
    public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> fn) {
        send().onSeen();
        return super.exceptionally(fn);
    }

    @Override
    public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> fn) {
        send().onSeen();
        return super.exceptionallyAsync(fn);
    }

    @Override
    public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> fn, Executor executor) {
        send().onSeen();
        return super.exceptionallyAsync(fn, executor);
    }

    @Override
    public CompletableFuture<T> exceptionallyCompose(Function<Throwable, ? extends CompletionStage<T>> fn) {
        send().onSeen();
        return super.exceptionallyCompose(fn);
    }

    @Override
    public CompletableFuture<T> exceptionallyComposeAsync(Function<Throwable, ? extends CompletionStage<T>> fn) {
        send().onSeen();
        return super.exceptionallyComposeAsync(fn);
    }

    @Override
    public CompletableFuture<T> exceptionallyComposeAsync(
            Function<Throwable, ? extends CompletionStage<T>> fn, Executor executor) {
        send().onSeen();
        return super.exceptionallyComposeAsync(fn, executor);
    }

    /** Another future calls this to take over the outcome, as in its {@code thenCompose}. */
    @Override
    public CompletableFuture<T> toCompletableFuture() {
        send().onPassedOn();
        return this;
    }

    @Override
    public CompletionStage<T> minimalCompletionStage() {
        send().onPassedOn();
        return super.minimalCompletionStage();
    }

    @Override
    public CompletableFuture<T> orTimeout(long timeout, TimeUnit unit) {
        return unlessDoneWithin(timeout, unit, () -> completeExceptionally(new TimeoutException()));
    }

    @Override
    public CompletableFuture<T> completeOnTimeout(T value, long timeout, TimeUnit unit) {
        return unlessDoneWithin(timeout, unit, () -> complete(value));
    }

    /** The inherited timeouts call {@link #whenComplete}, which would count as the application's handler. */
    private CompletableFuture<T> unlessDoneWithin(long timeout, TimeUnit unit, Runnable action) {
        final CompletableFuture<Boolean> timer = new CompletableFuture<>();
        var unused = timer.thenRun(action);
        watch((value, failure) -> timer.cancel(false));
        var unusedTimer = timer.completeOnTimeout(true, timeout, unit);
        return this;
    }
}
