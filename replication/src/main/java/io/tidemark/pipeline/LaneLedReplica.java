package io.tidemark.pipeline;

import io.tidemark.fetch.ColdRead;
import io.tidemark.fetch.LoadScheduler;
import io.tidemark.log.BatchHandler;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.LogSlice;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.replica.ReplicaRetention;
import io.tidemark.partition.ConsumedDeletion;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.TransactionTable;
import io.tidemark.pipeline.append.TransactionAppends;
import io.tidemark.pipeline.context.LaneFaults;
import io.tidemark.pipeline.context.LeaseRule;
import io.tidemark.pipeline.context.LedReplica;
import io.tidemark.pipeline.event.AcksCode;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.TransactionRef;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Gives a service access to a partition, and applies the lane's fault handling to its reads. Owned by the lane. */
record LaneLedReplica(
        Lane lane, LanePartition partition, PartitionLeader leader, LeaseRule lease, LaneFaults faults, ColdRead cold)
        implements LedReplica {
    /** {@code Log.forEachBatch} looks this far ahead. */
    private static final int WALK_BYTES = 1 << 20;

    /** Bounds the lane's time for one call. The next call continues once these segments are deleted. */
    private static final int AGED_SEGMENTS_MAX = 256;

    LaneLedReplica(Lane lane, LanePartition partition, PartitionLeader leader, LeaseRule lease, LaneFaults faults) {
        this(lane, partition, leader, lease, faults, new ColdRead());
    }

    @Override
    public PartitionId id() {
        return partition.id;
    }

    @Override
    public TopicPartition name() {
        return partition.log.partition();
    }

    @Override
    public int leaderEpoch() {
        return partition.progress.leaderEpoch();
    }

    @Override
    public PartitionState state() {
        return leader.state();
    }

    @Override
    public boolean isLeading() {
        return leader.equals(partition.progress.leader()) && !partition.append.hasFailed();
    }

    @Override
    public boolean hasLease() {
        return lease.isValid().test(leader.state().leader().incarnation());
    }

    @Override
    public boolean mayAcknowledge() {
        return lease.allows(AcksCode.ALL, leader.state());
    }

    @Override
    public boolean leadsAloneSinceRegistration() {
        PartitionState state = leader.state();
        return !state.hasMinIsr()
                && !partition.served.hasReplicatedAs(state.leader().incarnation());
    }

    @Override
    public long startRound() {
        return lane.barriers.startRound(partition.served, leader);
    }

    @Override
    public boolean isConfirmed(long round, long sinceNs) {
        return lane.barriers.isConfirmed(partition.served, leader, round, sinceNs, lane.nowNs());
    }

    @Override
    public long logEndOffset() {
        return partition.log.logEndOffset();
    }

    @Override
    public long highWatermark() {
        return partition.progress.highWatermark();
    }

    @Override
    public long partitionStartOffset() {
        return partition.served.partitionStartOffset();
    }

    @Override
    public long startOffset() {
        return Math.max(partitionStartOffset(), partition.served.hiddenBelow());
    }

    @Override
    public long stableOffset() {
        return partition.served.stableOffset(highWatermark());
    }

    @Override
    public long agedBelow(long ageMs) {
        long offset = 0;
        for (int i = 0; i < AGED_SEGMENTS_MAX && offset < logEndOffset(); i++) {
            ReplicaRetention.Ages segment = partition.log.replica().retention().agesAt(offset);
            if (segment.lastAgeMs() < ageMs) {
                break;
            }
            offset = segment.toOffset();
        }
        return offset;
    }

    @Override
    public boolean hasRecordsBefore(long offset, int epoch) {
        return offset <= logEndOffset()
                && epoch <= leaderEpoch()
                && partition.served.findDivergence(offset, epoch) == null;
    }

    @Override
    public void reportReadsTo(@Nullable ConsumedDeletion deletion) {
        partition.served.reportReadsTo(deletion);
    }

    @Override
    public void deleteConsumed(long belowOffset) {
        partition.served.deleteConsumed(belowOffset);
    }

    @Override
    public void sendStartOffset() {
        lane.fetches.onOffsetUpdate(partition.served);
    }

    @Override
    public ErrorCode admit(TransactionRef transaction) {
        long producerId = transaction.producerId();
        if (transaction.number() < 1 || transaction.epoch() < 0 || !TransactionTable.isTransactional(producerId)) {
            return ErrorCode.INVALID_REQUEST;
        }
        return TransactionAppends.codeOf(TransactionAppends.admission(
                partition, partition.progress.state(), producerId, transaction.epoch(), transaction.number()));
    }

    @Override
    public boolean prepareRead(long fromOffset, int maxBytes) {
        if (cold.isLoading()) {
            return false;
        }
        long offset = Math.max(fromOffset, partition.log.logStartOffset());
        int bytes = Math.max(maxBytes, WALK_BYTES);
        faults.touch(partition);
        try {
            if (cold.isCold(partition.served, offset, bytes, lane.nowNs())) {
                ColdRead.Pages pages = new ColdRead.Pages(partition.served, offset, bytes, loaded -> {});
                cold.load(lane.loads, LoadScheduler.Kind.URGENT, null, pages);
                return false;
            }
        } catch (StorageException e) {
            throw report(offset, e);
        }
        cold.reset();
        return true;
    }

    @Override
    public long read(long fromOffset, long endOffset, int maxBytes, BatchHandler handler) {
        long offset = Math.max(fromOffset, partition.log.logStartOffset());
        faults.touch(partition);
        try (LogSlice slice = new LogSlice()) {
            if (offset < endOffset && partition.log.read(offset, maxBytes, endOffset, slice)) {
                partition.log.forEachBatch(offset, slice.nextOffset(), handler);
                return slice.nextOffset();
            }
            return offset;
        } catch (StorageException e) {
            throw report(offset, e);
        }
    }

    private StorageException report(long offset, StorageException failure) {
        if (failure instanceof CorruptLogException corruption) {
            faults.onCorruption(partition.served, offset, corruption);
        } else if (partition.log.isFailed()) {
            faults.fail(partition, failure);
        }
        return failure;
    }

    @Override
    public @Nullable String append(DirectBuffer batch, int length) {
        return lane.appendInternal(partition, batch, length);
    }

    @Override
    public void onServiceFailure(RuntimeException cause) {
        faults.onServiceFailure(partition, cause);
    }
}
