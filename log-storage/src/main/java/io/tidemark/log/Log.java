package io.tidemark.log;

import io.tidemark.log.backup.Backups;
import io.tidemark.log.clean.LogRetention;
import io.tidemark.log.core.Archive;
import io.tidemark.log.core.DurableFutures;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.core.WaitingAppends;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.read.LogReader;
import io.tidemark.log.read.TailPosition;
import io.tidemark.log.replica.ReplicaLog;
import io.tidemark.log.segment.SegmentWriter;
import io.tidemark.log.state.CleanerProgress;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.store.StoreSalvage;
import io.tidemark.log.tail.OpenLogBatches;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.write.GuardedWrites;
import io.tidemark.log.write.LogFlusher;
import io.tidemark.log.write.WriterGuard;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/**
 * An append-only sequence of record batches, stored in the segment files of one directory. Obtain one from a {@link
 * LogStore}, or a standalone one from {@link #open(Path)}:
 *
 * <pre>{@code
 * try (Log log = Log.open(Path.of("orders"))) {
 *     long offset = log.append("customer-7".getBytes(UTF_8), "two pears".getBytes(UTF_8));
 *     // From here on, the record survives a power failure.
 *     for (LogRecord record : log.read(offset, 100)) {
 *         System.out.println(record.offset() + " " + new String(record.value(), UTF_8));
 *     }
 * }
 * }</pre>
 *
 * <p><b>Durability.</b> By default, an append returns when its records are on disk; see {@link LogDurability}. Readers
 * can see them earlier, unless they use {@link LogTail#flushedOnly()}. If an append throws a plain {@link
 * StorageException}, the log may still have its records. If another thread closes the log during an append, the append
 * either returns or stores nothing, unless the close fails. A concurrent truncation does not fail an append, even if it
 * removes the records.
 *
 * <p><b>Threading.</b> Only the owner thread may append and truncate. The first thread to do so is the owner until it
 * ends or calls {@link #releaseOwnership()}. A log from {@link #open(Path)} or {@link #openShared} has no owner, so any
 * thread may call these methods. Other methods are thread-safe. An append is visible to every read that starts after
 * it. To delete old records and close files, maintenance sometimes needs the owner to roll or unmap the active segment.
 * The next append does this; an owner that may be idle for long should call {@link #doOwnerWork()} when
 * {@link #hasOwnerWork()} is true.
 *
 * <p><b>Errors.</b> After a failed write or fsync, and within a {@linkplain LogStoreConfig#checkpointInterval()
 * checkpoint interval} after its files were deleted or replaced, the log rejects writes until it is reopened (see
 * {@link #isFailed()}). A full disk does not fail the log; see {@link DiskFullException}.
 *
 * <p><b>Cost.</b> Apart from its fsync, an append is one copy and a checksum; a read is a lookup. Neither allocates.
 *
 * <p><b>A full heap.</b> Maintenance is delayed. An {@link OutOfMemoryError} or {@link StackOverflowError} in a call
 * leaves no lock or partial batch, but can fail the log.
 *
 * <p><b>Interrupts.</b> Calls that do not declare {@link InterruptedException} complete, and the thread's interrupt
 * flag stays set. An interrupt can fail the log only if the log cannot reopen the interrupted file, because no file
 * descriptor is free or the directory was moved. {@link RemoteConfig} has the rule for reads from an archive.
 */
public final class Log implements AutoCloseable {
    /** Indicates the absence of an offset. */
    public static final long NO_OFFSET = BatchDescriptor.NO_OFFSET;
    /** Indicates the absence of an epoch. */
    public static final int NO_EPOCH = BatchDescriptor.NO_EPOCH;

    private final OpenLog core;
    private final LogStore store;
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final LogSettings settings;
    private final CleanerProgress progress;
    private final GuardedWrites writes;
    private final LogReader reader;
    private final LogFlusher flusher;
    private final LogRetention retention;
    private final WriterGuard ownership;
    private final ReplicaLog replica;
    private final WaitingAppends waitingAppends;
    /** Created on first use, because it needs threads. */
    private volatile @Nullable DurableFutures durableFutures;

    private @Nullable LogPositions positions;
    /** Whether the store exists only for this log. */
    private boolean ownsStore;

    Log(OpenLog core, LogStore store) {
        this.core = core;
        this.store = store;
        final LogOwners owners = core.owners();
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        settings = owners.settings();
        progress = owners.progress();

        writes = core.writes();
        reader = core.reader();
        flusher = core.flusher();
        retention = core.retention();
        ownership = core.ownership();
        replica = new ReplicaLog(core);
        waitingAppends = new WaitingAppends(core);
    }

    OpenLog core() {
        return core;
    }

