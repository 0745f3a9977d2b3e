package io.tidemark.log.state;

import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.LeaderEpochs;
import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.recovery.RecoveredLog;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import java.util.List;

/**
 * Owns the segments, offsets and leader epochs that readers see, with one method for each of append, roll, truncation,
 * retention and compaction. Thread-safe. {@code viewLock} is needed because the owner thread rolls while maintenance
 * deletes. It is taken after the flush lock and never held during I/O.
 */
public final class LogSegments {
    private final TopicPartition partition;
    private final LogSignal signal;
    private final RemoteRange remote;
    private final MaintenanceFlag changed;
    private final Object viewLock = new Object();
    /** The log end after recovery. */
    private final long recoveredEnd;

    private volatile LogView view;
    /** The truncations since the log was opened. Each is added before the view of its generation is published. */
    private volatile TruncationHistory truncationHistory = TruncationHistory.EMPTY;

    private volatile LeaderEpochs epochs;
    /** Number of truncations that began. Written under {@code flushLock}. */
    private volatile long truncations;

    LogSegments(TopicPartition partition, LogStatus status, RecoveredLog recovered, RemoteRange remote) {
        this.remote = remote;
        this.partition = partition;
        signal = status.signal();
        changed = status.changed();
        view = recovered.view();
        recoveredEnd = view.endOffset();
        epochs = recovered.epochs();
    }

    /** Returns the number of truncations that began, which the view may not show yet. */
    public long truncations() {
        return truncations;
    }

    /** Invalidates what was decided on the present records. Requires the flush lock. */
    public void beginTruncation() {
        final long before = truncations;
        truncations = before + 1;
    }

    /** Describes a new log start, which was decided after the given number of truncations. */
    public LogStartChange startChange(long startOffset, long truncationsThen) {
        return new LogStartChange(partition, startOffset, truncationsThen, this::truncations);
    }

    /** See {@code ReplicaLog.endOffsetForEpoch}. */
    public EpochEnd endOffsetForEpoch(int epoch) {
        return epochs.endOf(epoch, view.startOffset(), view.endOffset());
    }

    public LogView view() {
        return view;
    }

    /** Returns the log start. It is below that of the view if the archive has older records. */
    public long startOffset() {
        return remote.startOffset(view.startOffset());
    }

    public RemoteRange remote() {
        return remote;
    }

    public LeaderEpochs epochs() {
        return epochs;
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
                partition.toString(), offset, startOffset(), now.endOffset(), truncationOffset);
    }

    /** Starts a leader epoch at an offset. */
    public void startEpoch(int epoch, long startOffset) {
        synchronized (viewLock) {
            epochs = epochs.with(epoch, startOffset);
            changed.set();
        }
    }

    /** Drops the epochs that start at or after an offset. */
    public void truncateEpochs(long endOffset) {
        synchronized (viewLock) {
            epochs = epochs.truncatedTo(endOffset);
            changed.set();
        }
    }

    public void clearEpochs() {
        synchronized (viewLock) {
            epochs = LeaderEpochs.EMPTY;
            changed.set();
        }
    }

    /** Shows appended records to readers and to maintenance. */
    public void publishEnd(long endOffset) {
        view.publishEnd(endOffset);
        signal.published();
        changed.set();
    }

    /** Publishes a new active segment. */
    public void roll(Segment active) {
        synchronized (viewLock) {
            view = view.rolled(active);
            changed.set();
        }
    }

    /** Publishes the view that results from a truncation. */
    public void finishTruncation(LogView truncated) {
        synchronized (viewLock) {
            truncationHistory = truncationHistory.with(truncated.endOffset());
            view = truncated;
            changed.set();
        }
        signal.published();
    }

    /** Drops the oldest segments and their epochs, and returns the previous view. */
    public LogView advanceStart(int dropped, long startOffset) {
        synchronized (viewLock) {
            final LogView before = view;
            final LeaderEpochs remaining = epochs.startingAt(startOffset);
            view = before.startingAt(dropped, startOffset);
            epochs = remaining;
            changed.set();
            return before;
        }
    }

    /** Publishes compacted segments in place of {@code count} segments from the first base offset on. */
    public void replaceSegments(int count, List<Segment> cleaned) {
        synchronized (viewLock) {
            view = view.compacted(count, cleaned);
            changed.set();
        }
    }
}
