package io.tidemark.client.internal;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * A lock that is held for about the copy of one record. It costs one atomic instruction where a {@code ReentrantLock}
 * costs two, and allocates nothing under contention. A waiter spins, then yields, then parks briefly. Not reentrant.
 */
final class AppendLock {
    private static final int SPINS = 64;
    private static final int YIELDS = 8;
    private static final long PARK_NS = 20_000;

    private final AtomicBoolean locked = new AtomicBoolean();

    void lock() {
        if (!locked.compareAndSet(false, true)) {
            lockContended();
        }
    }

    @SuppressWarnings("ThreadPriorityCheck") // The holder may be waiting for this core.
    private void lockContended() {
        boolean interrupted = false;
        for (long attempt = 0; locked.get() || !locked.compareAndSet(false, true); attempt++) {
            if (attempt < SPINS) {
                Thread.onSpinWait();
            } else if (attempt < SPINS + YIELDS) {
                Thread.yield();
            } else {
                // An interrupted thread does not park.
                interrupted |= Thread.interrupted();
                LockSupport.parkNanos(this, PARK_NS);
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    void unlock() {
        locked.setRelease(false);
    }
}