    /**
     * Opens or creates a standalone log with its {@linkplain LogConfig stored settings}, and defaults for the rest. Any
     * thread may append, and the {@linkplain LogRuntime threads that all logs share} run maintenance. Until the log is
     * closed, the directory is locked against other processes and other users in this JVM.
     *
     * @param dir the data directory, created when it is missing
     * @return the log
     * @throws StorageException if the directory is in use, cannot be read or is corrupt
     */
    public static Log open(Path dir) {
        return openShared(dir, LogConfig.defaults());
    }

    /**
     * Opens or creates a standalone log with a single appending thread. The caller must call {@link #maintain()}
     * periodically, which also runs the flushes for {@link LogConfig#flushInterval()}. Until the log is closed, the
     * directory is locked against other processes and other users in this JVM. For appends from any thread and
     * background maintenance, use {@link #openShared(Path, LogConfig)}.
     *
     * <p>Appends take no lock. A write from a thread other than the owner throws {@link IllegalStateException}.
     *
     * @param dir the data directory, created when it is missing
     * @param config settings
     * @return the log
     * @throws StorageException if the directory is in use, cannot be read or is corrupt
     */
    public static Log openSingleWriter(Path dir, LogConfig config) {
        return StandaloneLogs.open(LogRuntime.shared(), dir, config, LogStoreConfig.defaults(), false);
    }

    /** Like {@link #open(Path)}, with the given settings: any thread may append, and maintenance is automatic. */
    public static Log openShared(Path dir, LogConfig config) {
        return openShared(dir, config, LogStoreConfig.defaults());
    }

    /**
     * Like {@link #openShared(Path, LogConfig)}, with store settings such as the time between retention checks. A log
     * with other memory limits than the defaults has those to itself; a {@link LogRuntime} shares them.
     */
    public static Log openShared(Path dir, LogConfig config, LogStoreConfig storeConfig) {
        return StandaloneLogs.open(LogRuntime.shared(), dir, config, storeConfig, true);
    }

    /**
     * Opens a standalone log for reading, whether or not this or another process has it open for writing.
     *
     * @throws StorageException if the directory holds no standalone log or cannot be read
     */
    public static ReadOnlyLog openReadOnly(Path dir) {
        return new ReadOnlyLog(new SystemFileSystem(), dir, SystemNanoClock.INSTANCE);
    }

    /**
     * Reads every batch of a log that is not open, and reports what {@link #salvage} would do. Changes nothing.
     *
     * @param dir the directory of a standalone log or a {@link LogStore}, or of one log in it
     * @throws StorageException if the directory is in use, is missing or cannot be read
     */
    public static SalvageReport verify(Path dir) {
        return verify(dir, (checkedBytes, totalBytes) -> {});
    }

    /** Like {@link #verify(Path)}, and reports its progress. */
    public static SalvageReport verify(Path dir, SalvageProgress progress) {
        return StoreSalvage.run(new SystemFileSystem(), dir, true, progress);
    }

    /**
     * Lists the files that an earlier copy into the same place has left in the directory of a log. Readers and {@link
     * #verify} ignore them, and an open removes them. Changes nothing.
     *
     * @param logDir the directory with the segments, such as {@code DIR/log-0}
     * @return absolute paths, sorted
     * @throws StorageException if the directory cannot be read
     */
    public static Set<Path> staleFiles(Path logDir) {
        return StoreSalvage.staleFiles(new SystemFileSystem(), logDir);
    }

    /**
     * Repairs a corrupt log that is not open, so that it opens with every intact batch at its offset. The offsets of
     * lost records are never used again: a tail that reaches them throws {@link LostRecordsException} once, and {@link
     * #read(long, int)} skips them. Corrupt files are kept with the suffix {@code .damaged}, so it needs space for a
     * copy of each corrupt segment. After a crash or an error, call it again.
     *
     * <p>A log with an archive replaces corrupt records from there, and the salvage fails while it cannot read the
     * archive. A salvage at open is then left for the next open. To salvage without the archive and lose those records,
     * delete {@code tidemark.remote}. A compacted log takes no record from the archive that could bring back a deleted
     * key whose tombstone is gone. Lost reader positions return to their values at the last upload, and
     * {@link LogPositions#FORGOTTEN_READERS} stands for later readers.
     *
     * @param dir the directory of a standalone log or a {@link LogStore}, or of one log in it. A broker's logs must be
     *     given one by one, and only if no replica is intact
     * @throws StorageException if the directory is in use, is missing or cannot be written
     * @throws UnsupportedFormatException if other software wrote a batch that Tidemark cannot read
     * @see LogConfig#onCorruption()
     */
    public static SalvageReport salvage(Path dir) {
        return salvage(dir, (checkedBytes, totalBytes) -> {});
    }

