package io.tidemark.pipeline.progress;

import io.tidemark.fetch.LoadScheduler;
import io.tidemark.log.Log;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.event.OffsetsRequest;
import io.tidemark.pipeline.event.OffsetsResult.Found;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.Schema;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Finds an offset by time or by leader epoch, or the replica lag. Owned by the progress stage. */
public final class OffsetLookup {

    /** Takes back a request that was parked for a search. Called between events. */
    public interface Requests {
        /** Lets {@code request} fill an empty event, and passes that through the stages. */
        void resume(Consumer<ReplicationEvent> request);

        /** Replies with the error of a request that will not pass the stages again. */
        void reject(ReplicationEvent request);
    }

    private final LoadScheduler loads;
    private final Requests requests;

    public OffsetLookup(LoadScheduler loads, Requests requests) {
        this.loads = loads;
        this.requests = requests;
    }

    /** Sets the event's result or error, or parks its request. */
    void find(ReplicationEvent event, LanePartition partition, PartitionLeader leader) {
        Log log = partition.log;
        long findTimestamp = event.offsets.findTimestamp();
        int findEpoch = event.offsets.findEpoch();
        if (findTimestamp >= 0 && findEpoch >= 0) {
            event.fail(ErrorCode.INVALID_REQUEST, null);
        } else if (findEpoch >= 0 && findTimestamp == Schema.CHECK_POSITION && leader.mayBeStale()) {
            checkPositionIfStale(event, partition, leader.state());
        } else if (findEpoch >= 0) {
            EpochEnd end = log.replica().endOffsetForEpoch(findEpoch);
            event.offsetsResult.lookedUp(new Found(end.endOffset(), -1, end.epoch()));
        } else if (findTimestamp == Schema.FIND_REPLICA_LAG) {
            event.offsetsResult.lookedUp(new Found(replicaLag(partition, leader.state()), -1, -1));
        } else if (findTimestamp >= 0 || findTimestamp == Schema.FIND_MAX_TIMESTAMP) {
            findByTime(event, partition);
        }
    }

    /**
     * Answers a Kafka consumer, which moves back if the epoch ends below its position (R17a). The request does not have
     * that position, and the consumer reads nothing until it has an answer. A retry would therefore stop all such
     * consumers whenever a partition falls below min ISR. So a leader that has only lost its followers, and knows of no
     * loss after the epoch, reports that the epoch has no end. The consumer's reads then wait if they are beyond the
     * log.
     *
     * <p>Any other leader asks for a retry, because the consumer asks only once in a leader epoch, and would miss a
     * real loss.
     */
    private static void checkPositionIfStale(ReplicationEvent event, LanePartition partition, PartitionState state) {
        int epoch = event.offsets.findEpoch();
        boolean expectsNoLoss =
                partition.served.hasReplicated() && state.loss().leaderEpoch() <= epoch && epoch <= state.leaderEpoch();
        if (!state.hasMinIsr() && expectsNoLoss) {
            event.offsetsResult.lookedUp(new Found(Long.MAX_VALUE, -1, epoch));
        } else {
            event.fail(ErrorCode.NOT_ENOUGH_REPLICAS, null);
        }
    }

    private void findByTime(ReplicationEvent event, LanePartition partition) {
        InboundConnection source = event.source();
        OffsetsRequest.Search finished = event.offsets.search();
        if (finished != null && finished.isCurrent()) {
            finished.complete(event);
        } else if (source != null) {

            String rejection = loads.rejectLoad(source);
            if (rejection != null) {
                event.fail(ErrorCode.BACK_PRESSURE, rejection);
                return;
            }
            TimeLookup lookup = new TimeLookup(requests, source, partition, event);
            lookup.park();
            event.markReplied();
            loads.submit(LoadScheduler.Kind.CLIENT, source.connection(), lookup, lookup);
        }
    }

    private static long replicaLag(LanePartition partition, PartitionState state) {
        return Stream.concat(state.assignment().stream(), state.adding().stream())
                .filter(broker -> broker != state.leader().broker())
                .mapToLong(broker -> partition.log.logEndOffset()
                        - partition.served.followers().offsetOf(broker))
                .reduce(0, Math::max);
    }
}
