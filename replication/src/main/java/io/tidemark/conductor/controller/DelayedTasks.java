package io.tidemark.conductor.controller;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;

/**
 * Runs each task on the conductor, after a pause by the conductor's own clock: what tries again needs no thread and no
 * clock beside it, and a simulator decides when it happens. Tasks come from any thread; the rest belongs to the
 * conductor.
 */
final class DelayedTasks implements Executor {
    private final Executor conductor;
    private final long pauseNs;
    private final Deque<Due> due = new ArrayDeque<>();
    private long nowNs;

    /** A task and when it is run. */
    private record Due(long atNs, Runnable task) {}

    /**
     * None at first.
     *
     * @param conductor runs tasks on the conductor
     * @param pauseNs time before each task, in nanoseconds, at least 0
     */
    DelayedTasks(Executor conductor, long pauseNs) {
        this.conductor = conductor;
        this.pauseNs = pauseNs;
    }

    @Override
    public void execute(Runnable task) {
        conductor.execute(() -> due.addLast(new Due(nowNs + pauseNs, task)));
    }

    /**
     * Runs what is due.
     *
     * @param now the time
     * @return count of tasks run
     */
    int tick(long now) {
        nowNs = now;
        int count = 0;
        while (!due.isEmpty() && due.getFirst().atNs - now <= 0) {
            due.removeFirst().task.run();
            count++;
        }
        return count;
    }

    /**
     * Whether a task waits.
     *
     * @return true if so
     */
    boolean isWaiting() {
        return !due.isEmpty();
    }
}
