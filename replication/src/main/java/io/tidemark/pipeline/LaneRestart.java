package io.tidemark.pipeline;

import io.tidemark.log.StorageException;
import io.tidemark.pipeline.append.AppendStage;
import io.tidemark.pipeline.append.ProducerReplay;
import io.tidemark.pipeline.context.ConductorProxy;
import io.tidemark.pipeline.context.LaneFaults;
import io.tidemark.pipeline.event.EventType;
import io.tidemark.pipeline.event.PartitionAssignment;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.wire.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * Recovers a lane from a failed allocation that may have left a change half done. Owned by the lane.
 *
 * <p>The lane drops all that it can derive again from its logs: roles, pending requests and connections. The broker
 * then registers under a new incarnation, as after a lost session, with its logs intact. Until then the lane takes no
 * role, because a leader that restarted in the same incarnation would have lost its ISR proposals.
 */
final class LaneRestart {
    private final LaneFaults faults;
    private final ConductorProxy conductor;

    /** Not null until the conductor knows. */
    private @Nullable OutOfMemoryError cause;

    /** The partition whose producer table may lack a batch of its log. */
    private @Nullable LanePartition appendedTo;

    private boolean isResetDue;
    private boolean isSuspended;

    LaneRestart(LaneFaults faults, ConductorProxy conductor) {
        this.faults = faults;
        this.conductor = conductor;
    }

    /** Allocates nothing. */
    void begin(OutOfMemoryError failure) {
        cause = failure;
        isResetDue = true;
        isSuspended = true;
    }

    /** Also recovers the log that the append stage was changing. */
    void beginInAppend(ReplicationEvent event, OutOfMemoryError failure) {
        begin(failure);
        LanePartition partition = event.partition();

        switch (event.type()) {
            case PRODUCE, REPLICA_DATA -> appendedTo = partition;
            case REPLICA_DIVERGED, REPLICA_RESTART -> {
                if (partition != null) {
                    faults.fail(partition, failure);
                }
            }
            case APPLY_STATE -> {
                PartitionAssignment assignment = event.command.assignment();
                if (partition == null && assignment.log() != null) {
                    // The conductor hands a log over only once.
                    conductor.partitionFailed(assignment.id(), failure);
                }
            }
            default -> {
                // No log was changed.
            }
        }
        afterAppend(event);
    }

    /** Returns whether the lane's state must be reset before it is used. */
    boolean isResetDue() {
        return isResetDue;
    }

    /** Returns whether the end of a batch has work to do. */
    boolean isUnfinished() {
        return cause != null;
    }

    /** Drops a request or a fetch reply that comes before the reset, which closes its connection. */
    void beforeStage(ReplicationEvent event) {
        if (isResetDue && (event.source() != null || event.type().changesLog())) {
            event.fail(ErrorCode.COORDINATION_LOST, null);
            event.drop();
        }
    }

    /** Revokes the role that a partition state has assigned, until the broker has registered again. */
    void afterAppend(ReplicationEvent event) {
        if (!isSuspended) {
            return;
        }
        LanePartition partition = event.partition();
        if (event.type() == EventType.REGISTERED) {
            isSuspended = isResetDue;
        } else if (partition != null
                && (event.type() == EventType.APPLY_STATE || event.type() == EventType.ISR_RESULT)) {
            AppendStage.revokeRole(event, partition);
        }
    }

    /** Starts the reset. The caller must drop the roles next, and call {@link #begin} if that runs out of memory. */
    void beginReset() {
        LanePartition partition = appendedTo;
        if (partition != null && !partition.append.hasFailed()) {
            try {
                ProducerReplay.rebuild(partition.handle.producers(), partition.log);
            } catch (StorageException e) {
                faults.fail(partition, e);
            }
        }
        appendedTo = null;
        isResetDue = false;
    }

    /** Call after failed logs are reported, so that the next registration declares their loss. */
    void finish() {
        OutOfMemoryError failure = cause;
        if (failure != null && !isResetDue) {
            conductor.laneReset(failure);
            cause = null;
        }
    }
}
