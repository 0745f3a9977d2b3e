package io.tidemark.broker;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.NanoClock;

/**
 * The agents of a broker that its host runs by {@link Broker#invoke}. Owned by the thread that started the broker,
 * since the agents own sockets.
 */
final class HostInvoker {
    /** How long a start or a close waits between two rounds in which there was nothing to do. */
    private static final long PAUSE_NS = 100_000L;

    private final Thread owner = Thread.currentThread();
    private final int brokerId;
    private final NanoClock nanoClock;
    private final List<Hosted> agents = new ArrayList<>();

    /**
     * Runs nothing yet.
     *
     * @param brokerId for messages
     * @param nanoClock the time
     */
    HostInvoker(int brokerId, NanoClock nanoClock) {
        this.brokerId = brokerId;
        this.nanoClock = nanoClock;
    }

    /**
     * Starts an agent, which runs in each {@link #invoke} from now on.
     *
     * @param agent that never waits
     * @param onError is told what it threw
     * @return the running agent
     */
    RunningAgent start(Agent agent, Consumer<Throwable> onError) {
        Hosted hosted = new Hosted(agent, onError);
        agents.add(hosted);
        hosted.start();
        return hosted;
    }

    /**
     * Lets each agent do one duty cycle. An interrupt of the host's thread is the host's business: the agents do not
     * see it, and it is still there afterwards.
     *
     * @return count of things done
     */
    int invoke() {
        requireOwner("invoked");
        boolean isInterrupted = Thread.interrupted();
        try {
            int work = 0;
            for (int i = 0; i < agents.size(); i++) {
                work += agents.get(i).work();
            }
            return work;
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Runs the agents until something is done that they do.
     *
     * @param future to wait for
     * @param timeoutNs longest wait
     * @param <T> its result
     * @return the result
     * @throws ExecutionException if it failed
     * @throws TimeoutException if it was not done in time
     * @throws InterruptedException if the thread is interrupted
     */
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

    /**
     * Refuses any thread but the owner.
     *
     * @param what was tried
     */
    void requireOwner(String what) {
        if (Thread.currentThread() != owner) {
            throw new IllegalStateException("a broker that its host runs is started, invoked and closed by one thread:"
                    + " brokerId=" + brokerId + ", startedBy=" + owner.getName() + ", " + what + "By="
                    + Thread.currentThread().getName());
        }
    }

    /**
     * One agent. It goes on until it is stopped, whatever it throws; Agrona's {@code AgentInvoker} also ends, without a
     * word, when the thread is interrupted.
     */
    private static final class Hosted implements RunningAgent {
        private final Agent agent;
        private final Consumer<Throwable> onError;
        private boolean hasEnded;

        private Hosted(Agent agent, Consumer<Throwable> onError) {
            this.agent = agent;
            this.onError = onError;
        }

        private void start() {
            try {
                agent.onStart();
            } catch (Throwable thrown) {
                onError.accept(thrown);
                stop(Duration.ZERO);
            }
        }

        private int work() {
            if (hasEnded) {
                return 0;
            }
            try {
                return agent.doWork();
            } catch (Throwable thrown) {
                onError.accept(thrown);
                return 0;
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
                onError.accept(thrown);
            }
        }
    }
}
