package io.tidemark.broker.internal;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;
import org.agrona.concurrent.Agent;
import org.jspecify.annotations.Nullable;

/** Runs the log store's background fsyncs, one task at a time. Any thread may call {@link #execute}. */
public final class FlushAgent implements Agent, Executor {
    private final String name;
    private final IntSupplier whenIdle;
    private final AtomicReference<@Nullable Runnable> next = new AtomicReference<>();
    private volatile Runnable wakeUp = () -> {};

    /** {@code whenIdle} looks for due flushes, so that none waits for a maintenance thread that deletes files. */
    public FlushAgent(String name, IntSupplier whenIdle) {
        this.whenIdle = whenIdle;
        this.name = name;
    }

    /** Sets the thread-safe task that wakes this agent. */
    public void wakeUp(Runnable task) {
        wakeUp = task;
    }

    @Override
    public void execute(Runnable task) {
        if (!next.compareAndSet(null, task)) {
            throw new RejectedExecutionException("a flush is already waiting: thread=" + name);
        }
        wakeUp.run();
    }

    @Override
    public int doWork() {
        Runnable task = next.getAndSet(null);
        try {
            if (task == null) {
                return whenIdle.getAsInt();
            }
            task.run();
        } catch (OutOfMemoryError shortage) {
            // The logs that were not flushed are selected again.
            return 0;
        }
        return 1;
    }

    @Override
    public String roleName() {
        return name;
    }
}
