package io.tidemark.client.internal;

import io.tidemark.client.internal.agent.ClientAgent;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts and stops the thread of a client agent. Other threads may call {@link #stop} concurrently. */
final class ClientThread {
    private static final Logger LOG = LoggerFactory.getLogger(ClientThread.class);
    private static final long STOP_WAIT_MS = TimeUnit.SECONDS.toMillis(1);
    private static final int STOP_ATTEMPTS = 4;

    private final ClientAgent agent;
    private final Thread thread;

    private ClientThread(ClientAgent agent) {
        this.agent = agent;
        this.thread = agent.newThread();
    }

    static ClientThread start(ClientAgent agent) {
        final ClientThread started = new ClientThread(agent);
        started.thread.start();
        return started;
    }

    /**
     * Ends the agent and waits a few seconds at most for its thread, which is interrupted if a callback blocks it. An
     * interrupt of the caller does not shorten the wait and is not passed on.
     */
    void stop() {
        agent.requestStop();
        if (agent.isOwnThread()) {
            return;
        }
        boolean interrupted = false;
        int attempts = 0;
        while (thread.isAlive() && attempts < STOP_ATTEMPTS) {
            try {
                thread.join(STOP_WAIT_MS);
                thread.interrupt();
                attempts++;
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (thread.isAlive()) {
            final Throwable where = new IllegalStateException("stack of the client's thread");
            where.setStackTrace(thread.getStackTrace());
            LOG.warn("the client's thread is blocked, probably in a callback; it ends when that returns", where);
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        agent.cleanUpIfAbandoned();
    }

    boolean hasEnded() {
        return !thread.isAlive() && agent.isCleanedUp();
    }
}
