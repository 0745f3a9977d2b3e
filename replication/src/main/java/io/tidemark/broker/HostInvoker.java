package io.tidemark.broker;

import io.tidemark.log.thread.Runner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.NanoClock;

/**
 * Runs a broker's agents from {@link Broker#invoke}. Confined to the thread that started the broker, because the agents
 * own sockets.
 */
final class HostInvoker {
    /** The pause after an idle cycle during startup and shutdown. */
    private static final long PAUSE_NS = 100_000L;

    private final Thread owner = Thread.currentThread();
    private final int brokerId;
    private final NanoClock nanoClock;
    private final HeapReserve heap;
    private final List<Hosted> agents = new ArrayList<>();

    HostInvoker(int brokerId, NanoClock nanoClock, HeapReserve heap) {
        this.heap = heap;
        this.brokerId = brokerId;
        this.nanoClock = nanoClock;
    }

    /** Starts a non-blocking agent, which then runs in every {@link #invoke}. */
    RunningAgent start(String name, Agent agent, AgentErrors errors) {
        Hosted hosted = new Hosted(new Runner(name), agent, errors);
        agents.add(hosted);
        hosted.start();
        return hosted;
    }

    /** Runs one duty cycle of each agent. Hides the host's interrupt flag from the agents, then restores it. */
    int invoke() {
        requireOwner("invoked");
        boolean isInterrupted = Thread.interrupted();
        try {
            int work = 0;
            for (int i = 0; i < agents.size() && heap.hasRoom(); i++) {
                work += agents.get(i).work();
            }
            return work;
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Runs the agents until the future completes. */
    <T> T await(Future<T> future, long timeoutNs) throws ExecutionException, TimeoutException, InterruptedException {
        long deadlineNs = nanoClock.nanoTime() + timeoutNs;
        while (!future.isDone() && nanoClock.nanoTime() - deadlineNs < 0) {
            if (invoke() == 0) {
                LockSupport.parkNanos(PAUSE_NS);
            }
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
        return future.get(0, TimeUnit.NANOSECONDS);
    }

    boolean isOwner() {
        return Thread.currentThread() == owner;
    }

    void requireOwner(String what) {
        if (!isOwner()) {
            throw new IllegalStateException("an INVOKER broker must be started, invoked and closed by one thread:"
                    + " brokerId=" + brokerId + ", startedBy=" + owner.getName() + ", " + what + "By="
                    + Thread.currentThread().getName());
        }
    }

    /**
     * Runs an agent until it is stopped, whatever it throws. Agrona's {@code AgentInvoker} would stop silently on an
     * interrupt.
     */
    private static final class Hosted implements RunningAgent {
        private final Agent agent;
        private final Runner runner;
        private final AgentErrors errors;
        private boolean hasEnded;

        private Hosted(Runner runner, Agent agent, AgentErrors errors) {
            this.runner = runner;
            this.agent = agent;
            this.errors = errors;
        }

        private void start() {
            try {
                agent.onStart();
            } catch (Throwable thrown) {
                handle(thrown);
                stop(Duration.ZERO);
            }
        }

        private int work() {
            if (hasEnded) {
                return 0;
            }
            try {
                runner.step();
                return agent.doWork();
            } catch (Throwable thrown) {
                errors.record(thrown);
                handle(thrown);
                return 0;
            }
        }

        /** Does not wait for memory, because this may be the thread that frees it. The conductor completes the work. */
        private void handle(Throwable thrown) {
            try {
                errors.handle(thrown);
            } catch (Throwable second) {
                errors.record(thrown);
            }
        }

        @Override
        public boolean hasEnded() {
            return hasEnded;
        }

        @Override
        public void stop(Duration timeout) {
            if (hasEnded) {
                return;
            }
            hasEnded = true;
            try {
                agent.onClose();
            } catch (Throwable thrown) {
                errors.record(thrown);
                handle(thrown);
            }
        }
    }
}
