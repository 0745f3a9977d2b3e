package io.tidemark.log.core;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.DiskFullException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.checkpoint.EpochHistory;
import io.tidemark.log.checkpoint.LeaderEpochs;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.ProducerSnapshot;
import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.io.FileInUseException;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.recovery.RecoveredLog;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.DiskReserve;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentDirectory;
import io.tidemark.log.segment.SegmentWriter;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * The state shared by the components of one log. Only the owner thread changes {@code writer}.
 *
 * <p>{@code flushLock} serializes fsync, deletion, truncation and close, so that an fsync is never credited to bytes
 * truncated concurrently. {@code viewLock} guards changes to {@code view} and {@code epochs}, because the owner rolls
 * while maintenance deletes. It is taken after {@code flushLock} and never held during I/O.
 */
public final class LogState {
    private final TopicPartition partition;
    private volatile LogConfig config;
    private final int batchBytesMax;
    private final SegmentDirectory logDir;
    private final EpochHistory history;
    private final DirectorySync directorySync;
    private final LogFileCheck fileCheck;
    private final Object flushLock = new Object();
    private final Object viewLock = new Object();
    /** Records at or above this offset must not be deleted. */
    private final LongSupplier retentionLimit;

    private final StoreContext host;
    private final LogSignal signal = new LogSignal();
    private final MaintenanceFlag changed = new MaintenanceFlag();
    private final SegmentRemoval removal = new SegmentRemoval(this);
    /** Outcomes of Kafka transactions, loaded on demand. */
    private final TransactionMarkers transactions = new TransactionMarkers();

    /** The log end after recovery. */
    private final long recoveredEnd;

    private volatile LogView view;
    /** The truncations since the log was opened. Each is added before the view of its generation is published. */
    private volatile TruncationHistory truncationHistory = TruncationHistory.EMPTY;
    /** Whether truncations are also stored, for readers in other processes. */
    private volatile boolean isStandalone;

    private volatile LeaderEpochs epochs;
    /** The epochs in the checkpoint file; null if it is out of date. Written under {@code flushLock}. */
    private volatile @Nullable LeaderEpochs storedEpochs;
    /** Stores into the active segment; null until the first append. */
    private volatile @Nullable SegmentWriter writer;
    /** Exclusive. Written under {@code flushLock}. */
    private volatile long flushedOffset;
    /** Number of truncations that began. Written under {@code flushLock}. */
    private volatile long truncations;
    /** Whether the owner is to roll the active segment. */
    private volatile boolean rollRequested;
    /** Whether the owner should release the active segment's mapping. */
    private volatile boolean parkRequested;
    /** Whether the mapping was released and the file should be closed. */
    private volatile boolean parked;
    /** Why the log failed permanently; null while it has not. Code that may have no stack left stores it directly. */
    volatile @Nullable Throwable failure;
    /** Whether the store knows of the failure. */
    private volatile boolean isFailureRecorded;
    /** Whether the log failed in the background, and no call has thrown for that yet. */
    private volatile boolean isFailureUnreported;
    /** A snapshot of the producers that is to be written; null when there is none. */
    private final AtomicReference<@Nullable ProducerSnapshot> pendingSnapshot = new AtomicReference<>();
    /** Offset of the newest snapshot read, scheduled or written, or {@link Log#NO_OFFSET}. */
    private volatile long snapshotOffset = Log.NO_OFFSET;
    /** Whether there may be files of snapshots. Guarded by {@code flushLock}. */
    private boolean mayHaveSnapshots = true;

    /** As stored on disk. Written under {@code flushLock}. */
    private volatile CleanerCheckpoint cleanerCheckpoint = CleanerCheckpoint.EMPTY;
    /** The highest cleaned offset that a failed write may have stored. Guarded by {@code flushLock}. */
    private long uncertainCleanedOffset;

    /** Like the checkpoint's {@code removedBelow}, for the log that this one is copied from. Written by the owner. */
    private volatile long copiedRemovedBelow;

    private volatile long tombstoneLimit = Log.NO_OFFSET;
    private volatile RetentionRules retentionRules;

    private volatile boolean closed;
    /** Set before the log is published. */
    private LowerBounds bounds;

