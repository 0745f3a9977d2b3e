package io.tidemark.controller;

import io.tidemark.partition.PartitionState;
import org.jspecify.annotations.Nullable;

/** The decision on a request for one partition: either a state to write, or an outcome with its reason. */
record PartitionDecision(@Nullable PartitionState next, PartitionResult.Outcome outcome, String message) {
    static PartitionDecision write(PartitionState next) {
        return new PartitionDecision(next, PartitionResult.Outcome.DONE, "");
    }

    static PartitionDecision noChange(String message) {
        return new PartitionDecision(null, PartitionResult.Outcome.NO_CHANGE, message);
    }

    static PartitionDecision rejected(String message) {
        return new PartitionDecision(null, PartitionResult.Outcome.REJECTED, message);
    }
}
