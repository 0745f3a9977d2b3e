package io.tidemark.coordinator.service;

import io.tidemark.coordinator.transaction.IdLog;
import io.tidemark.coordinator.transaction.TransactionCoordinator;
import io.tidemark.coordinator.transaction.TransactionHost;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.StorageException;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LedReplica;
import io.tidemark.text.LogText;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupsTopic;
import io.tidemark.wire.TransactionRequest;
import java.util.ArrayDeque;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a transaction coordinator on a led partition of the groups topic, and sends its markers. Owned by the lane. */
final class PartitionTransactions implements TransactionHost {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionTransactions.class);

    private record Uncommitted(Decision decision, long endOffset) {}

    final TransactionCoordinator coordinator;

    private final LaneContext context;
    private final LedReplica replica;
    private final LeaderRequests requests;
    private final LongSupplier nowMs;
    private final ArrayDeque<Uncommitted> uncommitted = new ArrayDeque<>();
    private boolean isClosed;

    PartitionTransactions(GroupService.Shared shared, LedReplica replica, IdLog log, LongSupplier nowMs) {
        this.context = shared.context();
        this.replica = replica;
        this.requests = shared.requests();
        this.nowMs = nowMs;
        this.coordinator = new TransactionCoordinator(shared.settings(), log, this);
    }

    /** Returns the error for a request that names a partition which cannot be in a transaction now, or null. */
    static @Nullable GroupReply checkPartitions(TransactionRequest.Add add, ClusterImage image) {
        if (add.partitions().isEmpty() && add.consumerGroup().isEmpty()) {
            return GroupReply.of(ErrorCode.INVALID_REQUEST, "the request adds nothing to the transaction");
        }
        for (GroupOffset at : add.partitions()) {
            if (GroupsTopic.hasId(at.topicId())) {
                return GroupReply.of(ErrorCode.INVALID_REQUEST, "clients cannot write to the internal topic");
            }
            if (!image.isDeleted(at.topicId())
                    && image.topic(at.topicId())
                            .filter(topic -> at.partition() < topic.partitions())
                            .isEmpty()) {
                return GroupReply.of(
                        ErrorCode.UNKNOWN_TOPIC,
                        "the coordinator does not know the partition: topicId=" + at.topicId() + ", partition="
                                + at.partition());
            }
        }
        return null;
    }

    /** Starts to write the markers of the decisions that are committed (R24). */
    void onProgress() {
        while (!uncommitted.isEmpty() && uncommitted.getFirst().endOffset <= replica.highWatermark()) {
            Decision decision = uncommitted.removeFirst().decision;
            new DecisionMarkers(
                            decision,
                            () -> !isClosed && replica.isLeading(),
                            () -> coordinator.onMarkersCommitted(decision.id(), nowMs.getAsLong()))
                    .send(requests);
        }
    }

    /** An unreadable record delays the expiry of ids, and must not stop the groups. */
    void onTime() {
        try {
            coordinator.onTime(nowMs.getAsLong());
        } catch (StorageException | InvalidBatchException | OffsetOutOfRangeException e) {
            LOG.warn("Cannot expire transactional ids now: partition={}, cause={}", replica.name(), e.getMessage());
        }
    }

    void close() {
        isClosed = true;
        coordinator.close();
    }

    @Override
    public PartitionId partition() {
        return replica.id();
    }

    @Override
    public int leaderEpoch() {
        return replica.leaderEpoch();
    }

    @Override
    public int lossEpoch() {
        return replica.state().loss().leaderEpoch();
    }

    @Override
    public long timeMs() {
        return context.wallClock().time();
    }

    @Override
    public String topicName(UUID topicId) {
        return context.image().get().topic(topicId).map(TopicState::name).orElse("");
    }

    @Override
    public void writeMarkers(Decision decision) {
        uncommitted.add(new Uncommitted(decision, replica.logEndOffset()));
    }

    @Override
    public void onAborted(String id, String reason) {
        LOG.warn("Aborting a transaction, because {}; transactionalId={}", reason, LogText.escape(id));
    }
}
