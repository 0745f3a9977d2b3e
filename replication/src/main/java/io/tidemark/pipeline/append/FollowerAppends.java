package io.tidemark.pipeline.append;

import io.tidemark.fetch.LogEpochs;
import io.tidemark.log.DiskFullException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.StorageException;
import io.tidemark.log.retention.Eviction;
import io.tidemark.partition.EpochHistory;
import io.tidemark.partition.PartitionFollower;
import io.tidemark.pipeline.context.LaneCounters;
import io.tidemark.pipeline.context.LaneFaults;
import io.tidemark.pipeline.event.FetchReply;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.Truncation;
import io.tidemark.transport.ReceivedBatches;
import io.tidemark.wire.ErrorCode;
import java.util.function.LongConsumer;
import org.agrona.DirectBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies a leader's fetch replies as a follower: appends batches, truncates a divergent log, or restarts the log. */
final class FollowerAppends {
    private static final Logger LOG = LoggerFactory.getLogger(FollowerAppends.class);

    private final LaneCounters counters;
    private final LaneFaults faults;
    private final FullLogs fullLogs;
    private final CompactionGuard compaction;
    private final RecordBatch batch = new RecordBatch();

    FollowerAppends(LaneCounters counters, LaneFaults faults, FullLogs fullLogs, CompactionGuard compaction) {
        this.counters = counters;
        this.faults = faults;
        this.fullLogs = fullLogs;
        this.compaction = compaction;
    }

    void onReplicaData(ReplicationEvent event) {
        LanePartition partition = event.partition();
        FetchReply reply = event.fetchReply;
        if (partition == null || !partition.append.isFollowing()) {
            event.fail(ErrorCode.NOT_REPLICA, null);
            return;
        }
        if (!compaction.onReply(event)) {
            return;
        }
        long before = partition.log.logEndOffset();
        faults.touch(partition);
        try {
            int length = partition.append.received.usableBytes(
                    batch, reply.buffer(), reply.index(), reply.length(), before, ReceivedBatches.UNBOUNDED);
            if (length == 0) {
                return;
            }
            restartAtBatchBoundary(partition, reply);
            partition
                    .log
                    .replica()
                    .appendReplicated(reply.buffer(), reply.index(), length, partition.append.leaderEpoch());
            event.appendResult.copied();
            trackProducers(partition, reply.buffer(), reply.index(), length);
            partition.served.traffic().onFetchedFromLeader(length);
        } catch (InvalidBatchException e) {
            event.fail(ErrorCode.CORRUPT_BATCH, e.getMessage());
            compaction.onRejectedBatch(reply, partition);
        } catch (DiskFullException e) {
            fullLogs.add(partition, e);
            event.fail(ErrorCode.STORAGE_ERROR, e.getMessage());
        } catch (StorageException e) {
            faults.onStorageError(event, partition, e);
        }
        if (!event.appendResult.hasGrown() && !partition.append.hasFailed() && partition.log.logEndOffset() > before) {
            // The batches before the bad one were appended.
            event.appendResult.copied();
            partition.log.forEachBatch(
                    before, partition.log.logEndOffset(), appended -> trackProducers(partition, appended));
        }
    }

    /** A log that restarted at the leader's log start may be inside a batch, which can only be stored whole. */
    private void restartAtBatchBoundary(LanePartition partition, FetchReply reply) {
        long end = partition.log.logEndOffset();
        if (end > 0 && end == partition.log.logStartOffset()) {
            batch.wrap(reply.buffer(), reply.index(), reply.length());
            if (batch.baseOffset() >= 0 && batch.baseOffset() < end && end < batch.nextOffset() && batch.isValid()) {
                partition.handle.gauge().truncating(batch.baseOffset());
                partition.log.truncateFullyAndStartAt(batch.baseOffset());
            }
        }
    }

    private void trackProducers(LanePartition partition, DirectBuffer buffer, int index, int length) {
        int at = index;
        int end = index + length;
        while (at < end) {
            batch.wrap(buffer, at, end - at);
            trackProducers(partition, batch);
            at += batch.sizeInBytes();
            counters.onAppended(batch.recordCount());
        }
    }

    private static void trackProducers(LanePartition partition, RecordBatch appended) {
        ProducerReplay.track(partition, appended, appended.baseOffset(), appended.maxTimestamp());
    }

