package io.tidemark.log.state;

import java.lang.invoke.VarHandle;
import java.util.function.BooleanSupplier;
import org.agrona.concurrent.NanoClock;

/**
 * Wakes readers that wait at the log end. Without tails, an append pays for one load.
 *
 * <p>The appender publishes the end and then checks for waiters; a reader registers and then checks the end. A full
 * fence on each side ensures that one sees the other. An appender that has not yet seen the first tail skips the fence,
 * so waiters also recheck periodically.
 */
public final class LogSignal {
    private static final long LOOK_AGAIN_MS = 100;
    private static final long NS_PER_MS = 1_000_000;

    private final Object monitor = new Object();
    private volatile int tails;
    private volatile int waiting;

    public void opened() {
        synchronized (monitor) {
            final int before = tails;
            tails = before + 1;
        }
    }

    public void closed() {
        synchronized (monitor) {
            final int before = tails;
            tails = before - 1;
        }
    }

    public void published() {
        if (tails != 0) {
            VarHandle.fullFence();
            if (waiting != 0) {
                synchronized (monitor) {
                    monitor.notifyAll();
                }
            }
        }
    }

    /**
     * Waits until a condition holds.
     *
     * @throws InterruptedException if the caller is interrupted
     */
    public boolean await(BooleanSupplier condition, NanoClock clock, long timeoutNs) throws InterruptedException {
        if (condition.getAsBoolean()) {
            return true;
        }
        final long startNs = clock.nanoTime();
        synchronized (monitor) {
            final int before = waiting;
            waiting = before + 1;
            try {
                VarHandle.fullFence();
                while (!condition.getAsBoolean()) {
                    final long leftNs = timeoutNs - (clock.nanoTime() - startNs);
                    if (leftNs <= 0) {
                        return false;
                    }
                    monitor.wait(Math.min(LOOK_AGAIN_MS, leftNs / NS_PER_MS + 1));
                }
                return true;
            } finally {
                final int now = waiting;
                waiting = now - 1;
            }
        }
    }
}
