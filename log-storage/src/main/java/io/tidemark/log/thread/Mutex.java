package io.tidemark.log.thread;

import java.util.concurrent.locks.ReentrantLock;

/**
 * Replaces a monitor whose holder may wait for another thread. Up to JDK 23, a virtual thread that holds a monitor or
 * waits for one keeps its carrier, which that other thread may need. Reentrant.
 *
 * <p>A stack overflow could leave it held, so an application's call must first pass {@link Headroom#requireStack}.
 */
public final class Mutex implements AutoCloseable {
    private final ReentrantLock lock = new ReentrantLock();

    public Mutex() {}

    /** Acquires the lock, for a {@code try} statement that releases it. */
    @SuppressWarnings("LockNotBeforeTry")
    public Mutex enter() {
        lock.lock();
        return this;
    }

    public boolean isHeldByCaller() {
        return lock.isHeldByCurrentThread();
    }

    @Override
    public void close() {
        lock.unlock();
    }
}
