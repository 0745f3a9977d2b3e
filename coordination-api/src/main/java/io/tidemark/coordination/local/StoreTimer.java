package io.tidemark.coordination.local;

import io.tidemark.coordination.spi.BackgroundFailures;
import io.tidemark.coordination.spi.SystemSeam;
import io.tidemark.coordination.spi.Uninterruptibly;
import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The thread that ticks a {@link LocalStore}. Starts on the first {@link #wake} and is idle while nothing is due. */
final class StoreTimer implements AutoCloseable {
    /** A delay that lasts until {@link #wake}. */
    static final long NEVER = Long.MAX_VALUE;

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    private final String name;
    private final Runnable tick;
    private final LongSupplier nextTickNs;
    /** Guards the fields below. */
    private final ReentrantLock lock = new ReentrantLock();

    private final Condition changed = lock.newCondition();
    private @Nullable Thread thread;
    private boolean woken;
    private boolean closed;

    StoreTimer(String name, Runnable tick, LongSupplier nextTickNs) {
        this.name = name;
        this.tick = tick;
        this.nextTickNs = nextTickNs;
    }

    /** Recomputes the delay, starting the thread if necessary. */
    void wake() {
        lock.lock();
        try {
            woken = true;
            changed.signalAll();
            if (thread == null && !closed) {
                thread = SystemSeam.newDaemonThread(name, this::run);
                thread.start();
            }
        } finally {
            lock.unlock();
        }
    }

    private void run() {
        while (pause(nextTickNs.getAsLong())) {
            BackgroundFailures.run("the timer of a local: store", tick);
        }
    }

    /** Waits; false if the timer was closed. */
    private boolean pause(long pauseNs) {
        lock.lock();
        try {
            long leftNs = pauseNs;
            while (!closed && !woken && leftNs > 0) {
                if (pauseNs == NEVER) {
                    changed.await();
                } else {
                    leftNs = changed.awaitNanos(leftNs);
                }
            }
            woken = false;
            return !closed;
        } catch (InterruptedException interrupted) {
            // A callback on this thread may have set the flag. Only close ends the timer: sessions depend on it.
            return !closed;
        } finally {
            lock.unlock();
        }
    }

    /** Ends the thread and waits for it, unless called by it. */
    @Override
    public void close() {
        Thread running;
        lock.lock();
        try {
            closed = true;
            changed.signalAll();
            running = thread;
        } finally {
            lock.unlock();
        }
        if (running == null || running == Thread.currentThread()) {
            return;
        }
        Uninterruptibly.join(running, CLOSE_TIMEOUT);
    }
}
