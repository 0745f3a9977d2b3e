package io.tidemark.log.replica;

import io.tidemark.log.DiskFullException;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.StorageException;
import io.tidemark.log.clean.ClosedSegments;
import io.tidemark.log.clean.LogRetention;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.retention.Eviction;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.write.ActiveSegment;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What the replicas of a partition exchange, so that retention does not depend on the broker.
 *
 * <p><b>Threading.</b> For the owner thread.
 */
public final class ReplicaRetention {
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final ActiveSegment active;
    private final LogRetention retention;
    private final ClosedSegments closedSegments;

    ReplicaRetention(OpenLog log) {
        context = log.owners().context();
        status = log.owners().status();
        segments = log.owners().segments();
        active = log.active();
        retention = log.retention();
        closedSegments = log.closedSegments();
    }

    /**
     * Returns whether the log has failed and may lack records when it is opened again. A replica that only ran out of
     * memory keeps them all. Any thread may call this.
     */
    public boolean mayHaveLostRecords() {
        return status.mayHaveLostRecords();
    }

    /** Returns whether those may be flushed records. A failed write or fsync loses only unflushed ones. Any thread. */
    public boolean mayHaveLostFlushedRecords() {
        return status.mayHaveLostFlushedRecords();
    }

    /** Returns the last offset of what the store has reported to {@link LogStore#onCorruption}, or -1. */
    public long lastCorruptOffset() {
        return closedSegments.lastCorruptOffset();
    }

    /** Returns the size limit of the log's store, or {@link LogConfig#UNLIMITED}. */
    public long limitBytes() {
        return context.callbacks().sizeLimit().bytesMax();
    }

    /**
     * Sets what tells the longest retention of the partition's other replicas. Any thread calls it. Whatever this log
     * deletes sooner counts as evicted, and so does everything until this is called.
     */
    public void compareWith(Supplier<RetentionRules> keptByOthers) {
        retention.eviction().compareWith(keptByOthers);
    }

    /** Returns the offset below which every replica may delete. It is below the log start after an eviction. */
    public long partitionStartOffset() {
        return retention.eviction().partitionStart();
    }

    /** Takes a leader's partition start, which shows whether an earlier release has evicted records from this log. */
    public void onLeaderStart(long offset) {
        retention.eviction().onLeaderStart(offset);
    }

    /** Returns what the log lacks only because of a broker's own settings, or null if it lacks nothing. */
    public @Nullable Eviction eviction() {
        return retention.eviction().current();
    }

    /**
     * Stores a leader's eviction, which may be empty, before the log starts again at the leader's log start.
     *
     * @throws DiskFullException if there is no space; the log is unchanged
     * @throws StorageException if the log has failed
     */
    public void inheritEviction(Eviction ofLeader) {
        try {
            retention.eviction().inherit(ofLeader);
        } catch (final NoSpaceException e) {
            throw context.diskFull("log cannot be emptied", e);
        } catch (final NoDescriptorException e) {
            throw context.noDescriptor("log cannot be emptied", e);
        } catch (final IOException e) {
            throw status.fail("log cannot be emptied", e);
        }
    }

    /** Returns the ages of the segment that holds an offset, or of the oldest one. An unknown age is 0. */
    public Ages agesAt(long offset) {
        final LogView view = segments.view();
        final int number = view.floor(offset);
        final Segment segment = view.segment(number);
        final long nowMs = context.storeClock().nowMs();
        final long lastMs = Math.min(nowMs, segment.age().lastMs(segment.size()));
        final long firstMs = Math.min(lastMs, segment.age().firstMs());
        return new Ages(
                Math.max(view.startOffset(), segment.baseOffset()),
                view.endOf(number, view.endOffset()),
                nowMs - firstMs,
                nowMs - lastMs);
    }

    /** Lets the next append start a segment, because it starts one in the leader's log. */
    public void beginSegment() {
        active.requestRoll();
    }

    /** Takes a leader's age for the first record of the active segment, so that both roll at the same time. */
    public void adoptFirstAge(long ageMs) {
        segments.view().active().age().begunBy(context.storeClock().nowMs() - ageMs);
    }

    /** Takes a leader's age for the records below an offset. The log must be a prefix of that leader's. */
    public void adoptAge(long endOffset, long ageMs) {
        retention.ages().adopt(endOffset, ageMs);
    }

    /**
     * How long the partition has had the records of one segment.
     *
     * @param fromOffset the first offset of the segment that is not deleted
     * @param toOffset the end of the segment
     * @param firstAgeMs the age of its first record, which only times a roll
     * @param lastAgeMs at most the age of its last record
     */
    public record Ages(long fromOffset, long toOffset, long firstAgeMs, long lastAgeMs) {}
}
