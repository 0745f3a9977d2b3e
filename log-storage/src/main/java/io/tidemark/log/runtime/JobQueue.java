package io.tidemark.log.runtime;

import java.util.Comparator;
import java.util.PriorityQueue;

/**
 * The jobs of one disk and kind, by deadline. One thread serves them, and more only while that one is
 * blocked or far behind. Urgent jobs each get a thread at once. Only {@link #register} allocates. The scheduler's lock
 * guards it.
 */
final class JobQueue {
    /** A stalled disk can hold no more threads than this for each kind of job. */
    private static final int RUNNING_MAX = 8;
    /** The same for urgent jobs. Disks that overlap fsyncs have queues of about this depth. */
    static final int URGENT_RUNNING_MAX = 128;
    /** Another thread helps if no job has started for this long. */
    static final long BLOCKED_NS = 20_000_000;
    /** Another thread helps with a job that is this late. */
    private static final long LATE_NS = 250_000_000;

    private static final Comparator<Job> BY_DEADLINE = Comparator.comparingLong(job -> job.dueNs);

    final Object key;
    private final boolean isUrgent;
    private PriorityQueue<Job> queued = new PriorityQueue<>(1, BY_DEADLINE);
    private int capacity = 1;
    private int registered;
    private int running;
    private long startedNs;

    JobQueue(Object key, boolean isUrgent) {
        this.key = key;
        this.isUrgent = isUrgent;
    }

    /** Makes room for one more job, so that the queue never grows when a job is offered. */
    void register() {
        if (registered == capacity) {
            final PriorityQueue<Job> larger = new PriorityQueue<>(2 * capacity, BY_DEADLINE);
            larger.addAll(queued);
            queued = larger;
            capacity *= 2;
        }
        registered++;
    }

    /** Returns whether no job is left. */
    boolean deregister() {
        return --registered == 0;
    }

    /** Returns when the first job may start, or {@link Job#NEVER}. */
    long startNs() {
        if (queued.isEmpty()) {
            return Job.NEVER;
        }
        final long dueNs = queued.element().dueNs;
        if (running >= (isUrgent ? URGENT_RUNNING_MAX : RUNNING_MAX)) {
            return key.equals(Scheduler.CALLBACKS) ? Math.max(dueNs, startedNs + BLOCKED_NS) : Job.NEVER;
        }
        return running == 0 || isUrgent ? dueNs : Math.max(dueNs, Math.min(startedNs + BLOCKED_NS, dueNs + LATE_NS));
    }

    Job start(long nowNs) {
        final Job job = queued.element();
        remove(job);
        running++;
        startedNs = nowNs;
        return job;
    }

    void finish() {
        running--;
    }

    /** Queues a job, unless it is queued for an earlier time. */
    void offer(Job job, long dueNs) {
        if (!job.isQueued || dueNs < job.dueNs) {
            remove(job);
            job.dueNs = dueNs;
            queued.add(job);
            job.isQueued = true;
        }
    }

    void remove(Job job) {
        if (job.isQueued) {
            queued.remove(job);
            job.isQueued = false;
        }
    }
}
