package io.tidemark.conductor;

import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.event.IsrOutcome;
import org.jspecify.annotations.Nullable;

/** Returns the outcome of an ISR write to the lane that proposed it. */
record IsrListener(ControlPlane plane, Lanes lanes, MetadataApplier metadata) implements IsrProposals.Events {
    @Override
    public void decided(PartitionId id, PartitionState proposed, IsrOutcome outcome, @Nullable PartitionState stored) {
        lanes.send(id, lane -> lane.isrResult(id, proposed, outcome, stored));
    }

    @Override
    public void partitionSeen(StoredPartition partition) {
        metadata.partitionSeen(partition);
    }

    @Override
    public void registrationGone(String reason) {
        plane.loseRegistration(reason);
    }

    @Override
    public void attemptFailed(Throwable cause) {
        plane.attemptFailed(cause);
    }
}
