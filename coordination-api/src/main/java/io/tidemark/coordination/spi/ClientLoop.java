package io.tidemark.coordination.spi;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The one thread that owns the state of a back end's client. Tasks are short and never block. Any thread may add tasks;
 * those that come after {@link #shutDown} are dropped, as nobody is left whom they could concern.
 */
public final class ClientLoop implements Executor {
    /** A task that waits for its time. */
    public interface Timer {
        /** Forgets the task; no effect once it has begun. */
        void cancel();
    }

    private final ScheduledThreadPoolExecutor executor;
    private final Consumer<Throwable> onFault;

    /**
     * Prepares the thread; it begins with the first task.
     *
     * @param name its name
     * @param onFault is told, on the thread, what a task threw; that is a broken invariant
     */
    public ClientLoop(String name, Consumer<Throwable> onFault) {
        this.onFault = onFault;
        this.executor = new ScheduledThreadPoolExecutor(
                1, task -> SystemSeam.newDaemonThread(name, task), new ThreadPoolExecutor.DiscardPolicy());
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    @Override
    public void execute(Runnable task) {
        executor.execute(() -> run(task));
    }

    /**
     * Runs a task later.
     *
     * @param delay how much later
     * @param task the task
     * @return forgets it when it is not wanted any more
     */
    public Timer schedule(Duration delay, Runnable task) {
        return scheduleNs(delay.toNanos(), task);
    }

    /**
     * Runs a task later.
     *
     * @param delayNs nanoseconds from now; not positive means soon
     * @param task the task
     * @return forgets it when it is not wanted any more
     */
    public Timer scheduleNs(long delayNs, Runnable task) {
        ScheduledFuture<?> scheduled = executor.schedule(() -> run(task), delayNs, TimeUnit.NANOSECONDS);
        return () -> scheduled.cancel(false);
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (Throwable fault) {
            // The executor would store anything thrown from here in a future that is never read.
            if (!BackgroundFailures.run("the fault handler of a coordination client", () -> onFault.accept(fault))) {
                BackgroundFailures.report("a task of a coordination client", fault);
            }
        }
    }

    /**
     * Ends the thread once the tasks that wait without a delay have run.
     *
     * @param timeout how long to wait for that
     */
    public void shutDown(Duration timeout) {
        executor.shutdown();
        if (!Uninterruptibly.await(timeout, executor::awaitTermination)) {
            executor.shutdownNow();
        }
    }
}
