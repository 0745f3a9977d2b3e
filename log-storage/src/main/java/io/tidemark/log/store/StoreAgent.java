package io.tidemark.log.store;

import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.runtime.Job;
import io.tidemark.log.runtime.JobPool;
import io.tidemark.log.runtime.Scheduler;
import io.tidemark.log.state.StoreClock;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Runner;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the maintenance, the background fsyncs of a store and its failure listeners as jobs of a {@link Scheduler}. A
 * cycle can wait for one log's fsync or compaction, so a stand-in starts the flushes of the others meanwhile.
 *
 * <p>A cycle that ran out of memory is repeated. Anything else that it throws fails the logs, because a log that
 * silently lost its maintenance would fill the disk and recover slowly.
 */
public final class StoreAgent {
    private static final long PAUSE_MIN_MS = 1;
    private static final long BUSY_PAUSE_MS = 100;
    /** The stand-in visits every log, so it pauses for longer in a large store. */
    private static final long STAND_IN_PAUSE_NS = 5_000_000;

    private static final long STAND_IN_PAUSE_NS_PER_LOG = 10_000;
    /** At least 20 seconds. A shorter shortage is not logged, because logging could then fail permanently. */
    private static final int FAILED_CYCLES_TO_WARN = 1_000;

    /** Each kind of job has a queue for each disk, so that a slow fsync or listener delays no cycle. */
    private record Queue(Object disk, String kind) {}

    private final Scheduler scheduler;
    private final OpenLogs logs;
    private final StoreMaintenance maintenance;
    private final StoreClock clock;
    private final IntSupplier maintain;
    private final Runner runner = new Runner("tidemark-log-maintenance");
    private final Runnable cycle = this::cycle;
    private final Runnable failLogs = this::failLogs;
    private final Job cycles;
    private final Job standIn;
    private final JobPool flushes;
    private final Job listeners;
    private final FailureListeners failureListeners;

    private volatile boolean isAsleep = true;
    private volatile boolean hasChanged;
    private volatile boolean isStopping;
    private volatile @Nullable Throwable error;

    // Owned by the job of the cycles.
    private int work;
    private int failedCycles;
    private long pauseMs = PAUSE_MIN_MS;

    /** {@code maintain} runs one cycle under the store's lock, and returns the number of work items. */
    public StoreAgent(
            Scheduler scheduler,
            Object disk,
            OpenLogs logs,
            StoreMaintenance maintenance,
            FailureListeners failureListeners,
            IntSupplier maintain) {
        this.scheduler = scheduler;
        this.logs = logs;
        this.maintenance = maintenance;
        this.failureListeners = failureListeners;
        clock = maintenance.clock();
        this.maintain = maintain;
        flushes = new JobPool(scheduler, new Queue(disk, "flushes"), this::runFlush);
        final List<Job> added = new ArrayList<>(3);
        try {
            added.add(scheduler.add(new Queue(disk, "cycles"), this::runCycle));
            added.add(scheduler.addStandIn(added.get(0), new Queue(disk, "stand-ins"), this::runStandIn));
            added.add(scheduler.add(new Queue(disk, "listeners"), this::runListeners));
        } catch (final RuntimeException | Error e) {
            added.forEach(scheduler::cancel);
            throw e;
        }
        cycles = added.get(0);
        standIn = added.get(1);
        listeners = added.get(2);
    }

    /** Begins the cycles. The caller holds the store's maintenance lock. */
    public void start() {
        maintenance.watch(flushes, this::onChange);
    }

    /** Runs a cycle at once. */
    public void wake() {
        scheduler.wake(cycles);
    }

    private void onChange() {
        hasChanged = true;
        if (isAsleep) {
            wake();
        }
    }

    private long runCycle() {
        if (isStopping) {
            stop();
            return Job.NEVER;
        }
        pauseMs = isAsleep && hasChanged ? PAUSE_MIN_MS : pauseMs;
        isAsleep = false;
        hasChanged = false;
        work = 0;
        try {
            failedCycles = runner.attempt(cycle) ? 0 : failedCycles + 1;
        } catch (final Throwable thrown) {
            // The cycles continue, to report the failure and to call the listeners.
            fail(thrown);
        }
        if (work > 0 || failedCycles > 0) {
            pauseMs = PAUSE_MIN_MS;
            return 0;
        }
        return TimeUnit.MILLISECONDS.toNanos(nextPauseMs());
    }

    /** While logs change, the pause doubles from cycle to cycle. Later the job sleeps, and a change wakes it. */
    private long nextPauseMs() {
        final long nowMs = clock.nowMs();
        final long pauseMaxMs = maintenance.pauseMaxMs(logs.all(), nowMs);
        if (maintenance.isBusy(nowMs)) {
            final long nextMs = Math.min(pauseMs, pauseMaxMs);
            pauseMs = 2 * Math.min(pauseMs, BUSY_PAUSE_MS);
            return nextMs;
        }
        isAsleep = true;
        return hasChanged ? 0 : pauseMaxMs;
    }

    private void cycle() {
        final List<OpenLog> all = logs.all();
        for (int i = 0; i < all.size(); i++) {
            if (all.get(i).isFailed()) {
                scheduler.wake(listeners);
            }
        }
        if (failedCycles == FAILED_CYCLES_TO_WARN) {
            Warnings.ofLog("maintenance keeps running out of memory, so flushes and retention are delayed: directory="
                    + maintenance.directory() + "; raise -Xmx or -XX:MaxDirectMemorySize");
        }
        work = maintain.getAsInt();
    }

    /** A failure is reported only once, so not while the heap is full. */
    private long runListeners() {
        // The host may never append again and may have no listener.
        logs.all().forEach(OpenLog::reportFailure);
        failureListeners.run();
        return Headroom.hasHeap() ? Job.NEVER : TimeUnit.MILLISECONDS.toNanos(BUSY_PAUSE_MS);
    }

    private long runStandIn() {
        final List<OpenLog> all = logs.all();
        maintenance.startFlushes(all);
        return STAND_IN_PAUSE_NS + STAND_IN_PAUSE_NS_PER_LOG * all.size();
    }

    private void runFlush(Runnable flush) {
        try {
            flush.run();
        } catch (final Throwable thrown) {
            fail(thrown);
        }
        // The log's next flush may have become due meanwhile.
        wake();
    }

    private void fail(Throwable thrown) {
        error = thrown;
        runner.cleanUp(failLogs);
    }

    private void failLogs() {
        final List<OpenLog> all = logs.all();
        for (int i = 0; i < all.size(); i++) {
            if (!all.get(i).isFailed()) {
                all.get(i).fail(Objects.requireNonNull(error));
            }
        }
    }

    /** Ends the jobs and waits for them, unless a job calls this. Idempotent. */
    public void stop() {
        scheduler.cancel(cycles);
        scheduler.cancel(standIn);
        flushes.stop();
        scheduler.cancel(listeners);
    }

    /** Like {@link #stop}, for a caller that holds a lock for which a cycle may be waiting. */
    public void stopLater() {
        isStopping = true;
        wake();
    }
}
