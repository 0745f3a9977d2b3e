package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.broker.internal.ConfigProblems;
import io.tidemark.log.LogConfig;
import io.tidemark.log.TimestampType;
import java.time.Duration;

/**
 * Immutable settings for record timestamps. The partition leader applies them, so use the same values on all brokers.
 *
 * @param type {@link TimestampType#CREATE_TIME} (the default) for the producer's timestamp, or {@link
 *     TimestampType#APPEND_TIME} for the leader's clock
 * @param differenceMax the maximum difference between the producer's timestamp and the leader's clock, 0 or more;
 *     default: no limit. A batch that exceeds it gets the leader's time
 */
public record TimestampConfig(TimestampType type, Duration differenceMax) {
    /** The default settings. */
    public static final TimestampConfig DEFAULT = new TimestampConfig(TimestampType.CREATE_TIME, LogConfig.FOREVER);

    /** Returns a copy with the given timestamp type. */
    public TimestampConfig withType(TimestampType other) {
        return new TimestampConfig(other, differenceMax);
    }

    /** Returns a copy with the given maximum difference: 0 or more, or {@link LogConfig#FOREVER} for no limit. */
    public TimestampConfig withDifferenceMax(Duration other) {
        return new TimestampConfig(type, other);
    }

    void check(ConfigProblems problems) {
        problems.checkRange("timestamps.differenceMax", differenceMax, BrokerSetting.TIMESTAMP_DIFFERENCE_MAX);
    }
}
