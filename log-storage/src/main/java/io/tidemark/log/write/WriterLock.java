package io.tidemark.log.write;

import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A reentrant lock that a stack overflow cannot leave held. A {@code ReentrantLock} can overflow after it has acquired
 * and before it has released. A monitor cannot, but makes contended appends much slower and pins virtual threads.
 *
 * <p>Acquiring is the last action of {@link #acquire}. The holder releases by clearing {@link #holder}, which needs no
 * call, and then calls {@link #wakeNext}. Waiters park for a limited time, in case that call overflows.
 */
final class WriterLock {
    private static final long PARK_NS_MIN = 20_000_000;
    /** While the holder waits for the disk, 10,000 waiters that woke every 20 ms would keep all carriers busy. */
    private static final long PARK_NS_MAX = 1_000_000_000;

    private static final VarHandle HOLDER = ConstantBootstraps.fieldVarHandle(
            MethodHandles.lookup(), "holder", VarHandle.class, WriterLock.class, Thread.class);

    private static final class Waiter {
        private final Thread thread = Thread.currentThread();
        private volatile boolean isWoken;
    }

    private final Queue<Waiter> waiters = new ConcurrentLinkedQueue<>();

    volatile @Nullable Thread holder;

    /** Returns false if the caller holds the lock already, and must therefore not release it. */
    boolean acquire() {
        final Thread caller = Thread.currentThread();
        while (!HOLDER.compareAndSet(this, (Thread) null, caller)) {
            if (holder == caller) {
                return false;
            }
            await();
        }
        return true;
    }

    /** Waits until the lock is free. Restoring the interrupt flag any earlier would end each later park at once. */
    private void await() {
        boolean isInterrupted = false;
        for (long parkNs = PARK_NS_MIN; holder != null; parkNs = Math.min(2 * parkNs, PARK_NS_MAX)) {
            isInterrupted |= Thread.interrupted();
            park(parkNs);
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void park(long parkNs) {
        final Waiter waiter = new Waiter();
        waiters.add(waiter);
        if (holder != null) {
            LockSupport.parkNanos(this, parkNs);
        }
        final Waiter first = waiters.peek();
        if (first != waiter && first != null && first.isWoken) {
            // A waiter that overflowed its stack would otherwise stay at the head.
            waiters.remove(first);
        }
        waiters.remove(waiter);
    }

    /** Wakes one waiter at a time, which tries the lock after it has left the queue. */
    void wakeNext() {
        final Waiter first = waiters.peek();
        if (first != null && !first.isWoken) {
            first.isWoken = true;
            LockSupport.unpark(first.thread);
        }
    }
}
