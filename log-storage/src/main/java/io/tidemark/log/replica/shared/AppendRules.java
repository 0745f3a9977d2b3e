package io.tidemark.log.replica.shared;

import io.tidemark.log.LogConfig;
import io.tidemark.log.TimestampType;
import java.time.Duration;
import java.util.Objects;

/**
 * Replaces three settings of a {@link LogConfig} for one append. The components have the same meaning as there, but the
 * batch size may exceed the segment size: such a batch gets a segment of its own.
 */
public record AppendRules(int batchBytesMax, TimestampType timestampType, Duration timestampDifferenceMax) {
    /**
     * Checks the values.
     *
     * @throws IllegalArgumentException if a limit is negative, or the difference exceeds {@link LogConfig#FOREVER}
     */
    public AppendRules {
        Objects.requireNonNull(timestampType, "timestampType");
        if (batchBytesMax < 0
                || timestampDifferenceMax.isNegative()
                || timestampDifferenceMax.compareTo(LogConfig.FOREVER) > 0) {
            throw new IllegalArgumentException("a limit is out of range: batchBytesMax=" + batchBytesMax
                    + ", timestampDifferenceMax=" + timestampDifferenceMax + "; choose 0 or more");
        }
    }
}
