package io.tidemark.log.runtime;

import org.jspecify.annotations.Nullable;

/** Work that a {@link Scheduler} runs whenever it is due, on one thread at a time. The scheduler's lock guards it. */
public final class Job {
    /** The delay of a job that runs only when it is woken. */
    public static final long NEVER = Long.MAX_VALUE;

    /** One run of a job. */
    @FunctionalInterface
    public interface Task {
        /** Returns the nanoseconds until the next run, or {@link #NEVER}. What it throws only delays that run. */
        long run();
    }

    final Task task;
    final JobQueue queue;
    long dueNs;
    boolean isQueued;

    @Nullable
    Thread runner;

    boolean isCancelled;
    /** Whether it is in the scheduler's list of woken jobs. */
    boolean isWoken;

    @Nullable
    Job nextWoken;
    /** Whether it was woken while it ran. */
    boolean mustRepeat;

    /** The job that runs while this one is late. */
    @Nullable
    Job standIn;
    /** The job for which this one stands in. */
    @Nullable
    Job principal;

    Job(Task task, JobQueue queue) {
        this.task = task;
        this.queue = queue;
    }
}
