package io.tidemark.backup.internal;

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

/** What a point has of one partition. Compared by identity. */
final class PartitionBackup {
    static final String RECORDS_LOST = "the cluster has lost records that were already copied";

    private static final int GAPS_MAX = 8;
    private static final int REASON_LENGTH_MAX = 500;

    private final TopicPartition name;
    private final UUID topicId;
    private final List<Gap> gaps = new ArrayList<>();
    /** By producer id: the first offset of the transactions that continue after the cut. */
    private final Map<Long, Long> omitted = new TreeMap<>();

    private PartitionCopy copy;
    private @Nullable PartitionCopy next;
    private long completeMs;
    // The times of the last cuts that this writer has reached, and had reached before this pass. Not stored.
    private long reachedMs;
    private long reachedBeforeMs;
    /** Whether {@link #completeMs} is 0 only because a clock was wrong. Not stored. */
    private boolean wasComplete;

    private String reasonBehind = "";

    PartitionBackup(TopicPartition name, UUID topicId, PartitionCopy copy, long completeMs) {
        this.name = name;
        this.topicId = topicId;
        this.copy = copy;
        this.completeMs = completeMs;
    }

    TopicPartition name() {
        return name;
    }

    UUID topicId() {
        return topicId;
    }

    /** Returns the copy that a restore uses. */
    PartitionCopy copy() {
        return copy;
    }

    /** Returns the copy that replaces it after catching up, if there is one. */
    @Nullable
    PartitionCopy next() {
        return next;
    }

    /** Returns the time before which the copy has everything that was committed, or 0. */
    long completeMs() {
        return completeMs;
    }

    List<Gap> gaps() {
        return gaps;
    }

    boolean isBehind() {
        return !reasonBehind.isEmpty();
    }

    Behind behind() {
        return new Behind(name, Point.instantOrNull(completeMs), reasonBehind);
    }

    /** Forgets what held only for the previous cut. */
    void onNewCut() {
        omitted.clear();
        reachedBeforeMs = reachedMs;
        reasonBehind = copy.isBroken() ? reasonBehind : "";
    }

    /** Keeps the first reason of a cut. */
    void markBehind(String reason) {
        if (reasonBehind.isEmpty()) {
            reasonBehind = reason.substring(0, Math.min(reason.length(), REASON_LENGTH_MAX));
        }
    }

    /** Ends a copy that the partition no longer continues. It stays in the points until a new one has caught up. */
    void markBroken(PartitionCopy broken, String reason) {
        broken.markBroken();
        if (broken.equals(copy)) {
            reasonBehind = "it is being copied again, because " + reason;
        }
    }

    /** Ends the next copy too. */
    void markAllBroken(String reason) {
        markBroken(copy, reason);
        if (next != null) {
            next.markBroken();
        }
    }

    /** Replaces the times that are in the future. */
    void correctTimes(long nowMs, LongUnaryOperator correction) {
        wasComplete |= completeMs > 0;
        completeMs = correction.applyAsLong(completeMs);
        reachedMs = correction.applyAsLong(reachedMs);
        copy.beginBy(nowMs);
        if (next != null) {
            next.beginBy(nowMs);
        }
    }

    /** If the read was {@linkplain Copier#overtaken overtaken}, only a cut of an earlier pass is complete. */
    void onReached(long cutMs, boolean isOvertaken) {
        completeMs = !isOvertaken ? cutMs : Math.max(completeMs, reachedBeforeMs);
        reachedMs = cutMs;
    }

    void renew(PartitionCopy replacement) {
        next = replacement;
    }

    void onRenewed(PartitionCopy replacement) {
        copy = replacement;
        next = null;
        gaps.removeIf(gap -> gap.toOffset() <= copy.startOffset());
    }

    /** Follows the log start, and notes the records that it has passed since the backup began. */
    void raiseStart(PartitionCopy of, long offset) {
        if (of.equals(copy) && (completeMs > 0 || wasComplete) && of.endOffset() < offset) {
            addGap(of.endOffset(), offset, Gap.Cause.DELETED_BEFORE_COPY);
        }
        of.raiseStart(offset);
    }

    void addGap(long fromOffset, long toOffset, Gap.Cause cause) {
        // A partition that is trimmed often must not displace the report of a loss.
        gaps.removeIf(
                gap -> gap.cause() == cause && (cause == Gap.Cause.DELETED_BEFORE_COPY || gap.toOffset() == toOffset));
        gaps.add(new Gap(name, fromOffset, toOffset, cause));
        if (gaps.size() > GAPS_MAX) {
            gaps.remove(0);
        }
    }

    void omit(long producerId, long fromOffset) {
        omitted.merge(producerId, fromOffset, Math::min);
    }

    boolean omits(RecordBatch batch) {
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
