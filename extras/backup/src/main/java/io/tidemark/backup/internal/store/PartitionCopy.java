package io.tidemark.backup.internal.store;

import io.tidemark.wire.GroupOffset;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** One series of chunks in the journal, which cover a partition's offsets from its start to its end. */
public final class PartitionCopy {
    private final long id;
    private long beganMs;
    private long startOffset;
    private long endOffset;
    private int leaderEpoch = -1;
    private long safeBelow = GroupOffset.UNCHECKED;
    private long sizeBytes;
    private boolean isBroken;
    private @Nullable LastBatch lastBatch;
    /** The client's count of lost connections when the log was last known to continue this copy. Not stored. */
    private long checkedAt = -1;

    public PartitionCopy(long id, long beganMs) {
        this.id = id;
        this.beganMs = beganMs;
    }

    /** Returns the journal's end offset when the copy began. Its chunks carry this number. */
    public long id() {
        return id;
    }

    public long beganMs() {
        return beganMs;
    }

    /** A begin in the future would postpone the next copy, and with it the expiry of this one. */
    void beginBy(long nowMs) {
        beganMs = Math.min(beganMs, nowMs);
    }

    public long startOffset() {
        return startOffset;
    }

    public long endOffset() {
        return endOffset;
    }

    /** Returns the leader epoch of the last batch, or -1. */
    public int leaderEpoch() {
        return leaderEpoch;
    }

    /** Returns the state of the check for missed tombstones. */
    public long safeBelow() {
        return safeBelow;
    }

    public long sizeBytes() {
        return sizeBytes;
    }

    /** Returns whether the partition no longer continues this copy, which then stays as it is. */
    public boolean isBroken() {
        return isBroken;
    }

    /** Returns the batch that a {@code HistoryCheck} compares with the log. */
    public @Nullable LastBatch lastBatch() {
        return lastBatch;
    }

    public void lastBatch(@Nullable LastBatch batch) {
        lastBatch = batch;
    }

    public boolean isCheckedAt(long lostConnections) {
        return checkedAt == lostConnections;
    }

    public void onChecked(long lostConnections) {
        checkedAt = lostConnections;
    }

    /** Keeps the former batch if the brokers may have restarted since its check, because the next check needs it. */
    public void onLastBatch(LastBatch batch, long lostConnections) {
        if (lastBatch == null || isCheckedAt(lostConnections)) {
            lastBatch = batch;
            checkedAt = lostConnections;
        }
    }

    /** Continues a copy without records as a new one, which needs nothing older from the journal. */
    public void continueIn(PartitionCopy fresh) {
        fresh.startOffset = startOffset;
        fresh.endOffset = endOffset;
    }

    /** Follows the partition's log start, which may have passed the copy's end. */
    public void raiseStart(long offset) {
        startOffset = Math.max(startOffset, offset);
        if (endOffset <= offset) {
            endOffset = offset;
            leaderEpoch = -1;
            lastBatch = null;
            safeBelow = GroupOffset.UNCHECKED;
        }
    }

    public void onChunk(long toOffset, int epoch, int bytes) {
        endOffset = toOffset;
        leaderEpoch = epoch;
        sizeBytes += bytes;
    }

    public void onReadEnded(long newSafeBelow) {
        safeBelow = newSafeBelow;
    }

    void markBroken() {
        isBroken = true;
    }

    void write(DataOutput out) throws IOException {
        out.writeLong(id);
        out.writeLong(beganMs);
        out.writeLong(startOffset);
        out.writeLong(endOffset);
        out.writeInt(leaderEpoch);
        out.writeLong(safeBelow);
        out.writeLong(sizeBytes);
        out.writeBoolean(isBroken);
    }

    static PartitionCopy read(DataInput in) throws IOException {
        final PartitionCopy copy = new PartitionCopy(in.readLong(), in.readLong());
        copy.startOffset = in.readLong();
        copy.endOffset = in.readLong();
        copy.leaderEpoch = in.readInt();
        copy.safeBelow = in.readLong();
        copy.sizeBytes = in.readLong();
        copy.isBroken = in.readBoolean();
        return copy;
    }
}
