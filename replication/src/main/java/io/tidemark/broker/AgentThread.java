package io.tidemark.broker;

import io.tidemark.coordination.spi.Uninterruptibly;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.IdleStrategy;

/**
 * An agent on a thread of its own. {@link #start} and {@link #stop} are called by the owner of the broker.
 *
 * <p>The agent goes on after anything that it throws, and is closed in any case. An end that nobody ordered is told
 * like a failure: a broker whose agent ended without a word would stay registered, and do nothing. Agrona's
 * {@code AgentRunner} ends so when its thread is interrupted, and after an {@link Error} it does not close the agent.
 */
final class AgentThread implements RunningAgent {
    /** After an error, which may come again at once. */
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Agent agent;
    private final IdleStrategy idleStrategy;
    private final Consumer<Throwable> onError;
    private final Thread thread;
    private volatile boolean isStopped;

    private AgentThread(String name, Agent agent, IdleStrategy idleStrategy, Consumer<Throwable> onError) {
        this.agent = agent;
        this.idleStrategy = idleStrategy;
        this.onError = onError;
        this.thread = SystemSeams.newThread(name, this::run);
    }

    /**
     * Starts the agent.
     *
     * @param name of the thread
     * @param agent what it runs
     * @param idleStrategy what it does when there is nothing to do
     * @param onError is told on the thread what the agent threw, and that the thread was interrupted by somebody else:
     *     then the agent is closed next
     * @return the running agent
     */
    static AgentThread start(String name, Agent agent, IdleStrategy idleStrategy, Consumer<Throwable> onError) {
        AgentThread started = new AgentThread(name, agent, idleStrategy, onError);
        started.thread.start();
        return started;
    }

    private void run() {
        try {
            agent.onStart();
            // The interrupt is taken, so that closing the agent does not meet it.
            while (!Thread.interrupted() && !isStopped) {
                cycle();
            }
            if (!isStopped) {
                onError.accept(new IllegalStateException(
                        "a thread of the broker was interrupted by somebody else: thread=" + thread.getName()));
            }
        } catch (Throwable thrown) {
            onError.accept(thrown);
        } finally {
            close();
        }
    }

    private void cycle() {
        try {
            idleStrategy.idle(agent.doWork());
        } catch (Throwable thrown) {
            onError.accept(thrown);
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    private void close() {
        try {
            agent.onClose();
        } catch (Throwable thrown) {
            onError.accept(thrown);
        }
    }

    @Override
    public boolean hasEnded() {
        return !thread.isAlive();
    }

    /** Ends the agent and waits for its thread; one that does not end in time is interrupted once. */
    @Override
    public void stop(Duration timeout) {
        isStopped = true;
        Uninterruptibly.join(thread, timeout);
        if (thread.isAlive()) {
            thread.interrupt();
            Uninterruptibly.join(thread, timeout);
        }
        if (thread.isAlive()) {
            throw new IllegalStateException(
                    "thread did not end: thread=" + thread.getName() + ", waited=" + timeout.multipliedBy(2));
        }
    }
}
