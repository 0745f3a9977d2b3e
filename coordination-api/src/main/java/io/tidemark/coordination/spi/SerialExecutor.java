package io.tidemark.coordination.spi;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks one at a time and in order, on another executor that may have many threads. Any thread may add tasks.
 */
public final class SerialExecutor implements Executor {
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final Executor delegate;
    private boolean scheduled;

    /** Creates a serial executor that runs its tasks on the given delegate. */
    public SerialExecutor(Executor delegate) {
        this.delegate = delegate;
    }

    /** Runs the task after all that were added before. */
    @Override
    public void execute(Runnable task) {
        enqueue(task);
        pump();
    }

    /** Queues a task without starting it, for callers that order tasks under a lock. Call {@link #pump} afterwards. */
    public void enqueue(Runnable task) {
        // This lock is never held while a task runs.
        synchronized (tasks) {
            tasks.add(task);
        }
    }

    /** Starts the queued tasks. Must be called without holding a lock. */
    public void pump() {
        synchronized (tasks) {
            if (scheduled || tasks.isEmpty()) {
                return;
            }
            scheduled = true;
        }
        delegate.execute(this::runNext);
    }

    private void runNext() {
        @Nullable Runnable task;
        synchronized (tasks) {
            task = tasks.poll();
        }
        try {
            if (task != null) {
                task.run();
            }
        } finally {
            synchronized (tasks) {
                scheduled = false;
            }
            pump();
        }
    }
}
