package io.tidemark.coordination.spi;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.internal.support.BackgroundFailures;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.coordination.thread.Runner;
import io.tidemark.coordination.thread.Workers;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a client's dependent stages and listeners, on the configured executor or on a daemon thread that starts with the
 * first task and stops on {@link #close}. A rejected task runs on the calling thread, so futures complete even after
 * the client is closed. Thread-safe.
 */
public final class CallbackExecutor implements Executor, AutoCloseable {
    /** About five seconds. */
    private static final int PAUSES_MAX = 250;

    private final Executor delegate;
    private final @Nullable Workers owned;
    private final Consumer<Throwable> errorHandler;
    private final Duration closeTimeout;

    /** Creates the callback executor for the given configuration. */
    public CallbackExecutor(CoordinationConfig config) {
        this.errorHandler = config.callbackErrorHandler();
        this.closeTimeout = config.operationTimeout();
        if (config.callbackExecutor().isPresent()) {
            owned = null;
            delegate = config.callbackExecutor().get();
        } else {
            String name = config.clientName() + "-callbacks";
            owned = new Workers(new Runner(name), 1, Duration.ZERO, this::report);
            delegate = owned;
        }
    }

    /** Submits a task. Its exceptions go to the configured error handler. */
    @Override
    public void execute(Runnable task) {
        Objects.requireNonNull(task, "task");
        for (int pauses = 0; pauses < PAUSES_MAX; pauses++) {
            try {
                delegate.execute(() -> runGuarded(task));
                return;
            } catch (RejectedExecutionException closed) {
                break;
            } catch (OutOfMemoryError full) {
                if (owned == null) {
                    // A user's executor may have queued the task.
                    throw full;
                }
                Runner.pause();
            }
        }
        runGuarded(task);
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
        owned.shutDown();
        Thread thread = owned.thread(0);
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
