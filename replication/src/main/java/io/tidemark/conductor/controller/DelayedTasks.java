package io.tidemark.conductor.controller;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;

/**
 * Runs tasks on the conductor after a fixed delay on its clock, so that retries need no timer thread and can be
 * simulated. Any thread may submit a task.
 */
final class DelayedTasks implements Executor {
    private final Executor conductor;
    private final long pauseNs;
    private final Deque<Due> due = new ArrayDeque<>();
    private long nowNs;

    private record Due(long atNs, Runnable task) {}

    DelayedTasks(Executor conductor, long pauseNs) {
        this.conductor = conductor;
        this.pauseNs = pauseNs;
    }

    @Override
    public void execute(Runnable task) {
        conductor.execute(() -> due.addLast(new Due(nowNs + pauseNs, task)));
    }

    int tick(long now) {
        nowNs = now;
        int count = 0;
        while (!due.isEmpty() && due.getFirst().atNs - now <= 0) {
            due.removeFirst().task.run();
            count++;
        }
        return count;
    }

    boolean isWaiting() {
        return !due.isEmpty();
    }
}
