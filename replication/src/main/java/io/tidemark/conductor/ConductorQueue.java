package io.tidemark.conductor;

import io.tidemark.log.thread.BoundedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A non-blocking FIFO queue of commands for an agent. Its users limit their work in flight (one proposal per partition,
 * the conductor's own coordination calls, a fixed number of forwarded requests), so an overflow is a bug and fails the
 * broker.
 *
 * <p><b>Threading:</b> any thread may call {@link #execute}, {@link #drains} and {@link #close}; the other methods
 * belong to the agent.
 */
public final class ConductorQueue implements Executor {
    static final int CAPACITY = 64 * 1024;

    private final String owner;
    private final BoundedQueue<Runnable> commands;
    private volatile Runnable wakeUp = () -> {};
    private volatile boolean hasOverflowed;
    private volatile boolean isClosed;
    private final AtomicLong drains = new AtomicLong();

    public ConductorQueue(String owner, int capacity) {
        this.owner = owner;
        this.commands = new BoundedQueue<>(capacity);
    }

    /** Sets the thread-safe task that wakes the agent, which must not park before this call. */
    void wakeUp(Runnable task) {
        wakeUp = task;
    }

    /** Wakes the agent without a command. */
    void wakeAgent() {
        wakeUp.run();
    }

    /**
     * Enqueues a command and wakes the agent. Does nothing after {@link #close}.
     *
     * @throws RejectedExecutionException if the queue is full
     */
    @Override
    public void execute(Runnable command) {
        if (isClosed) {
            return;
        }
        if (!commands.offer(command)) {
            hasOverflowed = true;
            wakeUp.run();
            throw new RejectedExecutionException(
                    "command queue is full: owner=" + owner + ", capacity=" + commands.capacity());
        }
        wakeUp.run();
    }

    public int drain(int limit) {
        // One writer.
        drains.setRelease(drains.getPlain() + 1);
        int count = 0;
        while (count < limit) {
            Runnable command = commands.poll();
            if (command == null) {
                return count;
            }
            command.run();
            count++;
        }
        return count;
    }

    /** Returns the number of calls to {@link #drain}, as a progress counter for the watchdog. */
    long drains() {
        return drains.get();
    }

    boolean hasOverflowed() {
        return hasOverflowed;
    }

    void close() {
        isClosed = true;
    }
}