    /** Like {@link #salvage(Path)}, and reports its progress. */
    public static SalvageReport salvage(Path dir, SalvageProgress progress) {
        return StoreSalvage.run(new SystemFileSystem(), dir, false, progress);
    }

    /**
     * Restores a log from its archive into a directory that has none, with its settings and reader positions. Open it
     * afterwards as usual: it reads old records from the archive, and continues to upload there. Only a compacted log
     * is downloaded first. The log that wrote the archive is {@linkplain WriterFencedException fenced}; for a copy that
     * leaves it alone, and for progress, see {@link RemoteLog}.
     *
     * <p>Only the stored settings come back, and the state of idempotent producers does not. The log gets a new id, so
     * it rejects earlier bookmarks of a {@link ReadOnlyTail}.
     *
     * @param location what the log passed to {@link LogConfig.Builder#remote(String)}
     * @throws RemoteStoreException if the store cannot be reached or has no archive at the location
     * @throws CorruptLogException if an object is missing or corrupt, and then no log is fenced. It looks for every
     *     object, and verifies the bytes of a small archive; see {@link RemoteSummary#verifiedBytes()}
     * @throws IllegalArgumentException if the directory has a log with records
     */
    public static RemoteSummary restore(String location, Path dir) {
        try (RemoteLog remote = RemoteLog.open(location)) {
            return remote.restore(dir);
        }
    }

    /**
     * Flushes the log and copies it into a directory that then opens like the original, with its settings and reader
     * positions. Appends continue meanwhile. A repeated call copies only what is new, and removes what the log has
     * deleted. The backup is durable on return. Of a log with an archive, it holds the local records. Thread-safe.
     *
     * <p>After a failure or a crash, the previous backup still opens. The exception is a crash while the files are
     * renamed after a compaction or truncation: the backup then does not open until the next call has completed it.
     *
     * <p>The backup also has the producer state and the progress of compaction. Its indexes are rebuilt when they are
     * first needed. The time that records spend in it does not count towards retention. A first backup does not open
     * until a call has completed it.
     *
     * <p>A call needs space beside the previous backup for the new batches, and for the segments that compaction or a
     * truncation has rewritten. It holds up to 128 segments open, whose space the log's disk frees only once they are
     * copied. It never deletes a file that Tidemark has not written.
     *
     * <p>The call rejects a target inside the log's data directory, and a log whose positions or settings are corrupt.
     * It also rejects a log that has lost records of the backup through a salvage, a crash or a restore from an older
     * copy. Keep that backup, and choose an empty directory for the next.
     *
     * @param dir a missing or empty directory, or a backup of this log or of other logs of its store
     * @throws IllegalArgumentException if the directory holds anything else, such as a backup that has been appended
     *     to, or if this is a broker's log
     * @throws CorruptLogException if a batch to be copied is corrupt
     * @throws StorageException if the backup is in use, cannot be written, or has records that the log has lost
     */
    public BackupReport backup(Path dir) {
        return Backups.of(core, store.disk(), dir);
    }

    /**
     * Like {@link #backup(Path)}, for logs that may be closed, or open in any process. It needs only read access to
     * them. If one log fails, it copies the others before it throws.
     *
     * <p>It fsyncs the unflushed records that it copies, so that a power failure cannot leave a log older than its
     * backup. On Windows, that needs write access. If the fsync fails, it logs a warning and completes the backup.
     *
     * <p>The backup has at least every record that was flushed before the call. The logs of a store are copied one
     * after the other, so each is from another moment. A log that was deleted from its store stays in the backup.
     * Delete its directory there, also before you back up a new log of that name.
     *
     * @param source the directory of a standalone log or a {@link LogStore}, or of one log in it
     * @return a report for each log
     */
    public static List<BackupReport> backup(Path source, Path dir) {
        return Backups.of(new SystemFileSystem(), source, dir);
    }

    void openPositions() {
        positions = new LogPositions(core.owners(), core);
        lowerPositions();
        core.retention().consumed().deleteWith(positions::expireConsumed);
    }

    void ownStore() {
        ownsStore = true;
    }

    /** Waits for a commit in progress, which must not outlast the directory lock. The log is closed. */
    void closePositions() {
        if (positions != null) {
            positions.close();
        }
    }

    /**
     * Returns the named, durable reader positions of a standalone log, or of one from {@link LogStore#openShared}.
     *
     * @throws IllegalStateException for other logs
     */
    public LogPositions positions() {
        if (positions == null) {
            throw new IllegalStateException("only a standalone log has positions: log=" + partition()
                    + "; use Log.open or LogStore.openShared");
        }
        return positions;
    }

    private void lowerPositions() {
        if (positions != null) {
            positions.lowerToEnd();
        }
    }

