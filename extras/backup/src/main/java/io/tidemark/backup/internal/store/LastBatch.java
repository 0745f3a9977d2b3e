package io.tidemark.backup.internal.store;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.format.BatchDescriptor;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteOrder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a batch at the end of a copy, so that the writer can recognize it in the log.
 *
 * @param origin a hash of the fields that compaction keeps: the leader epoch, the producer and the base timestamp
 * @param isWhole whether it has a record at each of its offsets
 */
public record LastBatch(long baseOffset, long nextOffset, int origin, int crc, boolean isWhole, boolean isCompressed) {
    /** Returns null for a batch without records, which may stand for any other. */
    public static @Nullable LastBatch of(RecordBatch batch) {
        if (batch.recordCount() == 0 || batch.isLost()) {
            return null;
        }
        return new LastBatch(
                batch.baseOffset(),
                batch.nextOffset(),
                List.of(batch.leaderEpoch(), batch.producerId(), batch.baseTimestamp())
                        .hashCode(),
                batch.buffer().getInt(batch.index() + BatchDescriptor.CRC, ByteOrder.BIG_ENDIAN),
                batch.recordCount() == batch.nextOffset() - batch.baseOffset(),
                batch.isCompressed());
    }

    public boolean overlaps(LastBatch other) {
        return baseOffset < other.nextOffset && other.baseOffset < nextOffset;
    }

    /** Returns whether this batch and an overlapping one can be the same, either before or after a compaction. */
    public boolean matches(LastBatch other) {
        if (origin != other.origin) {
            return false;
        }
        if (baseOffset != other.baseOffset || nextOffset != other.nextOffset) {
            // Compaction splits only compressed batches.
            return isCompressed || other.isCompressed;
        }
        return !isWhole || !other.isWhole || crc == other.crc;
    }

    static void write(DataOutput out, @Nullable LastBatch batch) throws IOException {
        out.writeBoolean(batch != null);
        if (batch != null) {
            out.writeLong(batch.baseOffset);
            out.writeLong(batch.nextOffset);
            out.writeInt(batch.origin);
            out.writeInt(batch.crc);
            out.writeBoolean(batch.isWhole);
            out.writeBoolean(batch.isCompressed);
        }
    }

    static @Nullable LastBatch read(DataInput in) throws IOException {
        return in.readBoolean()
                ? new LastBatch(
                        in.readLong(), in.readLong(), in.readInt(), in.readInt(), in.readBoolean(), in.readBoolean())
                : null;
    }
}
