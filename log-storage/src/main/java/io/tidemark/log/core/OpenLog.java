package io.tidemark.log.core;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.LogConfig;
import io.tidemark.log.RecoveryReport;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.clean.ClosedSegments;
import io.tidemark.log.clean.LogCleaner;
import io.tidemark.log.clean.LogRetention;
import io.tidemark.log.clean.SegmentSwap;
import io.tidemark.log.clean.StoredSettings;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.internal.LoggerNames;
import io.tidemark.log.read.LogReader;
import io.tidemark.log.read.ReadPages;
import io.tidemark.log.recovery.RecoveredLog;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentWriter;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.state.SizeLimit;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Mutex;
import io.tidemark.log.thread.Runner;
import io.tidemark.log.write.ActiveSegment;
import io.tidemark.log.write.BackgroundFlush;
import io.tidemark.log.write.FailureMarker;
import io.tidemark.log.write.GuardedWrites;
import io.tidemark.log.write.LogAppender;
import io.tidemark.log.write.LogFileCheck;
import io.tidemark.log.write.LogFlusher;
import io.tidemark.log.write.LogTruncation;
import io.tidemark.log.write.SegmentRemoval;
import io.tidemark.log.write.SnapshotFiles;
import io.tidemark.log.write.WriterGuard;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One open log: composes its parts, maintains it and closes it. The methods of maintenance belong to the maintenance
 * thread; all others are thread-safe unless stated otherwise.
 */
@SuppressWarnings("try") // A Mutex is only entered and left.
public final class OpenLog implements SizeLimit.Counted {
    private static final long DESCRIPTOR_RETRY_MS = 100;
    /** A large store checks a log that has not changed only once a second, which would make its flush late. */
    private static final long FLUSH_NEAR_MS = 1_100;

    /** The calls to the store that name the log. */
    public interface Listener {
        /** Maintenance needs the owner thread to roll or unmap the active segment. */
        void ownerWork(OpenLog log);

        /** Decides whether corruption that maintenance has found fails the log. */
        boolean mustFail(OpenLog log, CorruptLogException corruption);

        void closed(OpenLog log);
    }

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final LogSettings settings;
    private final Listener listener;
    private final SegmentRemoval removal;
    private final LogTruncation truncation;
    private final LogOwners owners;
    private final RecoveryReport recoveryReport;
    private final LogReader reader;
    private final ReadPages pages;
    private final ActiveSegment active;
    private final WriterGuard ownership;
    private final LogAppender appender;
    private final GuardedWrites writes;
    private final LogFlusher flusher;
    private final BackgroundFlush backgroundFlush;
    private final SnapshotFiles snapshots;
    private final LogRetention retention;
    private final ClosedSegments closedSegments;
    private final LogCleaner cleaner;
    private final StoredSettings storedSettings;
    /** Held while the log closes, so that a second close waits. Taken before the locks of the writer and of flushes. */
    private final Mutex closeLock = new Mutex();

    private final AtomicReference<@Nullable Object> handle = new AtomicReference<>();
    private volatile @Nullable Archive archive;

    /** Whether a close has released everything. Guarded by {@code closeLock}. */
    private boolean isReleased;

    /** Whether any thread may append. A change then wakes maintenance, which also knows the deadlines. */
    private final boolean isShared;

    private boolean isMarked;
    private boolean isReported;
    private long retryAtMs = Long.MIN_VALUE;

    public OpenLog(LogOwners owners, RecoveredLog recovered, boolean isShared, Listener listener) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        settings = owners.settings();

