package io.tidemark.log.state;

import io.tidemark.log.TopicPartition;
import java.util.function.LongSupplier;

/**
 * A log start that is to be recorded.
 *
 * @param startOffset first offset to be kept
 * @param truncations the truncations of the log when this was decided
 */
public record LogStartChange(
        TopicPartition partition, long startOffset, long truncations, LongSupplier truncationsNow) {
    /** Returns false if the log was truncated meanwhile, so that the change must not be made. */
    public boolean isCurrent() {
        return truncationsNow.getAsLong() == truncations;
    }
}
