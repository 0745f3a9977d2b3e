package io.tidemark.log.state;

import io.tidemark.log.StorageException;
import io.tidemark.log.thread.Signal;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a log from giving a new record an offset that its archive has for another one. After an open, the first append
 * waits a limited time for the archive's reply. Thread-safe.
 */
public final class AppendGate {
    /** Appends from this offset on need no lock. */
    private volatile long passFrom;

    // Guarded by this.
    private long floor;
    private @Nullable LongFunction<StorageException> rejection;

    private volatile boolean isWaiting;
    private volatile long deadlineNs;
    private final Signal stopped = new Signal();
    /** Created here, because linking a lambda on a nearly full stack throws {@link InternalError}. */
    private final BooleanSupplier hasStopped = this::hasStopped;

    /** Throws unless a batch may begin at an offset. */
    public void require(long offset) {
        if (offset < passFrom) {
            stopped.awaitUninterruptibly(hasStopped, deadlineNs - SystemNanoClock.INSTANCE.nanoTime());
            check(offset);
        }
    }

    private boolean hasStopped() {
        return !isWaiting;
    }

    private synchronized void check(long offset) {
        stopWaiting();
        if (offset < floor && rejection != null) {
            throw rejection.apply(offset);
        }
    }

    /** Makes appends wait until {@link #stopWaiting}, but not beyond a time from now. */
    public synchronized void startWaiting(long timeoutNs) {
        deadlineNs = SystemNanoClock.INSTANCE.nanoTime() + timeoutNs;
        isWaiting = true;
        passFrom = Long.MAX_VALUE;
    }

    public synchronized void stopWaiting() {
        isWaiting = false;
        passFrom = floor;
        stopped.wakeAll();
    }

    /** Ends the wait, and rejects the appends below an offset with the error that a function makes of their offset. */
    public synchronized void rejectBelow(long offset, @Nullable LongFunction<StorageException> error) {
        floor = offset;
        rejection = error;
        stopWaiting();
    }
}
