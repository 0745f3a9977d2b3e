package io.tidemark.fetch;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.partition.PartitionLeader;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the start of a slice before it is sent. A receiver that finds a later batch corrupt fetches again from its
 * offset, which makes it the first. Owned by the progress stage.
 */
final class CorruptionCheck {
    private final PartitionFaults faults;
    private final RecordBatch batch = new RecordBatch();
    private final StoredOffsets offsets = new StoredOffsets();

    CorruptionCheck(PartitionFaults faults) {
        this.faults = faults;
    }

    /**
     * Checks a read below the log end that did not start at the requested offset.
     *
     * @param slice the result of the read, closed if it found nothing
     * @throws CorruptLogException if a wrong base offset is the reason
     */
    void requireOffsets(ServedPartition partition, long offset, LogSlice slice) {
        if (slice.isOpen() && slice.baseOffset() == offset) {
            return;
        }
        try {
            String problem = offsets.problemAt(partition, offset);
            if (problem != null) {
                throw corrupt(partition, offset, problem + ", field=baseOffset", null);
            }
        } catch (InvalidBatchException e) {
            throw corrupt(partition, offset, e.getMessage(), e);
        } catch (OffsetOutOfRangeException e) {
            // Retention has deleted a neighbour meanwhile.
        }
    }

    /**
     * Returns true if the first batch is corrupt and the partition will be fenced. If no other replica can take over,
     * returns false and leaves detection to the receiver. The caller keeps the slice's lease.
     */
    boolean fenceIfCorrupt(ServedPartition partition, LogSlice slice) {
        long lastOffset = slice.baseOffset();
        try {
            batch.wrap(slice.buffer(), slice.index(), slice.length());
            lastOffset = Math.min(batch.nextOffset(), slice.nextOffset()) - 1;
            batch.ensureValid();
        } catch (InvalidBatchException e) {
            return report(partition, slice, lastOffset, e);
        }
        return fenceIfWrongEpoch(partition, slice);
    }

    /** Like {@link #fenceIfCorrupt}, for the leader epochs of two batches: a follower rejects both if they decrease. */
    boolean fenceIfWrongEpoch(ServedPartition partition, LogSlice slice) {
        try {
            batch.wrap(slice.buffer(), slice.index(), slice.length());
            int size = batch.sizeInBytes();
            boolean isRight = hasItsEpoch(partition);
            if (isRight && size < slice.length()) {
                batch.wrap(slice.buffer(), slice.index() + size, slice.length() - size);
                isRight = hasItsEpoch(partition);
            }
            if (!isRight) {
                throw new InvalidBatchException("the log's epochs contradict the batch: baseOffset="
                        + batch.baseOffset() + ", field=partitionLeaderEpoch, stored=" + batch.leaderEpoch());
            }
            return false;
        } catch (InvalidBatchException e) {
            return report(partition, slice, slice.baseOffset(), e);
        }
    }

    /** The log may start inside the corrupt batch. */
    private boolean report(ServedPartition partition, LogSlice slice, long lastOffset, InvalidBatchException cause) {
        return faults.onCorruption(
                partition,
                Math.max(lastOffset, Math.max(slice.baseOffset(), partition.log.logStartOffset())),
                corrupt(partition, slice.baseOffset(), cause.getMessage(), cause));
    }

    private boolean hasItsEpoch(ServedPartition partition) {
        Log log = partition.log;
        int epoch = batch.leaderEpoch();
        PartitionLeader leader = partition.leader();
        if (leader != null && epoch == partition.leaderEpoch() && batch.baseOffset() >= leader.epochStartOffset()) {
            return true;
        }
        if (epoch < 0 || epoch > log.replica().latestEpoch()) {
            return false;
        }
        if (batch.isLost()) {
            // Its range may span epochs.
            return true;
        }
        // A log from Kafka may not know its earliest epochs.
        EpochEnd own = log.replica().endOffsetForEpoch(epoch);
        EpochEnd before = log.replica().endOffsetForEpoch(epoch - 1);
        return (own.epoch() == Log.NO_EPOCH || own.endOffset() > batch.baseOffset())
                && (before.epoch() == Log.NO_EPOCH || before.endOffset() < batch.nextOffset());
    }

    static CorruptLogException corrupt(
            ServedPartition partition, long offset, @Nullable String problem, @Nullable Throwable cause) {
        return new CorruptLogException(
                "stored batch is corrupt: log=" + partition.log.partition() + ", offset=" + offset + ", cause="
                        + problem,
                cause);
    }
}
