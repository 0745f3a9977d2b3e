package io.tidemark.fetch;

import io.tidemark.log.CorruptLogException;

/** Receives log failures, so that only the affected partitions are fenced. */
public interface PartitionFaults {
    /** Reports a failed log. The partition is fenced after the current event, not during this call. */
    void onFault(ServedPartition partition, Throwable cause);

    /** Reports corrupt data. Returns whether the partition will be fenced, which requires another replica. */
    boolean onCorruption(ServedPartition partition, CorruptLogException cause);

    /**
     * Called before a log's mapped memory is accessed. The JVM may report a memory fault late, so any log accessed in
     * the current batch of work may be its cause.
     */
    void onTouch(ServedPartition partition);
}
