package io.tidemark.log.store;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/** Works on many logs at once, so that their fsyncs overlap. */
public final class ParallelTasks {
    private ParallelTasks() {}

    /** Runs an action for each item and waits, ignoring interrupts. The caller runs those that get no thread. */
    public static <T> void run(List<T> items, Executor executor, Consumer<T> action) {
        final Semaphore finished = new Semaphore(0);
        int started = 0;
        try {
            for (final T item : items) {
                try {
                    executor.execute(() -> {
                        try {
                            action.accept(item);
                        } finally {
                            finished.release();
                        }
                    });
                    started++;
                } catch (final RejectedExecutionException | OutOfMemoryError noThread) {
                    action.accept(item);
                }
            }
        } finally {
            finished.acquireUninterruptibly(started);
        }
    }
}
