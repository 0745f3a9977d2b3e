package io.tidemark.backup.internal.store;

import io.tidemark.backup.Behind;
import io.tidemark.backup.Gap;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TopicPartition;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * What a restore point has of one partition: which records, up to what time they are complete, and what is missing.
 *
 * <p>The records are in the <i>journal</i>, the one log that holds the backup. A <i>copy</i> is the series of the
 * journal's chunks that covers the partition from its start to its end. In each round, the writer takes a <i>cut</i>,
 * which is an end offset for each partition at one time, and extends the copy up to it in a <i>pass</i>. A round can
 * have several cuts and passes, and ends with a {@link Point} that stores this state. A restore reads only
 * {@link #copy()}. To replace that copy, the writer builds {@link #next()} beside it.
 *
 * <table>
 * <caption>States, of which the last can accompany each of the others</caption>
 * <tr><th>state</th><th>meaning</th><th>ends</th></tr>
 * <tr><td>up to date</td><td>the copy has everything below the last cut</td>
 *     <td>when the partition is marked as behind</td></tr>
 * <tr><td>behind</td><td>the copy may lack something of the last cut, and {@link #behind} says why</td>
 *     <td>with the next cut, which decides anew</td></tr>
 * <tr><td>broken</td>
 *     <td>the log no longer continues the copy, as after an unclean election, so the copy does not grow and the
 *     partition stays behind</td>
 *     <td>when the next copy replaces it</td></tr>
 * <tr><td>being renewed</td><td>a next copy is catching up</td><td>with {@link #onRenewed}</td></tr>
 * </table>
 *
 * <p>Instances are compared by identity, and serve as keys in the maps of the cuts. The methods that write and read the
 * fields are part of the stored format, whose rules {@link Point} has.
 */
public final class PartitionBackup {
    private static final int GAPS_MAX = 8;
    private static final int REASON_LENGTH_MAX = 500;

    private final TopicPartition name;
    private final UUID topicId;
    /**
     * The ranges of offsets whose records were gone before the writer could copy them, in the order of their report.
     */
    private final List<Gap> gaps = new ArrayList<>();
    /**
     * By producer id: the offset from which a restore of this point skips that producer's transactional batches. They
     * are in the copy, but their transaction has further records above the cut, so a restore would bring back only a
     * part.
     */
    private final Map<Long, Long> omitted = new TreeMap<>();

    private PartitionCopy copy;
    private @Nullable PartitionCopy next;
    private long completeMs;
    // The time of the last cut that the copy has reached, even in a read that was overtaken, and the value that it had
    // before this pass. See onReached. Not stored.
    private long reachedMs;
    private long reachedBeforeMs;
    /**
     * Whether {@link #completeMs} was ever above 0 when the writer read its clock. The correction of a wrong clock can
     * reset that time to 0, and {@link #raiseStart} must still report gaps then. Not stored.
     */
    private boolean wasComplete;

    /** Why the partition is behind, or empty if it is not. */
    private String reasonBehind = "";

    /** Whether the log has lost records of the current copy since the last point. Not stored. */
    private boolean hasLostRecords;

    /** Whether the topic had {@code retention.consumed.ms} at the last cut. Not stored. */
    private boolean deletesConsumed;

    /** What such a topic has deleted before its copy, until {@link #explainDeletion} is called. Not stored. */
    private @Nullable Gap unexplained;

    public PartitionBackup(TopicPartition name, UUID topicId, PartitionCopy copy, long completeMs) {
        this.name = name;
        this.topicId = topicId;
        this.copy = copy;
        this.completeMs = completeMs;
    }

    public TopicPartition name() {
        return name;
    }

    public UUID topicId() {
        return topicId;
    }

    /** Returns the copy that a restore uses. */
    public PartitionCopy copy() {
        return copy;
    }

    /** Returns the copy that replaces it after catching up, if there is one. */
    public @Nullable PartitionCopy next() {
        return next;
    }

    /** Returns the time before which the copy has everything that was committed, or 0. */
    public long completeMs() {
        return completeMs;
    }

    public List<Gap> gaps() {
        return gaps;
    }

    public boolean isBehind() {
        return !reasonBehind.isEmpty();
    }

    public Behind behind() {
        return new Behind(name, Point.instantOrNull(completeMs), reasonBehind);
    }

    /** Forgets what held only for the previous cut. The writer calls it before each pass. */
    public void onNewCut() {
        // A transaction that the previous cut has split may be whole below this one. If its entry stayed, every later
        // point would omit it, and all later transactions of its producer.
        omitted.clear();
        reachedBeforeMs = reachedMs;
        // No pass reads a broken copy, so the partition could otherwise look up to date from the next cut on.
        reasonBehind = copy.isBroken() ? reasonBehind : "";
    }

    /**
     * Marks the partition as behind until the next cut. The first reason of a cut stays. A long one is shortened,
     * because the point stores it, and {@code writeUTF} fails above 65,535 bytes.
     */
    public void markBehind(String reason) {
        if (reasonBehind.isEmpty()) {
            reasonBehind = reason.substring(0, Math.min(reason.length(), REASON_LENGTH_MAX));
        }
    }

    /**
     * Ends a copy that the partition's log no longer continues. The current copy stays in the points until a new one
     * has caught up, so a restore still gets its records. If only the next copy breaks, the partition is not behind,
     * and the writer begins another.
     */
    public void markBroken(PartitionCopy broken, String reason) {
        broken.markBroken();
        if (broken.equals(copy)) {
            reasonBehind = "it is being copied again, because " + reason;
        }
    }

    /** Ends both copies. The next one would otherwise continue in the log's new history, and be a mix of two. */
    public void markAllBroken(String reason) {
        markBroken(copy, reason);
        if (next != null) {
            next.markBroken();
        }
    }

    /** Ends the copies, because the log no longer has records of the current one. */
    public void markLost() {
        hasLostRecords = true;
        markAllBroken("the cluster has lost records that were already copied");
    }

    public boolean hasLostRecords() {
        return hasLostRecords;
    }

    void onInPoint() {
        hasLostRecords = false;
    }

    /**
     * Replaces the times that are in the future, as {@link Point#readClock} explains. That includes {@link #reachedMs},
     * from which {@link #onReached} could otherwise bring a wrong time back.
     */
    void correctTimes(long nowMs, LongUnaryOperator correction) {
        wasComplete |= completeMs > 0;
        completeMs = correction.applyAsLong(completeMs);
        reachedMs = correction.applyAsLong(reachedMs);
        copy.beginBy(nowMs);
        if (next != null) {
            next.beginBy(nowMs);
        }
    }

    /**
     * Notes that the copy has reached the cut of a time.
     *
     * <p>A read is overtaken if it meets offsets that compaction or a deletion has
     * emptied. The first pass reaches the cut of 12:00:00 at offset 100, but a key's value at 40 is gone because of a
     * newer one at 120. The copy lacks the key, so it is not complete up to 12:00:00. The second pass reaches the cut
     * of 12:00:02 at 130, and so has the value at 120. Even if that pass is overtaken too, the copy is now complete up
     * to 12:00:00. Without this step, the time of a partition that is overtaken in every pass would never advance.
     */
    public void onReached(long cutMs, boolean isOvertaken) {
        completeMs = !isOvertaken ? cutMs : Math.max(completeMs, reachedBeforeMs);
        reachedMs = cutMs;
    }

    /** Begins a next copy, and discards one that was still catching up. */
    public void renew(PartitionCopy replacement) {
        next = replacement;
    }

    /**
     * Makes the next copy the one that a restore uses. The gaps below its start are no longer reported, because they
     * are outside the offsets that it covers.
     */
    public void onRenewed(PartitionCopy replacement) {
        copy = replacement;
        next = null;
        gaps.removeIf(gap -> gap.toOffset() <= copy.startOffset());
    }

    /**
     * Moves a copy's start to the log's start, and reports the records that were deleted before they were copied.
     *
     * <p>If the copy ends at 100 and the log now starts at 150, the offsets 100 to 149 are a gap. But each copy begins
     * empty at offset 0, and a log that already starts at 5,000 then is no loss. So there is no gap for the next copy,
     * nor for a partition that has never been complete, as in the first round of a backup.
     */
    public void raiseStart(PartitionCopy of, long offset) {
        if (of.equals(copy) && (completeMs > 0 || wasComplete) && of.endOffset() < offset) {
            if (deletesConsumed) {
                final long fromOffset = unexplained == null ? of.endOffset() : unexplained.fromOffset();
                unexplained = new Gap(name, fromOffset, offset, Gap.Cause.DELETED_BEFORE_COPY);
            } else {
                addGap(of.endOffset(), offset, Gap.Cause.DELETED_BEFORE_COPY);
            }
        }
        of.raiseStart(offset);
    }

    public boolean deletesConsumed() {
        return deletesConsumed;
    }

    public void deletesConsumed(boolean isSet) {
        deletesConsumed = isSet;
    }

    public boolean hasUnexplainedDeletion() {
        return unexplained != null;
    }

    /**
     * Reports the last deletion as a gap only if a group had not consumed its records, as with {@code retention.bytes}.
     *
     * @param consumedBelow the lowest offset of the groups, read after the deletion
     */
    public void explainDeletion(long consumedBelow) {
        if (unexplained != null && consumedBelow < unexplained.toOffset()) {
            addGap(Math.max(unexplained.fromOffset(), consumedBelow), unexplained.toOffset(), unexplained.cause());
        }
        unexplained = null;
    }

    /** Reports a gap. The point keeps the newest eight, so that its size is bounded. */
    public void addGap(long fromOffset, long toOffset, Gap.Cause cause) {
        // Only the newest deletion is kept. An application that trims its log often can cause one in each round, and
        // eight of them would displace the report of records that the cluster has lost. A next copy meets such a loss
        // again, so a gap with the same cause and end replaces the earlier report.
        gaps.removeIf(
                gap -> gap.cause() == cause && (cause == Gap.Cause.DELETED_BEFORE_COPY || gap.toOffset() == toOffset));
        gaps.add(new Gap(name, fromOffset, toOffset, cause));
        if (gaps.size() > GAPS_MAX) {
            gaps.remove(0);
        }
    }

    /** Makes a restore of this point skip a producer's transactions from an offset on. The lowest offset counts. */
    public void omit(long producerId, long fromOffset) {
        omitted.merge(producerId, fromOffset, Math::min);
    }

    /** Returns whether a restore of this point skips a batch of the copy. */
    public boolean omits(RecordBatch batch) {
        return batch.isTransactional()
                && batch.baseOffset() >= omitted.getOrDefault(batch.producerId(), Long.MAX_VALUE);
    }

    void write(DataOutput out) throws IOException {
        copy.write(out);
        out.writeLong(completeMs);
        out.writeUTF(reasonBehind);
        out.writeBoolean(next != null);
        if (next != null) {
            next.write(out);
        }
        out.writeInt(gaps.size());
        for (Gap gap : gaps) {
            out.writeLong(gap.fromOffset());
            out.writeLong(gap.toOffset());
            out.writeUTF(gap.cause().name());
        }
        out.writeInt(omitted.size());
        for (Map.Entry<Long, Long> entry : omitted.entrySet()) {
            out.writeLong(entry.getKey());
            out.writeLong(entry.getValue());
        }
    }

    /**
     * Writes this partition's part of the point's addition, which release 0.8 ignores. It has no flag for the next
     * copy, because {@link #read} has already learned whether there is one.
     */
    void writeAddition(DataOutput out) throws IOException {
        LastBatch.write(out, copy.lastBatch());
        if (next != null) {
            LastBatch.write(out, next.lastBatch());
        }
    }

    void readAddition(DataInput in) throws IOException {
        copy.lastBatch(LastBatch.read(in));
        if (next != null) {
            next.lastBatch(LastBatch.read(in));
        }
    }

    static PartitionBackup read(DataInput in, TopicPartition name, UUID topicId) throws IOException {
        final PartitionBackup partition = new PartitionBackup(name, topicId, PartitionCopy.read(in), in.readLong());
        partition.reasonBehind = in.readUTF();
        partition.next = in.readBoolean() ? PartitionCopy.read(in) : null;
        for (int left = in.readInt(); left > 0; left--) {
            partition.gaps.add(new Gap(name, in.readLong(), in.readLong(), Gap.Cause.valueOf(in.readUTF())));
        }
        for (int left = in.readInt(); left > 0; left--) {
            partition.omitted.put(in.readLong(), in.readLong());
        }
        return partition;
    }
}