    public LogState(
            TopicPartition partition,
            LogConfig config,
            SegmentDirectory logDir,
            StoreContext host,
            RecoveredLog recovered,
            LongSupplier retentionLimit) {
        this.partition = partition;
        this.config = config;
        batchBytesMax = config.batchBytesMax();
        this.retentionRules = Internals.get().retentionRules(config);
        this.logDir = logDir;
        this.host = host;
        this.retentionLimit = retentionLimit;
        this.history = new EpochHistory(logDir);
        this.directorySync = new DirectorySync(logDir.fileSystem(), logDir.directory());
        this.fileCheck = new LogFileCheck(this, host);
        this.bounds = LowerBounds.none(logDir.fileSystem());
        this.view = recovered.view();
        this.recoveredEnd = recovered.view().endOffset();
        this.epochs = recovered.epochs();
        this.storedEpochs = recovered.epochsStored() ? recovered.epochs() : null;
        this.flushedOffset = recovered.flushedOffset();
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
                what + ": log=" + partition + ", directory=" + logDir.directory()
                        + "; see the cause, check the disk, then close and open the log again",
                failure);
    }

    public static void requireOffset(long offset) {
        if (offset < 0) {
            throw new IllegalArgumentException("offset is negative: offset=" + offset + "; offsets count from 0");
        }
    }

    public void requireOpen() {
        if (closed) {
            throw new IllegalStateException("log is closed: log=" + partition + "; open it again");
        }
    }

    /**
     * Fails the log and returns the exception to throw: a {@link CorruptLogException} if the cause is one, so that
     * callers can distinguish corruption from an I/O error.
     */
    public StorageException fail(String what, @Nullable Throwable cause) {
        final StorageException error;
        try {
            final String text = what + ": log=" + partition + ", directory=" + logDir.directory()
                    + "; the log now rejects writes: check the disk, then close and open it again";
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
    void abortInBackground(Throwable cause) {
        if (failure == null) {
            isFailureUnreported = true;
            abort(cause);
        }
    }

    /** Reports a failure to the store. If that runs out of memory, the next call that sees it retries. */
    void recordFailure() {
        if (failure != null && !isFailureRecorded) {
            changed.set();
            callbacks().failed();
            isFailureRecorded = true;
        }
    }

    /** Fails the log where there is no caller to throw to. */
    @SuppressWarnings("ReferenceEquality")
    void failInBackground(String what, Throwable cause) {
        if (failure == null || failure == cause) {
            isFailureUnreported = true;
        }
        fail(what, cause);
    }

    /** Returns the error for a close after a failure that no caller has seen, or null. */
    @Nullable
    StorageException unreportedFailure() {
        return isFailureUnreported
                ? new StorageException(
                        "log had failed before it was closed, so records may be lost: log=" + partition + ", directory="
                                + logDir.directory() + "; see the cause, check the disk, then open the log again",
                        failure)
                : null;
    }

    /**
     * Returns the error for a full disk, which does not fail the log.
     *
     * @return to be thrown by the caller
     */
    DiskFullException diskFull(NoSpaceException cause) {
        return new DiskFullException(
                "no space left to append: log=" + partition + ", directory=" + logDir.directory()
                        + "; nothing of the batch was stored, free some space and append again; " + cause.getMessage(),
                cause);
    }

    /**
     * Returns the error for a full disk outside an append. It does not fail the log.
     *
     * @return to be thrown by the caller
     */
    DiskFullException diskFull(String what, NoSpaceException cause) {
        return new DiskFullException(
                what + ", no space left for its metadata: log=" + partition + ", directory=" + logDir.directory()
                        + "; the log is unchanged, free some space and try again; " + cause.getMessage(),
                cause);
    }

    /** Returns the error for a lack of file descriptors, which does not fail the log. */
    DiskFullException noDescriptor(String what, Throwable cause) {
        final Throwable reason = cause instanceof NoDescriptorException ? cause : cause.getCause();
        if (reason instanceof FileInUseException) {
            return new DiskFullException(what + ": log=" + partition + ": " + reason.getMessage(), cause);
        }
        return new DiskFullException(
                what + ", out of file descriptors: log=" + partition + ", directory=" + logDir.directory()
                        + "; close some files or raise the limit (ulimit -n), then try again",
                cause);
    }

    /**
     * Returns the error for mapped memory that a reader cannot have. The log does not fail by it.
     *
     * @return to be thrown by the caller
     */
    public StorageException unreadable(String asked, InternalError cause) {
        return new StorageException(
                "mapped file cannot be read: log=" + partition + ", directory=" + logDir.directory() + ", " + asked
                        + "; check the disk and whether another process truncated the file",
                cause);
    }

    void changeEpochs(UnaryOperator<LeaderEpochs> change) {
        synchronized (viewLock) {
            epochs = change.apply(epochs);
            changed.set();
        }
    }

    public TopicPartition partition() {
        return partition;
    }

    public LogConfig config() {
        return config;
    }

    public SegmentDirectory files() {
        return logDir;
    }

    DeferredFileCleanup cleanup() {
        return host.cleanup();
    }

    public StoreCallbacks callbacks() {
        return host.owner();
    }

    SegmentRemoval removal() {
        return removal;
    }

    EpochHistory history() {
        return history;
    }

    public DirectorySync directorySync() {
        return directorySync;
    }

    public LogFileCheck fileCheck() {
        return fileCheck;
    }

    public Object flushLock() {
        return flushLock;
    }

    public LongSupplier retentionLimit() {
        return retentionLimit;
    }

    public NanoClock clock() {
        return host.clock().nanoClock();
    }

    public LogSignal signal() {
        return signal;
    }

    MaintenanceFlag changed() {
        return changed;
    }

    /** Shows appended records to readers and to maintenance. */
    void publishEnd(long endOffset) {
        view.publishEnd(endOffset);
        signal.published();
        changed.set();
    }

    public TransactionMarkers transactions() {
        return transactions;
    }

    DiskReserve reserve() {
        return host.reserve();
    }

    public LogView view() {
        return view;
    }

    public LeaderEpochs epochs() {
        return epochs;
    }

    @Nullable
    LeaderEpochs storedEpochs() {
        return storedEpochs;
    }

    void setStoredEpochs(@Nullable LeaderEpochs storedEpochs) {
        this.storedEpochs = storedEpochs;
    }

    public @Nullable SegmentWriter writer() {
        return writer;
    }

    void setWriter(@Nullable SegmentWriter writer) {
        this.writer = writer;
        changed.set();
    }

    public long flushedOffset() {
        return flushedOffset;
    }

    public LowerBounds bounds() {
        return bounds;
    }

    public void useBounds(LowerBounds kept) {
        bounds = kept;
    }

    void setFlushedOffset(long flushedOffset) {
        if (flushedOffset > this.flushedOffset) {
            // First, so that no flush returns without it.
            bounds.raiseFlushedOffset(flushedOffset);
        }
        if (writer() == null || isClosed()) {
            bounds.closeFile();
        }
        this.flushedOffset = flushedOffset;
        signal.published();
    }

    /** Returns the end of the records that remain from earlier runs. */
    public long recoveredEnd() {
        return Math.min(recoveredEnd, truncationHistory.lowestEndSince(0));
    }

    public TruncationHistory truncationHistory() {
        return truncationHistory;
    }

    /** Returns the error for a reader at an offset above the end that a truncation left. */
    public OffsetOutOfRangeException truncated(long offset, long truncationOffset) {
        final LogView now = view;
        return new OffsetOutOfRangeException(
                partition.toString(), offset, now.startOffset(), now.endOffset(), truncationOffset);
    }

    boolean isStandalone() {
        return isStandalone;
    }

    public void markStandalone() {
        isStandalone = true;
    }

    long truncations() {
        return truncations;
    }

    void setTruncations(long truncations) {
        this.truncations = truncations;
    }

    public boolean isRollRequested() {
        return rollRequested;
    }

    void setRollRequested(boolean rollRequested) {
        this.rollRequested = rollRequested;
    }

    public boolean isParkRequested() {
        return parkRequested;
    }

    void setParkRequested(boolean parkRequested) {
        this.parkRequested = parkRequested;
    }

    boolean isParked() {
        return parked;
    }

    void setParked(boolean parked) {
        this.parked = parked;
        changed.set();
    }

    public @Nullable Throwable failure() {
        return failure;
    }

    public long snapshotOffset() {
        return snapshotOffset;
    }

    public void setSnapshotOffset(long snapshotOffset) {
        this.snapshotOffset = snapshotOffset;
    }

    boolean mayHaveSnapshots() {
        return mayHaveSnapshots;
    }

    void setMayHaveSnapshots(boolean mayHaveSnapshots) {
        this.mayHaveSnapshots = mayHaveSnapshots;
    }

    RetentionRules retentionRules() {
        return retentionRules;
    }

    void setRetentionRules(RetentionRules retentionRules) {
        this.retentionRules = retentionRules;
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

    StoreClock storeClock() {
        return host.clock();
    }

    public boolean hasPendingSnapshot() {
        return pendingSnapshot.get() != null;
    }

    public void setPendingSnapshot(@Nullable ProducerSnapshot snapshot) {
        pendingSnapshot.set(snapshot);
        changed.set();
    }

    public @Nullable ProducerSnapshot takePendingSnapshot() {
        return pendingSnapshot.getAndSet(null);
    }

    /** Publishes a new active segment. */
    void roll(Segment active) {
        fileCheck.track(active);
        synchronized (viewLock) {
            view = view.rolled(active);
            changed.set();
        }
    }

    /** Publishes the view that results from a truncation. */
    void replaceView(LogView truncated) {
        fileCheck.track(truncated.active());
        synchronized (viewLock) {
            truncationHistory = truncationHistory.with(truncated.endOffset());
            view = truncated;
            changed.set();
        }
        signal.published();
    }

    /** Drops the oldest segments and their epochs, and returns the previous view. */
    LogView advanceStart(int dropped, long startOffset) {
        synchronized (viewLock) {
            final LogView before = view;
            final LeaderEpochs remaining = epochs.startingAt(startOffset);
            view = before.startingAt(dropped, startOffset);
            epochs = remaining;
            changed.set();
            return before;
        }
    }

    /** Publishes a compacted segment in place of {@code count} segments from its base offset on. */
    void replaceSegments(int count, Segment cleaned) {
        synchronized (viewLock) {
            view = view.compacted(count, cleaned);
            changed.set();
        }
    }

    /** Returns the limit that the log was opened with, so that smaller segments do not reject batches. */
    int batchBytesMax() {
        return batchBytesMax;
    }

    void reconfigure(LogConfig next) {
        final LogConfig before = config;
        retentionRules = Internals.get().retentionRules(next);
        config = next.toBuilder()
                .durability(before.durability())
                .indexBytes(before.indexBytes())
                .indexIntervalBytes(before.indexIntervalBytes())
                .timestampDifferenceMax(before.timestampDifferenceMax())
                .build();
        changed.set();
    }

    /** See {@link Log#limitTombstoneRemoval}. */
    long tombstoneLimit() {
        final long limit = tombstoneLimit;
        if (limit != Log.NO_OFFSET) {
            return limit;
        }
        return retentionLimit.getAsLong() == Long.MAX_VALUE ? Long.MAX_VALUE : 0;
    }

    public void setTombstoneLimit(long offset) {
        tombstoneLimit = offset;
    }

    public CleanerCheckpoint cleanerCheckpoint() {
        return cleanerCheckpoint;
    }

    /** See {@link Log#tombstonesRemovedBelow()}. */
    public long removedBelow() {
        return Math.max(cleanerCheckpoint.removedBelow(), copiedRemovedBelow);
    }

    public void raiseRemovedBelow(long offset) {
        if (offset > copiedRemovedBelow) {
            copiedRemovedBelow = offset;
        }
    }

    /** Returns an offset below which no tombstone deletes a value that the log still has. */
    public long safeBelow() {
        return Math.max(cleanerCheckpoint.safeBelow(), copiedRemovedBelow);
    }

    /** Returns the {@link TailPosition#safeBelow()} of a reader that is placed at an offset now. */
    public long safeBelowAt(long offset) {
        return offset <= view.startOffset() ? TailPosition.NOT_BEGUN : safeBelow();
    }

    void storeRemovedBelow(long offset) throws IOException {
        if (offset > cleanerCheckpoint.removedBelow()) {
            storeCleanerCheckpoint(cleanerCheckpoint.withRemovedBelow(offset));
        }
    }

    public void loadCleanerCheckpoint() throws IOException {
        cleanerCheckpoint = CleanerCheckpoint.read(logDir, storeClock().nowMs());
        resetCleanerCheckpointAbove(view.endOffset());
    }

    void storeCleanerCheckpoint(CleanerCheckpoint checkpoint) throws IOException {
        try {
            checkpoint.write(logDir);
        } catch (final IOException | RuntimeException | Error e) {
            // Either version may be on disk now.
            uncertainCleanedOffset = Math.max(uncertainCleanedOffset, checkpoint.cleanedOffset());
            throw e;
        }
        cleanerCheckpoint = checkpoint;
        uncertainCleanedOffset = 0;
    }

    /** Call before the offsets from {@code endOffset} on can be reused, because their new records are not compacted. */
    void resetCleanerCheckpointAbove(long endOffset) throws IOException {
        if (Math.max(cleanerCheckpoint.cleanedOffset(), uncertainCleanedOffset) > endOffset) {
            storeCleanerCheckpoint(CleanerCheckpoint.EMPTY.withRemovedBelow(Math.min(removedBelow(), endOffset)));
            copiedRemovedBelow = 0;
        } else if (isStandalone() && cleanerCheckpoint.removedBelow() > endOffset) {
            storeCleanerCheckpoint(cleanerCheckpoint.withRemovedBelow(endOffset));
        }
    }
}
