package io.tidemark.log.core;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.DiskFullException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.recovery.EpochHistory;
import io.tidemark.log.recovery.LeaderEpochs;
import io.tidemark.log.recovery.ProducerSnapshot;
import io.tidemark.log.recovery.RecoveredLog;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.DiskReserve;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentDirectory;
import io.tidemark.log.segment.SegmentWriter;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * What the parts of one log share. {@code writer} is changed by the log's owner only and read by any. {@code flushLock}
 * is held while files are forced, deleted or the log is truncated or closed: a force that is under way must not be
 * counted for bytes that were truncated meanwhile, and all are rare and slow. {@code view} and {@code epochs} are
 * changed under {@code viewLock}, because the owner rolls while maintenance deletes old segments; an idle owner cannot
 * be sent a command. It is held for the change alone, never for input or output, and taken after {@code flushLock}.
 */
public final class LogState {
    /** Names the log. */
    private final TopicPartition partition;
    /** Settings. */
    private final LogConfig config;
    /** The folder. */
    private final SegmentDirectory folder;
    /** The history's file. */
    private final EpochHistory history;
    /** Whether the entries of the folder are durable. */
    private final DirectorySync directorySync;
    /** Held while forcing, truncating and closing. */
    private final Object flushLock = new Object();
    /** Held while view and epochs are changed. */
    private final Object viewLock = new Object();
    /** What lies at or above may not be deleted. */
    private final LongSupplier retentionLimit;
    /** What the store has for its logs. */
    private final StoreContext host;
    /** Wakes readers at the end. */
    private final LogSignal signal = new LogSignal();
    /** Outcomes of Kafka transactions, loaded on demand. */
    private final TransactionMarkers transactions = new TransactionMarkers();
    /** What readers see. */
    private volatile LogView view;
    /** The history of epochs. */
    private volatile LeaderEpochs epochs;
    /** What the history's file says; null when it says something else. Written under {@code flushLock}. */
    private volatile @Nullable LeaderEpochs storedEpochs;
    /** Stores into the active segment; null until the first append. */
    private volatile @Nullable SegmentWriter writer;
    /** End of what was forced. Written under {@code flushLock}. */
    private volatile long flushedOffset;
    /** Number of truncations that began. Written under {@code flushLock}. */
    private volatile long truncations;
    /** Whether the owner is to roll the active segment. */
    private volatile boolean rollWanted;
    /** Whether the owner is to let go of the active segment's mapping and file. */
    private volatile boolean parkWanted;
    /** Whether the owner did, and the file is to be closed. */
    private volatile boolean parked;
    /** Why the log failed for good; null while it has not. */
    private volatile @Nullable Throwable failure;
    /** A snapshot of the producers that is to be written; null when there is none. */
    private final AtomicReference<@Nullable ProducerSnapshot> pendingSnapshot = new AtomicReference<>();
    /** Offset of the newest snapshot that was read, left or written; {@link Log#NO_OFFSET} when there is none. */
    private volatile long snapshotOffset = Log.NO_OFFSET;
    /** Whether there may be files of snapshots. Guarded by {@code flushLock}. */
    private boolean mayHaveSnapshots = true;
    /** What is to be deleted; may be changed while the log is open. */
    private volatile RetentionRules retentionRules;

    /** Whether the log was closed. */
    private volatile boolean closed;

    /**
     * The state of an opened log.
     *
     * @param partition names the log
     * @param config settings
     * @param folder of the log
     * @param host the store and what it has for its logs
     * @param recovered what was found
     * @param retentionLimit what lies at or above may not be deleted
     */
    public LogState(
            TopicPartition partition,
            LogConfig config,
            SegmentDirectory folder,
            StoreContext host,
            RecoveredLog recovered,
            LongSupplier retentionLimit) {
        this.partition = partition;
        this.config = config;
        this.retentionRules = Internals.get().retentionRules(config);
        this.folder = folder;
        this.host = host;
        this.retentionLimit = retentionLimit;
        this.history = new EpochHistory(folder);
        this.directorySync = new DirectorySync(folder.fileSystem(), folder.directory());
        this.view = recovered.view();
        this.epochs = recovered.epochs();
        this.storedEpochs = recovered.epochsStored() ? recovered.epochs() : null;
        this.flushedOffset = recovered.flushedOffset();
    }

    /**
     * Does nothing while the log can be written.
     *
     * @throws IllegalStateException when it was closed
     * @throws StorageException when it failed
     */
    public void requireWritable() {
        final Throwable cause = failure;
        if (cause != null) {
            throw new StorageException(
                    "log failed before and takes nothing more: log=" + partition + ", folder=" + folder.directory()
                            + "; see the cause, check the disk, then close and open the log again",
                    cause);
        }
        requireOpen();
    }

    /**
     * Does nothing for an offset that may be one.
     *
     * @param offset given by a caller
     * @throws IllegalArgumentException when it is negative
     */
    public static void requireOffset(long offset) {
        if (offset < 0) {
            throw new IllegalArgumentException("offset is negative: offset=" + offset + "; offsets count from 0");
        }
    }

