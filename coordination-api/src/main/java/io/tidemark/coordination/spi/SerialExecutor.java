package io.tidemark.coordination.spi;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks one at a time and in order, on another executor that may have many threads. Any thread may add tasks.
 */
public final class SerialExecutor implements Executor {
    // An ArrayDeque loses its elements if it runs out of memory while it grows.
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Object lock = new Object();
    private final Runnable next = this::runNext;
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
        synchronized (lock) {
            tasks.add(task);
        }
    }

    /** Starts the queued tasks. Must be called without holding a lock. */
    public void pump() {
        synchronized (lock) {
            if (scheduled || tasks.isEmpty()) {
                return;
            }
            scheduled = true;
        }
        delegate.execute(next);
    }

    private void runNext() {
        @Nullable Runnable task;
        synchronized (lock) {
            task = tasks.poll();
        }
        try {
            if (task != null) {
                task.run();
            }
        } finally {
            synchronized (lock) {
                scheduled = false;
            }
            pump();
        }
    }
}
