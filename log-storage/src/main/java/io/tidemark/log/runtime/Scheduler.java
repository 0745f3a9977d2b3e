package io.tidemark.log.runtime;

import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Runner;
import io.tidemark.log.thread.Signal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Runs jobs at their deadlines, on daemon threads that exist only while there are jobs. Thread-safe.
 *
 * <p>One thread, the leader, waits for the next deadline. It passes that role on before it runs a job, so that a job
 * that blocks delays no other {@linkplain JobQueue queue}. Threads beyond two end when they are idle. Waking and
 * running jobs allocate nothing, so the scheduler keeps working while the heap is full.
 */
public final class Scheduler {
    /** The urgent queue for the application's code. However many of its jobs block, the others still start. */
    public static final Object CALLBACKS = new Object();

    private static final int THREADS_KEPT = 2;
    private static final long IDLE_NS = 1_000_000_000;
    private static final long RETRY_NS = 20_000_000;
    /** A delay is extended by at most this part, so that jobs with similar deadlines share one wake-up. */
    private static final int ROUNDING_PART = 8;

    private final long originNs = SystemNanoClock.INSTANCE.nanoTime();
    private final Signal ends = new Signal();
    private final Object lock = new Object();
    // Guarded by the lock.
    private final List<JobQueue> queues = new ArrayList<>();
    private final List<Worker> workers = new ArrayList<>();
    /** Threads that have left {@link #workers} and may still be alive. Sized, or {@code ensureCapacity} is lazy. */
    private final ArrayList<Thread> ending = new ArrayList<>(THREADS_KEPT);

    private @Nullable Job woken;
    private @Nullable Worker leader;
    private long leaderWakesNs;

    /** Adds a job that first runs when it is woken. Jobs with equal keys share a queue. */
    public Job add(Object queueKey, Job.Task task) {
        return add(queueKey, false, task);
    }

    /** Like {@link #add}, for a job that usually blocks and must not wait for the others of its queue. */
    public Job addUrgent(Object queueKey, Job.Task task) {
        return add(queueKey, true, task);
    }

    /**
     * Adds a job that runs only while another is late, because that one blocks or waits for a thread. The task returns
     * the pause before it is repeated. Call it before the other job is first woken.
     */
    public Job addStandIn(Job principal, Object queueKey, Job.Task task) {
        final Job job = add(queueKey, task);
        synchronized (lock) {
            job.principal = principal;
            principal.standIn = job;
        }
        return job;
    }

    private Job add(Object queueKey, boolean isUrgent, Job.Task task) {
        Headroom.requireStack();
        synchronized (lock) {
            if (idleWorker() == null) {
                startWorker();
            }
            JobQueue queue = queues.stream()
                    .filter(known -> known.key.equals(queueKey))
                    .findAny()
                    .orElse(null);
            if (queue == null) {
                queue = new JobQueue(queueKey, isUrgent);
                queues.add(queue);
            }
            final Job job = new Job(task, queue);
            queue.register();
            // A cancellation may be waiting for threads that will not end now.
            ends.wakeAll();
            return job;
        }
    }

    /** Runs a job as soon as possible, and again if it is running. A stack overflow leaves the scheduler intact. */
    public void wake(Job job) {
        synchronized (lock) {
            if (!job.isWoken) {
                job.isWoken = true;
                job.nextWoken = woken;
                woken = job;
            }
            if (leader != null) {
                LockSupport.unpark(leader.thread);
            }
        }
    }

    /**
     * Removes a job. Unless a job calls this, it waits for a run in progress, and after the last job for the threads to
     * end. Idempotent; keeps the interrupt flag.
     */
    public void cancel(Job job) {
        Headroom.requireStack();
        synchronized (lock) {
            if (!job.isCancelled) {
                job.isCancelled = true;
                job.queue.remove(job);
                if (job.queue.deregister()) {
                    queues.remove(job.queue);
                }
            }
            for (int i = 0; queues.isEmpty() && i < workers.size(); i++) {
                LockSupport.unpark(workers.get(i).thread);
            }
            if (isWorker()) {
                return;
            }
        }
        ends.awaitUninterruptibly(() -> hasEnded(job), Long.MAX_VALUE);
        final Thread[] ended;
        synchronized (lock) {
            ended = ending.toArray(new Thread[0]);
        }
        for (final Thread thread : ended) {
            Runner.join(thread);
        }
    }

    private boolean isWorker() {
        for (int i = 0; i < workers.size(); i++) {
            if (workers.get(i).thread == Thread.currentThread()) {
                return true;
            }
        }
        return false;
    }

    private boolean hasEnded(Job job) {
        synchronized (lock) {
            return job.runner == null && !(queues.isEmpty() && idleWorker() != null);
        }
    }

    /** Prefers the oldest, so that the others end. */
    private @Nullable Worker idleWorker() {
        for (int i = 0; i < workers.size(); i++) {
            if (workers.get(i).job == null) {
                return workers.get(i);
            }
        }
        return null;
    }

