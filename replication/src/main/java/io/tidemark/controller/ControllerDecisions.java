package io.tidemark.controller;

import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import io.tidemark.partition.Successors;
import java.util.Optional;

/** Receives the output of a {@link ControllerCore}, synchronously on its thread. */
public interface ControllerDecisions {
    /**
     * Writes a partition state conditionally, checking the controller epoch in the same transaction. At most one write
     * per partition is in flight. Completed by {@link ControllerCore#onWriteCommitted}, {@link
     * ControllerCore#onWriteConflict} or {@link ControllerCore#onWriteUnknown}.
     */
    void writePartition(PartitionId id, StateVersion expected, PartitionState state);

    /**
     * Stores a topic and its new partitions. The topic key goes in the last transaction, so readers see all or nothing.
     * Each transaction checks the controller epoch and is retried until its outcome is known. Completed by {@link
     * ControllerCore#onTopicStored} or {@link ControllerCore#onTopicNotStored}.
     */
    void storeTopic(long requestId, TopicChange change);

    /**
     * Replaces a topic with a tombstone in one transaction, which checks the controller epoch and is retried until its
     * outcome is known. Completed by {@link ControllerCore#onTopicDeleted} or {@link ControllerCore#onTopicNotDeleted}.
     * This or a later controller then deletes the partition states.
     */
    void deleteTopic(long requestId, TopicState topic);

    /** Sends changed topic settings to the brokers. */
    void publishTopic(TopicState topic);

    /** Notifies the brokers that a topic was deleted. */
    void publishDeletion(TopicState topic);

    /** Sends a newly stored partition state to the brokers. */
    void publish(PartitionId id, PartitionState state, StateVersion version);

    /** Tells the brokers why a partition is offline. An empty reason leaves it to {@link OfflineReason#of} again. */
    void publishOfflineReason(PartitionId id, String reason);

    /** Requests a replica's log end for {@link ControllerCore#onLogEnd}. The core retries if no reply arrives. */
    void askLogEnd(PartitionId id, Replica replica);

    /**
     * Asks the leader of the state to prepare a handover (R14a). The core repeats the request for as long as it waits.
     *
     * @return the reply if it is known at once; otherwise it goes to {@link ControllerCore#onSuccessors}
     */
    default Optional<Successors> askSuccessors(PartitionId id, PartitionState state) {
        return Optional.of(Successors.all(state));
    }

    /** Reports that the replicas that were added to a broker make no progress, and how long it gets no others. */
    void growthStalled(int broker, int partitions, long pauseNs);

    /** Called once per request, unless the controller resigns first. */
    void reply(long requestId, AdminResult result);
}
