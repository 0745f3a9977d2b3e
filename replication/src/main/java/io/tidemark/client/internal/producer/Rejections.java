package io.tidemark.client.internal.producer;

import io.tidemark.client.DeliveryTimeoutException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.RecordError;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Decides which records of a rejected batch fail, and foresees rejections from a topic's settings. */
final class Rejections {
    private Rejections() {}

    /** Fails the records that caused a rejection, so that the others are sent again, or else the whole batch. */
    static void apply(PartitionQueue queue, BatchDelivery batch, ErrorCode code, String text, Frame reply) {
        final String reason = text.isEmpty() ? code.text() : text;
        final boolean maybeStored = batch.maybeStored();
        final int count = batch.records.recordCount();
        List<RecordError> invalid =
                RecordError.decode(reply.buffer(), reply.payloadIndex(), reply.payloadLength(), count);
        if (invalid.stream().anyMatch(error -> error.index() < 0 || error.index() >= count)) {
            invalid = List.of();
        }
        final boolean isOfRecords =
                !invalid.isEmpty() || code == ErrorCode.INVALID_TIMESTAMP || code == ErrorCode.BATCH_TOO_LARGE;
        if (isOfRecords && batch.maySplit()) {
            batch.reject(code, reason, invalid, (own, why) -> failure(queue, own, why, maybeStored));
        } else {
            batch.fail(failure(queue, code, reason, maybeStored));
        }
    }

    private static TidemarkException failure(PartitionQueue queue, ErrorCode code, String why, boolean maybeStored) {
        final String message = "rejected by the broker: topic=" + queue.topic() + ", partition=" + queue.partition()
                + ", code=" + code + ", text=" + why;
        return maybeStored
                ? new DeliveryTimeoutException(
                        code, "outcome unknown, " + message + "; an earlier attempt may have been stored", true)
                : new TidemarkException(code, message, null);
    }

    /** Whether the topic's known settings make a rejection likely. The leader decides, by its own clock. */
    static boolean isLikely(PartitionQueue queue, ProducerBatch batch, @Nullable TopicDescription topic, long nowMs) {
        if (topic == null) {
            return false;
        }
        return batch.length() > queue.topicBytesMax()
                || (batch.lacksKey()
                        && topic.settings()
                                .getOrDefault(TopicConfig.CLEANUP_POLICY, "")
                                .contains(TopicConfig.COMPACT))
                || (batch.hasOwnTimestamps()
                        && (isNear(topic, TopicConfig.TIMESTAMP_BEFORE_MAX_MS, nowMs - batch.earliestTimestamp())
                                || isNear(topic, TopicConfig.TIMESTAMP_AFTER_MAX_MS, batch.latestTimestamp() - nowMs)));
    }

    private static boolean isNear(TopicDescription topic, String setting, long distanceMs) {
        final String limit =
                topic.settings().getOrDefault(setting, topic.settings().get(TopicConfig.TIMESTAMP_DIFFERENCE_MAX_MS));
        return limit != null && distanceMs > Long.parseLong(limit) / 2;
    }
}
