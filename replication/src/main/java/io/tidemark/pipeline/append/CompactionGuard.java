package io.tidemark.pipeline.append;

import io.tidemark.fetch.LogEpochs;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.RecordBatch;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.ReplicaCompaction;
import io.tidemark.pipeline.context.LaneFaults;
import io.tidemark.pipeline.event.FetchReply;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.wire.ErrorCode;

/** Applies {@link ReplicaCompaction} in the append stage, and takes outdated replicas offline. */
final class CompactionGuard {
    private final LaneFaults faults;

    CompactionGuard(LaneFaults faults) {
        this.faults = faults;
    }

    /** Applies the leader's tombstone limit. Returns false, and fails the event, if the replica is outdated. */
    boolean onReply(ReplicationEvent event) {
        LanePartition partition = event.partition();
        if (partition == null) {
            return false;
        }
        Log log = partition.log;
        ReplicaCompaction compaction = partition.served.compaction();
        long before = compaction.tombstoneLimit();
        long limit = partition.followed.leaderTombstoneLimit();
        if (!compaction.onReply(limit, event.fetchReply.highWatermark(), log.logStartOffset(), log.logEndOffset())) {
            replace(partition, "tombstones that it lacks may have been removed: tombstoneLimit=" + limit);
            event.fail(ErrorCode.DIVERGED, null);
            return false;
        }
        if (limit > before) {
            log.replica().limitTombstoneRemoval(limit);
        }
        return true;
    }

    /** Returns false, and fails the event, if the divergent log must be replaced instead of truncated. */
    boolean allowsTruncation(ReplicationEvent event, LanePartition partition, long target) {
        Log log = partition.log;
        if (!mayHaveGaps(log)
                || target <= log.logStartOffset()
                || partition.served.compaction().canTruncate(new LogEpochs(log).lastBatchEpoch())) {
            return true;
        }
        replace(partition, "it may have dropped values in favour of lost records: divergesAt=" + target);
        event.fail(ErrorCode.DIVERGED, null);
        return false;
    }

    /**
     * The cleaner splits a batch that grows too large when it is compressed again. A follower that has copied only the
     * first part cannot continue from a leader that has the batch whole.
     */
    void onRejectedBatch(FetchReply reply, LanePartition partition) {
        long end = partition.log.logEndOffset();
        if (!mayHaveGaps(partition.log) || end >= reply.highWatermark()) {
            return;
        }
        RecordBatch first = new RecordBatch();
        try {
            first.wrap(reply.buffer(), reply.index(), reply.length());
            first.ensureValid();
        } catch (InvalidBatchException corrupt) {
            // It is fetched again.
            return;
        }
        if (first.baseOffset() < end && first.nextOffset() > end) {
            replace(partition, "it ends inside a batch of the leader: baseOffset=" + first.baseOffset());
        }
    }

    void onState(LanePartition partition, PartitionState state) {
        Log log = partition.log;
        ReplicaCompaction compaction = partition.served.compaction();
        boolean isComplete = compaction.onLoss(state.loss(), log.logStartOffset(), log.logEndOffset());
        log.replica().limitTombstoneRemoval(compaction.tombstoneLimit());
        if (!isComplete
                && mayHaveGaps(log)
                && state.leader().broker() != partition.append.self().broker()) {
            replace(
                    partition,
                    "it may have skipped values in favour of lost records: lossEpoch="
                            + state.loss().leaderEpoch());
        }
    }

    private static boolean mayHaveGaps(Log log) {
        return log.config().cleanupPolicy().compacts() || log.cleanedOffset() > log.logStartOffset();
    }

    private void replace(LanePartition partition, String reason) {
        partition.append.markOutdated();
        faults.fail(partition, new OutdatedReplicaException(reason + ", logEndOffset=" + partition.log.logEndOffset()));
    }
}
