package io.tidemark.log.state;

import io.tidemark.log.thread.Signal;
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
    private static final long LOOK_AGAIN_NS = 100_000_000;

    private final Signal signal = new Signal();
    private volatile int tails;

    public synchronized void opened() {
        final int before = tails;
        tails = before + 1;
    }

    public synchronized void closed() {
        final int before = tails;
        tails = before - 1;
    }

    public void published() {
        if (tails != 0) {
            VarHandle.fullFence();
            signal.wakeAll();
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
        for (long leftNs = timeoutNs; leftNs > 0; leftNs = timeoutNs - (clock.nanoTime() - startNs)) {
            if (signal.await(condition, Math.min(LOOK_AGAIN_NS, leftNs))) {
                return true;
            }
        }
        return false;
    }
}
