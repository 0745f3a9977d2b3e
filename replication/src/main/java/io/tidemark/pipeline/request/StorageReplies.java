package io.tidemark.pipeline.request;

import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.security.ResourceType;
import io.tidemark.security.internal.Caller;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.GroupSizeEncodingDecoder;
import io.tidemark.wire.sbe.StorageReplyEncoder;
import io.tidemark.wire.sbe.StorageRequestDecoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;

/** Reports what the broker stores, from figures that its threads have published. It does not touch the disk. */
final class StorageReplies {
    private StorageReplies() {}

    static void send(InboundConnection source, StorageRequestDecoder request, LaneContext context) {
        long correlationId = request.correlationId();
        if (request.brokerId() != context.config().brokerId()) {
            reject(source, correlationId, ErrorCode.INVALID_REQUEST);
        } else if (!source.hasRoom()) {
            reject(source, correlationId, ErrorCode.BACK_PRESSURE);
        } else {
            ClusterImage image = context.image().get();
            Caller caller = source.caller();
            Map<UUID, Boolean> topics = new HashMap<>();
            Predicate<PartitionId> isVisible = id -> topics.computeIfAbsent(
                    id.topicId(),
                    topicId -> image.topic(topicId)
                            .filter(topic -> caller == null || caller.maySee(ResourceType.TOPIC, topic.name()))
                            .isPresent());
            send(source, correlationId, ErrorCode.NONE, context.conductor().storage(), isVisible);
        }
    }

    static void reject(InboundConnection source, long correlationId, ErrorCode code) {
        send(source, correlationId, code, StorageReport.NONE, id -> false);
    }

    /** Sends the sizes of the visible replicas that fit into one message. */
    private static void send(
            InboundConnection source,
            long correlationId,
            ErrorCode code,
            StorageReport report,
            Predicate<PartitionId> isVisible) {
        List<Map.Entry<PartitionId, Long>> visible = report.sizes().entrySet().stream()
                .filter(replica -> isVisible.test(replica.getKey()))
                .limit(GroupSizeEncodingDecoder.numInGroupMaxValue())
                .toList();
        // A writer never shrinks, so this reply has its own.
        MessageWriter writer = new MessageWriter();
        StorageReplyEncoder reply = writer.storageReply()
                .correlationId(correlationId)
                .code(code.code())
                .logBytes(report.logBytes())
                .usedBytes(report.disk().usedBytes())
                .freeBytes(report.disk().freeBytes())
                .capacityBytes(report.disk().capacityBytes())
                .retentionMs(report.retentionMs())
                .retentionBytes(report.retentionBytes());
        StorageReplyEncoder.ReplicasEncoder replicas = reply.replicasCount(visible.size());
        for (Map.Entry<PartitionId, Long> replica : visible) {
            UUID topicId = replica.getKey().topicId();
            replicas.next()
                    .topicIdHigh(topicId.getMostSignificantBits())
                    .topicIdLow(topicId.getLeastSignificantBits())
                    .partition(replica.getKey().partition())
                    .sizeBytes(replica.getValue());
        }
        reply.kafkaAddress(report.kafkaAddress());
        source.send(writer.buffer(), 0, writer.length());
    }
}