    /** Returns the partition that this log stores. */
    public TopicPartition partition() {
        return context.partition();
    }

    /** Returns the log's name and offset range. */
    @Override
    public String toString() {
        return partition() + "[" + logStartOffset() + ", " + logEndOffset() + ")";
    }

    /** Returns the current configuration; see {@link LogStore#reconfigure}. */
    public LogConfig config() {
        return settings.config();
    }

    /** Returns the first retained offset, or the log end offset if the log is empty. */
    public long logStartOffset() {
        return segments.startOffset();
    }

    /** Returns the next offset to be written. */
    public long logEndOffset() {
        return segments.view().endOffset();
    }

    /** Returns the offset below which records survive a power failure; at most the log end offset. */
    public long flushedOffset() {
        return flushPoint.flushedOffset();
    }

    /** Returns the size in bytes of all retained batches, including those of the first segment below the log start. */
    public long sizeBytes() {
        return segments.view().sizeBytes();
    }

    /**
     * Returns whether the log rejects writes because a write or fsync failed, its files were deleted or replaced, or
     * an {@link Error} interrupted a change.
     *
     * <p>The log notices within {@link LogStoreConfig#checkpointInterval()} that its directory, the lock file or a
     * segment was deleted or replaced, and writes nothing to the replacement. A closed segment counts as replaced if it
     * is another file or has another size. The log notices later in these cases:
     *
     * <ul>
     *   <li>A store with more than 4,096 closed segments needs several intervals.
     *   <li>A log of {@code LogStore.openLog} leaves a replaced closed segment to the scrubber.
     *   <li>An idle log fails at its next append or retention check.
     *   <li>A log without maintenance fails at the first flush or close after the interval.
     * </ul>
     *
     * @return true until the log is closed and opened again
     */
    public boolean isFailed() {
        return status.isFailed();
    }

    /**
     * Adds a listener that is called once if the log {@linkplain #isFailed() fails}, or has failed already. It is
     * called by a maintenance thread, or else by the next {@code maintain()}, unless the log is closed first.
     * It may close the log. What it throws is logged.
     *
     * @param listener receives the failure
     * @throws IllegalStateException if the log is closed
     */
    public void onFailure(Consumer<StorageException> listener) {
        Objects.requireNonNull(listener, "listener");
        core.whileOpen(() -> store.onFailure(core, listener));
    }

    /** Returns the recovery work done when this log was opened. */
    public RecoveryReport recoveryReport() {
        return core.recoveryReport();
    }

    /**
     * Returns how often an append to the active segment had to preallocate because {@link LogStore#maintain()} was
     * behind.
     */
    public long preallocationStalls() {
        final SegmentWriter writer = core.active().writer();
        return writer == null ? 0 : writer.stalls();
    }

    /**
     * Appends one record without a key, see {@link #append(byte[], byte[])}.
     *
     * @param value the value of the record
     * @return its offset
     */
    public long append(byte[] value) {
        return append(null, value);
    }

    /**
     * Appends one record, in a batch of its own and in the latest epoch. By default, it is on disk when this
     * returns; see {@link LogDurability}. Owner thread, or any when the log was opened by {@link #open(Path)}.
     *
     * @param key the key, or null
     * @param value the value, or null for a tombstone
     * @return its offset
     * @throws InvalidBatchException if it is larger than {@link LogConfig#batchBytesMax()}; nothing was stored
     * @throws DiskFullException if there is no space; nothing was stored
     * @throws StorageException if the log has failed, or the flush did not succeed; the log may then have the records
     */
    public long append(byte @Nullable [] key, byte @Nullable [] value) {
        final boolean isFsynced = prepareFlush();
        return acknowledge(writes.append(NO_OFFSET, key, value), isFsynced);
    }

    /**
     * Appends a builder's records as one batch in the latest epoch, keeping their headers, timestamps and compression.
     * The builder can be reset and reused afterwards. Owner thread only, unless the log was opened by {@link
     * #open(Path)}.
     *
     * @param batch a builder with at least one record
     * @return the offset of the first
     * @throws IllegalStateException if it has no record
     * @throws InvalidBatchException if it is larger than {@link LogConfig#batchBytesMax()}; nothing was stored
     * @throws DiskFullException if there is no space; nothing was stored
     * @throws StorageException if the log has failed, or the flush did not succeed; the log may then have the records
     */
    public long append(BatchBuilder batch) {
        final boolean isFsynced = prepareFlush();
        return acknowledge(writes.append(NO_OFFSET, batch), isFsynced);
    }

