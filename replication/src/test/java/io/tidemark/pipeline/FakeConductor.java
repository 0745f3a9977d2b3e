package io.tidemark.pipeline;

import io.tidemark.log.memory.Buffers;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.context.ConductorProxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Records the lane's commands. */
final class FakeConductor implements ConductorProxy {
    record Proposal(PartitionId id, PartitionState proposed) {}

    record Forwarded(long connectionId, int templateId, org.agrona.DirectBuffer header) {}

    final ArrayDeque<Proposal> proposals = new ArrayDeque<>();
    final List<Forwarded> forwarded = new ArrayList<>();
    final List<Throwable> resets = new ArrayList<>();
    final List<String> lost = new ArrayList<>();
    final List<PartitionId> failedPartitions = new ArrayList<>();

    @Nullable
    Throwable laneFailure;

    @Nullable
    Throwable throwOnPropose;

    @Nullable
    Error throwOnForward;

    @Override
    public void proposeIsr(PartitionId id, PartitionState proposed, Map<Integer, String> shrinkReasons) {
        Throwable cause = throwOnPropose;
        if (cause instanceof Error error) {
            throw error;
        } else if (cause instanceof RuntimeException exception) {
            throw exception;
        }
        proposals.addLast(new Proposal(id, proposed));
    }

    @Override
    public boolean forward(int lane, long connectionId, int templateId, byte[] header) {
        if (throwOnForward != null) {
            throw throwOnForward;
        }
        forwarded.add(new Forwarded(connectionId, templateId, Buffers.wrap(header)));
        return true;
    }

    @Override
    public void laneReset(OutOfMemoryError cause) {
        resets.add(cause);
    }

    @Override
    public void connectionLost(int broker, long incarnation) {
        lost.add(broker + "@" + incarnation);
    }

    @Override
    public StorageReport storage() {
        return StorageReport.NONE;
    }

    @Override
    public void partitionFailed(PartitionId id, Throwable cause) {
        failedPartitions.add(id);
    }

    @Override
    public void laneFailed(Throwable cause) {
        laneFailure = cause;
    }

    @Override
    public void laterEpochSeen(PartitionId id, int leaderEpoch) {
        // Tests apply partition states themselves.
    }
}