    void onReplicaDiverged(ReplicationEvent event) {
        LanePartition partition = event.partition();
        // A fetch reply passes the stages alone (see SocketRing), so the progress stage is not behind.
        PartitionFollower follower = partition == null ? null : partition.progress.follower();
        if (partition == null || follower == null || !partition.append.isFollowing()) {
            event.fail(ErrorCode.NOT_REPLICA, null);
            return;
        }
        int epoch = event.fetchReply.divergingEpoch();
        long epochEnd = event.fetchReply.divergingEndOffset();
        long target = follower.truncationFor(epoch, epochEnd, new LogEpochs(partition.log));
        if (follower.wouldLoseCommitted(epoch, epochEnd, new LogEpochs(partition.log))) {
            faults.truncationRejected(partition, target);
            event.fail(ErrorCode.DIVERGED, null);
            return;
        }
        long start = partition.log.logStartOffset();
        long end = partition.log.logEndOffset();
        if (target < end && compaction.allowsTruncation(event, partition, target)) {
            beginTruncation(partition, target, partition.log::truncateTo, () -> {
                // Otherwise a retry of a truncated batch would count as a duplicate once this broker leads (R11).
                ProducerReplay.rebuild(partition.handle.producers(), partition.log);
                if (epoch == EpochHistory.NO_EPOCH) {
                    logGivenUp(partition, start, epochEnd, epochEnd);
                }
                LOG.info(
                        "The replica of {} has removed records that its leader lacks: offsets=[{}, {})",
                        partition.log.partition(),
                        Math.max(start, partition.log.logEndOffset()),
                        end);
            });
        }
    }

    void onReplicaRestart(ReplicationEvent event) {
        LanePartition partition = event.partition();
        if (partition == null || !partition.append.isFollowing()) {
            event.fail(ErrorCode.NOT_REPLICA, null);
            return;
        }
        long leaderStart = event.fetchReply.logStartOffset();
        long start = partition.log.logStartOffset();
        long logEndOffset = partition.log.logEndOffset();
        boolean empty = new LogEpochs(partition.log).lastBatchEpoch() == EpochHistory.NO_EPOCH;
        if (leaderStart < 0 || (logEndOffset >= leaderStart && !empty)) {
            // Discard a log without comparing epochs only if it is empty or ends before the leader's log start.
            event.fail(ErrorCode.OFFSET_OUT_OF_RANGE, null);
            return;
        }
        Eviction ofLeader = event.fetchReply.eviction();
        LongConsumer restart = offset -> {
            partition.log.replica().retention().inheritEviction(ofLeader);
            partition.log.truncateFullyAndStartAt(offset);
        };
        beginTruncation(partition, leaderStart, restart, () -> {
            partition.handle.producers().clear();
            logGivenUp(partition, start, logEndOffset, leaderStart);
        });
    }

    private static void logGivenUp(LanePartition partition, long fromOffset, long toOffset, long leaderStart) {
        if (fromOffset < toOffset) {
            LOG.warn(
                    "The replica of {} cannot continue its log, and starts again at its leader's log start:"
                            + " givenUpOffsets=[{}, {}), leaderLogStartOffset={}; the leader has deleted the records"
                            + " that would connect the two logs",
                    partition.log.partition(),
                    fromOffset,
                    toOffset,
                    leaderStart);
        }
    }

    private void beginTruncation(LanePartition partition, long offset, LongConsumer change, Runnable afterwards) {
        partition.handle.gauge().truncating(offset);
        partition.log.releaseOwnership();
        partition.append.truncation(new Truncation(partition.log, () -> change.accept(offset), () -> {
            afterwards.run();
            fullLogs.onTruncated(partition);
            LaneCounters.add(counters.logTruncations(), 1);
        }));
    }

    /** Applies the result of a truncation that has ended. A full disk leaves the log unchanged, and causes a retry. */
    void endTruncation(ReplicationEvent event, LanePartition partition) {
        Truncation truncation = partition.append.truncation();
        if (truncation == null || truncation.isPending() || partition.append.hasFailed()) {
            return;
        }
        faults.touch(partition);
        Throwable failure = truncation.complete();
        if (failure instanceof DiskFullException full && !truncation.hasSucceeded()) {
            fullLogs.onTruncationRejected(partition, full);
        } else if (failure != null) {
            faults.fail(partition, failure);
            partition.append.fail();
        }
        partition.append.truncation(null);
        event.appendResult.endedTruncation(
                failure == null ? ErrorCode.NONE : ErrorCode.STORAGE_ERROR,
                partition.log.logStartOffset(),
                partition.log.logEndOffset());
    }
}
