package io.tidemark.pipeline.state;

import io.tidemark.log.Log;
import io.tidemark.log.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * A follower's truncation, which a sync agent runs so that the lane does not wait for its fsyncs. Meanwhile the
 * partition does not fetch, and the lane does not write its log. A change of the role first calls {@link #stop}.
 * Thread-safe; the monitor is held while the log changes.
 */
public final class Truncation {
    private final Log log;
    private final Runnable change;
    private final Runnable afterwards;
    private volatile boolean isPending = true;
    private boolean hasSucceeded;
    private @Nullable Throwable failure;

    /** The caller has released its ownership of the log. The lane runs {@code afterwards} if the change succeeds. */
    public Truncation(Log log, Runnable change, Runnable afterwards) {
        this.log = log;
        this.change = change;
        this.afterwards = afterwards;
    }

    public boolean isPending() {
        return isPending;
    }

    /** Changes the log, unless the truncation has ended. */
    public synchronized void run() {
        if (!isPending) {
            return;
        }
        try {
            try {
                change.run();
            } finally {
                log.releaseOwnership();
            }
            hasSucceeded = true;
        } catch (StorageException | IllegalStateException | InternalError | OutOfMemoryError e) {
            failure = e;
        }
        isPending = false;
    }

    /** Cancels the truncation, or waits for it if it is running. Allocates nothing. */
    public synchronized void stop() {
        isPending = false;
    }

    public synchronized boolean hasSucceeded() {
        return hasSucceeded;
    }

    /** Runs the lane's part of a truncation that has ended. Returns why either part has failed, or null. */
    public synchronized @Nullable Throwable complete() {
        try {
            if (hasSucceeded) {
                afterwards.run();
            }
            return failure;
        } catch (StorageException | InternalError | OutOfMemoryError e) {
            return e;
        }
    }
}
