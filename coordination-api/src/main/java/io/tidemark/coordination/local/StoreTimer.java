package io.tidemark.coordination.local;

import io.tidemark.coordination.internal.support.BackgroundFailures;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.coordination.thread.Runner;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The thread that ticks a {@link LocalStore}. Starts on the first {@link #wake} and is idle while nothing is due. */
final class StoreTimer implements AutoCloseable {
    /** A delay that lasts until {@link #wake}. */
    static final long NEVER = Long.MAX_VALUE;

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    private final Runner runner;
    private final Runnable step = this::step;
    private final Runnable tick;
    private final LongSupplier nextTickNs;
    /** Guards the fields below. */
    private final Object lock = new Object();

    private @Nullable Thread thread;
    private boolean woken;
    private volatile boolean closed;

    StoreTimer(String name, Runnable tick, LongSupplier nextTickNs) {
        this.runner = new Runner(name);
        this.tick = tick;
        this.nextTickNs = nextTickNs;
    }

    /** Recomputes the delay, starting the thread if necessary. */
    void wake() {
        synchronized (lock) {
            woken = true;
            lock.notifyAll();
            if (thread == null && !closed) {
                Thread created = runner.newThread(this::run);
                created.start();
                thread = created;
            }
        }
    }

    private void run() {
        while (!closed) {
            try {
                runner.attempt(step);
            } catch (Throwable thrown) {
                report(thrown);
                Runner.pause();
            }
        }
    }

    private static void report(Throwable thrown) {
        try {
            BackgroundFailures.report("the timer of a local: store", thrown);
        } catch (OutOfMemoryError full) {
            // Sessions depend on this thread, so it continues without the log line.
        }
    }

    private void step() {
        if (pause(nextTickNs.getAsLong())) {
            tick.run();
        }
    }

    /** Waits; false if the timer was closed. */
    private boolean pause(long pauseNs) {
        synchronized (lock) {
            try {
                if (!closed && !woken) {
                    TimeUnit.NANOSECONDS.timedWait(lock, pauseNs);
                }
            } catch (InterruptedException interrupted) {
                // A callback on this thread may have set the flag. Only close ends the timer: sessions depend on it.
            }
            woken = false;
            return !closed;
        }
    }

    /** Ends the thread and waits for it, unless called by it. */
    @Override
    public void close() {
        Thread running;
        synchronized (lock) {
            closed = true;
            lock.notifyAll();
            running = thread;
        }
        if (running == null || running == Thread.currentThread()) {
            return;
        }
        Uninterruptibly.join(running, CLOSE_TIMEOUT);
    }
}
