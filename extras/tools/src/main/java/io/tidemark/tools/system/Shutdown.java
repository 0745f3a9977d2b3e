package io.tidemark.tools.system;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Handles shutdown by signal (SIGTERM, SIGINT, SIGHUP) or by {@link #request}. Thread-safe. */
public final class Shutdown implements AutoCloseable {
    private final CountDownLatch requested = new CountDownLatch(1);
    private final CountDownLatch finished = new CountDownLatch(1);
    private final AtomicBoolean closed = new AtomicBoolean();
    private final AtomicBoolean held = new AtomicBoolean();
    private final Thread hook;

    private Shutdown(Runnable action) {
        hook = new Thread(action, "tidemark-shutdown");
    }

    /**
     * Registers a hook that, after {@link #hold}, delays the exit until {@link #close} or the end of the grace period.
     */
    public static Shutdown graceful(Duration grace) {
        Shutdown[] self = new Shutdown[1];
        self[0] = new Shutdown(() -> self[0].requestAndWait(grace));
        Runtime.getRuntime().addShutdownHook(self[0].hook);
        return self[0];
    }

    /** Like {@link #graceful} and {@link #hold}, but a signal also interrupts the calling thread. */
    public static Shutdown interrupting(Duration grace) {
        Thread caller = Thread.currentThread();
        Shutdown[] self = new Shutdown[1];
        self[0] = new Shutdown(() -> {
            self[0].request();
            caller.interrupt();
            self[0].requestAndWait(grace);
        });
        self[0].hold();
        Runtime.getRuntime().addShutdownHook(self[0].hook);
        return self[0];
    }

    /** Registers an action to run on a signal. It must be fast, and safe to run while other threads are active. */
    public static Shutdown onSignal(Runnable action) {
        Shutdown shutdown = new Shutdown(action);
        Runtime.getRuntime().addShutdownHook(shutdown.hook);
        return shutdown;
    }

    /** Makes a later signal wait for {@link #close}. */
    public void hold() {
        held.set(true);
    }

    /** Requests shutdown, as a signal does. */
    public void request() {
        requested.countDown();
    }

    /**
     * Checks for a signal or a request without waiting.
     *
     * @return true once either has arrived
     */
    public boolean isRequested() {
        return requested.getCount() == 0;
    }

    /**
     * Waits for a signal or a request.
     *
     * @throws InterruptedException if this thread is interrupted
     */
    public void awaitRequest() throws InterruptedException {
        requested.await();
    }

    private void requestAndWait(Duration grace) {
        request();
        if (!held.get()) {
            return;
        }
        try {
            finished.await(grace.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Removes the hook. Idempotent, and safe during JVM shutdown. */
    @Override
    public void close() {
        finished.countDown();
        if (closed.compareAndSet(false, true)) {
            try {
                Runtime.getRuntime().removeShutdownHook(hook);
            } catch (IllegalStateException endingAlready) {
                finished.countDown();
            }
        }
    }
}
