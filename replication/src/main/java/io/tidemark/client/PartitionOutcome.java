package io.tidemark.client;

import io.tidemark.wire.ErrorCode;

/**
 * The result of an admin request for one partition.
 *
 * @param topic the topic name
 * @param partition the partition number, or -1 for the whole topic
 * @param code {@link ErrorCode#NONE} on success, {@link ErrorCode#NO_CHANGE} if no change was needed, or the error
 * @param message the error details; empty on success
 */
public record PartitionOutcome(String topic, int partition, ErrorCode code, String message) {
    /** Returns whether the request succeeded or no change was needed. */
    public boolean isMet() {
        return code == ErrorCode.NONE || code == ErrorCode.NO_CHANGE;
    }

    /** Returns whether the request changed the partition. */
    public boolean isChanged() {
        return code == ErrorCode.NONE;
    }
}
