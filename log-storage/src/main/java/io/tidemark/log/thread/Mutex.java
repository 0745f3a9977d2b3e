package io.tidemark.log.thread;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Replaces a monitor whose holder may wait for another thread. Up to JDK 23, a virtual thread that holds a monitor or
 * waits for one keeps its carrier, which that other thread may need. Reentrant.
 *
 * <p>A stack overflow could leave it held, so an application's call must first pass {@link Headroom#requireStack}.
 */
public final class Mutex implements AutoCloseable {
    private static final long RETRY_NS_MIN = 1_000_000;
    private static final long RETRY_NS_MAX = 1_000_000_000;

    private final ReentrantLock lock = new ReentrantLock();

    public Mutex() {}

    /** Acquires the lock, for a {@code try} statement that releases it. Keeps the interrupt flag. */
    public Mutex enter() {
        if (!lock.tryLock()) {
            await();
        }
        return this;
    }

    /**
     * Tries again by itself, because a release wakes only the first waiter. That one may need a carrier, while the
     * waiters behind it keep all carriers, as they do inside the application's {@code computeIfAbsent}.
     */
    private void await() {
        boolean isInterrupted = false;
        boolean isHeld = false;
        for (long waitNs = RETRY_NS_MIN; !isHeld; waitNs = Math.min(2 * waitNs, RETRY_NS_MAX)) {
            try {
                isHeld = lock.tryLock(waitNs, TimeUnit.NANOSECONDS);
            } catch (final InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    public boolean isHeldByCaller() {
        return lock.isHeldByCurrentThread();
    }

    @Override
    public void close() {
        lock.unlock();
    }
}
