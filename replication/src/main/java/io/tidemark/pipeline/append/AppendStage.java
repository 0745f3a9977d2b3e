package io.tidemark.pipeline.append;

import io.tidemark.fetch.PartitionMap;
import io.tidemark.fetch.ServedPartition;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.StorageException;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LaneFaults;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;

/**
 * The first stage, and the only one that writes logs. {@link LeaderAppends} and {@link FollowerAppends}
 * change the logs, and {@link RoleChanges} decides which of the two may do so.
 */
public final class AppendStage {
    private final PartitionMap<LanePartition> partitions;
    private final LaneFaults faults;
    private final CompactionGuard compaction;
    private final LeaderAppends leader;
    private final FollowerAppends follower;
    private final RoleChanges roles;

    public AppendStage(
            PartitionMap<LanePartition> partitions,
            PartitionMap<ServedPartition> served,
            LaneContext context,
            LaneFaults faults,
            FullLogs fullLogs) {
        this.partitions = partitions;
        this.faults = faults;
        this.compaction = new CompactionGuard(faults);
        this.leader = new LeaderAppends(context, faults, fullLogs);
        this.follower = new FollowerAppends(context.counters(), faults, fullLogs, compaction);
        this.roles = new RoleChanges(partitions, served, context, faults, compaction, follower);
    }

    public void onEvent(ReplicationEvent event) {
        LanePartition partition = event.partition();
        if (partition != null && !faults.checkHighWatermark(partition, partition.progress.highWatermark())) {
            partition.append.fail();
        }
        switch (event.type()) {
            case PRODUCE -> leader.onProduce(event);
            case REPLICA_DATA -> follower.onReplicaData(event);
            case REPLICA_OFFSETS -> compaction.onReply(event);
            case REPLICA_DIVERGED -> follower.onReplicaDiverged(event);
            case REPLICA_RESTART -> follower.onReplicaRestart(event);
            case APPLY_STATE -> roles.onApplyState(event);
            case ISR_RESULT -> roles.onIsrResult(event);
            case PARTITION_FAILED -> roles.onPartitionFailed(event);
            case RELEASE -> roles.onRelease(event);
            case FENCE -> roles.onFence();
            case FLUSHED -> onFlushed(event);
            case LOG_WORK -> onLogWork(event);
            case LOG_CORRUPT -> onLogCorrupt(event);
            default -> {
                // Other events affect neither logs nor roles.
            }
        }
    }

    /** Takes back the role that the event has just assigned, before a later stage sees it. */
    public static void revokeRole(ReplicationEvent event, LanePartition partition) {
        partition.append.forgetRole();
        event.stateChange.clear();
    }

    /**
     * Rolls or releases an idle log's active segment, so that retention can proceed and files can be closed.
     * Maintenance also sends this event for a log that has failed.
     */
    private void onLogWork(ReplicationEvent event) {
        Log log = event.command.log();
        LanePartition partition = roles.ownerOf(log);
        if (partition == null) {
            // Another thread may be truncating the log, or closing it after its release.
            return;
        }
        try {
            log.replica().requireWritable();
            log.doOwnerWork();
        } catch (StorageException | IllegalStateException e) {
            // After a failed fsync in the background, the log must be reopened before the kernel drops its pages.
            if (log.isFailed()) {
                faults.fail(partition, e);
            }
        }
    }

    private void onLogCorrupt(ReplicationEvent event) {
        if (event.command.cause() instanceof CorruptLogException corruption) {
            // At most one lane owns the log.
            partitions.forEach(partition -> {
                if (partition.log.equals(event.command.log())) {
                    long lastOffset = partition.log.replica().retention().lastCorruptOffset();
                    faults.onCorruption(partition.served, lastOffset, corruption);
                }
            });
        }
    }

    private void onFlushed(ReplicationEvent event) {
        LanePartition partition = event.partition();
        Throwable failure = event.command.cause();
        if (partition == null || partitions.get(partition.id) != partition) {
            // The partition was released or reopened during the fsync.
            event.resolve(null);
        } else if (failure != null) {
            faults.fail(partition, failure);
        } else {
            follower.endTruncation(event, partition);
        }
    }

    /** Snapshots the producer tables for the next start. Nothing is appended afterwards. */
    public void onClose() {
        partitions.forEach(partition -> {
            partition.append.stopTruncation();
            if (!partition.append.hasFailed() && partition.append.truncation() == null) {
                ProducerReplay.snapshot(partition, partition.log.logEndOffset());
            }
        });
    }
}