    /**
     * Like {@link #append(byte[], byte[])}, but waits while the {@linkplain SizeLimitException size limit} is reached
     * or the disk is full. It flushes the log before it waits, and holds no lock meanwhile. Calls that wait are served
     * in order.
     *
     * <p>A plain append can overtake the waiting calls. A waiting call notices within 100 ms that the log has failed,
     * or that another process has freed space.
     *
     * @param timeout longest wait for space; zero does not wait
     * @throws DiskFullException if there is still no space after the timeout; nothing was stored
     * @throws InvalidBatchException at once, if the record alone exceeds {@link LogStoreConfig#bytesMax()}
     * @throws InterruptedException if the caller is interrupted while it waits; nothing was stored
     * @throws IllegalStateException if the log is closed, also during the wait
     * @throws StorageException if the log has failed, also during the wait
     */
    public long appendWaiting(byte @Nullable [] key, byte @Nullable [] value, Duration timeout)
            throws InterruptedException {
        final boolean isFsynced = prepareFlush();
        return acknowledge(waitingAppends.append(key, value, timeout), isFsynced);
    }

    /**
     * Like {@link #append(BatchBuilder)}, but waits for space; see {@link #appendWaiting(byte[], byte[], Duration)}.
     */
    public long appendWaiting(BatchBuilder batch, Duration timeout) throws InterruptedException {
        final boolean isFsynced = prepareFlush();
        return acknowledge(waitingAppends.append(batch, timeout), isFsynced);
    }

    /**
     * Like {@link #append(byte[], byte[])}, but only if the record would get the expected offset, which is returned.
     * The comparison and the append are atomic.
     *
     * @throws OffsetMismatchException if the log ends elsewhere; nothing was stored
     */
    public long appendIf(long expectedOffset, byte @Nullable [] key, byte @Nullable [] value) {
        LogContext.requireOffset(expectedOffset);
        final boolean isFsynced = prepareFlush();
        return acknowledge(writes.append(expectedOffset, key, value), isFsynced);
    }

    /**
     * Like {@link #append(BatchBuilder)}, but only if the first record would get the expected offset, which is
     * returned. The comparison and the append are atomic.
     *
     * @throws OffsetMismatchException if the log ends elsewhere; nothing was stored
     */
    public long appendIf(long expectedOffset, BatchBuilder batch) {
        LogContext.requireOffset(expectedOffset);
        final boolean isFsynced = prepareFlush();
        return acknowledge(writes.append(expectedOffset, batch), isFsynced);
    }

    /** Returns whether an append must be flushed. A stack that is too small for that is found before it is stored. */
    private boolean prepareFlush() {
        if (settings.config().durability() == LogDurability.PAGE_CACHE) {
            return false;
        }
        Headroom.requireStack();
        return true;
    }

    /** Runs outside the writer's lock, so that threads share an fsync. */
    private long acknowledge(long offset, boolean isFsynced) {
        if (isFsynced) {
            flusher.flushAppended(offset);
        }
        return offset;
    }

    /**
     * Removes every batch that contains an offset at or above the given one. Existing leases remain valid. Owner thread
     * only; blocks for several fsyncs.
     *
     * <p>The truncation is durable when this returns, but is not atomic. A crash before that leaves a prefix of the old
     * log, which can still have some of the records to remove.
     *
     * @param offset the new end offset. It is rounded down to the end of the last batch that remains, but not below the
     *     log start. If it is below the log start, the log is emptied and restarts there.
     * @return the new end offset; unchanged if it was not above {@code offset}
     * @throws DiskFullException if there is no space to record the truncation; nothing was removed
     * @throws StorageException if the log has failed
     * @throws IllegalStateException if it would remove records whose upload to the archive has begun
     */
    public long truncateTo(long offset) {
        LogContext.requireOffset(offset);
        return core.truncate(offset, false, this::lowerPositions);
    }

    /**
     * Deletes all records and restarts the log at the given offset. Owner thread only; blocks for several fsyncs. As
     * with {@link #truncateTo}, a crash during the call can leave a prefix of the old log.
     *
     * @param offset 0 or more
     * @throws DiskFullException if there is no space to record the truncation; nothing was removed
     * @throws StorageException if the log has failed
     * @throws IllegalStateException if the log has an archive, unless the call advances it to the archive's end
     */
    public void truncateFullyAndStartAt(long offset) {
        LogContext.requireOffset(offset);
        core.truncate(offset, true, this::lowerPositions);
    }

    /**
     * Releases ownership, so that the next thread to call an owner method becomes the owner. Has no effect unless
     * called by the current owner.
     */
    public void releaseOwnership() {
        ownership.releaseOwnership();
    }

    /** Returns whether maintenance is waiting for {@link #doOwnerWork()} or an append. Thread-safe. */
    public boolean hasOwnerWork() {
        return core.active().hasRequests();
    }

