package io.tidemark.wire;

import io.tidemark.wire.sbe.AdminReplyDecoder;
import io.tidemark.wire.sbe.AdminReplyEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jetbrains.annotations.ApiStatus;

/**
 * The immutable content of an AdminReply.
 *
 * @param code the outcome of the whole command
 * @param topicId the created or changed topic, or {@link #NO_TOPIC}
 * @param results the outcome per partition, for operations on partitions
 * @param message the error details, or empty
 */
@ApiStatus.Internal
public record AdminReply(ErrorCode code, UUID topicId, List<Result> results, String message) {
    public static final UUID NO_TOPIC = new UUID(0, 0);

    /** The outcome for one partition. */
    public record Result(String topic, int partition, ErrorCode code, String message) {}

    public AdminReply {
        results = List.copyOf(results);
    }

    public static AdminReply of(ErrorCode code, String message) {
        return new AdminReply(code, NO_TOPIC, List.of(), message);
    }

    public void encode(MessageWriter writer, long correlationId) {
        AdminReplyEncoder reply = writer.adminReply()
                .correlationId(correlationId)
                .code(code.code())
                .topicIdHigh(topicId.getMostSignificantBits())
                .topicIdLow(topicId.getLeastSignificantBits());
        AdminReplyEncoder.ResultsEncoder group = reply.resultsCount(results.size());
        for (Result result : results) {
            group.next()
                    .partition(result.partition)
                    .code(result.code.code())
                    .topic(result.topic)
                    .message(result.message);
        }
        reply.message(message);
    }

    /** Copies everything except the correlation id out of a validated reply. */
    public static AdminReply decode(AdminReplyDecoder reply) {
        ErrorCode code = ErrorCode.of(reply.code());
        UUID topicId = new UUID(reply.topicIdHigh(), reply.topicIdLow());
        List<Result> results = new ArrayList<>();
        for (AdminReplyDecoder.ResultsDecoder result : reply.results()) {
            int partition = result.partition();
            ErrorCode outcome = ErrorCode.of(result.code());
            String topic = result.topic();
            results.add(new Result(topic, partition, outcome, result.message()));
        }
        return new AdminReply(code, topicId, results, reply.message());
    }
}
