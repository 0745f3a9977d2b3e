package io.tidemark.partition;

import java.util.Map;

/** Receiver of what a {@link PartitionLeader} decides. Called from within its methods, on the same thread. */
public interface LeaderDecisions {
    /**
     * Whether no change of the ISR may be asked for now, because nobody could write it for long.
     *
     * @return true to be asked again later
     */
    boolean isIsrFrozen();

    /**
     * Asks for a conditional write of the state record. At most one proposal of a leader is outstanding.
     *
     * @param proposed the wanted record; its partition epoch is that of the stored record plus one
     * @param shrinkReasons by broker id, why each follower is removed, such as "has lagged for 10 s"
     */
    void proposeIsr(PartitionState proposed, Map<Integer, String> shrinkReasons);

    /**
     * Tells that records were committed.
     *
     * @param highWatermark the new exclusive end of what is committed, higher than any told before in this epoch
     */
    void highWatermarkAdvanced(long highWatermark);
}