    /**
     * Performs the work requested by maintenance: rolls an idle segment that is due for deletion, or unmaps it. Owner
     * thread only; does file I/O but no fsync.
     *
     * @return the number of work items completed
     * @throws StorageException if the log has failed
     */
    public int doOwnerWork() {
        return writes.doDueWork();
    }

    /**
     * Durably advances the log start offset. Segments entirely below it are deleted immediately; a partly covered
     * segment stays on disk until the rest is deleted. Existing leases remain valid. Thread-safe; blocks for several
     * fsyncs.
     *
     * @param offset the new start; has no effect if it is not above the log start
     * @return the log start
     * @throws OffsetOutOfRangeException if it is above the log end, or above what may be deleted (the high watermark);
     *     nothing was removed
     * @throws DiskFullException if there is no space for the checkpoint; nothing was removed, except whole
     *     segments of a standalone log
     * @throws StorageException if the log has failed
     */
    public long deleteRecordsBefore(long offset) {
        Headroom.requireStack();
        LogContext.requireOffset(offset);
        return retention.deleteBefore(offset);
    }

    /**
     * Compacts the log now, regardless of the dirty ratio. The active segment is rolled and included unless another
     * thread owns the log. Thread-safe; blocks, and suspends the store's other maintenance until it returns.
     *
     * <p>A log with an archive compacts only uploaded records. This call therefore uploads first, and throws if the
     * upload fails.
     *
     * @return the {@link #cleanedOffset()}
     * @throws IllegalStateException if the cleanup policy does not include compaction, or the log is closed
     * @throws MissingCodecException if a batch needs a codec library that is not on the class path
     * @throws DiskFullException if there is no space for the compacted copy of a segment
     * @throws StorageException if an I/O error occurs or the log is corrupt
     */
    public long compact() {
        Headroom.requireStack();
        status.requireWritable();
        if (!config().cleanupPolicy().compacts()) {
            throw new IllegalStateException("compaction is not enabled: log=" + partition()
                    + "; open it with cleanupPolicy(CleanupPolicy.COMPACT)");
        }
        if (core.archive() != null) {
            uploadForCompaction();
        }
        store.cycles().compact(core);
        Optional.ofNullable(core.archive()).ifPresent(Archive::wake);
        return cleanedOffset();
    }

    private void uploadForCompaction() {
        try {
            archive().upload(LogConfig.FOREVER, true);
        } catch (final InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RemoteStoreException("interrupted during the upload before a compaction: log=" + partition(), e);
        }
    }

    /**
     * Flushes the log and waits until its archive has every record, position and setting so far. Thread-safe.
     *
     * @return the restore point, which is at least the log end at the call
     * @throws RemoteStoreException after the timeout; the upload continues in the background
     * @throws WriterFencedException if the archive belongs to another log or contradicts this one
     * @throws IllegalStateException if the log has no archive; see {@link LogConfig.Builder#remote(String)}
     */
    public long upload(Duration timeout) throws InterruptedException {
        Headroom.requireStack();
        return archive().upload(Objects.requireNonNull(timeout, "timeout"), false);
    }

    /**
     * Returns the restore point, the lag and the last error of the uploads. Does not wait for the store. Thread-safe.
     *
     * <p>If the archive's manifest is corrupt, or is missing and the log cannot safely write it again, uploads keep
     * retrying and report that here. To repair the archive, copy {@code DIR/log-0/tidemark.remote} to its key
     * {@code manifest}.
     *
     * @throws IllegalStateException if the log has no archive
     */
    public RemoteStatus remoteStatus() {
        return archive().status();
    }

    /**
     * Passes the messages about uploads to a listener instead of the platform logger. That suits an application which
     * handles outages and fences itself. Background threads call the listener, which must neither block nor throw.
     *
     * @throws IllegalStateException if the log has no archive
     */
    public void onRemoteMessage(BiConsumer<System.Logger.Level, String> listener) {
        archive().redirect(Objects.requireNonNull(listener, "listener"));
    }

    private Archive archive() {
        final Archive archive = core.archive();
        if (archive == null) {
            throw new IllegalStateException(
                    "the log has no archive: log=" + partition() + "; open it with LogConfig.Builder.remote");
        }
        return archive;
    }

    /**
     * Returns the offset below which each key has at most one record; at least the log start offset. It is durable. A
     * truncation below it resets it to the log start, and does not restore removed records. Thread-safe; does not
     * block.
     */
    public long cleanedOffset() {
        return progress.cleanedOffset();
    }

    /**
     * Returns the offset after the last tombstone that compaction has removed, or 0. It rises before the removal, so a
     * reader of {@linkplain LogSlice slices} checks it after a read. Tails do that themselves, and throw {@link
     * MissedTombstonesException}. Thread-safe; does not block.
     */
    public long tombstonesRemovedBelow() {
        return progress.removedBelow();
    }

