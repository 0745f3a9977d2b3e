package io.tidemark.broker;

import io.tidemark.broker.internal.DiskCalls;
import io.tidemark.log.thread.Runner;
import io.tidemark.pipeline.progress.SyncAgent;
import io.tidemark.pipeline.progress.SyncQueue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * The threads of one lane's {@link SyncAgent}s. The first one always runs, so that commits continue if the process can
 * start no thread. The others start when their agents are woken, and end when they have been idle. Thread-safe.
 */
final class SyncThreads {
    private static final int THREADS_MIN = 4;
    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long RING_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long DESCRIPTOR_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(20);

    /** The JVM prints a warning for each thread that it cannot start. */
    private static final long START_PAUSE_NS = TimeUnit.SECONDS.toNanos(10);

    /** Starts the thread of an agent. */
    interface Starter {
        AgentThread start(int number, SyncAgent agent, IdleStrategy idle);
    }

    private final Starter starter;
    private final DiskCalls disk;
    private final NanoClock clock;
    private final List<Slot> slots;
    private volatile long nextStartNs;
    private volatile boolean isStopped;

    /**
     * The lanes divide the agents' number among them. A disk that serves fsyncs in turn delays each by all the others,
     * and with 64 of 100 ms, the watchdog would take that for a hang.
     */
    SyncThreads(SyncQueue queue, int lanes, Starter starter, DiskCalls disk, NanoClock clock) {
        this.starter = starter;
        this.disk = disk;
        this.clock = clock;
        nextStartNs = clock.nanoTime();
        slots = IntStream.range(0, Math.max(THREADS_MIN, queue.agents().size() / lanes))
                .mapToObj(number -> new Slot(number, queue.agents().get(number)))
                .toList();
        queue.shareDiskAmong(lanes);
        slots.get(0).start();
        queue.wakeUp(number -> number < slots.size() && slots.get(number).wake());
    }

    /** Ends all threads after their current requests, and joins them. Call this after the lane has stopped. */
    void stop(Duration timeout) {
        isStopped = true;
        List<AgentThread> threads = slots.stream().flatMap(Slot::latestThread).toList();
        threads.forEach(AgentThread::end);
        threads.forEach(thread -> thread.stop(timeout));
    }

    private final class Slot {
        private final int number;
        private final SyncAgent agent;

        // Guarded by this.
        private @Nullable AgentThread thread;
        private boolean isRunning;

        Slot(int number, SyncAgent agent) {
            this.number = number;
            this.agent = agent;
        }

        synchronized Stream<AgentThread> latestThread() {
            return Stream.ofNullable(thread);
        }

        synchronized void start() {
            thread = starter.start(number, agent, new ParkIdle(this::idle));
            isRunning = true;
            disk.assign(agent, thread.thread());
        }

        /** Returns false if the agent has no thread and cannot get one. */
        synchronized boolean wake() {
            if (isRunning && thread != null) {
                LockSupport.unpark(thread.thread());
            } else if (!isStopped && clock.nanoTime() - nextStartNs >= 0) {
                try {
                    start();
                } catch (RuntimeException | Error thrown) {
                    if (!Runner.isOutOfMemory(thrown)) {
                        throw thrown;
                    }
                    nextStartNs = clock.nanoTime() + START_PAUSE_NS;
                }
            }
            return isRunning;
        }

        private void idle(int workCount) {
            if (workCount > 0) {
                return;
            }
            long sinceNs = clock.nanoTime();
            long pauseNs = agent.isRetrying() ? DESCRIPTOR_PAUSE_NS : RING_PAUSE_NS;
            LockSupport.parkNanos(this, agent.isBusy() ? pauseNs : IDLE_NS);
            if (number > 0 && clock.nanoTime() - sinceNs >= IDLE_NS) {
                endIfIdle();
            }
        }

        /** An agent is marked as busy before it is woken, so either this thread sees that, or a new one starts. */
        private synchronized void endIfIdle() {
            if (thread != null && !agent.isBusy()) {
                thread.end();
                isRunning = false;
            }
        }
    }
}
