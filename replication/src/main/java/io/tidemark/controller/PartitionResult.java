package io.tidemark.controller;

/**
 * The result of a request for one partition. Only {@link Outcome#DONE} changes anything.
 *
 * @param partition the index, or {@link PartitionChanges#ALL_PARTITIONS}
 * @param message the reason, for the user; empty on success
 */
public record PartitionResult(String topic, int partition, Outcome outcome, String message) {
    /** Success, or the reason why nothing was written. */
    public enum Outcome {
        DONE,
        NO_CHANGE,
        /** The leader stays, because the preferred one would hand the partition back (R36). That is no error. */
        KEPT,
        REJECTED,
        /** There is no such topic or partition. */
        UNKNOWN,
        /** Another change of the partition is in progress; the request can be retried. */
        BUSY
    }
}
