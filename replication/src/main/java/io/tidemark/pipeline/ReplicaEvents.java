package io.tidemark.pipeline;

import io.tidemark.fetch.FollowedPartition;
import io.tidemark.fetch.ReplicaSink;
import io.tidemark.log.retention.Eviction;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.event.EventType;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.ring.LaneRing;
import io.tidemark.pipeline.ring.SocketRing;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.text.LogText;
import io.tidemark.wire.ErrorCode;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns what a follower fetches into events of its lane. Owned by the lane. */
final class ReplicaEvents implements ReplicaSink {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaEvents.class);

    private final Lane lane;
    private final LaneContext context;
    private final LaneRing ring;
    private final SocketRing socketRing;

    ReplicaEvents(Lane lane, LaneContext context, LaneRing ring, SocketRing socketRing) {
        this.lane = lane;
        this.context = context;
        this.ring = ring;
        this.socketRing = socketRing;
    }

    @Override
    public boolean onData(
            FollowedPartition partition,
            DirectBuffer buffer,
            int index,
            int length,
            long highWatermark,
            long logStartOffset) {
        ReplicationEvent event = replicaSlot(EventType.REPLICA_DATA, partition);
        event.fetchReply.fillData(buffer, index, length, highWatermark, logStartOffset);
        return runReplica(event);
    }

    @Override
    public boolean onDiverged(FollowedPartition partition, int epoch, long endOffset) {
        ReplicationEvent event = replicaSlot(EventType.REPLICA_DIVERGED, partition);
        event.fetchReply.fillDivergence(epoch, endOffset);
        return runReplica(event);
    }

    @Override
    public boolean onOutOfRange(FollowedPartition partition, Eviction ofLeader) {
        ReplicationEvent event = replicaSlot(EventType.REPLICA_RESTART, partition);
        event.fetchReply.fillRestart(ofLeader);
        return runReplica(event);
    }

    @Override
    public void onOffsetUpdate(FollowedPartition partition, long highWatermark, long logStartOffset) {
        ReplicationEvent event = replicaSlot(EventType.REPLICA_OFFSETS, partition);
        event.fetchReply.fillOffsets(highWatermark, logStartOffset);
        runReplica(event);
    }

    private ReplicationEvent replicaSlot(EventType type, FollowedPartition partition) {
        ReplicationEvent event = socketRing.nextSlot();
        event.begin(type, (LanePartition) partition.owner());
        return event;
    }

    private boolean runReplica(ReplicationEvent event) {
        lane.runSocketEvent();
        boolean ok = !event.hasFailed() && lane.fenceCause() == null;
        LanePartition partition = event.partition();
        if (partition != null && event.code() == ErrorCode.CORRUPT_BATCH) {
            logCorruptReply(partition, event.message());
        }
        event.clear();
        return ok;
    }

    /** Logs only when the count doubles, because the fetch is retried ten times a second. */
    private static void logCorruptReply(LanePartition partition, @Nullable String message) {
        int times = partition.faults.countCorruptReply();
        if (Integer.bitCount(times) == 1) {
            LOG.warn(
                    "Retrying the fetch of {}: the leader sent an invalid batch: times={}, {}",
                    partition.log.partition(),
                    times,
                    LogText.escape(message));
        }
    }

    @Override
    public void onLeaderLost(int broker, long incarnation) {
        if (!ring.isStopped()) {
            context.conductor().connectionLost(broker, incarnation);
        }
    }

    @Override
    public void onRejected(int broker, String text) {
        LOG.warn(
                "Leader {} rejected the fetch connection of broker {}: {}",
                broker,
                context.config().brokerId(),
                LogText.escape(text));
    }

    @Override
    public void onBatchEnd() {
        lane.onBatchEnd();
    }

    @Override
    public void onFailure(Throwable cause) {
        lane.onFailure(cause);
    }

    @Override
    public long nowNs() {
        return lane.nowNs();
    }

    @Override
    public long freshNowNs() {
        return context.clock().nanoTime();
    }
}
