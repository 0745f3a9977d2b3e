package io.tidemark.pipeline.state;

import io.tidemark.log.LogConfig;
import io.tidemark.log.TimestampType;
import io.tidemark.log.replica.shared.AppendRules;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.wire.BatchSizeLimit;

/**
 * What a leader requires of new batches, from the topic's settings and the broker's defaults.
 *
 * @param log what the log applies itself; its size limit is the higher of the topic's and the broker's
 * @param beforeMaxMs how far a record's timestamp may be behind the leader's clock
 * @param afterMaxMs how far it may be ahead
 */
public record TopicRules(AppendRules log, BatchSizeLimit size, long beforeMaxMs, long afterMaxMs) {
    static final long NO_LIMIT = Long.MAX_VALUE;

    static TopicRules of(LogConfig broker, TopicConfig topic) {
        BatchSizeLimit size = BatchSizeLimit.of(topic.maxMessageBytes(), broker.batchBytesMax());
        boolean usesAppendTime = topic.usesAppendTime().orElse(broker.timestampType() == TimestampType.APPEND_TIME);
        boolean hasOwnLimits = topic.timestampBeforeMaxMs().isPresent()
                || topic.timestampAfterMaxMs().isPresent();
        return new TopicRules(
                new AppendRules(
                        Math.max(size.bytes(), broker.batchBytesMax()),
                        usesAppendTime ? TimestampType.APPEND_TIME : TimestampType.CREATE_TIME,
                        hasOwnLimits ? LogConfig.FOREVER : broker.timestampDifferenceMax()),
                size,
                usesAppendTime ? NO_LIMIT : topic.timestampBeforeMaxMs().orElse(NO_LIMIT),
                usesAppendTime ? NO_LIMIT : topic.timestampAfterMaxMs().orElse(NO_LIMIT));
    }

    public boolean usesAppendTime() {
        return log.timestampType() == TimestampType.APPEND_TIME;
    }

    /** Returns whether the log gives the leader's time to batches that are far from it. */
    public boolean replacesFarTimestamps() {
        return !log.timestampDifferenceMax().equals(LogConfig.FOREVER);
    }

    public boolean limitsTimestamps() {
        return beforeMaxMs != NO_LIMIT || afterMaxMs != NO_LIMIT;
    }
}
