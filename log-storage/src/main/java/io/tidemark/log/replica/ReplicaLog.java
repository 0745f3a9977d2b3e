package io.tidemark.log.replica;

import io.tidemark.log.DiskFullException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.StorageException;
import io.tidemark.log.clean.LogRetention;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.replica.shared.AppendRules;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.log.state.CleanerProgress;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.write.GuardedWrites;
import io.tidemark.log.write.LogAppender;
import io.tidemark.log.write.WriterGuard;
import java.util.Objects;
import org.agrona.DirectBuffer;

/** The methods with which a broker replicates a log. The {@linkplain Log log's} rules for threads and errors apply. */
public final class ReplicaLog {
    private final LogStatus status;
    private final LogSegments segments;
    private final CleanerProgress progress;
    private final LogAppender appender;
    private final GuardedWrites writes;
    private final LogRetention logRetention;
    private final WriterGuard ownership;
    private final LogProducers producers;
    private final ReplicaRetention retention;

    @SuppressWarnings("exports") // Only the log calls this.
    public ReplicaLog(OpenLog log) {
        final LogOwners owners = log.owners();
        status = owners.status();
        segments = owners.segments();
        progress = owners.progress();

        appender = log.appender();
        writes = log.writes();
        logRetention = log.retention();
        ownership = log.ownership();
        producers = new LogProducers(owners, log.reader(), log.snapshots(), writes);
        retention = new ReplicaRetention(log);
    }

    /**
     * Appends one batch as leader, assigning the log end offset and the given epoch to the stored copy. Owner thread
     * only.
     *
     * @param batch the buffer that holds it: a byte array or a direct byte buffer, never a mapped file
     * @param index the start of the batch in the buffer
     * @param length the length in bytes; exactly one batch
     * @param leaderEpoch 0 or more, not below the latest; a new one begins with this batch
     * @return the base offset
     * @throws InvalidBatchException if the bytes are not one valid batch; nothing was stored
     * @throws DiskFullException if there is no space; nothing was stored
     * @throws StorageException if the log has failed
     */
    public long append(DirectBuffer batch, int index, int length, int leaderEpoch) {
        return writes.append(batch, index, length, leaderEpoch, null);
    }

    /** Like {@link #append(DirectBuffer, int, int, int)}, with rules that replace those of the configuration. */
    public long append(DirectBuffer batch, int index, int length, int leaderEpoch, AppendRules rules) {
        return writes.append(batch, index, length, leaderEpoch, Objects.requireNonNull(rules, "rules"));
    }

    /** Returns the append time that the last append set, or -1 if it set none. Call it on the writer's thread. */
    public long lastAppendTimeMs() {
        return appender.lastAppendTimeMs();
    }

    /**
     * Appends batches as follower. They keep the offsets and epochs that their leader gave them. Owner thread only.
     * {@link LogConfig#batchBytesMax()} does not apply, and a batch above the segment size gets its own segment.
     *
     * @param batches one or more whole batches: a byte array or a direct byte buffer, never a mapped file
     * @param index the index where the first begins
     * @param length the total length
     * @param maxEpoch largest epoch that a batch may carry
     * @return the new end of the log
     * @throws InvalidBatchException if a batch is invalid, its offset is below the log end, or its epoch is above
     *     {@code maxEpoch} or below the latest; nothing of that batch was stored, but those before it were
     * @throws DiskFullException if there is no space; the batches before were stored
     * @throws StorageException if the log has failed
     */
    public long appendReplicated(DirectBuffer batches, int index, int length, int maxEpoch) {
        return writes.appendReplicated(batches, index, length, maxEpoch);
    }

    /** Returns the idempotent producer state, for use by the owner thread. */
    public LogProducers producers() {
        return producers;
    }

    /** Returns the ages and evictions that replicas exchange. */
    public ReplicaRetention retention() {
        return retention;
    }

    /**
     * Starts a leader epoch at the log end. It takes effect immediately and is persisted by the next maintenance cycle.
     * Owner thread only.
     *
     * @param leaderEpoch not below the latest; has no effect if it is the latest
     * @throws IllegalArgumentException if it is below the latest
     * @throws StorageException if the log has failed
     */
    public void startEpoch(int leaderEpoch) {
        ownership.call(() -> {
            status.requireWritable();
            appender.startEpoch(leaderEpoch);
            return 0;
        });
    }

    /** Returns the latest leader epoch, or {@link Log#NO_EPOCH} if there is none. */
    public int latestEpoch() {
        return segments.epochs().latest();
    }

    /**
     * Returns the largest known epoch at or below the given one and its end offset (KIP-279), or {@link Log#NO_EPOCH}
     * and the log start offset if there is none.
     */
    public EpochEnd endOffsetForEpoch(int epoch) {
        return segments.endOffsetForEpoch(epoch);
    }

    /**
     * Makes maintenance run {@link Log#deleteRecordsBefore} once the high watermark allows it. Truncating or closing
     * the log cancels the request. Thread-safe; does not block.
     *
     * @throws OffsetOutOfRangeException if the offset is above the log end
     */
    public void scheduleDeleteBefore(long offset) {
        LogContext.requireOffset(offset);
        logRetention.schedule(offset);
    }

    /**
     * Lets compaction remove expired tombstones only below an offset. For a replica, pass the lowest {@link
     * Log#cleanedOffset()} of all replicas, so that none keeps a value and misses its tombstone. The limit can be
     * lowered. It starts at 0 if the log was opened with a retention limit; other logs start without one. Thread-safe;
     * does not block.
     *
     * @param offset exclusive, 0 or more
     */
    public void limitTombstoneRemoval(long offset) {
        LogContext.requireOffset(offset);
        progress.limitTombstoneRemoval(offset);
    }

    /**
     * Returns the highest {@linkplain #limitTombstoneRemoval limit} that compaction has applied, or 0. It is durable
     * before a tombstone is removed, and is reset with {@link Log#cleanedOffset()}. Thread-safe; does not block.
     */
    public long appliedTombstoneLimit() {
        return progress.checkpoint().tombstoneLimit();
    }

    /**
     * Raises {@link Log#tombstonesRemovedBelow()} to that of the log from which this one is copied. The next
     * maintenance cycle or the close stores it. Owner thread; does not block.
     */
    public void inheritTombstoneRemoval(long removedBelow) {
        LogContext.requireOffset(removedBelow);
        progress.raiseRemovedBelow(removedBelow);
    }

    /**
     * Tries to allocate space for the last batch that caused a {@link DiskFullException}. Owner thread only.
     *
     * @return false while there is still no space for it
     * @throws StorageException if the log has failed
     */
    public boolean retryAllocation() {
        return ownership.call(() -> appender.retryAllocation() ? 1 : 0) == 1;
    }

    /**
     * Fails the log because a write to mapped memory may have been lost. Compiled code can raise the {@link
     * InternalError} after the faulting call has returned, so report it to every log that was recently used. The next
     * open validates the batches, regardless of how the log is closed. Owner thread only.
     */
    public void suspect(InternalError cause) {
        status.fail("mapped memory could not be accessed", cause);
    }

    /** Throws the log's failure if it has one, or an {@link IllegalStateException} if it is closed. Any thread. */
    public void requireWritable() {
        status.requireWritable();
    }
}
