package io.tidemark.fetch;

import io.tidemark.log.CorruptLogException;
import io.tidemark.partition.PartitionId;

/** Receives the problems of single partitions, so that the others are unaffected. */
public interface PartitionFaults {
    /** Reports a failed log. The partition is fenced after the current event, not during this call. */
    void onFault(ServedPartition partition, Throwable cause);

    /** Reports corrupt data. Returns whether the partition will be fenced, which requires another replica. */
    boolean onCorruption(ServedPartition partition, long lastOffset, CorruptLogException cause);

    /**
     * Called before a log's mapped memory is accessed. The JVM may report a memory fault late, so any log accessed in
     * the current batch of work may be its cause.
     */
    void onTouch(ServedPartition partition);

    /** Reports a fetch in a leader epoch that this lane does not know yet. */
    void onUnknownEpoch(PartitionId id, int leaderEpoch);
}