        this.owners = owners;
        this.listener = listener;
        recoveryReport = recovered.report();
        this.isShared = isShared;
        reader = new LogReader(owners);
        pages = new ReadPages(owners, reader);
        active = new ActiveSegment(owners);
        appender = new LogAppender(owners, active, reader.transactions());
        ownership = new WriterGuard(context.partition(), isShared, appender::release);
        writes = new GuardedWrites(owners, appender, active, ownership, () -> listener.ownerWork(this));
        flusher = new LogFlusher(owners, appender, active, recovered.epochsStored());
        backgroundFlush = new BackgroundFlush(owners, active);
        removal = new SegmentRemoval(owners);
        snapshots = new SnapshotFiles(owners, reader);
        truncation = new LogTruncation(owners, active, removal, snapshots);
        retention = new LogRetention(owners, active, flusher, removal, snapshots);
        closedSegments = new ClosedSegments(
                owners, recoveryReport.scannedBytes(), corruption -> listener.mustFail(this, corruption));
        cleaner = new LogCleaner(
                owners, reader, writes, retention, closedSegments, new SegmentSwap(owners, removal, snapshots));
        storedSettings = new StoredSettings(owners, reader);
    }

    /** Returns the one object through which the application uses this log. The first call creates it. */
    public Object handle(Function<OpenLog, Object> factory) {
        return Objects.requireNonNull(handle.updateAndGet(known -> known != null ? known : factory.apply(this)));
    }

    /** Gives the log its archive while it opens. The log stops it. */
    public void adopt(Archive opened) {
        archive = opened;
    }

    public @Nullable Archive archive() {
        return archive;
    }

    public LogOwners owners() {
        return owners;
    }

    public RecoveryReport recoveryReport() {
        return recoveryReport;
    }

    public LogReader reader() {
        return reader;
    }

    public ReadPages pages() {
        return pages;
    }

    public ActiveSegment active() {
        return active;
    }

    public WriterGuard ownership() {
        return ownership;
    }

    public LogAppender appender() {
        return appender;
    }

    public GuardedWrites writes() {
        return writes;
    }

    public LogFlusher flusher() {
        return flusher;
    }

    public BackgroundFlush backgroundFlush() {
        return backgroundFlush;
    }

    public SnapshotFiles snapshots() {
        return snapshots;
    }

    public LogRetention retention() {
        return retention;
    }

    public ClosedSegments closedSegments() {
        return closedSegments;
    }

    public LogCleaner cleaner() {
        return cleaner;
    }

    public StoredSettings storedSettings() {
        return storedSettings;
    }

    @Override
    public TopicPartition partition() {
        return context.partition();
    }

    @Override
    public LogConfig config() {
        return settings.config();
    }

    @Override
    public RetentionRules retentionRules() {
        return settings.retentionRules();
    }

    @Override
    public long sizeBytes() {
        return segments.view().sizeBytes();
    }

    @Override
    public long pendingBytes() {
        return appender.pendingBytes();
    }

    @Override
    public boolean isFailed() {
        return status.isFailed();
    }

    public boolean isShared() {
        return isShared;
    }

    public LogView view() {
        return segments.view();
    }

    public long flushedOffset() {
        return flushPoint.flushedOffset();
    }

    /**
     * Truncates the log and returns its new end. Owner thread only.
     *
     * @param isFull whether to remove all records and continue at the offset
     * @param afterwards runs before an offset can be reused
     */
    public long truncate(long offset, boolean isFull, Runnable afterwards) {
        if (archive != null && offset < segments.recoveredEnd()) {
            archive.awaitFirstReply();
        }
        return ownership.call(() -> {
            Headroom.requireStack();
            status.requireWritable();
            active.fileCheck().requireActive();
            appender.settle();
            final long end;
            synchronized (status.flushLock()) {
                segments.remote()
                        .requireTruncatable(offset, isFull, segments.view().endOffset());
                end = isFull ? truncation.restartAt(offset) : truncation.truncateTo(offset);
            }
            afterwards.run();
            // A copy finds its current segments by the bounds file, and no flush may follow. If this write is torn, the
            // positions count as flushed, so they are lowered first.
            owners().flushPoint().bounds().store();
            context.callbacks().sizeLimit().invalidate();
            return end;
        });
    }

    /** Runs an action unless the log is closed, and delays a close until it is done. */
    public void whileOpen(Runnable action) {
        Headroom.requireStack();
        try (Mutex unused = closeLock.enter()) {
            status.requireOpen();
            action.run();
        }
    }

    /** Checks, if that is due, that the log still has its files, with a limit on the closed segments to look at. */
    public void checkFiles(long nowMs, int closedSegmentsMax) {
        final LogFileCheck files = active.fileCheck();
        if (!files.pollDue(nowMs) || !status.isUsable()) {
            return;
        }
        files.check(nowMs);
        final Segment gone = status.isFailed() ? null : files.findMissing(closedSegmentsMax);
        if (gone != null && closedSegments.mustFail(closedSegments.lastOffsetOf(gone), LogFileCheck.missing(gone))) {
            status.failInBackground("log is corrupt", LogFileCheck.missing(gone));
        }
    }

    /** One cycle of maintenance. Returns the number of work items. */
    public int maintain(long nowMs) throws IOException {
        if (status.isFailed() && !isMarked) {
            status.recordFailure();
            FailureMarker.write(context.files());
            isMarked = true;
        }
        if (!status.isUsable() || nowMs < retryAtMs) {
            return 0;
        }
        try {
            active.prepareRoll();
            retention.observe(nowMs);
            retention.markPause(nowMs);
            retention.ages().maintain(nowMs);
            retention.eviction().maintain(nowMs);
            removal.resume();
            storedSettings.maintain(nowMs);
            if (archive != null) {
                archive.maintain();
            }
            final int work = flusher.maintain(nowMs) + cleaner.storeInheritedRemoval(false);
            snapshots.writeNeeded(flushedOffset());
            if (work > 0
                    || retention.hasScheduled()
                    || (isShared ? flusher.flushDueMs() <= nowMs + FLUSH_NEAR_MS : hasFlushPolicy())) {
                status.changed().set();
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
        final LogConfig config = settings.config();
        return config.flushRecords() != LogConfig.UNLIMITED
                || !config.flushInterval().equals(LogConfig.FOREVER);
    }

    /** Fails the log, unless memory was short: a step that cannot be repeated has then failed the log itself. */
    public void fail(Throwable cause) {
        if (cause instanceof IOException || !Runner.isOutOfMemory(cause)) {
            try {
                status.failInBackground("maintenance failed", cause);
            } finally {
                status.abortInBackground(cause);
            }
        }
    }

    /** If the log has failed, writes the cause to the platform logger, once. */
    public void reportFailure() {
        if (isReported || !status.isFailed() || !Headroom.hasHeap()) {
            return;
        }
        isReported = true;
        System.getLogger(LoggerNames.LOG)
                .log(
                        System.Logger.Level.ERROR,
                        "log failed: directory=" + context.files().directory(),
                        status.failure);
    }

    /** Rolls the active segment if due, or asks the owner thread to if there is one. */
    public int rollIfDue(boolean mustRoll, long nowMs) {
        return mustRoll || retention.isActiveDue(nowMs) ? writes.roll() : 0;
    }

    /** Like {@link #rollIfDue}, but returns 0 if the log has failed or was closed, which its next use reports. */
    public int tryRoll(boolean mustRoll, long nowMs) {
        try {
            return rollIfDue(mustRoll, nowMs);
        } catch (final StorageException | IllegalStateException e) {
            return 0;
        }
    }

    /** Unmaps and closes the active segment, or asks the owner thread to if there is one. Blocks on fsync. */
    public int park() {
        final long endOffset = segments.view().endOffset();
        flusher.flushBeforeParking();
        final int work = writes.park(endOffset);
        try {
            return work + flusher.closeParked();
        } catch (final IOException e) {
            throw status.fail("file of the active segment cannot be closed", e);
        }
    }

    /** Rolls the log and compacts it to its present end, as far as the limits allow. */
    public void compactNow(long memoryBytes) {
        final long endOffset = segments.view().endOffset();
        writes.roll();
        flusher.flush();
        try {
            maintain(context.storeClock().nowMs());
            // Only sealed segments are compacted.
            backgroundFlush.sealRolled();
            context.cleanup().run(context.files().directory());
        } catch (final NoDescriptorException e) {
            throw context.noDescriptor("log was not compacted", e);
        } catch (final NoSpaceException e) {
            throw context.diskFull("log was not compacted", e);
        } catch (final IOException | InternalError e) {
            throw status.fail("maintenance failed", e);
        }
        cleaner.compactTo(endOffset, memoryBytes);
    }

    /** Whether the caller is a callback of its own close, which cannot be waited for. */
    public boolean isClosingThread() {
        return closeLock.isHeldByCaller();
    }

    /** See {@code Log.close}. The caller has checked its stack. */
    public void close() {
        if (isClosingThread()) {
            return;
        }
        try (Mutex unused = closeLock.enter()) {
            if (isReleased) {
                return;
            }
            final Optional<StorageException> problem = release(() -> Optional.ofNullable(finish()));
            isReleased = true;
            if (problem.isPresent()) {
                throw problem.get();
            }
        }
    }

    /** Stops the archive, waits for the owner, runs the last step under the flush lock, and announces the close. */
    private <T> T release(Supplier<T> lastStep) {
        if (archive != null) {
            archive.stop();
        }
        try {
            return ownership.close(() -> {
                synchronized (status.flushLock()) {
                    return lastStep.get();
                }
            });
        } finally {
            announceClosed();
        }
    }

    private void announceClosed() {
        status.signal().published();
        try {
            flushPoint.waiters().close();
        } finally {
            listener.closed(this);
        }
    }

    /**
     * Closes the log: makes it durable unless it failed, and releases files and mappings. The caller holds the flush
     * lock, and has waited for the owner.
     *
     * @return what went wrong; null when nothing did
     */
    private @Nullable StorageException finish() {
        // It is closed already if an Error interrupted an earlier call.
        final boolean isRepeated = status.isClosed();
        status.markClosed();
        StorageException problem = isRepeated ? null : makeDurable();
        status.recordFailure();
        try {
            retireAll();
        } catch (final IOException e) {
            problem = problem != null ? problem : status.fail("files cannot be closed", e);
        }
        return problem;
    }

    private @Nullable StorageException makeDurable() {
        try {
            final boolean hadFailed = status.isFailed();
            active.fileCheck().checkAtClose();
            if (!status.isFailed()) {
                appender.settle();
                snapshots.writePending();
                flusher.finish();
                retention.ages().save();
                cleaner.createCheckpoint();
                cleaner.storeInheritedRemoval(true);
                storedSettings.finish();
                segments.remote().recordClose();
                flushPoint.bounds().closed(segments.view());
                // The close stays clean, so that the next open also finds that the log has shrunk.
                final Segment gone =
                        active.fileCheck().findMissing(segments.view().segmentCount());
                return gone == null ? null : LogFileCheck.missing(gone);
            } else {
                FailureMarker.write(context.files());
                final boolean mayHaveLost =
                        active.fileCheck().hasFoundLoss() || appender.end() > flushPoint.flushedOffset();
                return !hadFailed || (context.isStandalone() && mayHaveLost) ? status.unreportedFailure() : null;
            }
        } catch (final IOException | RuntimeException | Error e) {
            status.abort(e);
            return status.fail("log cannot be closed cleanly", e);
        }
    }

    /** Releases files and mappings without writing anything, like a process crash. Waits for an append in progress. */
    public void abandon() throws IOException {
        try (Mutex unused = closeLock.enter()) {
            if (status.isClosed()) {
                return;
            }
            isReleased = true;
            final Optional<IOException> problem = release(this::retireUnflushed);
            if (problem.isPresent()) {
                throw problem.get();
            }
        }
    }

    private Optional<IOException> retireUnflushed() {
        try {
            status.markClosed();
            retireAll();
            return Optional.empty();
        } catch (final IOException e) {
            return Optional.of(e);
        }
    }

    /** Releases all mappings and files; leases remain valid. */
    private void retireAll() throws IOException {
        appender.abandon();
        removal.retireExpired();
        active.fileCheck().end();
        flushPoint.bounds().closeFile();
        final SegmentWriter writer = active.writer();
        if (writer != null) {
            writer.abandon();
        }
        final LogView view = segments.view();
        for (int i = 0; i < view.segmentCount(); i++) {
            final Segment segment = view.segment(i);
            // This process may reopen and truncate the log while leases are still held.
            context.cleanup().leased(segment.path(), segment.retire());
        }
    }
}
