package io.tidemark.client.internal.listener;

import io.tidemark.client.internal.support.SafeDeque;
import io.tidemark.log.thread.Runner;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A listener's own worker threads, which start on demand. Unlike those of a {@code ThreadPoolExecutor}, they wait
 * without allocating, so a full heap ends none of them. The dispatcher bounds the queue. Thread-safe.
 */
final class Workers implements Executor {
    private final Runner runner;
    private final IntSupplier threadsMax;

    // Guarded by this.
    private final ArrayDeque<Runnable> queue = new SafeDeque<>();
    private int threads;
    private int idle;
    private boolean isClosed;

    Workers(String name, IntSupplier threadsMax) {
        this.runner = new Runner(name);
        this.threadsMax = threadsMax;
    }

    /** The task must not throw. */
    @Override
    public synchronized void execute(Runnable task) {
        if (idle <= queue.size() && threads < threadsMax.getAsInt()) {
            runner.newThread(this::work).start();
            threads++;
        }
        queue.addLast(task);
        notify();
    }

    private void work() {
        while (runNext()) {
            // The finished turn and its records must not stay reachable from this frame.
        }
    }

    private boolean runNext() {
        final Runnable task = take();
        if (task != null) {
            task.run();
        }
        return task != null;
    }

    private synchronized @Nullable Runnable take() {
        idle++;
        while (queue.isEmpty() && !isClosed) {
            try {
                wait();
            } catch (InterruptedException | OutOfMemoryError e) {
                // Only a close ends a worker. The error stands for an interrupt whose exception could not be created.
            }
        }
        idle--;
        return queue.pollFirst();
    }

    /** Makes the threads end after their tasks. */
    synchronized void close() {
        isClosed = true;
        notifyAll();
    }
}