    /**
     * Does nothing while the log is open.
     *
     * @throws IllegalStateException when it was closed
     */
    public void requireOpen() {
        if (closed) {
            throw new IllegalStateException("log is closed: log=" + partition + "; open it again");
        }
    }

    /**
     * Stops the log for good: after a failed write or force nobody knows what is on the disk.
     *
     * @param what was being done
     * @param cause what was caught
     * @return to be thrown by the caller; a {@link CorruptLogException} when the cause is one, so that whoever owns the
     *     log can tell damage from a disk that failed
     */
    public StorageException fail(String what, @Nullable Throwable cause) {
        final String text = what + ": log=" + partition + ", folder=" + folder.directory()
                + "; the log takes nothing more: check the disk, then close and open it again";
        final StorageException error = cause instanceof CorruptLogException
                ? new CorruptLogException(text, cause)
                : new StorageException(text, cause);
        if (failure == null) {
            failure = error;
            callbacks().failed();
        }
        return error;
    }

    /**
     * The error for a full disk, which does not stop the log.
     *
     * @param cause what was caught
     * @return to be thrown by the caller
     */
    DiskFullException diskFull(NoSpaceException cause) {
        return new DiskFullException(
                "no space left to append: log=" + partition + ", folder=" + folder.directory()
                        + "; nothing of the batch was stored, free some space and append again; " + cause.getMessage(),
                cause);
    }

    /**
     * The error for a full disk where nothing was to be appended. It does not stop the log either.
     *
     * @param what was refused
     * @param cause what was caught
     * @return to be thrown by the caller
     */
    DiskFullException diskFull(String what, NoSpaceException cause) {
        return new DiskFullException(
                what + ", no space left to note it: log=" + partition + ", folder=" + folder.directory()
                        + "; the log is as it was, free some space and try again; " + cause.getMessage(),
                cause);
    }

    /**
     * The error for mapped memory that a reader cannot have. The log does not fail by it.
     *
     * @param asked what was to be read, as {@code name=value}
     * @param cause what was caught
     * @return to be thrown by the caller
     */
    public StorageException unreadable(String asked, InternalError cause) {
        return new StorageException(
                "mapped file cannot be read: log=" + partition + ", folder=" + folder.directory() + ", " + asked
                        + "; was it cut by somebody else? Check the disk",
                cause);
    }

    /**
     * The error for bytes of the log that are no good batch any more. The log does not fail by it.
     *
     * @param place of the batch, file and position
     * @param cause what is wrong with it
     * @return to be thrown by the caller
     */
    public static CorruptLogException damaged(String place, InvalidBatchException cause) {
        return new CorruptLogException(
                "log is damaged: " + place + ", problem=" + cause.getMessage()
                        + "; 'tidemark log verify' tells how much of it is, records before and behind can be read",
                cause);
    }

    /**
     * Changes the history of epochs.
     *
     * @param change of it
     */
    void changeEpochs(UnaryOperator<LeaderEpochs> change) {
        synchronized (viewLock) {
            epochs = change.apply(epochs);
        }
    }

    public TopicPartition partition() {
        return partition;
    }

    public LogConfig config() {
        return config;
    }

    public SegmentDirectory files() {
        return folder;
    }

    DeferredFileCleanup cleanup() {
        return host.dying();
    }

    public StoreCallbacks callbacks() {
        return host.owner();
    }

    EpochHistory history() {
        return history;
    }

    public DirectorySync directorySync() {
        return directorySync;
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
    }

    public long flushedOffset() {
        return flushedOffset;
    }

    void setFlushedOffset(long flushedOffset) {
        this.flushedOffset = flushedOffset;
    }

    long truncations() {
        return truncations;
    }

    void setTruncations(long truncations) {
        this.truncations = truncations;
    }

    public boolean isRollRequested() {
        return rollWanted;
    }

    void setRollRequested(boolean rollWanted) {
        this.rollWanted = rollWanted;
    }

    public boolean isParkRequested() {
        return parkWanted;
    }

    void setParkRequested(boolean parkWanted) {
        this.parkWanted = parkWanted;
    }

    boolean isParked() {
        return parked;
    }

    void setParked(boolean parked) {
        this.parked = parked;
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
    }

    public @Nullable ProducerSnapshot takePendingSnapshot() {
        return pendingSnapshot.getAndSet(null);
    }

    /** Publishes a new active segment. */
    void roll(Segment active) {
        synchronized (viewLock) {
            view = view.rolled(active);
        }
    }

    /** Publishes the view that results from a truncation. */
    void replaceView(LogView truncated) {
        synchronized (viewLock) {
            view = truncated;
        }
    }

    /** Drops the oldest segments and their epochs, and returns the previous view. */
    LogView advanceStart(int dropped, long startOffset) {
        synchronized (viewLock) {
            final LogView before = view;
            view = before.startingAt(dropped, startOffset);
            epochs = epochs.startingAt(startOffset);
            return before;
        }
    }
}
