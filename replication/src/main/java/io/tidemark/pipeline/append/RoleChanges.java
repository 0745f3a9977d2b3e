package io.tidemark.pipeline.append;

import io.tidemark.fetch.PartitionMap;
import io.tidemark.fetch.ServedPartition;
import io.tidemark.log.Log;
import io.tidemark.log.StorageException;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.partition.InvariantException;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LaneCounters;
import io.tidemark.pipeline.context.LaneFaults;
import io.tidemark.pipeline.event.PartitionAssignment;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.LogHandle;
import io.tidemark.pipeline.state.PartitionRole;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Adds and removes the lane's partitions, and derives this broker's role from each partition state. */
final class RoleChanges {
    private final Map<Log, LanePartition> logs = new HashMap<>();

    private final PartitionMap<LanePartition> partitions;
    private final PartitionMap<ServedPartition> served;
    private final int lane;
    private final LaneCounters counters;
    private final Supplier<ClusterImage> image;
    private final LaneFaults faults;
    private final CompactionGuard compaction;
    private final FollowerAppends follower;
    // Preallocated, because a fence can be the result of a full heap.
    private final Consumer<LanePartition> forget = RoleChanges::forgetRole;

    RoleChanges(
            PartitionMap<LanePartition> partitions,
            PartitionMap<ServedPartition> served,
            LaneContext context,
            LaneFaults faults,
            CompactionGuard compaction,
            FollowerAppends follower) {
        this.follower = follower;
        this.partitions = partitions;
        this.served = served;
        this.lane = context.config().lane();
        this.counters = context.counters();
        this.image = context.image();
        this.faults = faults;
        this.compaction = compaction;
    }

    @Nullable
    LanePartition ownerOf(Log log) {
        LanePartition partition = logs.get(log);
        return partition != null && partition.append.truncation() == null ? partition : null;
    }

    void onApplyState(ReplicationEvent event) {
        PartitionAssignment assignment = event.command.assignment();
        LanePartition partition = partitions.get(assignment.id());
        LogHandle handle = assignment.log();
        if (handle != null && (partition == null || partition.append.hasFailed())) {
            if (partition != null) {
                disown(partition);
            }

            handle.producers().moveToLane(lane);
            partition = new LanePartition(assignment.id(), handle);
            logs.put(partition.log, partition);
            partitions.put(partition.id, partition);
            served.put(partition.id, partition.served);
            counters.metrics().onOpened(partition, image.get());
        }
        event.resolve(partition);
        if (partition != null) {
            partition.append.assignedTo(assignment.self());
            applyState(event, partition, assignment.state());
        }
    }

    void onIsrResult(ReplicationEvent event) {
        LanePartition partition = partitions.get(event.command.partitionId());
        event.resolve(partition);
        PartitionState state = event.command.stored();
        // A fence clears the state. The late result of an ISR write must not give the role back.
        if (partition != null && state != null && partition.append.state() != null) {
            applyState(event, partition, state);
        }
    }

    private void applyState(ReplicationEvent event, LanePartition partition, PartitionState state) {
        PartitionState known = partition.append.state();
        if (partition.append.hasFailed() || (known != null && !state.isNewerThan(known))) {
            return;
        }
        PartitionRole role = PartitionRole.of(state, partition.append.self());
        boolean isNewRole = role.isBegunBy(state, known, partition.append.role());
        if (isNewRole) {
            partition.append.stopTruncation();
            follower.endTruncation(event, partition);
        }
        if (isNewRole && !mayBegin(partition, role, state.leaderEpoch())) {
            partition.append.fail();
            return;
        }
        event.stateChange.applied(state, role, isNewRole);
        partition.append.apply(state, role);
        compaction.onState(partition, state);
        if (isNewRole && role == PartitionRole.LEADER) {
            LaneCounters.add(counters.leaderEpochs(), 1);
            try {
                // Followers compare their logs with the epoch history, also before the first append (R2, R4).
                partition.log.replica().startEpoch(state.leaderEpoch());
            } catch (StorageException e) {
                faults.onStorageError(event, partition, e);
            }
        }
    }

    /** A new role would hide a violation, because it clamps the high watermark to the log (R18). */
    private boolean mayBegin(LanePartition partition, PartitionRole role, int leaderEpoch) {
        if (role == PartitionRole.LEADER
                && leaderEpoch < partition.log.replica().latestEpoch()) {
            faults.onViolation(
                    partition,
                    InvariantException.epochBelowLog(
                            leaderEpoch, partition.log.replica().latestEpoch()));
            return false;
        }
        return !partition.append.hasFailed()
                && faults.checkHighWatermark(partition, partition.progress.highWatermark());
    }

    void onPartitionFailed(ReplicationEvent event) {
        LanePartition partition = event.partition();
        if (partition != null) {
            partition.append.fail();
        }
    }

    void onRelease(ReplicationEvent event) {
        PartitionId id = event.command.partitionId();
        LanePartition partition = partitions.remove(id);
        served.remove(id);
        counters.metrics().onReleased(id);
        event.resolve(partition);
        if (partition != null) {
            disown(partition);
            // Blocks appends through remaining references, such as a fetch reply in flight.
            partition.append.fail();
            forgetRole(partition);
        }
    }

    private void disown(LanePartition partition) {
        logs.remove(partition.log);
        partition.handle.producers().clear();
    }

    void onFence() {
        partitions.forEach(forget);
    }

    private static void forgetRole(LanePartition partition) {
        partition.append.forgetRole();
    }
}
