package io.tidemark.fetch;

import io.tidemark.wire.ErrorCode;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Work that may wait for the disk, which a {@link LoadScheduler} runs outside the lane. Single use. */
public abstract class Load {
    private volatile boolean hasRun;
    private volatile @Nullable Thread thread;
    private volatile long steps;
    private @Nullable Throwable failure;
    private boolean isDone;

    /** Runs on a loader thread, and may use only thread-safe state. */
    protected abstract void run();

    /** Runs on the lane after {@link #run}, unless the load was dropped. */
    protected abstract void onDone();

    /** Runs on the lane instead of {@link #onDone} if the lane stops. */
    protected void onAborted(ErrorCode code) {}

    /** Returns what {@link #run} threw. Valid once the load is done. */
    protected final @Nullable Throwable failure() {
        return failure;
    }

    /** Returns whether the lane has the result. */
    final boolean isDone() {
        return isDone;
    }

    final boolean hasRun() {
        return hasRun;
    }

    /** Reports that a long load has read a part of its mapped pages, which the watchdog cannot see. */
    protected final void advanced(long total) {
        steps = total;
    }

    final long progress(ToLongFunction<Thread> diskCalls) {
        Thread loader = thread;
        return loader == null ? 0 : steps + diskCalls.applyAsLong(loader);
    }

    final void execute() {
        thread = Thread.currentThread();
        try {
            run();
        } catch (RuntimeException | Error e) {
            failure = e;
        } finally {
            hasRun = true;
        }
    }

    final void complete() {
        isDone = true;
        onDone();
    }
}
