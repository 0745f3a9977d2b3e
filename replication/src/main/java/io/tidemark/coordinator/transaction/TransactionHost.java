package io.tidemark.coordinator.transaction;

import io.tidemark.partition.PartitionId;
import io.tidemark.wire.TransactionRef;
import java.util.List;
import java.util.UUID;

/** What a {@link TransactionCoordinator} needs from the partition that it runs on. */
public interface TransactionHost {
    /** A decided transaction, which needs a marker in each of its partitions. */
    record Decision(String id, TransactionRef transaction, boolean commits, List<PartitionId> partitions) {}

    PartitionId partition();

    int leaderEpoch();

    /** Returns the last leader epoch that began without some committed records, or -1. */
    int lossEpoch();

    /** Returns the wall clock, which only descriptions and the choice of producer ids use. */
    long timeMs();

    /** Returns a topic's name, or an empty string. */
    String topicName(UUID topicId);

    /**
     * Writes the markers once everything appended so far is committed, and then calls {@link
     * TransactionCoordinator#onMarkersCommitted}.
     */
    void writeMarkers(Decision decision);

    /** Reports that a transaction was aborted without a request of its producer. */
    void onAborted(String id, String reason);
}
