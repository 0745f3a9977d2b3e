package io.tidemark.conductor;

import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.conductor.controller.ControllerEvents;
import io.tidemark.coordination.Key;
import io.tidemark.fetch.ReplicationThrottle;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Successors;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Applies the decisions of this broker's controller locally; other brokers receive them as requests. */
record ControllerListener(
        ControlPlane plane,
        MetadataApplier metadata,
        RoleDriver roles,
        MaintenanceAgent maintenance,
        ReplicationThrottle throttle,
        ConductorEventLogger log)
        implements ControllerEvents {
    @Override
    public void elected(long epoch) {
        maintenance.controllerEpochSeen(epoch);
        log.elected(epoch);
    }

    @Override
    public void left(long epoch, String reason) {
        log.resigned(epoch, reason);
    }

    @Override
    public void partitionSeen(StoredPartition partition) {
        metadata.partitionSeen(partition);
    }

    @Override
    public void topicChanged(TopicState topic) {
        metadata.configured(topic);
    }

    @Override
    public void topicDeleted(UUID topicId) {
        metadata.deleted(List.of(topicId));
    }

    @Override
    public Optional<LogEnd> logEnd(PartitionId id) {
        return roles.logEnd(id);
    }

    @Override
    public Successors prepareHandover(PartitionId id, PartitionState state) {
        return plane.prepareHandover(id, state).orElse(Successors.none(state));
    }

    @Override
    public long throttleRate() {
        return throttle.bytesPerSecond();
    }

    @Override
    public void growthStalled(int broker, int partitions, long pauseNs) {
        log.growthStalled(broker, partitions, pauseNs);
    }

    @Override
    public void linkLost(int broker, long incarnation) {
        plane.connectionLost(broker, incarnation);
    }

    @Override
    public void inboxRejected(Key key, String reason) {
        log.inboxRejected(key, reason);
    }

    @Override
    public void malformedValue(MetadataFormatException broken) {
        log.malformedValue(broken);
    }

    @Override
    public void attemptFailed(Throwable cause) {
        plane.attemptFailed(cause);
    }
}
