package io.tidemark.coordination.postgres;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.internal.support.RetryPause;
import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.coordination.thread.Runner;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A thread that owns a {@link Link}, because JDBC blocks. It repeats one step, and pauses after a failure. */
abstract class LinkThread {
    static final Logger LOG = LoggerFactory.getLogger(LinkThread.class);

    /** Lets a step end by itself, so that a pool gets its connection back intact. */
    private static final Duration STOP_TIME = Duration.ofMillis(500);

    final Link link;

    private final RetryPause pauses = new RetryPause(Duration.ofMillis(20), Duration.ofMillis(160));
    private final Runner runner;
    private final Thread thread;
    private final Object signal = new Object();
    private @Nullable Throwable error;
    private boolean isStarted;
    private boolean isWoken;
    private volatile boolean isStopped;

    LinkThread(String name, Link link) {
        this.link = link;
        this.runner = new Runner(name, Runner.DETACHED);
        this.thread = runner.newThread(this::run, link::release);
    }

    /** Does some work or waits for it. Throws the exceptions of {@link SqlErrors}. */
    abstract void step();

    /** Handles the failure of a step, and returns the longest pause in nanoseconds that may follow. */
    abstract long failed(CoordinationException failure);

    final void start() {
        synchronized (signal) {
            if (!isStarted && !isStopped) {
                thread.start();
                isStarted = true;
            }
        }
    }

    private void run() {
        Runnable attempt = this::attempt;
        Runnable recovery = this::recover;
        while (!isStopped) {
            try {
                runner.step();
                attempt.run();
            } catch (RuntimeException | Error thrown) {
                error = thrown;
                runner.cleanUp(recovery);
            }
        }
    }

    private void attempt() {
        try {
            step();
            pauses.reset();
        } catch (CoordinationException failure) {
            pause(failure);
        }
    }

    /** After an error, such as a full heap, a reply may be half read. */
    private void recover() {
        link.discard();
        LOG.warn("The PostgreSQL client reconnects after an internal error", error);
        pause(new OutcomeUnknownException("the PostgreSQL client had an internal error: error=" + error));
    }

    private void pause(CoordinationException failure) {
        if (!isStopped) {
            await(Math.min(failed(failure), pauses.nextNs()), /* endsOnWake= */ false);
        }
    }

    /** Ends the current or the next {@link #awaitWake}. */
    final void wake() {
        synchronized (signal) {
            isWoken = true;
            signal.notifyAll();
        }
    }

    /** Returns false if the time passed without a call of {@link #wake}. */
    final boolean awaitWake(long timeoutNs) {
        return await(timeoutNs, /* endsOnWake= */ true);
    }

    private boolean await(long timeoutNs, boolean endsOnWake) {
        long endNs = nowNs() + timeoutNs;
        synchronized (signal) {
            try {
                while (!isStopped && !(endsOnWake && isWoken) && endNs - nowNs() > 0) {
                    TimeUnit.NANOSECONDS.timedWait(signal, endNs - nowNs());
                }
            } catch (InterruptedException ignored) {
                // Only stop ends this thread.
            }
            boolean wasWoken = isWoken || isStopped;
            isWoken &= !endsOnWake;
            return wasWoken;
        }
    }

    static long nowNs() {
        return SystemSeam.nanoClock().getAsLong();
    }

    final boolean isStopped() {
        return isStopped;
    }

    final void stop() {
        isStopped = true;
        wake();
    }

    /** Waits for the end of the thread after {@link #stop}. */
    final void join(Duration timeout) {
        if (thread != Thread.currentThread() && !Uninterruptibly.join(thread, STOP_TIME)) {
            link.close();
            // Ends a wait for a pool.
            thread.interrupt();
            if (!Uninterruptibly.join(thread, timeout)) {
                LOG.warn("A thread of the PostgreSQL client still waits for a connection: thread={}", thread.getName());
            }
        }
    }
}
