package io.tidemark.log.state;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.StorageException;
import io.tidemark.log.io.internal.Denials;
import io.tidemark.log.io.internal.DirectoryOwnership.LostException;
import io.tidemark.log.thread.Runner;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Owns whether a log is open, closed or failed, and the means to wait for its changes. Any class may fail the log.
 * Thread-safe.
 *
 * <p>The flush lock serializes fsync, deletion, truncation and close, so that an fsync is never credited to bytes
 * truncated concurrently.
 */
public final class LogStatus {
    /** Why the log failed permanently; null while it has not. Code that may have no stack left stores it directly. */
    public volatile @Nullable Throwable failure;

    private final LogContext context;
    private final Object flushLock = new Object();
    private final LogSignal signal = new LogSignal();
    private final MaintenanceFlag changed = new MaintenanceFlag();
    /** Whether any failure had another cause than a lack of memory. An fsync in flight can fail after the first. */
    private volatile boolean hasDiskFailure;
    /** Whether any failure had another cause than a lack of memory or an error of the disk, such as corruption. */
    private volatile boolean hasOtherFailure;
    /** Whether the store knows that the log may have lost records. */
    private volatile boolean isFailureRecorded;
    /** Whether the store knows that those may be flushed ones. */
    private volatile boolean isFlushedLossRecorded;
    /** Whether the log failed in the background, and no call has thrown for that yet. */
    private volatile boolean isFailureUnreported;

    private volatile boolean closed;

    LogStatus(LogContext context) {
        this.context = context;
    }

    /** Whether the log is open and has not failed. */
    public boolean isUsable() {
        return !closed && failure == null;
    }

    public void requireWritable() {
        if (failure != null) {
            final StorageException error = failed("log has failed and rejects writes");
            isFailureUnreported = false;
            throw error;
        }
        requireOpen();
    }

    /** Returns the error for a call on a log that has failed. */
    public StorageException failed(String what) {
        recordFailure();
        return new StorageException(
                what + ": log=" + context.partition() + ", directory="
                        + context.files().directory()
                        + "; see the cause, " + Denials.adviceFor(failure) + ", then close and open the log again",
                failure);
    }

    public void requireOpen() {
        if (closed) {
            throw new IllegalStateException("log is closed: log=" + context.partition() + "; open it again");
        }
    }

    /**
     * Fails the log and returns the exception to throw: a {@link CorruptLogException} if the cause is one, so that
     * callers can distinguish corruption from an I/O error.
     */
    public StorageException fail(String what, @Nullable Throwable cause) {
        final StorageException error;
        try {
            if (cause == null || !Runner.isOutOfMemory(cause)) {
                if (!keepsFlushedRecords(cause)) {
                    hasOtherFailure = true;
                }
                hasDiskFailure = true;
            }
            final String text = what + ": log=" + context.partition() + ", directory="
                    + context.files().directory()
                    + "; the log now rejects writes: " + Denials.adviceFor(cause) + ", then close and open it again";
            error = cause instanceof CorruptLogException
                    ? new CorruptLogException(text, cause)
                    : new StorageException(text, cause);
        } catch (final Error e) {
            if (failure == null) {
                failure = cause == null ? e : cause;
            }
            throw e;
        }
        if (failure == null) {
            failure = error;
        }
        recordFailure();
        return error;
    }

    /**
     * Fails the log, without allocating, after an unexpected throwable in a step that may be half done. A {@link
     * StorageException} is expected: its thrower has decided whether the log fails.
     */
    public void abort(Throwable cause) {
        if (failure == null && !(cause instanceof StorageException)) {
            failure = cause;
            changed.set();
        }
    }

    /** Like {@link #abort}, where there is no caller to throw to. */
    public void abortInBackground(Throwable cause) {
        if (failure == null) {
            isFailureUnreported = true;
            abort(cause);
        }
    }

    /**
     * Whether the log has failed in a way that can lose records. A lack of memory only interrupts a step, and leaves a
     * replica's files as the kill of its process would.
     */
    public boolean mayHaveLostRecords() {
        final Throwable first = failure;
        return first != null && (hasDiskFailure || !context.isReplica() || !Runner.isOutOfMemory(first));
    }

    /**
     * Whether the log has failed in a way that can also lose flushed records. An error of the disk does not: it leaves
     * the files as a power failure would.
     */
    public boolean mayHaveLostFlushedRecords() {
        final Throwable first = failure;
        return first != null && (hasOtherFailure || !(Runner.isOutOfMemory(first) || keepsFlushedRecords(first)));
    }

    private static boolean keepsFlushedRecords(@Nullable Throwable cause) {
        if (cause instanceof CorruptLogException || cause instanceof LostException) {
            return false;
        }
        return cause instanceof StorageException
                ? keepsFlushedRecords(cause.getCause())
                : cause instanceof IOException || cause instanceof InternalError;
    }

    /** Reports a possible loss to the store. If that runs out of memory, the next call that sees it retries. */
    public void recordFailure() {
        final boolean mayLackFlushed = mayHaveLostFlushedRecords();
        if (failure != null && !(mayLackFlushed ? isFlushedLossRecorded : isFailureRecorded)) {
            changed.set();
            if (mayHaveLostRecords()) {
                context.callbacks().failed(context.partition(), mayLackFlushed);
                if (mayLackFlushed) {
                    isFlushedLossRecorded = true;
                }
                isFailureRecorded = true;
            }
        }
    }

    public boolean isFailureRecorded() {
        return isFailureRecorded;
    }

    /** Fails the log where there is no caller to throw to. */
    @SuppressWarnings("ReferenceEquality")
    public void failInBackground(String what, Throwable cause) {
        if (failure == null || failure == cause) {
            isFailureUnreported = true;
        }
        fail(what, cause);
    }

    /** Returns the error for a close after a failure that no caller has seen, or null. */
    @Nullable
    public StorageException unreportedFailure() {
        return isFailureUnreported
                ? new StorageException(
                        "log had failed before it was closed, so records may be lost: log=" + context.partition()
                                + ", directory=" + context.files().directory()
                                + "; see the cause, " + Denials.adviceFor(failure) + ", then open the log again",
                        failure)
                : null;
    }

    public boolean isClosed() {
        return closed;
    }

    public void markClosed() {
        closed = true;
    }

    public boolean isFailed() {
        return failure != null;
    }

    public Object flushLock() {
        return flushLock;
    }

    public LogSignal signal() {
        return signal;
    }

    public MaintenanceFlag changed() {
        return changed;
    }
}
