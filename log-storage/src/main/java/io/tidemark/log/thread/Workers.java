package io.tidemark.log.thread;

import java.time.Duration;
import java.util.LinkedList;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A pool whose threads start on demand, and that runs every task it has accepted. The JDK's pools allocate while they
 * wait, so a full heap ends their threads and strands the queued tasks. Thread-safe.
 *
 * <p>The callers bound the number of queued tasks. With one thread, tasks run in order.
 */
public final class Workers implements Executor {
    private final Runner runner;
    private final long idleMs;
    private final Consumer<Throwable> onError;
    private final Object lock = new Object();

    // Guarded by the lock.
    private final Worker[] workers;

    /** Unlike an {@code ArrayDeque}, it is unchanged if it runs out of memory. */
    @SuppressWarnings("JdkObsolete")
    private final Queue<Runnable> tasks = new LinkedList<>();

    private int waiting;
    private boolean isShutDown;

    /**
     * Creates a pool without threads.
     *
     * @param runner creates the threads
     * @param threadsMax the most threads at one time
     * @param idleTime how long a thread waits for a task before it ends; zero for no limit
     * @param onError receives what a task throws, as a {@link Runner#cleanUp cleanup}; the thread then continues
     */
    public Workers(Runner runner, int threadsMax, Duration idleTime, Consumer<Throwable> onError) {
        this.runner = runner;
        this.idleMs = idleTime.toMillis();
        this.onError = onError;
        workers = new Worker[threadsMax];
        for (int i = 0; i < threadsMax; i++) {
            workers[i] = new Worker();
        }
    }

    /** Queues a task. If this throws, for example because no thread can be started, the task will not run. */
    @Override
    public void execute(Runnable task) {
        synchronized (lock) {
            if (isShutDown) {
                throw new RejectedExecutionException("the pool is shut down");
            }
            if (tasks.size() >= waiting) {
                startThread();
            }
            lock.notify();
            tasks.add(task);
        }
    }

    private void startThread() {
        for (final Worker worker : workers) {
            // An error outside a task may have ended the thread.
            if (!worker.isRunning || (worker.thread != null && !worker.thread.isAlive())) {
                final Thread thread = runner.newThread(worker);
                thread.start();
                worker.thread = thread;
                worker.isRunning = true;
                return;
            }
        }
    }

    /** Rejects further tasks. The threads end after the queued ones. */
    public void shutDown() {
        synchronized (lock) {
            isShutDown = true;
            lock.notifyAll();
        }
    }

    /** Returns the latest thread in one of the {@code threadsMax} places, to join or interrupt it, or null. */
    public @Nullable Thread thread(int index) {
        synchronized (lock) {
            return workers[index].thread;
        }
    }

    private final class Worker implements Runnable {
        private final Runnable report = this::report;
        private @Nullable Thread thread;
        private boolean isRunning;
        private @Nullable Throwable error;

        @Override
        public void run() {
            while (runNext()) {
                // An interrupt was meant for the task that has ended.
                final boolean unused = Thread.interrupted();
            }
        }

        private boolean runNext() {
            final Runnable task = take();
            if (task == null) {
                return false;
            }
            try {
                task.run();
            } catch (final Throwable thrown) {
                error = thrown;
                runner.cleanUp(report);
                error = null;
            }
            return true;
        }

        private void report() {
            if (error != null) {
                onError.accept(error);
            }
        }

        private @Nullable Runnable take() {
            synchronized (lock) {
                boolean mayWait = true;
                while (tasks.isEmpty() && !isShutDown && mayWait) {
                    mayWait = !awaitTask() || idleMs == 0;
                }
                isRunning = !tasks.isEmpty();
                return tasks.poll();
            }
        }

        /** Returns false if interrupted, which is an {@link OutOfMemoryError} while the heap is full. */
        @SuppressWarnings("WaitNotInLoop") // The caller loops.
        private boolean awaitTask() {
            waiting++;
            try {
                lock.wait(idleMs);
                return true;
            } catch (final InterruptedException | OutOfMemoryError interrupted) {
                return false;
            } finally {
                waiting--;
            }
        }
    }
}