    /**
     * Flushes the log to disk at least up to an offset. Concurrent callers share one fsync. Thread-safe; blocks.
     *
     * @param upToOffset exclusive; has no effect if it is flushed already
     * @throws IllegalArgumentException if it is above the log end
     * @throws StorageException if the log has failed; recent writes may not be durable
     */
    public void flush(long upToOffset) {
        flusher.flush(upToOffset);
    }

    /**
     * Flushes the log to disk, with every earlier append. Thread-safe; blocks.
     *
     * @throws StorageException if the log has failed; recent writes may not be durable
     */
    public void flush() {
        flusher.flush();
    }

    /**
     * Returns a future that completes when the record at an offset, the rest of its batch and all earlier records
     * survive a power failure. The log flushes at once on a background thread, and shares that fsync with other futures
     * and with {@link #flush()}. While 16,384 futures are incomplete, the call flushes before it returns. Thread-safe.
     *
     * <p>The future fails with a {@link StorageException} if the log fails, the record is truncated, or the log is
     * closed without a flush. Cancelling it affects neither the record nor other futures. Callbacks run without the
     * log's locks, on a background thread or one that waits for the future. A slow one delays the later callbacks of
     * this log, and {@link #close()} by up to a second.
     *
     * <p>A callback may use the log, close it, and wait for another future of this method. To wait for a combination of
     * the log's futures, such as {@code allOf}, register the callback with an {@code Async} method.
     *
     * @param offset inclusive, as an append returns it
     * @throws IllegalArgumentException if it is negative, or not below the log end
     * @throws IllegalStateException if the log is closed
     */
    public CompletableFuture<@Nullable Void> whenDurable(long offset) {
        LogContext.requireOffset(offset);
        if (durableFutures == null) {
            Headroom.requireStack();
            core.whileOpen(() -> {
                if (durableFutures == null) {
                    durableFutures = store.cycles().newDurableFutures(core);
                }
            });
        }
        return Objects.requireNonNull(durableFutures).whenDurable(offset);
    }

    /**
     * Reads whole batches in place, without copying or allocating. On Windows and on disks without sparse files, it
     * copies them, and may return less than would fit. Thread-safe.
     *
     * @param fromOffset an offset in the first batch; within a gap, reading starts at the next batch
     * @param maxBytes the total size limit; the first batch is returned even if it is larger
     * @param limitOffset the exclusive upper bound on the offsets returned
     * @param into receives the lease, after releasing its previous one
     * @return false if there is nothing to read, in which case the slice holds no lease
     * @throws OffsetOutOfRangeException if the offset is below the log start or above the log end
     * @throws StorageException if a read fails or the log is corrupt
     */
    public boolean read(long fromOffset, int maxBytes, long limitOffset, LogSlice into) {
        return reader.read(fromOffset, maxBytes, limitOffset, into.lease());
    }

    /**
     * Returns whether {@link #read(long, int, long, LogSlice)} and the use of its bytes would find everything in
     * memory. The answer is a hint, because the operating system can evict pages at any time; on Windows it is false
     * whenever there is something to read. Thread-safe; costs a few system calls, and does not wait for the disk.
     */
    public boolean isResident(long fromOffset, int maxBytes) {
        return core.pages().isResident(fromOffset, maxBytes);
    }

    /**
     * Loads what a read with these arguments needs into memory, for a reader that must not wait for the disk.
     * Thread-safe; blocks.
     *
     * @throws OffsetOutOfRangeException if the offset is below the log start or above the log end
     * @throws StorageException if a read fails or the log is corrupt
     */
    public void load(long fromOffset, int maxBytes) {
        core.pages().load(fromOffset, maxBytes);
    }

    /**
     * Finds the first record whose timestamp is at or above the given one. Timestamps need not increase, so later
     * records may be older. Thread-safe. Uses the time index, then scans one index interval, or more while timestamps
     * do not increase. The first search in an imported segment reads all its batch headers.
     *
     * @param timestamp milliseconds since the Unix epoch
     * @return its offset, the first one of its batch when the batch is compressed and the library of its codec is
     *     missing; {@link #NO_OFFSET} when every record is older
     * @throws StorageException if a read fails or the log is corrupt
     */
    public long offsetForTimestamp(long timestamp) {
        return reader.offsetForTimestamp(timestamp);
    }

    /**
     * Returns the largest timestamp in the log's segments. Thread-safe; the cost is that of {@link
     * #offsetForTimestamp}.
     *
     * @return milliseconds since the Unix epoch, -1 when no record has a timestamp; a record below the log start counts
     *     as long as its segment is there
     * @throws StorageException if a read fails
     */
    public long maxTimestamp() {
        return reader.maxTimestamp();
    }

