package io.tidemark.conductor.controller;

import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.coordination.Key;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Successors;
import java.util.Optional;
import java.util.UUID;

/** Connects the controller to the broker that runs it. Called on the conductor's thread. */
public interface ControllerEvents {
    void elected(long epoch);

    void left(long epoch, String reason);

    /** A partition state was written or read; it may be stale. */
    void partitionSeen(StoredPartition partition);

    void topicChanged(TopicState topic);

    void topicDeleted(UUID topicId);

    /** Returns the end of a local log; empty if it is not open or has failed. */
    Optional<LogEnd> logEnd(PartitionId id);

    /** Makes this broker, as the leader of the state, prepare a handover. Returns who can replace it so far. */
    default Successors prepareHandover(PartitionId id, PartitionState state) {
        return Successors.all(state);
    }

    /** Returns the replication throttle of this broker in bytes per second. */
    long throttleRate();

    /** Reports that the replicas that were added to a broker make no progress, and how long it gets no others. */
    void growthStalled(int broker, int partitions, long pauseNs);

    /** The connection with a broker broke or could not be made. */
    void linkLost(int broker, long incarnation);

    /** Reports a rejected request that an operator wrote under {@code /admin}. */
    void inboxRejected(Key key, String reason);

    /** Reports a malformed value, which is skipped. */
    void malformedValue(MetadataFormatException broken);

    /** Reports a failed call that will be retried. */
    void attemptFailed(Throwable cause);
}
