package io.tidemark.coordination.spi;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The event loop that owns the state of a back end's client. Tasks must be short and must not block. Any thread may
 * submit tasks; those submitted after {@link #shutDown} are dropped.
 */
public final class ClientLoop implements Executor {
    /** A scheduled task. */
    public interface Timer {
        /** Cancels the task unless it has started. */
        void cancel();
    }

    private final ScheduledThreadPoolExecutor executor;
    private final Consumer<Throwable> onFault;

    /**
     * Creates a loop whose thread starts with the first task.
     *
     * @param name the thread name
     * @param onFault receives, on the loop, anything a task throws; this indicates a broken invariant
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

    /** Schedules a task to run after a delay. */
    public Timer schedule(Duration delay, Runnable task) {
        return scheduleNs(TimeUnit.NANOSECONDS.convert(delay), task);
    }

    /** Schedules a task to run after a delay in nanoseconds, or as soon as possible if the delay is not positive. */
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

    /** Stops the thread after the tasks that are already due, waiting for up to the given timeout. */
    public void shutDown(Duration timeout) {
        executor.shutdown();
        if (!Uninterruptibly.await(timeout, executor::awaitTermination)) {
            executor.shutdownNow();
        }
    }
}