    private Worker startWorker() {
        ending.removeIf(thread -> !thread.isAlive());
        final Worker worker = new Worker();
        workers.add(worker);
        ending.ensureCapacity(ending.size() + workers.size());
        try {
            worker.thread.start();
        } catch (final RuntimeException | Error e) {
            workers.remove(worker);
            throw e;
        }
        return worker;
    }

    private long nowNs() {
        return SystemNanoClock.INSTANCE.nanoTime() - originNs;
    }

    /** Queues the woken jobs, and returns the queue whose first job may start soonest. */
    private @Nullable JobQueue firstQueue(long nowNs) {
        for (Job job = woken; job != null; job = woken) {
            woken = job.nextWoken;
            job.nextWoken = null;
            job.isWoken = false;
            if (job.runner != null) {
                job.mustRepeat = true;
            } else if (!job.isCancelled) {
                offer(job, nowNs);
            }
        }
        JobQueue first = null;
        for (int i = 0; i < queues.size(); i++) {
            if (first == null || queues.get(i).startNs() < first.startNs()) {
                first = queues.get(i);
            }
        }
        return first;
    }

    private static void offer(Job job, long dueNs) {
        job.queue.offer(job, dueNs);
        final Job standIn = job.standIn;
        if (standIn != null && standIn.runner == null && !standIn.isCancelled) {
            standIn.queue.offer(standIn, job.dueNs + JobQueue.BLOCKED_NS);
        }
    }

    /** Queues a job that has run, unless it is done. */
    private static void repeat(Job job, long delayNs, long nowNs) {
        final long step = Math.max(1, Long.highestOneBit(delayNs / ROUNDING_PART));
        final Job principal = job.principal;
        if (job.standIn != null) {
            job.standIn.queue.remove(job.standIn);
        }
        if (principal != null) {
            if (principal.runner != null || principal.isQueued) {
                job.queue.offer(job, Math.max(nowNs + delayNs, principal.dueNs + JobQueue.BLOCKED_NS));
            }
        } else if (job.mustRepeat || delayNs != Job.NEVER) {
            offer(job, job.mustRepeat ? nowNs : (nowNs + delayNs + step - 1) & -step);
        }
    }

    /** Without memory for another thread there is no leader until a job ends. */
    private void passLead() {
        leader = idleWorker();
        leaderWakesNs = 0;
        if (leader != null) {
            LockSupport.unpark(leader.thread);
            return;
        }
        try {
            leader = startWorker();
        } catch (final OutOfMemoryError e) {
            // The next job tries again.
        }
    }

    private final class Worker implements Runnable {

        private final Thread thread;
        private @Nullable Job job;
        private long idleSinceNs = nowNs();

        Worker() {
            thread = new Runner("tidemark-log-maintenance", Runner.DETACHED).newThread(this);
            // Otherwise the thread would keep the class loader of the application that happened to start it.
            thread.setContextClassLoader(Scheduler.class.getClassLoader());
        }

        @Override
        public void run() {
            for (long waitNs = next(); waitNs >= 0; waitNs = next()) {
                // Clear the flag, or parking would return immediately.
                final boolean unused = Thread.interrupted();
                if (job == null) {
                    LockSupport.parkNanos(Scheduler.this, waitNs);
                } else {
                    runJob(job);
                }
            }
        }

        /** Takes a job, or else returns how long to wait, or -1 to end. */
        private long next() {
            synchronized (lock) {
                final long nowNs = nowNs();
                final JobQueue first = firstQueue(nowNs);
                if (first == null) {
                    return end();
                }
                final long startNs = first.startNs();
                if (startNs <= nowNs) {
                    job = first.start(nowNs);
                    job.runner = thread;
                    if (leader == null || leader == this || leaderWakesNs > nowNs + RETRY_NS) {
                        passLead();
                    }
                    return 0;
                }
                if (leader == null || leader == this || startNs < leaderWakesNs) {
                    leader = this;
                    leaderWakesNs = startNs;
                    return startNs - nowNs;
                }
                if (workers.size() <= THREADS_KEPT) {
                    return Job.NEVER;
                }
                return nowNs - idleSinceNs < IDLE_NS ? IDLE_NS : end();
            }
        }

        private long end() {
            workers.remove(this);
            ending.add(thread);
            leader = leader == this ? null : leader;
            ends.wakeAll();
            return -1;
        }

        private void runJob(Job started) {
            long delayNs;
            try {
                delayNs = started.task.run();
            } catch (final Throwable thrown) {
                delayNs = RETRY_NS;
            }
            synchronized (lock) {
                idleSinceNs = nowNs();
                job = null;
                started.runner = null;
                started.queue.finish();
                if (started.isCancelled) {
                    ends.wakeAll();
                } else {
                    repeat(started, delayNs, idleSinceNs);
                }
                started.mustRepeat = false;
            }
        }
    }
}
