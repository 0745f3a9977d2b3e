package io.tidemark.log.state;

import io.tidemark.log.LogConfig;
import io.tidemark.log.OnCorruption;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.segment.DiskReserve;
import io.tidemark.log.segment.RollPolicy;

/** Owns the configuration in force for an open log. Thread-safe. */
public final class LogSettings {
    private final MaintenanceFlag changed;
    private final SizeLimit sizeLimit;
    private volatile LogConfig config;
    private volatile RetentionRules retentionRules;
    private volatile boolean isAgeChosen;

    LogSettings(LogConfig config, LogStatus status, SizeLimit sizeLimit) {
        this.sizeLimit = sizeLimit;
        changed = status.changed();
        this.config = config;
        retentionRules = rulesOf(config);
        isAgeChosen = SettingsFile.hasChosenAge(config);
    }

    private static RetentionRules rulesOf(LogConfig config) {
        return new RetentionRules(config.retentionAge().toMillis(), config.retentionBytes());
    }

    public LogConfig config() {
        return config;
    }

    /** Returns what the local disk keeps. */
    public RetentionRules retentionRules() {
        final LogConfig now = config;
        if (!isTiered(now)) {
            return retentionRules;
        }
        final RetentionRules total = totalRetention();
        return new RetentionRules(
                Math.min(total.ageMaxMs(), now.remote().localRetentionAge().toMillis()), retentionBytes());
    }

    /** Returns what the log keeps, on the disk or in its archive. */
    public RetentionRules totalRetention() {
        return config.cleanupPolicy().deletes() ? retentionRules : RetentionRules.KEEP_ALL;
    }

    /**
     * Returns whether the application has asked for unlimited retention, which a size limit overrides last. A log that
     * merely has no age does not count, or its flood would first delete all closed segments of a log that keeps a year.
     */
    public boolean isUnlimited() {
        return isAgeChosen
                && config.cleanupPolicy().deletes()
                && retentionRules().equals(RetentionRules.KEEP_ALL);
    }

    /** Returns whether a log can delete local records and still read them. */
    public static boolean isTiered(LogConfig config) {
        return config.remote().isEnabled() && !config.cleanupPolicy().compacts();
    }

    /** Returns whether compaction or salvage copies the log's segments without an operator. */
    public boolean copiesSegments() {
        final LogConfig now = config;
        return now.cleanupPolicy().compacts() || now.onCorruption() == OnCorruption.SALVAGE;
    }

    /** Returns the size of a new or merged segment. */
    public int segmentBytes(DiskReserve reserve, long logBytes) {
        final int bytes =
                RollPolicy.segmentBytes(config.segmentBytes(), retentionBytes(), reserve.diskBytes(), logBytes);
        return copiesSegments()
                ? RollPolicy.copiedBytes(bytes, reserve.segmentBytes(), reserve.diskBytes(), logBytes)
                : bytes;
    }

    /** Returns the size down to which retention deletes, which is {@link Long#MAX_VALUE} if the policy does not. */
    public long retentionBytes() {
        final LogConfig now = config;
        final long total = totalRetention().bytesMax();
        return isTiered(now)
                ? Math.min(total, Math.min(now.remote().localRetentionBytes(), sizeLimit.tieredBytesMax()))
                : total;
    }

    /** Replaces the retention of the configuration, until that changes. */
    public void changeRetention(RetentionRules rules) {
        retentionRules = rules;
        isAgeChosen = true;
    }

    /** Applies the settings that can change while the log is open. */
    public void reconfigure(LogConfig next) {
        final LogConfig before = config;
        retentionRules = rulesOf(next);
        isAgeChosen = SettingsFile.hasChosenAge(next);
        config = next.toBuilder()
                .durability(before.durability())
                .indexBytes(before.indexBytes())
                .indexIntervalBytes(before.indexIntervalBytes())
                .timestampDifferenceMax(before.timestampDifferenceMax())
                .build();
        changed.set();
    }
}
