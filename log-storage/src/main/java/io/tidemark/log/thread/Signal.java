package io.tidemark.log.thread;

import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.agrona.concurrent.SystemNanoClock;

/**
 * Replaces {@code wait} and {@code notifyAll} where the application's threads wait. Up to JDK 23, a virtual thread in
 * {@code Object.wait} keeps its carrier, so 256 idle readers would stop all virtual threads. Thread-safe.
 *
 * <p>A waiter must hold no monitor. Its condition reads volatile fields, or takes the monitor that guards them.
 */
public final class Signal {
    // Guarded by this.
    private final List<Thread> waiters = new ArrayList<>(2);
    private long wakes;

    private volatile boolean hasWaiters;

    public Signal() {}

    /** Makes the waiters check their conditions. Call it after the change. */
    public void wakeAll() {
        if (hasWaiters) {
            synchronized (this) {
                for (int i = 0; i < waiters.size(); i++) {
                    LockSupport.unpark(waiters.get(i));
                }
                waiters.clear();
                wakes++;
                hasWaiters = false;
            }
        }
    }

    /** Waits until a condition holds. Returns false after the timeout. */
    public boolean await(BooleanSupplier condition, long timeoutNs) throws InterruptedException {
        final long startNs = SystemNanoClock.INSTANCE.nanoTime();
        for (long waitedNs = 0; !condition.getAsBoolean(); waitedNs = SystemNanoClock.INSTANCE.nanoTime() - startNs) {
            if (waitedNs >= timeoutNs) {
                return false;
            }
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            final long wakesBefore = join();
            try {
                VarHandle.fullFence();
                if (!condition.getAsBoolean()) {
                    LockSupport.parkNanos(this, timeoutNs - waitedNs);
                }
            } finally {
                leave(wakesBefore);
            }
        }
        return true;
    }

    /** Like {@link #await}, but continues after an interrupt, and keeps the flag. */
    public void awaitUninterruptibly(BooleanSupplier condition, long timeoutNs) {
        final long startNs = SystemNanoClock.INSTANCE.nanoTime();
        boolean isInterrupted = false;
        while (true) {
            try {
                await(condition, timeoutNs - (SystemNanoClock.INSTANCE.nanoTime() - startNs));
                break;
            } catch (final InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized long join() {
        waiters.add(Thread.currentThread());
        hasWaiters = true;
        return wakes;
    }

    private synchronized void leave(long wakesBefore) {
        if (wakes == wakesBefore) {
            waiters.remove(Thread.currentThread());
        }
    }
}
