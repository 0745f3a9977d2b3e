package io.tidemark.broker;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Parks a disk I/O thread with exponential backoff: preallocation must keep up with a busy writer, but an idle broker
 * should use no CPU.
 */
final class ThreadParker {
    private static final long MIN_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long MAX_NS = TimeUnit.MILLISECONDS.toNanos(50);

    private final AtomicReference<@Nullable Thread> waiter = new AtomicReference<>();
    private long waitNs = MIN_NS;

    /** Parks if the work count is 0. Called by one thread only. */
    void idle(int workCount) {
        if (workCount > 0) {
            waitNs = MIN_NS;
            return;
        }
        waiter.lazySet(Thread.currentThread());
        LockSupport.parkNanos(this, waitNs);
        waitNs = Math.min(MAX_NS, waitNs * 2);
    }

    /** Ends the current or the next wait. Thread-safe. */
    void wakeUp() {
        Thread thread = waiter.get();
        if (thread != null) {
            LockSupport.unpark(thread);
        }
    }
}
