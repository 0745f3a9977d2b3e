package io.tidemark.client.internal.consumer;

import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.TidemarkException;
import io.tidemark.wire.ErrorCode;
import org.jspecify.annotations.Nullable;

/** The exceptions with which a partition's reads fail. */
final class FetchFailures {
    private FetchFailures() {}

    /** Returns whether the failure says that the position belongs to no existing topic, as after a recreation. */
    static boolean isOtherTopic(@Nullable TidemarkException failure) {
        return failure instanceof OffsetOutOfRangeException outside && outside.logStartOffset() < 0;
    }

    static OffsetOutOfRangeException outOfRange(AssignedPartition partition, long logStartOffset, long endOffset) {
        return new OffsetOutOfRangeException(
                "position outside the log: topic=" + partition.topic() + ", partition=" + partition.partition()
                        + ", position=" + partition.fetchOffset() + ", logStartOffset=" + logStartOffset
                        + ", endOffset=" + endOffset + "; seek into that range to continue",
                partition.topic(),
                partition.partition(),
                logStartOffset,
                endOffset);
    }

    static TidemarkException cannotRead(AssignedPartition partition, ErrorCode code, String text) {
        return new TidemarkException(
                code,
                "cannot read: topic=" + partition.topic() + ", partition=" + partition.partition() + ", position="
                        + partition.fetchOffset() + ", code=" + code + ", text="
                        + (text.isEmpty() ? code.text() : text),
                null);
    }
}
