package io.tidemark.broker;

import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.log.thread.Runner;
import io.tidemark.transport.NettyTransport;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.IdleStrategy;
import org.jspecify.annotations.Nullable;

/**
 * Runs an agent on a dedicated thread. The broker's owner calls {@link #start} and {@link #stop}.
 *
 * <p>An agent handles the errors that it can recover from. Any other throwable fails the broker, and so does an
 * unrequested exit. The agent keeps running after a throwable, to release its waiters, and is always closed.
 */
final class AgentThread implements RunningAgent {
    /** Backoff after an error, which may recur immediately. */
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Agent agent;
    private final IdleStrategy idleStrategy;
    private final BooleanSupplier hasMemory;
    private final AgentErrors errors;
    private final Runner runner;
    private final Thread thread;
    private final Runnable handleError = this::handleError;
    private volatile boolean isStopped;
    private @Nullable Throwable error;

    private AgentThread(
            String name, Agent agent, IdleStrategy idleStrategy, BooleanSupplier hasMemory, AgentErrors errors) {
        this.agent = agent;
        this.idleStrategy = idleStrategy;
        this.hasMemory = hasMemory;
        this.errors = errors;
        this.runner = NettyTransport.runner(name);
        this.thread = runner.newThread(this::run, this::close);
    }

    /** Starts the agent, which waits between its cycles while {@code hasMemory} is false. */
    static AgentThread start(
            String name, Agent agent, IdleStrategy idleStrategy, BooleanSupplier hasMemory, AgentErrors errors) {
        AgentThread started = new AgentThread(name, agent, idleStrategy, hasMemory, errors);
        started.thread.start();
        return started;
    }

    Thread thread() {
        return thread;
    }

    private void run() {
        try {
            agent.onStart();
        } catch (Throwable thrown) {
            // The handler decides, because the start reports some causes better.
            handle(thrown);
            return;
        }
        // Clear the interrupt so that it does not affect onClose().
        while (!Thread.interrupted() && !isStopped) {
            cycle();
        }
        if (!isStopped) {
            try {
                report(new IllegalStateException(
                        "a broker thread was interrupted externally: thread=" + thread.getName()));
            } catch (Throwable thrown) {
                report(thrown);
            }
        }
    }

    private void cycle() {
        try {
            if (hasMemory.getAsBoolean()) {
                runner.step();
                int workCount = agent.doWork();
                // The work may have used up the wake-up of a stop.
                if (!isStopped) {
                    idleStrategy.idle(workCount);
                }
            } else {
                Runner.pause();
            }
        } catch (Throwable thrown) {
            report(thrown);
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    private void close() {
        Throwable escaped = runner.failure();
        if (escaped != null) {
            report(escaped);
        }
        try {
            agent.onClose();
        } catch (RuntimeException | Error thrown) {
            if (Runner.isOutOfMemory(thrown)) {
                throw thrown;
            }
            report(thrown);
        }
    }

    private void report(Throwable thrown) {
        errors.record(thrown);
        handle(thrown);
    }

    private void handle(Throwable thrown) {
        error = thrown;
        if (!runner.cleanUp(handleError)) {
            errors.record(thrown);
        }
    }

    private void handleError() {
        errors.handle(Objects.requireNonNull(error));
    }

    @Override
    public boolean hasEnded() {
        return !thread.isAlive();
    }

    /** Wakes the agent, and makes its thread end after the current duty cycle. Any thread may call this. */
    void end() {
        isStopped = true;
        LockSupport.unpark(thread);
        if (idleStrategy instanceof ParkIdle parking) {
            parking.wakeUp();
        }
    }

    /** Ends the agent and joins its thread, interrupting it once after the timeout. */
    @Override
    public void stop(Duration timeout) {
        end();
        Uninterruptibly.join(thread, timeout);
        if (thread.isAlive()) {
            thread.interrupt();
            Uninterruptibly.join(thread, timeout);
        }
        if (thread.isAlive()) {
            throw new IllegalStateException(
                    "thread did not stop: thread=" + thread.getName() + ", waited=" + timeout.multipliedBy(2));
        }
    }
}
