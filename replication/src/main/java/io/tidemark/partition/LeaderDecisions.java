package io.tidemark.partition;

import java.util.Map;

/** Receives the output of a {@link PartitionLeader}, synchronously on its thread. */
public interface LeaderDecisions {
    /** Returns true to defer ISR proposals while they cannot be written. */
    boolean isIsrFrozen();

    /** Returns whether the brokers run the coordination store, which then stops with them. */
    default boolean isStoreEmbedded() {
        return false;
    }

    /**
     * Requests a conditional write at the next partition epoch. At most one proposal is in flight.
     *
     * @param shrinkReasons by broker id, why each follower is removed, such as "has lagged for 10 s"
     */
    void proposeIsr(PartitionState proposed, Map<Integer, String> shrinkReasons);

    /** Reports a new high watermark. Values increase strictly within an epoch. */
    void highWatermarkAdvanced(long highWatermark);
}
