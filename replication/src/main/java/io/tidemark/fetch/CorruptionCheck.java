package io.tidemark.fetch;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.LogSlice;
import io.tidemark.log.RecordBatch;

/**
 * Looks at bytes that are about to be sent: a disk may give others than it was given. Only the first batch is summed.
 * Whoever gets a damaged one asks again at its offset, and then it is the first. Owned by the progress stage.
 */
final class CorruptionCheck {
    private final PartitionFaults faults;
    private final RecordBatch batch = new RecordBatch();

    /**
     * Creates a check.
     *
     * @param faults is told of damage
     */
    CorruptionCheck(PartitionFaults faults) {
        this.faults = faults;
    }

    /**
     * Whether the first batch is damaged, and the partition is given up for that.
     *
     * @param partition whose bytes they are
     * @param slice with a lease, which stays the caller's
     * @return false too if no other replica could take over: then the receiver finds the damage
     */
    boolean isGivenUp(ServedPartition partition, LogSlice slice) {
        try {
            batch.wrap(slice.buffer(), slice.index(), slice.length());
            batch.ensureValid();
            return false;
        } catch (InvalidBatchException e) {
            return faults.onDamage(
                    partition,
                    new CorruptLogException(
                            "stored batch is damaged: partition=" + partition.id + ", offset=" + slice.baseOffset()
                                    + ", cause=" + e.getMessage(),
                            e));
        }
    }
}
