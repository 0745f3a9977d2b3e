package io.tidemark.log;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.StoreLocation;
import io.tidemark.log.setting.LogSetting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of one log. Validation reports all invalid settings together.
 *
 * <p>A log stores the settings that decide what it deletes: {@code cleanupPolicy}, {@code retentionAge}, {@code
 * retentionBytes}, {@code retentionConsumed}, {@code tombstoneRetention}, {@code dirtyRatioMin}, both compaction lags
 * and those of {@code remote}. For each of these that a configuration does not set explicitly, an existing log keeps
 * its stored value. {@link Log#config()} has the result.
 *
 * <p>The log reports each change of a stored setting in a warning. If the disk is full, a change applies at once, and
 * the log stores it when there is space.
 *
 * <p>While a log's cleanup policy is <i>unknown</i>, the log deletes and compacts nothing. Every open logs a warning
 * until one sets {@code cleanupPolicy}. The policy is unknown in these cases:
 *
 * <ul>
 *   <li>The settings file is corrupt, missing or an older copy. {@code retentionAge}, {@code retentionBytes} and
 *       {@code tombstoneRetention} are then unlimited until they are set again.
 *   <li>The log has no stored settings, and is a broker's replica or has a {@code tidemark.cleaner} file.
 * </ul>
 *
 * <p>The manual's page {@code docs/reference/log-settings.md} gives the meaning, default and range of each setting.
 *
 * @param explicitSettings the names of the stored settings that were set. {@link #equals} ignores it.
 */
public record LogConfig(
        int segmentBytes,
        int indexIntervalBytes,
        int indexBytes,
        int batchBytesMax,
        int extentBytes,
        TimestampType timestampType,
        Duration timestampDifferenceMax,
        Duration segmentAge,
        Duration retentionAge,
        long retentionBytes,
        Duration retentionConsumed,
        LogDurability durability,
        long flushRecords,
        Duration flushInterval,
        CleanupPolicy cleanupPolicy,
        Duration tombstoneRetention,
        double dirtyRatioMin,
        Duration compactionLagMin,
        Duration compactionLagMax,
        Set<String> explicitSettings,
        OnCorruption onCorruption,
        RemoteConfig remote) {
    /** An unlimited duration. */
    public static final Duration FOREVER = Duration.ofMillis(Long.MAX_VALUE);
    /** An unlimited size or count. */
    public static final long UNLIMITED = Long.MAX_VALUE;
    /** Minimum size of a segment file. */
    public static final int SEGMENT_BYTES_MIN = 1024;
    /** Maximum segment size, limited by 32-bit positions and rounded down to whole pages. */
    public static final int SEGMENT_BYTES_MAX = Integer.MAX_VALUE - 0xffff;
    /** Minimum index size: two time index entries, one of which is reserved for the roll. */
    public static final int INDEX_BYTES_MIN = 24;
    /** Size of a segment's first preallocation. */
    public static final int EXTENT_BYTES_MIN = 64 * 1024;
    /** Maximum size of one preallocation. */
    public static final int EXTENT_BYTES_MAX = 1 << 30;

    private static final Set<String> STORED = Set.of(
            "retentionAge",
            "retentionBytes",
            "retentionConsumed",
            "cleanupPolicy",
            "tombstoneRetention",
            "dirtyRatioMin",
            "compactionLagMin",
            "compactionLagMax");
    private static final Set<String> STORED_REMOTE = Set.of(
            "remote",
            "localRetentionAge",
            "localRetentionBytes",
            "uploadInterval",
            "remoteCacheBytes",
            "remoteTimeout",
            "remoteGracePeriod");

    /**
     * Checks all settings.
     *
     * @throws IllegalArgumentException if any is out of its range; the message names all of them
     */
    public LogConfig {
        final List<String> problems = new ArrayList<>();
        LogSetting.SEGMENT_BYTES.check(segmentBytes, problems);
        LogSetting.INDEX_INTERVAL_BYTES.check(indexIntervalBytes, problems);
        LogSetting.INDEX_BYTES.check(indexBytes, problems);
        LogSetting.BATCH_BYTES_MAX.check(batchBytesMax, problems);
        LogSetting.EXTENT_BYTES.check(extentBytes, problems);
        LogSetting.TIMESTAMP_DIFFERENCE_MAX.check(timestampDifferenceMax, problems);
        LogSetting.SEGMENT_AGE.check(segmentAge, problems);
        LogSetting.RETENTION_AGE.check(retentionAge, problems);
        LogSetting.RETENTION_BYTES.check(retentionBytes, problems);
        LogSetting.RETENTION_CONSUMED.check(retentionConsumed, problems);
        LogSetting.FLUSH_RECORDS.check(flushRecords, problems);
        LogSetting.FLUSH_INTERVAL.check(flushInterval, problems);
        Objects.requireNonNull(timestampType, "timestampType");
        Objects.requireNonNull(durability, "durability");
        Objects.requireNonNull(cleanupPolicy, "cleanupPolicy");
        Objects.requireNonNull(onCorruption, "onCorruption");
        LogSetting.TOMBSTONE_RETENTION.check(tombstoneRetention, problems);
        LogSetting.COMPACTION_LAG_MIN.check(compactionLagMin, problems);
        LogSetting.COMPACTION_LAG_MAX.check(compactionLagMax, problems);
        // Double orders -0.0 below 0.0.
        LogSetting.DIRTY_RATIO_MIN.check(dirtyRatioMin == 0 ? 0.0 : dirtyRatioMin, problems);
        if (compactionLagMin.compareTo(compactionLagMax) > 0) {
            problems.add("compactionLagMin=" + compactionLagMin + " is more than compactionLagMax=" + compactionLagMax);
        }
        if (batchBytesMax > segmentBytes) {
            problems.add("batchBytesMax=" + batchBytesMax + " is more than segmentBytes=" + segmentBytes);
        }
        if (extentBytes % EXTENT_BYTES_MIN != 0) {
            problems.add("extentBytes=" + extentBytes + " is not a multiple of " + EXTENT_BYTES_MIN);
        }
        explicitSettings = Set.copyOf(explicitSettings);
        if (!explicitSettings.stream().allMatch(name -> STORED.contains(name) || STORED_REMOTE.contains(name))) {
            problems.add("explicitSettings=" + explicitSettings + " has a name that is not in " + STORED + " or "
                    + STORED_REMOTE);
        }
        if (remote.limitsLocalRetention() && cleanupPolicy.compacts()) {
            problems.add(
                    "a compacted log stays wholly local, so it cannot have localRetentionAge or localRetentionBytes");
        }
        if (!retentionConsumed.equals(FOREVER) && cleanupPolicy.compacts()) {
            problems.add("a compacted log keeps the last record of each key, so it cannot have retentionConsumed");
        }
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException("invalid log configuration: " + String.join("; ", problems));
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof LogConfig config && values().equals(config.values());
    }

    @Override
    public int hashCode() {
        return values().hashCode();
    }

    private List<Object> values() {
        return List.of(
                segmentBytes,
                indexIntervalBytes,
                indexBytes,
                batchBytesMax,
                extentBytes,
                timestampType,
                timestampDifferenceMax,
                segmentAge,
                retentionAge,
                retentionBytes,
                retentionConsumed,
                durability,
                flushRecords,
                flushInterval,
                cleanupPolicy,
                tombstoneRetention,
                dirtyRatioMin,
                compactionLagMin,
                compactionLagMax,
                onCorruption,
                remote);
    }

    /** Returns the defaults. */
    public static LogConfig defaults() {
        return builder().build();
    }

    /**
     * Returns a builder that holds the defaults.
     *
     * @return a new builder
     */
    public static Builder builder() {
        return new Builder();
    }

    /** {@return a builder that holds these settings} */
    public Builder toBuilder() {
        final Builder builder = builder()
                .segmentBytes(segmentBytes)
                .indexIntervalBytes(indexIntervalBytes)
                .indexBytes(indexBytes)
                .batchBytesMax(batchBytesMax)
                .extentBytes(extentBytes)
                .timestampType(timestampType)
                .timestampDifferenceMax(timestampDifferenceMax)
                .segmentAge(segmentAge)
                .retentionAge(retentionAge)
                .retentionBytes(retentionBytes)
                .retentionConsumed(retentionConsumed)
                .durability(durability)
                .flushRecords(flushRecords)
                .flushInterval(flushInterval)
                .cleanupPolicy(cleanupPolicy)
                .tombstoneRetention(tombstoneRetention)
                .dirtyRatioMin(dirtyRatioMin)
                .compactionLagMin(compactionLagMin)
                .compactionLagMax(compactionLagMax)
                .onCorruption(onCorruption);
        builder.copy(remote);
        builder.explicit.clear();
        builder.explicit.addAll(explicitSettings);
        return builder;
    }

    /** A configuration builder; not thread-safe. */
    public static final class Builder {
        private int segmentBytes = LogSetting.SEGMENT_BYTES.defaultValue();
        private int indexIntervalBytes = LogSetting.INDEX_INTERVAL_BYTES.defaultValue();
        private int indexBytes = LogSetting.INDEX_BYTES.defaultValue();
        private int batchBytesMax = LogSetting.BATCH_BYTES_MAX.defaultValue();
        private int extentBytes = LogSetting.EXTENT_BYTES.defaultValue();
        private TimestampType timestampType = LogSetting.TIMESTAMP_TYPE.defaultValue();
        private Duration timestampDifferenceMax = LogSetting.TIMESTAMP_DIFFERENCE_MAX.defaultValue();
        private Duration segmentAge = LogSetting.SEGMENT_AGE.defaultValue();
        private Duration retentionAge = LogSetting.RETENTION_AGE.defaultValue();
        private long retentionBytes = LogSetting.RETENTION_BYTES.defaultValue();
        private Duration retentionConsumed = LogSetting.RETENTION_CONSUMED.defaultValue();
        private LogDurability durability = LogSetting.DURABILITY.defaultValue();
        private long flushRecords = LogSetting.FLUSH_RECORDS.defaultValue();
        private Duration flushInterval = LogSetting.FLUSH_INTERVAL.defaultValue();
        private CleanupPolicy cleanupPolicy = LogSetting.CLEANUP_POLICY.defaultValue();
        private Duration tombstoneRetention = LogSetting.TOMBSTONE_RETENTION.defaultValue();
        private double dirtyRatioMin = LogSetting.DIRTY_RATIO_MIN.defaultValue();
        private Duration compactionLagMin = LogSetting.COMPACTION_LAG_MIN.defaultValue();
        private Duration compactionLagMax = LogSetting.COMPACTION_LAG_MAX.defaultValue();

        private OnCorruption onCorruption = LogSetting.ON_CORRUPTION.defaultValue();
        private String location = "";
        private @Nullable ObjectStore store;
        private Duration localRetentionAge = LogSetting.LOCAL_RETENTION_AGE.defaultValue();
        private long localRetentionBytes = LogSetting.LOCAL_RETENTION_BYTES.defaultValue();
        private Duration uploadInterval = LogSetting.UPLOAD_INTERVAL.defaultValue();
        private long remoteCacheBytes = LogSetting.REMOTE_CACHE_BYTES.defaultValue();
        private Duration remoteTimeout = LogSetting.REMOTE_TIMEOUT.defaultValue();
        private Duration remoteGracePeriod = LogSetting.REMOTE_GRACE_PERIOD.defaultValue();
        private boolean restoreIfEmpty = LogSetting.RESTORE_IF_EMPTY.defaultValue();
        private final Set<String> explicit = new HashSet<>();

        private Builder() {}

        private void copy(RemoteConfig remote) {
            location = remote.location();
            store = remote.store();
            localRetentionAge = remote.localRetentionAge();
            localRetentionBytes = remote.localRetentionBytes();
            uploadInterval = remote.uploadInterval();
            remoteCacheBytes = remote.remoteCacheBytes();
            remoteTimeout = remote.remoteTimeout();
            remoteGracePeriod = remote.remoteGracePeriod();
            restoreIfEmpty = remote.restoreIfEmpty();
        }

        private Builder set(String name) {
            explicit.add(name);
            return this;
        }

        /** Sets the maximum size of a segment file. */
        public Builder segmentBytes(int bytes) {
            this.segmentBytes = bytes;
            return this;
        }

        /** Sets the number of log bytes between index entries. */
        public Builder indexIntervalBytes(int bytes) {
            this.indexIntervalBytes = bytes;
            return this;
        }

        /** Sets the maximum size of an index file. */
        public Builder indexBytes(int bytes) {
            this.indexBytes = bytes;
            return this;
        }

        /** Sets the maximum size of a batch. */
        public Builder batchBytesMax(int bytes) {
            this.batchBytesMax = bytes;
            return this;
        }

        /** Sets the maximum number of bytes preallocated at once. */
        public Builder extentBytes(int bytes) {
            this.extentBytes = bytes;
            return this;
        }

        /** Sets the timestamp type. */
        public Builder timestampType(TimestampType type) {
            this.timestampType = type;
            return this;
        }

        /** Sets the maximum difference between batch timestamps and the clock. */
        public Builder timestampDifferenceMax(Duration difference) {
            this.timestampDifferenceMax = difference;
            return this;
        }

        /** Sets the age at which a segment is rolled. */
        public Builder segmentAge(Duration age) {
            this.segmentAge = age;
            return this;
        }

        /**
         * Sets how long records are kept. By default, there is no limit. Passing {@link #FOREVER} differs from that in
         * one way: the store's {@linkplain LogStoreConfig#bytesMax size limit} then deletes from this log last.
         */
        public Builder retentionAge(Duration age) {
            this.retentionAge = age;
            return set("retentionAge");
        }

        /** Sets the size down to which retention may delete old segments. */
        public Builder retentionBytes(long bytes) {
            this.retentionBytes = bytes;
            return set("retentionBytes");
        }

        /**
         * Deletes the records that are older than this and below every {@linkplain LogPositions position}. It deletes
         * nothing while the log has no position. {@link #FOREVER}, the default, turns it off.
         */
        public Builder retentionConsumed(Duration age) {
            this.retentionConsumed = age;
            return set("retentionConsumed");
        }

        /** Sets whether an append waits for the disk. The log does not store this setting. */
        public Builder durability(LogDurability value) {
            this.durability = value;
            return this;
        }

        /** Sets the number of records after which the log is flushed. */
        public Builder flushRecords(long count) {
            this.flushRecords = count;
            return this;
        }

        /** Sets the time after which appended data is flushed. */
        public Builder flushInterval(Duration interval) {
            this.flushInterval = interval;
            return this;
        }

        /** Sets whether the log is compacted, subject to retention, both or neither. */
        public Builder cleanupPolicy(CleanupPolicy policy) {
            this.cleanupPolicy = policy;
            return set("cleanupPolicy");
        }

        /** Sets how long compaction keeps a tombstone. */
        public Builder tombstoneRetention(Duration time) {
            this.tombstoneRetention = time;
            return set("tombstoneRetention");
        }

        /** Sets the share of uncompacted bytes at which compaction starts. */
        public Builder dirtyRatioMin(double ratio) {
            this.dirtyRatioMin = ratio;
            return set("dirtyRatioMin");
        }

        /** Sets how long a new record is exempt from compaction. */
        public Builder compactionLagMin(Duration lag) {
            this.compactionLagMin = lag;
            return set("compactionLagMin");
        }

        /** Sets the time after which a record is due for compaction. */
        public Builder compactionLagMax(Duration lag) {
            this.compactionLagMax = lag;
            return set("compactionLagMax");
        }

        /** Sets what an open does about corruption. The default is to fail. It is not stored with the log. */
        public Builder onCorruption(OnCorruption action) {
            this.onCorruption = action;
            return this;
        }

        /**
         * Makes a standalone log upload its records to an archive, from which it can be read and restored. This is
         * permanent. The first open needs the store; later ones do not.
         *
         * <p>A directory must be outside the log's own. {@link LogStore#reconfigure} cannot change the location. To
         * move the archive, close the log, and open it with a location that holds nothing yet. That open copies the
         * records that only the old location has. Or copy all objects yourself first, which you must do for your own
         * {@link ObjectStore}; the open then fails if an object is missing. The old archive stays as it is.
         *
         * @param uri a directory, or {@code s3://bucket/prefix} with {@code tidemark-remote-s3}; one for each log
         * @throws IllegalArgumentException if the location is invalid or holds credentials
         */
        public Builder remote(String uri) {
            this.location = StoreLocation.normalize(uri);
            return set("remote");
        }

        /**
         * Like {@link #remote(String)}, with a store that the application closes after the log.
         *
         * <p>Pass the store at every open.
         */
        public Builder remote(ObjectStore objectStore) {
            this.store = objectStore;
            return remote(objectStore.location());
        }

        /** Sets how long uploaded records stay on the local disk. */
        public Builder localRetentionAge(Duration age) {
            this.localRetentionAge = age;
            return set("localRetentionAge");
        }

        /** Sets how many bytes of uploaded segments stay on the local disk. */
        public Builder localRetentionBytes(long bytes) {
            this.localRetentionBytes = bytes;
            return set("localRetentionBytes");
        }

        /** Sets the time within which an upload starts. */
        public Builder uploadInterval(Duration interval) {
            this.uploadInterval = interval;
            return set("uploadInterval");
        }

        /** Sets the size of the cache of downloads. */
        public Builder remoteCacheBytes(long bytes) {
            this.remoteCacheBytes = bytes;
            return set("remoteCacheBytes");
        }

        /** Sets the time limit for a stalled request to the object store. */
        public Builder remoteTimeout(Duration timeout) {
            this.remoteTimeout = timeout;
            return set("remoteTimeout");
        }

        /** Sets how long the archive keeps dropped records. */
        public Builder remoteGracePeriod(Duration period) {
            this.remoteGracePeriod = period;
            return set("remoteGracePeriod");
        }

        /**
         * Makes an open {@linkplain Log#restore restore} the log first if the directory has none and the archive
         * exists, as a container without a volume needs. That fences the log that wrote the archive. Without an
         * archive, the open creates a new log. It throws if the store cannot be reached, or if objects are missing or
         * corrupt, unless {@link #onCorruption} accepts that. The log does not store this setting.
         */
        public Builder restoreIfEmpty(boolean restores) {
            this.restoreIfEmpty = restores;
            return this;
        }

        /**
         * Validates the settings and builds the configuration.
         *
         * @return the configuration
         * @throws IllegalArgumentException if any setting is out of its range; the message names all of them
         */
        public LogConfig build() {
            return new LogConfig(
                    segmentBytes,
                    indexIntervalBytes,
                    indexBytes,
                    batchBytesMax,
                    extentBytes,
                    timestampType,
                    timestampDifferenceMax,
                    segmentAge,
                    retentionAge,
                    retentionBytes,
                    retentionConsumed,
                    durability,
                    flushRecords,
                    flushInterval,
                    cleanupPolicy,
                    tombstoneRetention,
                    dirtyRatioMin,
                    compactionLagMin,
                    compactionLagMax,
                    explicit,
                    onCorruption,
                    new RemoteConfig(
                            location,
                            store != null
                                            && StoreLocation.normalize(store.location())
                                                    .equals(location)
                                    ? store
                                    : null,
                            localRetentionAge,
                            localRetentionBytes,
                            uploadInterval,
                            remoteCacheBytes,
                            remoteTimeout,
                            remoteGracePeriod,
                            restoreIfEmpty));
        }
    }
}
