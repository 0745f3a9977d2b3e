package io.tidemark.pipeline.request;

import io.tidemark.image.ClusterImage;
import io.tidemark.image.StorageReport;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.security.ResourceType;
import io.tidemark.security.internal.Caller;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.StorageRequestDecoder;
import java.util.HashMap;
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
            // A writer never shrinks, so this reply has its own.
            MessageWriter writer = new MessageWriter();
            context.conductor().storage().encode(writer, correlationId, ErrorCode.NONE, isVisible);
            source.send(writer.buffer(), 0, writer.length());
        }
    }

    static void reject(InboundConnection source, long correlationId, ErrorCode code) {
        MessageWriter writer = new MessageWriter();
        StorageReport.NONE.encode(writer, correlationId, code, id -> false);
        source.send(writer.buffer(), 0, writer.length());
    }
}
