package io.tidemark.client.internal.producer;

import io.tidemark.log.thread.Headroom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A lock that is held for about the copy of one record. It costs one atomic instruction where a {@code ReentrantLock}
 * costs two, and allocates nothing under brief contention. A waiter spins, then yields, then parks briefly. Not
 * reentrant.
 */
final class AppendLock {
    private static final int SPINS = 64;
    private static final int YIELDS = 8;
    private static final long PARK_NS = 20_000;
    private static final long POLLER_WAIT_MS = 250;

    private static final AtomicIntegerFieldUpdater<AppendLock> STATE =
            AtomicIntegerFieldUpdater.newUpdater(AppendLock.class, "state");

    /** 1 while locked. A holder that has no stack left for {@link #unlock} stores 0. */
    volatile int state;

    private final ReentrantLock poller = new ReentrantLock();

    /** For the client thread, which must not wait behind thousands of senders. */
    void lock() {
        if (!STATE.compareAndSet(this, 0, 1) && !spin()) {
            poll();
        }
    }

    /** Like {@link #lock}, but only one waiter polls, so that any number of them leave the CPU to the holder. */
    void lockAmongMany() {
        if (!STATE.compareAndSet(this, 0, 1) && !spin()) {
            Headroom.requireStack();
            final boolean isPoller = becomePoller();
            try {
                lock();
            } finally {
                if (isPoller) {
                    poller.unlock();
                }
            }
        }
    }

    /** Gives up in the end, because the poller may be a virtual thread that needs the carrier of a pinned caller. */
    private boolean becomePoller() {
        try {
            return poller.tryLock(POLLER_WAIT_MS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private boolean tryLock() {
        return state == 0 && STATE.compareAndSet(this, 0, 1);
    }

    @SuppressWarnings("ThreadPriorityCheck") // The holder may be waiting for this core.
    private boolean spin() {
        for (int attempt = 0; attempt < SPINS + YIELDS; attempt++) {
            if (tryLock()) {
                return true;
            } else if (attempt < SPINS) {
                Thread.onSpinWait();
            } else if (poller.isLocked()) {
                return false;
            } else {
                Thread.yield();
            }
        }
        return false;
    }

    private void poll() {
        boolean interrupted = false;
        while (!tryLock()) {
            // An interrupted thread does not park.
            interrupted |= Thread.interrupted();
            LockSupport.parkNanos(this, PARK_NS);
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    void unlock() {
        STATE.lazySet(this, 0);
    }
}
