package io.tidemark.log.state;

import io.tidemark.log.LogConfig;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.retention.RollPolicy;

/** Owns the configuration in force for an open log. Thread-safe. */
public final class LogSettings {
    private final MaintenanceFlag changed;
    private volatile LogConfig config;
    private volatile RetentionRules retentionRules;

    LogSettings(LogConfig config, LogStatus status) {
        changed = status.changed();
        this.config = config;
        retentionRules = rulesOf(config);
    }

    private static RetentionRules rulesOf(LogConfig config) {
        return new RetentionRules(config.retentionAge().toMillis(), config.retentionBytes());
    }

    public LogConfig config() {
        return config;
    }

    public RetentionRules retentionRules() {
        return retentionRules;
    }

    /** Returns the size of a new or merged segment. */
    public int segmentBytes(long diskBytes, long logBytes) {
        return RollPolicy.segmentBytes(config.segmentBytes(), retentionBytes(), diskBytes, logBytes);
    }

    /** Returns the size down to which retention deletes, which is {@link Long#MAX_VALUE} if the policy does not. */
    public long retentionBytes() {
        return config.cleanupPolicy().deletes() ? retentionRules.bytesMax() : Long.MAX_VALUE;
    }

    /** Replaces the retention of the configuration, until that changes. */
    public void changeRetention(RetentionRules rules) {
        retentionRules = rules;
    }

    /** Applies the settings that can change while the log is open. */
    public void reconfigure(LogConfig next) {
        final LogConfig before = config;
        retentionRules = rulesOf(next);
        config = next.toBuilder()
                .durability(before.durability())
                .indexBytes(before.indexBytes())
                .indexIntervalBytes(before.indexIntervalBytes())
                .timestampDifferenceMax(before.timestampDifferenceMax())
                .build();
        changed.set();
    }
}
