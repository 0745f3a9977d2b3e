package io.tidemark.pipeline.event;

import io.tidemark.partition.AcceptedRecords;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.Successors;
import org.jspecify.annotations.Nullable;

/**
 * Asks a partition's lane to {@linkplain PartitionLeader#prepareHandover prepare a handover}, and holds its last reply.
 * The conductor sends the same object repeatedly, but only when the lane has handled it.
 */
public final class HandoverRequest {
    public final PartitionId id;

    /** Both parts hold for the partition epoch of the successors. */
    public record Reply(Successors successors, AcceptedRecords accepted) {}

    /** Written by the lane. */
    private volatile @Nullable Reply reply;

    /** Set by the conductor, and then cleared by the lane. */
    private volatile boolean isInFlight;

    public HandoverRequest(PartitionId id) {
        this.id = id;
    }

    /** Returns false if the request is in flight. Otherwise the caller must send it. */
    public boolean begin() {
        if (isInFlight) {
            return false;
        }
        isInFlight = true;
        return true;
    }

    /** Returns the last reply, or null if the lane has not handled the request as the leader. */
    public @Nullable Reply reply() {
        return reply;
    }

    public void handle(@Nullable PartitionLeader leader, long nowNs) {
        try {
            reply = leader == null ? null : new Reply(leader.prepareHandover(nowNs), leader.acceptedRecords());
        } finally {
            isInFlight = false;
        }
    }
}
