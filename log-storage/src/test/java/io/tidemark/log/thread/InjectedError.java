package io.tidemark.log.thread;

import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Throws an error at the n-th step of some of the threads that {@link #call} creates, and again in their handler. */
public final class InjectedError extends ThreadGroup implements Runner.Probe {
    private final AtomicInteger steps = new AtomicInteger();
    private final AtomicInteger cleanups = new AtomicInteger();
    private volatile String namePart = "";
    private volatile @Nullable Error error;
    private volatile int cleanupErrors;
    private volatile boolean hasThrown;

    public InjectedError() {
        super("injected-error");
    }

    /** Runs code on a thread of this group, so that the runners that it creates have the probe. */
    public <T> T call(Callable<T> code) throws InterruptedException, ExecutionException {
        FutureTask<T> task = new FutureTask<>(code);
        new Thread(this, task, "opener").start();
        return task.get();
    }

    /** Throws at a step, counted from 1, of the runners whose name has the part, and then in that many cleanups. */
    public void arm(String namePart, int step, Error error, int cleanupErrors) {
        this.error = null;
        hasThrown = false;
        this.namePart = namePart;
        this.cleanupErrors = cleanupErrors;
        steps.set(step);
        cleanups.set(0);
        this.error = error;
    }

    public boolean hasThrown() {
        return hasThrown;
    }

    @Override
    public void beforeStep(String runnerName) {
        Error armed = error;
        if (armed != null && runnerName.contains(namePart) && steps.decrementAndGet() == 0) {
            hasThrown = true;
            throw armed;
        }
    }

    @Override
    public void beforeCleanup(String runnerName) {
        Error armed = error;
        if (armed != null && hasThrown && runnerName.contains(namePart) && cleanups.getAndIncrement() < cleanupErrors) {
            throw armed;
        }
    }
}
