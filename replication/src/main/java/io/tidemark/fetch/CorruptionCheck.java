package io.tidemark.fetch;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.LogSlice;
import io.tidemark.log.RecordBatch;

/**
 * Verifies the checksum of the first batch of a slice before it is sent. A receiver that finds a later batch corrupt
 * fetches again from its offset, which makes it the first. Owned by the progress stage.
 */
final class CorruptionCheck {
    private final PartitionFaults faults;
    private final RecordBatch batch = new RecordBatch();

    CorruptionCheck(PartitionFaults faults) {
        this.faults = faults;
    }

    /**
     * Returns true if the first batch is corrupt and the partition will be fenced. If no other replica can take over,
     * returns false and leaves detection to the receiver. The caller keeps the slice's lease.
     */
    boolean fenceIfCorrupt(ServedPartition partition, LogSlice slice) {
        try {
            batch.wrap(slice.buffer(), slice.index(), slice.length());
            batch.ensureValid();
            return false;
        } catch (InvalidBatchException e) {
            return faults.onCorruption(
                    partition,
                    new CorruptLogException(
                            "stored batch is corrupt: partition=" + partition.id + ", offset=" + slice.baseOffset()
                                    + ", cause=" + e.getMessage(),
                            e));
        }
    }
}
