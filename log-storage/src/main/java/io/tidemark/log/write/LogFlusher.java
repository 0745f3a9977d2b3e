package io.tidemark.log.write;

import io.tidemark.log.DiskFullException;
import io.tidemark.log.StorageException;
import io.tidemark.log.checkpoint.EpochHistory;
import io.tidemark.log.checkpoint.LeaderEpochs;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentWriter;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.thread.Headroom;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Flushes a log and does its background I/O: preallocation, the epoch checkpoint and deferred cleanup.
 * Thread-safe; fsyncs run under the flush lock.
 */
public final class LogFlusher {
    /** Retry interval for writes that failed on a full disk. */
    private static final long RETRY_MS = 1_000;

    private static final long SHORTAGE_RETRY_MS = 100;
    private static final long UNKNOWN = Long.MIN_VALUE;

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final LogSettings settings;
    private final ActiveSegment active;
    private final GroupCommit group;
    private final EpochHistory history;
    /** The epochs in the checkpoint file; null if they are not known. Written under the flush lock. */
    private volatile @Nullable LeaderEpochs storedEpochs;

    // The flushes for flushRecords and flushInterval. Guarded by the monitor, which is never held during I/O.
    private long unforcedSinceMs = UNKNOWN;
    /** The log end at {@link #markMs}. Later records were appended after that time. */
    private long markOffset;

    private long markMs;
    private long retryAtMs = UNKNOWN;
    private boolean isClaimed;
    /** Whether the store runs them outside its cycles. */
    private volatile boolean isDelegated;

    private long epochsDueMs = UNKNOWN;

    /** {@code areEpochsStored} tells whether the epoch checkpoint was up to date when the log was opened. */
    public LogFlusher(LogOwners owners, ActiveSegment active, boolean areEpochsStored) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        settings = owners.settings();

