package io.tidemark.pipeline.context;

import io.tidemark.metadata.SlowestGroup;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.ring.LaneProxy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Sends commands to the conductor. Thread-safe and non-blocking; results arrive through {@link LaneProxy}. */
public interface ConductorProxy {
    /** The clients' requests that may wait in the conductor's queue. */
    int FORWARDED_MAX = 4096;

    /**
     * Requests a conditional write of a leader's partition state. Completed by {@link LaneProxy#isrResult}.
     *
     * @param shrinkReasons by broker id, why each follower is removed, such as "has lagged for 10 s"
     */
    void proposeIsr(PartitionId id, PartitionState proposed, Map<Integer, String> shrinkReasons);

    /**
     * Forwards a request that the lane does not handle. Completed by {@link LaneProxy#reply}, where an empty
     * reply closes the connection.
     *
     * @param header the SBE header and message; ownership passes to the conductor
     * @return false if too many requests wait, in which case no reply follows
     */
    boolean forward(int lane, long connectionId, int templateId, byte[] header);

    /** Reports a lost fetch or controller connection, so that the conductor can probe the peer. */
    void connectionLost(int broker, long incarnation);

    /** Returns the processes that do not reply to this broker's heartbeats. */
    default List<Replica> unheard() {
        return List.of();
    }

    /** Returns what the broker stores, in all its lanes. */
    StorageReport storage();

    /** Returns empty while the broker's disk has enough room. */
    default Optional<DiskShortage> diskShortage() {
        return Optional.empty();
    }

    /** Replaces what a lane knows of the groups that hold records, by topic id. Ownership of the map passes. */
    default void onSlowestGroups(int lane, Map<UUID, SlowestGroup> groups) {}

    /** Reports that a local replica is offline until its log is recovered. */
    void partitionFailed(PartitionId id, Throwable cause);

    /** Reports that the lane has dropped its roles, and takes none until the broker has registered again. */
    void laneReset(OutOfMemoryError cause);

    /** Reports that the lane has fenced itself and now rejects every request. */
    void laneFailed(Throwable cause);

    /** Reports that a follower knows a later leader epoch than the lane. May be called at any rate. */
    void laterEpochSeen(PartitionId id, int leaderEpoch);
}
