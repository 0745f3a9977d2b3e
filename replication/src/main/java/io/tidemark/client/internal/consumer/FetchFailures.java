package io.tidemark.client.internal.consumer;

import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.wire.ErrorCode;
import org.jspecify.annotations.Nullable;

/** The exceptions with which a partition's reads fail. */
final class FetchFailures {
    private FetchFailures() {}

    /** Returns whether the failure says that the position belongs to no existing topic, as after a recreation. */
    static boolean isOtherTopic(@Nullable TidemarkException failure) {
        return failure instanceof OffsetOutOfRangeException outside && outside.logStartOffset() < 0;
    }

    static TidemarkException outOfRange(AssignedPartition partition, long logStartOffset, long endOffset) {
        final String text = "position outside the log: " + where(partition) + ", logStartOffset=" + logStartOffset
                + ", endOffset=" + endOffset + "; seek into that range to continue";
        return new OffsetOutOfRangeException(text, partition.topic(), partition.partition(), logStartOffset, endOffset);
    }

    static TidemarkException recreated(AssignedPartition partition) {
        final String text = "the topic was deleted and recreated: " + where(partition)
                + "; seek to the beginning to read the new one";
        return new OffsetOutOfRangeException(text, partition.topic(), partition.partition(), -1, -1);
    }

    static TidemarkException noPosition(AssignedPartition partition) {
        final String text = "no committed offset to start at: topic=" + partition.topic() + ", partition="
                + partition.partition() + ", autoOffsetReset=NONE; seek to continue";
        return new OffsetOutOfRangeException(text, partition.topic(), partition.partition(), -1, -1);
    }

    static TidemarkException topicGone(AssignedPartition partition) {
        return new UnknownTopicException("the topic no longer exists: " + where(partition));
    }

    static TidemarkException cannotRead(AssignedPartition partition, ErrorCode code, String text) {
        final String cause = ", code=" + code + ", text=" + (text.isEmpty() ? code.text() : text);
        return new TidemarkException(code, "cannot read: " + where(partition) + cause, null);
    }

    private static String where(AssignedPartition partition) {
        return "topic=" + partition.topic() + ", partition=" + partition.partition() + ", position="
                + partition.fetch.offset();
    }
}
