package io.tidemark.coordination.spi;

import io.tidemark.coordination.internal.support.BackgroundFailures;
import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.coordination.thread.Runner;
import java.time.Duration;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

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

    /** About 70 years, so that due times can be subtracted. */
    private static final long DELAY_NS_MAX = Long.MAX_VALUE / 4;

    private static final long NS_PER_MS = 1_000_000;

    private final Runner runner;
    private final Consumer<Throwable> onFault;
    private final LongSupplier clock = SystemSeam.nanoClock();
    private final Runnable report = this::report;
    /** A monitor, because the JDK's executors and locks allocate while they wait. It guards the fields below. */
    private final Object lock = new Object();

    private final TreeSet<Task> tasks = new TreeSet<>();
    private @Nullable Thread thread;
    private long sequence;
    private boolean isShutDown;
    private volatile @Nullable Throwable fault;

    private final class Task implements Timer, Comparable<Task> {
        private final Runnable action;
        private final long dueNs;
        private final long number;

        Task(Runnable action, long dueNs, long number) {
            this.action = action;
            this.dueNs = dueNs;
            this.number = number;
        }

        @Override
        public void cancel() {
            synchronized (lock) {
                tasks.remove(this);
            }
        }

        @Override
        public int compareTo(Task other) {
            return dueNs == other.dueNs ? Long.compare(number, other.number) : Long.signum(dueNs - other.dueNs);
        }
    }

    /**
     * Creates a loop whose thread starts with the first task.
     *
     * @param name the thread name
     * @param onFault receives, on the loop, anything a task throws, and is repeated if it runs out of memory
     */
    public ClientLoop(String name, Consumer<Throwable> onFault) {
        this.runner = new Runner(name);
        this.onFault = onFault;
    }

    @Override
    public void execute(Runnable task) {
        scheduleNs(0, task);
    }

    /** Schedules a task to run after a delay. */
    public Timer schedule(Duration delay, Runnable task) {
        return scheduleNs(TimeUnit.NANOSECONDS.convert(delay), task);
    }

    /** Schedules a task to run after a delay in nanoseconds, or as soon as possible if the delay is not positive. */
    public Timer scheduleNs(long delayNs, Runnable task) {
        synchronized (lock) {
            Task scheduled =
                    new Task(task, clock.getAsLong() + Math.max(0, Math.min(delayNs, DELAY_NS_MAX)), sequence++);
            if (!isShutDown) {
                if (thread == null) {
                    Thread created = runner.newThread(this::run);
                    created.start();
                    thread = created;
                }
                tasks.add(scheduled);
                if (scheduled.compareTo(tasks.first()) == 0) {
                    lock.notifyAll();
                }
            }
            return scheduled;
        }
    }

    /** Reports, without allocating, that another thread of the client has lost an event or has ended. */
    public void fault(Throwable cause) {
        synchronized (lock) {
            if (fault == null) {
                fault = cause;
            }
            lock.notifyAll();
        }
    }

    private void run() {
        boolean isRunning = true;
        while (isRunning) {
            try {
                isRunning = runNext();
            } catch (Throwable thrown) {
                fault(thrown);
            }
            if (fault != null) {
                runner.cleanUp(report);
                fault = null;
            }
        }
    }

    private boolean runNext() {
        Task task;
        synchronized (lock) {
            task = tasks.isEmpty() ? null : tasks.first();
            long leftNs = task == null ? DELAY_NS_MAX : task.dueNs - clock.getAsLong();
            if (task == null || leftNs > 0) {
                if (isShutDown) {
                    return false;
                }
                await(leftNs);
                return true;
            }
            tasks.remove(task);
        }
        runner.step();
        task.action.run();
        return true;
    }

    @SuppressWarnings("WaitNotInLoop") // The thread's loop checks again.
    private void await(long durationNs) {
        try {
            if (fault == null) {
                lock.wait((durationNs + NS_PER_MS - 1) / NS_PER_MS);
            }
        } catch (InterruptedException ignored) {
            // Only shutDown ends this thread.
        }
    }

    private void report() {
        Throwable cause = fault;
        if (cause == null) {
            return;
        }
        try {
            onFault.accept(cause);
        } catch (RuntimeException | Error thrown) {
            if (Runner.isOutOfMemory(thrown)) {
                throw thrown;
            }
            BackgroundFailures.report("the fault handler of a coordination client", thrown);
            BackgroundFailures.report("a task of a coordination client", cause);
        }
    }

    /** Stops the thread after the tasks that are already due, waiting for up to the given timeout. */
    public void shutDown(Duration timeout) {
        Thread running;
        synchronized (lock) {
            isShutDown = true;
            long nowNs = clock.getAsLong();
            tasks.removeIf(task -> task.dueNs - nowNs > 0);
            lock.notifyAll();
            running = thread;
        }
        if (running != null && running != Thread.currentThread() && !Uninterruptibly.join(running, timeout)) {
            synchronized (lock) {
                tasks.clear();
            }
            running.interrupt();
        }
    }
}