    /**
     * Finds the first of the records with the largest timestamp, from the log start on. Thread-safe. Uses the time
     * index, and reads the batch headers of a segment whose largest timestamp is outside the range.
     *
     * @param endOffset the end of the range, exclusive
     * @return its offset, with the exception of {@link #offsetForTimestamp} for a missing codec; {@link #NO_OFFSET}
     *     when no record in the range has a timestamp
     * @throws StorageException if a read fails or the log is corrupt
     */
    public long offsetOfMaxTimestamp(long endOffset) {
        return reader.offsetOfMaxTimestamp(endOffset);
    }

    /**
     * Returns copies of records. To avoid copying, use {@link #tail} with a handler. Thread-safe.
     *
     * @param fromOffset the first offset; within a gap or a range that salvage found lost, reading starts at the next
     *     record
     * @param recordsMax maximum number of records, 0 or more; fewer are returned once the copies fill a quarter of the
     *     heap
     * @return records in the order of their offsets, empty at the end of the log
     * @throws OffsetOutOfRangeException if the offset is below the log start or above its end
     * @throws StorageException if a read fails or the log is corrupt
     */
    public List<LogRecord> read(long fromOffset, int recordsMax) {
        try (LogTail tail = tail(fromOffset)) {
            return tail.take(recordsMax);
        }
    }

    /**
     * Opens a reader that starts at the given offset and waits for new records. Thread-safe.
     *
     * @param fromOffset first offset requested, between the log start and its end
     * @return a tail, to be closed by the caller
     * @throws IllegalStateException if the log is closed
     */
    public LogTail tail(long fromOffset) {
        Headroom.requireStack();
        status.requireOpen();
        return new LogTail(
                core, new TailPosition(fromOffset, segments.view().generation(), progress.safeBelowAt(fromOffset)));
    }

    /**
     * Opens a cursor that moves backwards. Its cost follows what it returns, not the size of the log. Thread-safe.
     *
     * @param offset the cursor returns the records below it; pass {@link #logEndOffset()} to begin with the newest
     * @throws OffsetOutOfRangeException if the offset is below the log start or above its end
     * @throws IllegalStateException if the log is closed
     */
    public ReverseCursor cursorBefore(long offset) {
        Headroom.requireStack();
        return new ReverseCursor(new OpenLogBatches(core.owners(), reader), offset);
    }

    /**
     * Calls a handler for each batch that overlaps an offset range, in order. Thread-safe.
     *
     * @param fromOffset first offset, between the log start and its end
     * @param toOffset end, exclusive; may be above the log end
     * @param handler called with a view that is valid during the call only
     * @throws OffsetOutOfRangeException if {@code fromOffset} is below the log start or above its end
     * @throws StorageException if a read fails or the log is corrupt, even if the handler detects it
     */
    public void forEachBatch(long fromOffset, long toOffset, BatchHandler handler) {
        reader.forEachBatch(fromOffset, toOffset, handler);
    }

    /**
     * Runs one maintenance cycle of a standalone log; see {@link LogStore#maintain()}. Call it from one thread. Has no
     * effect on a log that was opened from a store.
     *
     * @return the number of work items completed
     */
    public int maintain() {
        return ownsStore ? store.maintain() : 0;
    }

    /**
     * Flushes the log, trims preallocated space, writes the indexes and epoch history, and releases files and mappings.
     * Existing leases remain valid. Waits for an append in progress; later appends are rejected. Thread-safe and
     * idempotent: every call returns only when the log can be opened again, even if the thread is interrupted. If it
     * throws an {@link Error}, call it again.
     *
     * <p>A log with an archive waits up to 10 s for its last upload, or up to 1 s if uploads are failing. It logs a
     * warning if the upload has not finished, and the next open continues it. {@link LogStore#close()} uploads its logs
     * together, and the time that one waits for a thread does not count while others finish.
     *
     * @throws StorageException if not everything could be made durable; the log is closed nevertheless
     */
    @Override
    public void close() {
        if (core.isClosingThread()) {
            return;
        }
        Headroom.requireStack();
        if (!ownsStore) {
            closeLog();
            return;
        }
        store.cycles().stopBackground();
        Headroom.awaitHeap();
        try {
            closeLog();
        } catch (final RuntimeException | Error e) {
            try {
                store.close();
            } catch (final StorageException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw e;
        }
        store.close();
    }

    void closeLog() {
        try {
            store.cycles().beforeClose(core);
            if (positions != null) {
                positions.beforeClose();
            }
        } finally {
            try {
                core.close();
            } finally {
                closePositions();
            }
        }
    }

    /**
     * Returns the methods with which a broker replicates the log. They are not API.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Javadoc allows the tag on a method.
    public ReplicaLog replica() {
        return replica;
    }
}
