package io.tidemark.coordination.spi;

import io.tidemark.coordination.CoordinationConfig;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a client's dependent stages and listeners, on the configured executor or on a daemon thread that starts with the
 * first task and stops on {@link #close}. A rejected task runs on the calling thread, so futures complete even after
 * the client is closed. Thread-safe.
 */
public final class CallbackExecutor implements Executor, AutoCloseable {
    private final Executor delegate;
    private final @Nullable ThreadPoolExecutor owned;
    private final Consumer<Throwable> errorHandler;
    private final Duration closeTimeout;
    private volatile @Nullable Thread ownedThread;

    /** Creates the callback executor for the given configuration. */
    public CallbackExecutor(CoordinationConfig config) {
        this.errorHandler = config.callbackErrorHandler();
        this.closeTimeout = config.operationTimeout();
        if (config.callbackExecutor().isPresent()) {
            owned = null;
            delegate = config.callbackExecutor().get();
        } else {
            String name = config.clientName() + "-callbacks";
            owned = new ThreadPoolExecutor(
                    1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> newThread(name, task));
            delegate = owned;
        }
    }

    private Thread newThread(String name, Runnable task) {
        Thread thread = SystemSeam.newDaemonThread(name, task);
        ownedThread = thread;
        return thread;
    }

    /** Submits a task. Its exceptions go to the configured error handler. */
    @Override
    public void execute(Runnable task) {
        Objects.requireNonNull(task, "task");
        Runnable guarded = () -> runGuarded(task);
        try {
            delegate.execute(guarded);
        } catch (RejectedExecutionException closed) {
            guarded.run();
        }
    }

    private void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (Throwable thrown) {
            report(thrown);
        }
    }

    /** Passes what a callback threw to the error handler, and logs both if the handler throws too. */
    void report(Throwable thrown) {
        if (!BackgroundFailures.run("the callback error handler", () -> errorHandler.accept(thrown))) {
            BackgroundFailures.report("a coordination callback", thrown);
        }
    }

    /**
     * Stops the internal thread after its queued tasks, waiting for up to the operation timeout unless called from a
     * callback. Does not shut down a user's executor. Idempotent.
     */
    @Override
    public void close() {
        if (owned == null) {
            return;
        }
        owned.shutdown();
        Thread thread = ownedThread;
        if (thread == null || Thread.currentThread() == thread) {
            return;
        }
        // Join the thread: the pool reports termination slightly before its thread exits.
        if (!Uninterruptibly.join(thread, closeTimeout)) {
            // Not shutdownNow: it would drop the queued tasks, which complete the callers' futures.
            thread.interrupt();
            errorHandler.accept(new IllegalStateException("a coordination callback did not end in time and was"
                    + " interrupted: thread=" + thread + ", timeout=" + closeTimeout));
        }
    }
}
