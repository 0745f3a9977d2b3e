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
 * One open log. It creates and connects the log's parts, and runs the operations that involve several of them:
 * truncation, a cycle of maintenance, and the close. Appends and reads go directly to the parts.
 *
 * <p>Three names are similar, but mean different things:
 *
 * <ul>
 * <li>{@code owners} are objects, not threads. Each one owns a piece of the state that the parts share.
 * <li>The <i>owner thread</i> is the one thread that may append, roll and truncate. The first thread that writes
 *     becomes the owner, until it ends or releases the log. A <i>shared</i> log has no owner thread: any thread may
 *     write, and each write takes a lock.
 * <li>{@code ownership} is the {@link WriterGuard} that enforces this rule, and lets a close wait for a write.
 * </ul>
 *
 * <table>
 * <caption>The parts, by their job</caption>
 * <tr><th>job</th><th>fields</th><th>used by</th></tr>
 * <tr><td>Shared state</td><td>{@code owners}, and from it {@code context}, {@code status}, {@code segments},
 *     {@code flushPoint} and {@code settings}</td><td>any thread</td></tr>
 * <tr><td>Reading</td><td>{@code reader}, {@code pages}</td><td>any thread</td></tr>
 * <tr><td>Writing</td><td>{@code writes}, {@code appender}, {@code active}, {@code truncation}</td><td>the owner
 *     thread, through {@code ownership}. Other threads ask it to roll or park</td></tr>
 * <tr><td>Flushing</td><td>{@code flusher}, {@code backgroundFlush}</td><td>any thread; they take the flush
 *     lock</td></tr>
 * <tr><td>Deleting</td><td>{@code retention}, {@code removal}</td><td>maintenance decides; any thread may delete under
 *     the flush lock</td></tr>
 * <tr><td>Compacting and checking</td><td>{@code cleaner}, {@code closedSegments}</td><td>maintenance</td></tr>
 * <tr><td>Files beside the segments</td><td>{@code snapshots}, {@code storedSettings}</td><td>mainly maintenance and
 *     the close</td></tr>
 * </table>
 *
 * <p><b>States.</b> A log is <i>usable</i> until it fails or is closed. A <i>failed</i> log rejects writes for good,
 * because an fsync that is repeated after an error can succeed although data was lost. It must be closed and opened
 * again. A <i>closed</i> log has released its files and mappings, but the leases of its readers remain valid. A
 * <i>parked</i> log is still usable: it has only released its active segment, which the next append maps again.
 *
 * <p><b>Threads.</b> {@link #maintain}, {@link #checkFiles} and {@link #compactNow} belong to <i>maintenance</i>, which
 * is the thread that holds the store's maintenance lock. Other methods are thread-safe unless stated otherwise. Locks
 * are taken in this order: {@code closeLock}, the lock of {@code ownership}, the flush lock. The flush lock serializes
 * flushes, deletions, truncations and the close.
 */
@SuppressWarnings("try") // A Mutex is only entered and left.
public final class OpenLog implements SizeLimit.Counted {
    private static final long DESCRIPTOR_RETRY_MS = 100;
    /**
     * How long before its flush is due a shared log asks to be checked in every cycle. A store with more than 64 logs
     * checks an unchanged log only once a second, so a flush that is due in 200 ms could otherwise be 800 ms late.
     */
    private static final long FLUSH_NEAR_MS = 1_100;

    /** The calls to the store that name the log. */
    public interface Listener {
        /** Maintenance needs the owner thread to roll or unmap the active segment. */
        void ownerWork(OpenLog log);

        /** Decides whether corruption that maintenance has found fails the log. */
        boolean mustFail(OpenLog log, CorruptLogException corruption);

        /** The log has been closed or abandoned. The caller does not hold the flush lock. */
        void closed(OpenLog log);
    }

    /** What does not change while the log is open, such as its partition, its directory and its store. */
    private final LogContext context;
    /** Whether the log has failed or is closed. It also has the flush lock. */
    private final LogStatus status;
    /** The current view of the segments, with the start and the end of the log. */
    private final LogSegments segments;
    /** The flushed offset, and the bounds file, in which a log other than a replica records what it must contain. */
    private final FlushPoint flushPoint;

    private final LogSettings settings;
    private final Listener listener;
    private final SegmentRemoval removal;
    private final LogTruncation truncation;
    private final LogOwners owners;
    private final RecoveryReport recoveryReport;
    private final LogReader reader;
    /** Tells whether a read would have to wait for the disk, and loads its pages. */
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
    /** Held while the log closes, so that a second close returns only when the first has finished. */
    private final Mutex closeLock = new Mutex();

    /** The application's {@code Log}. It is an {@code Object}, because this package does not depend on that class. */
    private final AtomicReference<@Nullable Object> handle = new AtomicReference<>();

    private volatile @Nullable Archive archive;

    /** Whether a close has released everything. Guarded by {@code closeLock}. */
    private boolean isReleased;

    /** Whether any thread may append. A change then wakes maintenance, which also knows the deadlines. */
    private final boolean isShared;

    /** Whether maintenance has tried to write the {@link FailureMarker}. */
    private boolean isMarked;
    /** Whether {@link #reportFailure} has logged the failure. Used only by the store's job that calls listeners. */
    private boolean isReported;
    /** Maintenance skips this log until then, after it has found no free file descriptor. */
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
        ownership = new WriterGuard(context.partition(), isShared);
        writes = new GuardedWrites(owners, appender, active, ownership, () -> listener.ownerWork(this));
        flusher = new LogFlusher(owners, active, recovered.epochsStored());
        backgroundFlush = new BackgroundFlush(owners, active);
        removal = new SegmentRemoval(owners);
        snapshots = new SnapshotFiles(owners, reader);
        truncation = new LogTruncation(owners, active, removal, snapshots);
        retention = new LogRetention(owners, active, flusher, removal, snapshots);
        closedSegments = new ClosedSegments(
                owners, recoveryReport.scannedBytes(), corruption -> listener.mustFail(this, corruption));
        cleaner = new LogCleaner(
                owners, reader, writes, retention, closedSegments, new SegmentSwap(owners, removal, snapshots));
        storedSettings = new StoredSettings(owners);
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
    public boolean isUnlimited() {
        return settings.isUnlimited();
    }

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
     * @param afterwards lowers the stored positions of readers to the new end. It runs before any append can reuse an
     *     offset, or a reader with position 100 would skip the new records from 60 to 99 after a truncation to 60
     */
    public long truncate(long offset, boolean isFull, Runnable afterwards) {
        // Archived records must not be truncated, and until the archive has replied, all records of earlier runs count
        // as archived. If the log was opened with 100 records and the archive has 50, a truncation to 80 would be
        // rejected without this wait. No lock is held, because the reply is recorded under the flush lock.
        if (archive != null && offset < segments.recoveredEnd()) {
            archive.awaitFirstReply();
        }
        return ownership.call(() -> {
            Headroom.requireStack();
            status.requireWritable();
            // A truncation changes files by name, so it must stop if another program has replaced the active segment.
            active.fileCheck().requireActive();
            final long end;
            // The uploader claims records under this lock, so it cannot do so between the check and the truncation.
            synchronized (status.flushLock()) {
                segments.remote()
                        .requireTruncatable(offset, isFull, segments.view().endOffset());
                end = isFull ? truncation.restartAt(offset) : truncation.truncateTo(offset);
            }
            afterwards.run();
            // A copy of the directory tells current segments from stale ones by the bounds file. It is written now,
            // because no flush may follow that would write it. This must come after the positions are lowered. If a
            // power failure tears the write, the next open takes the highest position as the flushed offset. With a
            // position of 100 and a log end of 60, it would reject the log for missing records.
            owners().flushPoint().bounds().store();
            context.callbacks().sizeLimit().invalidate();
            return end;
        });
    }

    /**
     * Runs an action, and delays a close until it is done. A caller uses this to register something that the close must
     * end, such as a failure listener, which would otherwise remain if it were added just after the close.
     *
     * @throws IllegalStateException if the log is closed
     */
    public void whileOpen(Runnable action) {
        // A stack overflow inside the Mutex could leave it held, and the log could then never be closed.
        Headroom.requireStack();
        try (Mutex unused = closeLock.enter()) {
            status.requireOpen();
            action.run();
        }
    }

    /**
     * Checks, if that is due, that no other program has deleted or replaced the log's files. Writes and fsyncs of an
     * open file succeed even then, so appends would not notice. One call looks at no more than
     * {@code closedSegmentsMax} closed segments, and the next one continues after them.
     */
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
        // After a failed fsync, the kernel may count unwritten pages as clean, and drop them. The log can then have a
        // hole that intact batches follow. With the marker, the next open writes such pages again, and truncates at the
        // hole. Without it, that open assumes a plain kill, which leaves no holes, and rejects the log as corrupt. The
        // marker is written here as well as at the close, because the process may be killed before any close.
        if (status.isFailed() && !isMarked) {
            status.recordFailure();
            FailureMarker.write(context.files());
            isMarked = true;
            if (context.isReplica()) {
                // The lane of an idle partition would not notice, and so would not have the log reopened.
                listener.ownerWork(this);
            }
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
            retention.consumed().maintain(nowMs);
            removal.resume();
            storedSettings.maintain(nowMs);
            if (archive != null) {
                archive.maintain();
            }
            final int work = flusher.maintain(nowMs) + cleaner.storeInheritedRemoval(false);
            snapshots.writeNeeded(flushedOffset());
            // A large store checks a log in the next cycle only if this flag is set, and otherwise once a second.
            // Appends set it, but a scheduled deletion or a timed flush must also proceed when no append follows.
            if (work > 0
                    || retention.hasScheduled()
                    || (isShared ? flusher.flushDueMs() <= nowMs + FLUSH_NEAR_MS : awaitsScheduledFlush())) {
                status.changed().set();
            }
            return work;
        } catch (final IOException | StorageException e) {
            // The caller fails the log for any exception. A lack of descriptors loses no data, so it is only retried.
            if (!NoDescriptorException.explains(e)) {
                throw e;
            }
            retryAtMs = nowMs + DESCRIPTOR_RETRY_MS;
            return 0;
        }
    }

    /**
     * Whether the log has records to flush by count or by time. Unless it is shared, it is then checked in every cycle.
     */
    private boolean awaitsScheduledFlush() {
        final LogConfig config = settings.config();
        return segments.view().endOffset() > flushedOffset()
                && (config.flushRecords() != LogConfig.UNLIMITED
                        || !config.flushInterval().equals(LogConfig.FOREVER));
    }

    /**
     * Fails the log for an error in maintenance, unless the error is only a lack of memory. Maintenance repeats its
     * work after that, and a step that cannot be repeated has already failed the log itself.
     */
    public void fail(Throwable cause) {
        if (cause instanceof IOException || !Runner.isOutOfMemory(cause)) {
            try {
                status.failInBackground("maintenance failed", cause);
            } finally {
                // The call above allocates, so it can throw. This one fails the log without allocating.
                status.abortInBackground(cause);
            }
        }
    }

    /**
     * If the log has failed, writes the cause to the platform logger, once. While the heap is full it leaves that to a
     * later call, because the only report could be lost to an {@link OutOfMemoryError}.
     */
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
        // The owner may serve the request much later. If the log then has unflushed records beyond this end, it is no
        // longer idle and stays mapped.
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
            // Compaction reads only sealed segments, so it would otherwise leave out the one that was just rolled.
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

    /**
     * Whether the caller is inside this log's close, as a callback that the close runs is. The lock is reentrant, so a
     * second close from there would not wait, but would begin again in the middle of the first.
     */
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
            // This is set only now, so that the next call finishes a close that an Error has interrupted. It is set
            // before the problem is thrown, because the files are released in that case too.
            isReleased = true;
            if (problem.isPresent()) {
                throw problem.get();
            }
        }
    }

    /** Stops the archive, waits for the owner, runs the last step under the flush lock, and announces the close. */
    private <T> T release(Supplier<T> lastStep) {
        if (archive != null) {
            // This waits for the archive's current step, which may need the flush lock, so it must precede the locks.
            archive.stop();
        }
        try {
            // The last step unmaps the active segment, so an append that is still in progress would crash the JVM.
            return ownership.close(() -> {
                synchronized (status.flushLock()) {
                    return lastStep.get();
                }
            });
        } finally {
            announceClosed();
        }
    }

    /**
     * Wakes the readers that wait at the log end and the callers that wait for a flush, and tells the store. The caller
     * must not hold the flush lock, because this may wait for their callbacks.
     */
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
        // The log is closed already if an Error interrupted an earlier call. That call may have released some of the
        // files, so this one writes nothing and only releases the rest.
        final boolean isRepeated = status.isClosed();
        status.markClosed();
        StorageException problem = isRepeated ? null : makeDurable();
        // The store must know of a failure, also of one in this close, before it decides whether its stop was clean.
        status.recordFailure();
        try {
            retireAll();
        } catch (final IOException e) {
            problem = problem != null ? problem : status.fail("files cannot be closed", e);
        }
        return problem;
    }

    /**
     * Writes and flushes all that the log has, or writes the failure marker if it has failed. Returns the error that
     * the close must throw, or null.
     */
    private @Nullable StorageException makeDurable() {
        try {
            final boolean hadFailed = status.isFailed();
            // If the directory or the active segment was replaced, the fsyncs below would succeed for files that the
            // next open does not find. This fails the log instead.
            active.fileCheck().checkAtClose();
            if (!status.isFailed()) {
                snapshots.writePending();
                flusher.finish();
                retention.ages().save();
                cleaner.createCheckpoint();
                cleaner.storeInheritedRemoval(true);
                storedSettings.finish();
                // An operator may move the closed log to another disk, where its files get new inodes. Without this
                // record, the next open takes it for a copy of a log that may still be uploading. It is then fenced
                // from its archive, and uploads nothing until the operator reclaims that.
                segments.remote().recordClose();
                // This records a clean close and the size of the segments, so it must follow their flush. A copy of the
                // directory relies on it. Without it, a copy that lacks a segment would count as that of a running log,
                // and would open with only a warning instead of failing as corrupt.
                flushPoint.bounds().closed(segments.view());
                // A missing segment is reported without failing the log. The close then stays clean and records the
                // full size, from which the next open also finds that the log has shrunk.
                final Segment gone =
                        active.fileCheck().findMissing(segments.view().segmentCount());
                return gone == null ? null : LogFileCheck.missing(gone);
            } else {
                FailureMarker.write(context.files());
                // The close throws for a failure that it has found itself. It throws for an earlier one only if no call
                // has reported it, and a standalone log, which has no other copy, may have lost records.
                final boolean mayHaveLost =
                        active.fileCheck().hasFoundLoss() || segments.view().endOffset() > flushPoint.flushedOffset();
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
        // An error may have left segments that are out of the view but still mapped. The loop below would miss them.
        removal.retireExpired();
        active.fileCheck().end();
        flushPoint.bounds().closeFile();
        final SegmentWriter writer = active.writer();
        if (writer != null) {
            // This stops preallocation, which touches the mapping, and releases a mapping that was made in advance.
            writer.abandon();
        }
        final LogView view = segments.view();
        for (int i = 0; i < view.segmentCount(); i++) {
            final Segment segment = view.segment(i);
            // This process may reopen and truncate the log while a reader still has a lease from this open. The store
            // keeps those leases by file name, so that the file is not trimmed while that reader uses it.
            context.cleanup().leased(segment.path(), segment.retire());
        }
    }
}