        this.active = active;
        group = new GroupCommit(owners);
        history = new EpochHistory(context.files());
        storedEpochs = areEpochsStored ? segments.epochs() : context.isStandalone() ? null : history.load();
    }

    /** Flushes up to an exclusive offset. Concurrent callers share one fsync. */
    public void flush(long upToOffset) {
        final long end = segments.view().endOffset();
        if (upToOffset > end) {
            throw new IllegalArgumentException("offset to flush is above the log's end: log=" + context.partition()
                    + ", upToOffset=" + upToOffset + ", logEndOffset=" + end + "; flush what was appended");
        }
        flushInGroup(upToOffset);
    }

    /** Flushes the records appended before the call, except those that a concurrent truncation removes. */
    public void flush() {
        flushInGroup(segments.view().endOffset());
    }

    /**
     * Waits until a batch that the caller has just appended is durable. Unlike a flush, this succeeds if a concurrent
     * close has flushed the batch. It also does if a truncation has removed it, as one just after the append could.
     * The caller has checked its stack, and does not hold the writer's lock.
     *
     * @throws StorageException if the batch may not be durable. It is never a {@link DiskFullException}, after which
     *     the caller would append the batch a second time.
     */
    public void flushAppended(long offset) {
        try {
            if (Thread.holdsLock(status.flushLock())) {
                // The application's logger appends a warning of this log. A leader would wait for this thread.
                flushAsLeader(offset + 1);
            } else if (offset >= flushPoint.flushedOffset() && group.join(offset + 1)) {
                lead(offset + 1);
            }
            if (!status.isClosed()) {
                active.fileCheck().checkAtFlush();
            }
        } catch (final DiskFullException e) {
            throw new StorageException(
                    "record was appended but not flushed, out of file descriptors: log=" + context.partition()
                            + ", offset=" + offset + "; close some files or raise the limit (ulimit -n), then call"
                            + " flush() instead of appending it again",
                    e);
        } catch (final IllegalStateException e) {
            if (offset >= flushPoint.flushedOffset()) {
                throw new StorageException(
                        "log was closed without flushing the record: log=" + context.partition() + ", offset=" + offset
                                + "; open the log again to see whether it has the record",
                        e);
            }
        }
    }

    private void flushInGroup(long upToOffset) {
        if (upToOffset <= flushPoint.flushedOffset() || !joinGroup(upToOffset)) {
            status.requireWritable();
        } else {
            lead(upToOffset);
        }
        active.fileCheck().checkAtFlush();
    }

    /** The others would wait for ever for a member that overflows its stack. */
    private boolean joinGroup(long upToOffset) {
        Headroom.requireStack();
        return group.join(upToOffset);
    }

    private void lead(long upToOffset) {
        try {
            flushAsLeader(upToOffset);
        } finally {
            group.finish();
        }
    }

    private void flushAsLeader(long upToOffset) {
        synchronized (status.flushLock()) {
            status.requireWritable();
            try {
                forceUpTo(upToOffset);
            } catch (final NoDescriptorException e) {
                throw context.noDescriptor("log was not flushed", e);

            } catch (final IOException | InternalError e) {
                throw status.fail("log cannot be flushed to disk", e);
            }
        }
    }

    /**
     * Flushes the log up to an offset at least. The caller holds the flush lock.
     *
     * @param upToOffset exclusive
     */
    public void forceUpTo(long upToOffset) throws IOException {
        if (upToOffset > flushPoint.flushedOffset()) {
            force(false);
        }
    }

    /** Fails the log before the flush lock is released, because a repeated fsync can falsely succeed. */
    private int forceOrFail(boolean skipsPreallocated) throws IOException {
        try {
            return force(skipsPreallocated);
        } catch (final NoDescriptorException e) {
            throw e;
        } catch (final IOException e) {
            throw status.fail("log cannot be flushed to disk", e);
        }
    }

    private int force(boolean skipsPreallocated) throws IOException {
        // Read the end first: only a later view is sure to contain all segments below it.
        final long end = segments.view().endOffset();
        final LogView view = segments.view();
        final long from = flushPoint.flushedOffset();
        int forced = 0;
        if (end > from) {
            // A roll may trim an already flushed segment. Recovery treats an untrimmed non-final segment as data loss,
            // so the trim must be flushed too.
            for (int i = Math.min(view.floor(from), view.firstUnsealed()); i < view.segmentCount(); i++) {
                final Segment segment = view.segment(i);
                if (segment.baseOffset() < end) {
                    force(segment, skipsPreallocated && i == view.segmentCount() - 1 ? active.writer() : null);
                    forced++;
                }
            }
        }
        // Directory changes are recorded before the view is published, so check them after reading the view.
        flushPoint.directorySync().sync();
        flushPoint.raise(end, active.isWriting());
        flushPoint.indexes().advance(view.active());
        if (active.writer() == null) {
            // There is no writer and everything is flushed.
            view.active().closeIfIdle();
        }
        return forced;
    }

    private static void force(Segment segment, @Nullable SegmentWriter writer) throws IOException {
        if (writer == null || !segment.equals(writer.segment())) {
            segment.force();
            return;
        }
        final int size = segment.size();
        try (FileHandle file = segment.beginForce()) {
            writer.force(file, size);
        }
        segment.setFlushedSize(size);
    }

    /** One cycle of the maintenance thread. */
    public int maintain(long nowMs) throws IOException {
        if (!status.isUsable()) {
            return 0;
        }
        return preallocate() + flushDue(nowMs) + closeParked() + writeEpochs(nowMs);
    }

    /** The epoch history can be rebuilt, so a full disk only causes a later retry. */
    private int writeEpochs(long nowMs) throws IOException {
        if (nowMs < epochsDueMs || storedEpochs == segments.epochs() || areEpochsRecoverable()) {
            return 0;
        }
        synchronized (status.flushLock()) {
            if (!status.isUsable()) {
                return 0;
            }
            try {
                return storeEpochs();
            } catch (final NoSpaceException e) {
                epochsDueMs = nowMs + RETRY_MS;
                return 0;
            }
        }
    }

    /**
     * Recovery finds the epochs of the active segment in its batches. So a replica stores those that begin there only
     * after the roll or at the close, and a change of leader costs no fsync. Other logs wait for their first flush.
     */
    private boolean areEpochsRecoverable() {
        if (context.isReplica()) {
            final LeaderEpochs stored = Objects.requireNonNullElse(storedEpochs, LeaderEpochs.EMPTY);
            final long scanStart = segments.view().active().baseOffset();
            return segments.epochs().isKnownBelow(scanStart, stored)
                    && stored.isKnownBelow(scanStart, segments.epochs());
        }
        return flushPoint.flushedOffset() == 0 && segments.view().segmentCount() == 1;
    }

    private int flushDue(long nowMs) throws IOException {
        if (isDelegated || !isDue(nowMs)) {
            return 0;
        }
        final int forced = forceAll();
        synchronized (this) {
            unforcedSinceMs = UNKNOWN;
        }
        return forced;
    }

    private synchronized boolean isDue(long nowMs) {
        final long end = segments.view().endOffset();
        final long flushed = flushPoint.flushedOffset();
        final long unforced = end - flushed;
        if (unforced <= 0) {
            unforcedSinceMs = UNKNOWN;
            return false;
        }
        // A busy log always has unflushed records. While other flushes keep those young, it needs no timed one.
        if (unforcedSinceMs == UNKNOWN || flushed >= markOffset) {
            unforcedSinceMs = unforcedSinceMs == UNKNOWN ? nowMs : markMs;
            markOffset = end;
            markMs = nowMs;
        }
        return unforced >= settings.config().flushRecords()
                || nowMs - unforcedSinceMs >= settings.config().flushInterval().toMillis();
    }

    private int forceAll() throws IOException {
        synchronized (status.flushLock()) {
            return !status.isUsable() ? 0 : forceOrFail(true);
        }
    }

    /**
     * Takes the flushes for {@code flushRecords} and {@code flushInterval} away from {@link #maintain}.
     *
     * @return true if one is due, which the caller must {@linkplain #flushScheduled run} or release
     */
    public synchronized boolean claimScheduled(long nowMs) {
        isDelegated = true;
        if (isClaimed || !status.isUsable() || !isDue(nowMs) || nowMs < retryAtMs) {
            return false;
        }
        isClaimed = true;
        return true;
    }

    /** Runs the claimed flush. Without a file descriptor or memory, it stays due and is claimed after a pause. */
    public void flushScheduled() throws IOException {
        boolean isFlushed = false;
        try {
            forceAll();
            isFlushed = true;
        } catch (final IOException | StorageException e) {
            if (!NoDescriptorException.explains(e)) {
                throw e;
            }
        } finally {
            synchronized (this) {
                unforcedSinceMs = isFlushed ? UNKNOWN : unforcedSinceMs;
                retryAtMs = isFlushed ? UNKNOWN : context.storeClock().nowMs() + SHORTAGE_RETRY_MS;
            }
            releaseScheduled();
        }
    }

    /** Ends the claim, and has the next cycle check this log. */
    public void releaseScheduled() {
        synchronized (this) {
            isClaimed = false;
        }
        status.changed().set();
    }

    /** Flushes the log if that is cheap and possible. {@link #closeParked} fsyncs the segment in any case. */
    public void flushBeforeParking() {
        try {
            if (!isNewReplica()) {
                flush();
            }
        } catch (final DiskFullException e) {
            // A flush may need a descriptor, and only parking frees one.
            if (!NoDescriptorException.explains(e)) {
                throw e;
            }
        }
    }

    /** Its first flush takes five fsyncs, for which the appends of a new topic's other partitions would wait. */
    private boolean isNewReplica() {
        return context.isReplica() && flushPoint.directorySync().isNew();
    }

    public int closeParked() throws IOException {
        if (!active.isParked()) {
            return 0;
        }
        active.markParked(false);
        synchronized (status.flushLock()) {
            if (!status.isUsable() || active.writer() != null) {
                return 0;
            }
            if (isNewReplica()) {
                active.releaseFiles();
                return 1;
            }
            try {
                forceOrFail(false);
            } catch (final NoDescriptorException e) {
                active.markParked(true);
                active.releaseFiles();
                return 0;
            }
            return 1;
        }
    }

    private int preallocate() throws IOException {
        final SegmentWriter writer = active.writer();
        try {
            return writer == null ? 0 : writer.preallocateAhead();
        } catch (final NoSpaceException e) {
            // The current extent still has room; the append that needs more reports the error.
            return 0;
        } catch (final InternalError e) {
            throw new IOException("mapped memory cannot be accessed", e);
        }
    }

    private int storeEpochs() throws IOException {
        final LeaderEpochs epochs = segments.epochs();
        if (storedEpochs == epochs) {
            return 0;
        }
        if (context.isStandalone()) {
            history.storeUnsynced(epochs);
        } else {
            history.store(epochs);
        }
        storedEpochs = epochs;
        return 1;
    }

    /** Trims and flushes all segments, and writes their indexes if there is space. Requires the flush lock. */
    public void finish() throws IOException {
        final SegmentWriter writer = active.writer();
        if (writer != null) {
            writer.stop();
        }
        final long forcedBelow = force(false) > 0 ? flushPoint.flushedOffset() : Long.MIN_VALUE;
        final LogView view = segments.view();
        for (int i = 0; i < view.segmentCount(); i++) {
            if (view.segment(i).baseOffset() >= forcedBelow) {
                view.segment(i).force();
            }
        }
        try {
            // Oldest first, so that a failure leaves only the last ones unsealed.
            for (int i = view.firstUnsealed(); i < view.segmentCount(); i++) {
                view.segment(i).seal();
            }
            storeEpochs();
        } catch (final NoSpaceException | NoDescriptorException e) {
            // All batches are durable. Missing derived files are rebuilt on demand.
        }
        context.cleanup().run(context.files().directory());
        context.files().fileSystem().syncDirectory(context.files().directory());
    }

    /** Returns when the flush interval next ends, as of the last cycle, or {@code Long.MAX_VALUE}. */
    public synchronized long flushDueMs() {
        final long intervalMs = settings.config().flushInterval().toMillis();
        return isClaimed || unforcedSinceMs == UNKNOWN || intervalMs > Long.MAX_VALUE - unforcedSinceMs
                ? Long.MAX_VALUE
                : unforcedSinceMs + intervalMs;
    }
}
