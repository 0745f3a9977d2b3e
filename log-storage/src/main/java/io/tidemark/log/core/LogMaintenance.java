package io.tidemark.log.core;

import io.tidemark.log.Log;
import io.tidemark.log.StorageException;
import io.tidemark.log.retention.LogFacts;
import io.tidemark.log.retention.RetentionRules;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * What the store's maintenance does with one log, beside its owner and its readers. The maintenance thread, except
 * where a method says otherwise.
 */
public final class LogMaintenance {
    private final Log log;
    private final LogState state;
    private final LogAppender appender;
    private final LogFlusher flusher;
    private final LogRetention retention;
    private final WriterGuard ownership;
    private final ClosedSegments closedSegments;
    private boolean isMarked;

    public LogMaintenance(
            Log log,
            LogState state,
            LogAppender appender,
            LogFlusher flusher,
            LogRetention retention,
            WriterGuard ownership) {
        this.log = log;
        this.state = state;
        this.appender = appender;
        this.flusher = flusher;
        this.retention = retention;
        this.ownership = ownership;
        this.closedSegments = new ClosedSegments(log, state);
    }

    public static LogMaintenance of(Log log) {
        return Internals.get().maintenance(log);
    }

    /**
     * One duty cycle for this log.
     *
     * @param nowMs the time, on the store's clock
     * @return the number of things done
     * @throws IOException when the disk failed
     */
    public int run(long nowMs) throws IOException {
        if (state.isFailed() && !isMarked) {
            isMarked = true;
            FailureMarker.write(state.files());
        }
        if (state.isClosed() || state.isFailed()) {
            return 0;
        }
        retention.observe(nowMs);
        return flusher.maintain(nowMs) + Internals.get().writeSnapshot(log.producers());
    }

    /**
     * Stops the log for good.
     *
     * @param cause what was caught
     */
    public void fail(Throwable cause) {
        state.fail("maintenance failed", cause);
    }

    /** Writes the cause of the log's failure to the platform logger. */
    public void reportFailure() {
        System.getLogger(Log.class.getName())
                .log(
                        System.Logger.Level.ERROR,
                        "log failed: directory=" + state.files().directory(),
                        state.failure());
    }

    /**
     * What is to be checked again from time to time.
     *
     * @return the closed segments
     */
    public ClosedSegments closedSegments() {
        return closedSegments;
    }

    /**
     * The log as the rules of retention want to see it.
     *
     * @param nowMs the time
     * @return facts, good until this is called again
     */
    public LogFacts facts(long nowMs) {
        return retention.facts(nowMs);
    }

    /**
     * The rules of this log as they are now. Any thread.
     *
     * @return its rules
     */
    public RetentionRules retentionRules() {
        return state.retentionRules();
    }

    /**
     * Changes the rules of this log, from the next look on. Any thread.
     *
     * @param rules that replace them
     */
    public void retentionRules(RetentionRules rules) {
        state.setRetentionRules(rules);
    }

    /**
     * The number of truncations, to be noted before something is decided about the log. Waits for one that is under
     * way: it is counted from its beginning, and until its end the log still shows what it takes away.
     *
     * @return a number that grows
     */
    public long truncations() {
        synchronized (state.flushLock()) {
            return state.truncations();
        }
    }

    /**
     * How a new start of this log is noted.
     *
     * @param startOffset that was decided
     * @param truncations when it was decided
     * @return the change
     */
    public LogStartChange startChange(long startOffset, long truncations) {
        return new LogStartChange(state, startOffset, truncations);
    }

    /**
     * Deletes what was decided, unless the log was truncated or closed meanwhile. The new start was noted durably.
     *
     * @param startOffset first offset to be kept
     * @param truncations when it was decided
     * @return the number of segments deleted
     * @throws IOException when what was deleted may come back
     */
    public int delete(long startOffset, long truncations) throws IOException {
        return retention.delete(startOffset, truncations);
    }

    /**
     * Lets the active segment be rolled if it is due: by the caller when nobody owns the log, else by the owner.
     *
     * @param mustRoll whether it is due in any case
     * @param nowMs the time
     * @return the number of things done
     */
    public int rollIfDue(boolean mustRoll, long nowMs) {
        if (!mustRoll && !retention.isActiveDue(nowMs)) {
            return 0;
        }
        state.setRollRequested(true);
        return runOwnerWork();
    }

    /**
     * Lets the active segment's mapping and file be given back: by the caller when nobody owns the log, else by the
     * owner. Blocks for a force.
     *
     * @return the number of things done
     */
    public int park() {
        log.flush();
        state.setParkRequested(true);
        final int work = runOwnerWork();
        try {
            return work + flusher.closeParked();
        } catch (final IOException e) {
            throw state.fail("file of the active segment cannot be closed", e);
        }
    }

    private int runOwnerWork() {
        final int[] work = {0};
        final boolean isDone = ownership.tryRun(() -> {
            // Under the flush lock, because closing only waits for an owner who knows of it.
            synchronized (state.flushLock()) {
                work[0] = appender.doDueWork();
            }
        });
        if (!isDone) {
            state.callbacks().ownerWork(log);
        }
        return work[0];
    }

    /**
     * Whether the active segment is mapped and open for appending.
     *
     * @return false when the next append has to do that
     */
    public boolean hasWriter() {
        return state.writer() != null;
    }

    /**
     * When something was last seen to have been appended.
     *
     * @return milliseconds on the store's clock, the least of all numbers when nothing was since the log was opened
     */
    public long changedMs() {
        return retention.changedMs();
    }

    /**
     * Whether the caller is the owner. Any thread.
     *
     * @return false when another thread is, or nobody
     */
    public boolean isOwnedByCaller() {
        return ownership.isOwnedByCaller();
    }

    /**
     * Ends the log: makes it durable unless it failed, and gives files and mappings back. The caller holds the flush
     * lock, and has waited for the owner.
     *
     * @return what went wrong; null when nothing did
     */
    public @Nullable StorageException finish() {
        StorageException problem = null;
        try {
            if (!state.isFailed()) {
                appender.settle();
                Internals.get().writeSnapshot(log.producers());
                flusher.finish();
            } else {
                FailureMarker.write(state.files());
            }
        } catch (final IOException | StorageException | InternalError e) {
            problem = state.fail("log cannot be closed cleanly", e);
        }
        try {
            flusher.retireAll();
        } catch (final IOException e) {
            problem = problem != null ? problem : state.fail("files cannot be closed", e);
        }
        return problem;
    }

    /**
     * Ends the log as the end of the process would: gives files and mappings back and does nothing else. Waits for the
     * owner.
     *
     * @throws IOException when a file cannot be closed
     */
    public void abandon() throws IOException {
        ownership.enterToClose();
        try {
            synchronized (state.flushLock()) {
                if (!state.isClosed()) {
                    state.markClosed();
                    flusher.retireAll();
                }
            }
        } finally {
            ownership.exitClosed();
        }
    }
}
