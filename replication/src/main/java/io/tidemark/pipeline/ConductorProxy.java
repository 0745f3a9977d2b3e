package io.tidemark.pipeline;

import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.util.Map;

/** Sends commands to the conductor. Thread-safe and non-blocking; results arrive through {@link LaneProxy}. */
public interface ConductorProxy {
    /**
     * Requests a conditional write of a leader's partition state. Completed by {@link LaneProxy#isrResult}.
     *
     * @param shrinkReasons by broker id, why each follower is removed, such as "has lagged for 10 s"
     */
    void proposeIsr(PartitionId id, PartitionState proposed, Map<Integer, String> shrinkReasons);

    /**
     * Forwards a request that the lane does not handle. Completed by {@link LaneProxy#reply}.
     *
     * @param header the SBE header and message; ownership passes to the conductor
     */
    void forward(int lane, long connectionId, int templateId, byte[] header);

    /** Reports a lost fetch or controller connection, so that the conductor can probe the peer. */
    void connectionLost(int broker, long incarnation);

    /** Reports that a local replica is offline until its log is recovered. */
    void partitionFailed(PartitionId id, Throwable cause);

    /** Reports that the lane has fenced itself and now rejects every request. */
    void laneFailed(Throwable cause);

    /** Reports that a follower knows a later leader epoch than the lane. May be called at any rate. */
    void laterEpochSeen(PartitionId id, int leaderEpoch);
}
