package io.tidemark.log.core;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.retention.LogFacts;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentWriter;
import io.tidemark.log.thread.Runner;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The maintenance operations on one log. Maintenance thread only, unless stated otherwise. */
public final class LogMaintenance {
    private static final long DESCRIPTOR_RETRY_MS = 100;

    private final Log log;
    private final LogState state;
    private final LogAppender appender;
    private final LogFlusher flusher;
    private final BackgroundFlush backgroundFlush;
    private final LogRetention retention;
    private final WriterGuard ownership;
    private final ClosedSegments closedSegments;
    private final LogCleaner cleaner;
    private final StoredSettings settings;
    private boolean isMarked;
    private long retryAtMs = Long.MIN_VALUE;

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
        this.backgroundFlush = new BackgroundFlush(state);
        this.retention = retention;
        this.ownership = ownership;
        this.closedSegments = new ClosedSegments(log, state);
        this.cleaner = new LogCleaner(log, state, retention, closedSegments);
        this.settings = new StoredSettings(log, state);
    }

    public static LogMaintenance of(Log log) {
        return Internals.get().maintenance(log);
    }

    /** Claims the files of the log once it has been opened. Called by the opening thread. */
    public void claimFiles() throws IOException {
        state.fileCheck().begin();
    }

    /** Checks, if that is due, that the log still has its files, with a limit on the closed segments to look at. */
    public void checkFiles(long nowMs, int closedSegmentsMax) {
        final LogFileCheck files = state.fileCheck();
        if (!files.pollDue(nowMs) || state.isClosed() || state.isFailed()) {
            return;
        }
        files.check(nowMs);
        final Segment gone = state.isFailed() ? null : files.findMissing(closedSegmentsMax);
        if (gone != null && state.callbacks().mustFail(log, LogFileCheck.missing(gone))) {
            state.failInBackground("log is corrupt", LogFileCheck.missing(gone));
        }
    }

    public int run(long nowMs) throws IOException {
        if (state.isFailed() && !isMarked) {
            state.recordFailure();
            FailureMarker.write(state.files());
            isMarked = true;
        }
        if (state.isClosed() || state.isFailed()) {
            return 0;
        }
        if (nowMs < retryAtMs) {
            return 0;
        }
        try {
            retention.observe(nowMs);
            state.removal().resume();
            settings.maintain(nowMs);
            final int work = flusher.maintain(nowMs) + Internals.get().writeSnapshot(log.producers());
            if (work > 0 || retention.hasScheduled() || hasFlushPolicy()) {
                state.changed().set();
            }
            return work;
        } catch (final IOException | StorageException e) {
            if (!NoDescriptorException.explains(e)) {
                throw e;
            }
            retryAtMs = nowMs + DESCRIPTOR_RETRY_MS;
            return 0;
        }
    }

    /** Such a log is checked in every cycle, so that no flush is late. */
    private boolean hasFlushPolicy() {
        final LogConfig config = state.config();
        return config.flushRecords() != LogConfig.UNLIMITED
                || !config.flushInterval().equals(LogConfig.FOREVER);
    }

    public MaintenanceFlag flag() {
        return state.changed();
    }

    /** Fails the log, unless memory was short: a step that cannot be repeated has then failed the log itself. */
    public void fail(Throwable cause) {
        if (cause instanceof IOException || !Runner.isOutOfMemory(cause)) {
            try {
                state.failInBackground("maintenance failed", cause);
            } finally {
                state.abortInBackground(cause);
            }
        }
    }

    /** Returns the failure of a log that has failed. Thread-safe. */
    public StorageException failure() {
        return state.failed("log has failed");
    }

    /** Writes the cause of the log's failure to the platform logger. */
    public void reportFailure() {
        System.getLogger(Log.class.getName())
                .log(
                        System.Logger.Level.ERROR,
                        "log failed: directory=" + state.files().directory(),
                        state.failure());
    }

    public BackgroundFlush backgroundFlush() {
        return backgroundFlush;
    }

    public LogCleaner cleaner() {
        return cleaner;
    }

    public StoredSettings settings() {
        return settings;
    }

    /** Thread-safe. */
    public void reconfigure(LogConfig config) {
        settings.reconfigure(config);
        state.callbacks().sizeLimit().invalidate();
    }

    public ClosedSegments closedSegments() {
        return closedSegments;
    }

    /**
     * Returns the log as the rules of retention want to see it.
     *
     * @return facts, valid until this is called again
     */
    public LogFacts facts(long nowMs) {
        return retention.facts(nowMs);
    }

    /** Returns whether {@code retentionBytes} allows the oldest segment to be deleted. Takes constant time. */
    public boolean isOversized() {
        return retention.isOversized();
    }

    /** Returns by how many bytes the log has grown since the last call, or 0 if it has shrunk. */
    public long pollGrowth() {
        return retention.pollGrowth();
    }

    /** The rules of this log as they are now. Thread-safe. */
    public RetentionRules retentionRules() {
        return state.retentionRules();
    }

    /** Changes the rules of this log, from the next check on. Thread-safe. */
    public void retentionRules(RetentionRules rules) {
        state.setRetentionRules(rules);
    }

    /**
     * Returns the truncation count, to be read before a retention decision. Waits for a truncation in progress, which
     * is already counted but not yet reflected in the view.
     */
    public long truncations() {
        synchronized (state.flushLock()) {
            return state.truncations();
        }
    }

    /** Returns the result of {@link Log#scheduleDeleteBefore} that is ready for a checkpoint, or null. */
    public @Nullable LogStartChange prepareScheduledStart() throws IOException {
        return retention.prepareScheduled(flusher);
    }

    public LogStartChange startChange(long startOffset, long truncations) {
        return new LogStartChange(state, startOffset, truncations);
    }

    /**
     * Deletes the selected segments, unless the log was truncated or closed meanwhile. The new start was recorded
     * durably.
     */
    public int delete(long startOffset, long truncations) throws IOException {
        return retention.delete(startOffset, truncations);
    }

    /** Rolls the active segment if due, or asks the owner thread to if there is one. */
    public int rollIfDue(boolean mustRoll, long nowMs) {
        if (!mustRoll && !retention.isActiveDue(nowMs)) {
            return 0;
        }
        state.setRollRequested(true);
        return runOwnerWork();
    }

    /** Unmaps and closes the active segment, or asks the owner thread to if there is one. Blocks on fsync. */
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
            // The flush lock excludes a concurrent close.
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
     * Returns whether the active segment is mapped and open for appending.
     *
     * @return false when the next append has to do that
     */
    public boolean hasWriter() {
        return state.writer() != null;
    }

    /** Returns the direct memory that parking would release. */
    public int writerBufferBytes() {
        final SegmentWriter writer = state.writer();
        return writer == null ? 0 : writer.bufferBytes();
    }

    public long activeIndexBytes() {
        return state.view().active().indexBytes();
    }

    public int closedSegmentCount() {
        return state.view().segmentCount() - 1;
    }

    /** Store time of the last observed append, or {@code Long.MIN_VALUE} if there was none since opening. */
    public long changedMs() {
        return retention.changedMs();
    }

    /** Also true for an append that maintenance has not observed yet. */
    public boolean isWrittenSince(long timeMs) {
        return retention.changedMs() > timeMs || retention.hasUnobservedAppend();
    }

    /** Thread-safe. */
    public boolean isOwnedByCaller() {
        return ownership.isOwnedByCaller();
    }

    /**
     * Closes the log: makes it durable unless it failed, and releases files and mappings. The caller holds the flush
     * lock, and has waited for the owner.
     *
     * @return what went wrong; null when nothing did
     */
    public @Nullable StorageException finish() {
        // It is closed already if an Error interrupted an earlier call.
        final boolean isRepeated = state.isClosed();
        state.markClosed();
        StorageException problem = isRepeated ? null : makeDurable();
        state.recordFailure();
        try {
            flusher.retireAll();
        } catch (final IOException e) {
            problem = problem != null ? problem : state.fail("files cannot be closed", e);
        }
        return problem;
    }

    private @Nullable StorageException makeDurable() {
        try {
            final boolean hadFailed = state.isFailed();
            state.fileCheck().checkAtClose();
            if (!state.isFailed()) {
                appender.settle();
                Internals.get().writeSnapshot(log.producers());
                flusher.finish();
                cleaner.createCheckpoint();
                settings.finish();
                // The close stays clean, so that the next open also finds that the log has shrunk.
                final Segment gone = state.fileCheck().findMissing(state.view().segmentCount());
                return gone == null ? null : LogFileCheck.missing(gone);
            } else {
                FailureMarker.write(state.files());
                final boolean mayHaveLost = state.fileCheck().hasFoundLoss() || appender.end() > state.flushedOffset();
                return !hadFailed || (state.isStandalone() && mayHaveLost) ? state.unreportedFailure() : null;
            }
        } catch (final IOException | RuntimeException | Error e) {
            state.abort(e);
            return state.fail("log cannot be closed cleanly", e);
        }
    }

    /** Waits for the owner, then releases files and mappings without writing. */
    public void abandon() throws IOException {
        final Optional<IOException> problem = ownership.close(() -> {
            synchronized (state.flushLock()) {
                try {
                    if (!state.isClosed()) {
                        state.markClosed();
                        flusher.retireAll();
                    }
                    return Optional.empty();
                } catch (final IOException e) {
                    return Optional.of(e);
                }
            }
        });
        if (problem.isPresent()) {
            throw problem.get();
        }
    }
}
