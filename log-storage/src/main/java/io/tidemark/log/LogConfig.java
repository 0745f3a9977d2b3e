package io.tidemark.log;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.StoreLocation;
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
 * retentionBytes}, {@code tombstoneRetention}, {@code dirtyRatioMin}, both compaction lags and those of {@code remote}.
 * For each of these that a configuration does not set explicitly, an existing log keeps its stored value. {@link
 * Log#config()} has the result.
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
 *   <li>The log has no stored settings, and is a broker's replica.
 *   <li>The log has no stored settings, and shows a sign of compaction. The signs are a {@code tidemark.cleaner} file,
 *       an entry in Kafka's {@code cleaner-offset-checkpoint}, an offset without a record, and a batch with Kafka's
 *       delete horizon. To find the last two, the open reads all batch headers.
 *   <li>The log has no stored settings, is in a Kafka broker's data directory, and is opened without any setting.
 * </ul>
 *
 * @param segmentBytes maximum segment size, {@value #SEGMENT_BYTES_MIN} to {@value #SEGMENT_BYTES_MAX}; default 1 GiB;
 *     applies to new segments. Smaller segments give finer retention and shorter recovery, but more files. A segment
 *     rolls earlier if it is large against the disk or {@code retentionBytes}, or is mostly deleted.
 * @param indexIntervalBytes bytes between offset index entries, 1 or more; default 4 KiB
 * @param indexBytes maximum index file size, {@value #INDEX_BYTES_MIN} or more; default 10 MiB; a full index rolls the
 *     segment
 * @param batchBytesMax maximum batch size including the header, at most {@code segmentBytes}; default 1 MiB
 * @param extentBytes maximum bytes preallocated at once, a multiple of {@value #EXTENT_BYTES_MIN}; default 8 MiB. A
 *     segment's extents start at {@value #EXTENT_BYTES_MIN} bytes, or at the size of a smaller log, and double.
 * @param timestampType the source of timestamps in leader appends; default {@link TimestampType#CREATE_TIME}. With
 *     {@link TimestampType#APPEND_TIME} the log stamps each batch and recomputes its checksum.
 * @param timestampDifferenceMax maximum difference, in either direction, between a batch's largest timestamp and the
 *     leader's clock, 0 or more; default {@link #FOREVER}. A batch outside the limit, or without timestamps, gets the
 *     append time. This protects searches by time from wrong client clocks; retention does not need it.
 * @param segmentAge age at which maintenance rolls a non-empty segment, 1 ms or more; default 168 h. Only whole
 *     segments are deleted, so a lower value makes retention finer in low-volume logs.
 * @param retentionAge how long records are kept after this node stored them, 0 or more, or {@link #FOREVER}; default
 *     168 h. Record timestamps are ignored, and so is the time during which the machine was off.
 * @param retentionBytes size down to which maintenance may delete old segments, 0 or more; default {@link #UNLIMITED}
 * @param durability how batches are written; default {@link LogDurability#PAGE_CACHE}
 * @param flushRecords number of records after which maintenance flushes, 1 or more; default {@link #UNLIMITED}, which
 *     leaves it to the operating system
 * @param flushInterval time after which maintenance flushes appended data, 1 ms or more; default {@link #FOREVER},
 *     which leaves it to the operating system
 * @param cleanupPolicy {@code cleanup.policy}; default {@link CleanupPolicy#DELETE}. A compacted log rejects new
 *     records without a key.
 * @param tombstoneRetention {@code delete.retention.ms}: how long a record with a null value is kept after its first
 *     compaction, 0 or more; default 24 h. A reader that takes longer to read the log can miss a deletion.
 * @param dirtyRatioMin {@code min.cleanable.dirty.ratio}: the share of uncompacted bytes in the closed segments at
 *     which compaction starts, 0 to 1; default 0.5
 * @param compactionLagMin {@code min.compaction.lag.ms}: how long a record is exempt from compaction after this node
 *     stored it; default 0
 * @param compactionLagMax {@code max.compaction.lag.ms}: the time after which a record's segment is rolled and
 *     compacted regardless of the dirty ratio, at least 1 ms and {@code compactionLagMin}; default {@link #FOREVER}
 * @param explicitSettings the names of the stored settings that were set, in a builder or as constructor arguments.
 *     {@link #equals} ignores it.
 * @param onCorruption what an open does about corruption; a broker's replica ignores it
 * @param remote the archive of a standalone log; default {@link RemoteConfig#OFF}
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

    private static final Duration TOMBSTONE_RETENTION_DEFAULT = Duration.ofDays(1);
    private static final double DIRTY_RATIO_DEFAULT = 0.5;
    private static final Set<String> STORED = Set.of(
            "retentionAge",
            "retentionBytes",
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
        check(problems, "segmentBytes", segmentBytes, SEGMENT_BYTES_MIN, SEGMENT_BYTES_MAX);
        check(problems, "indexIntervalBytes", indexIntervalBytes, 1, Integer.MAX_VALUE);
        check(problems, "indexBytes", indexBytes, INDEX_BYTES_MIN, Integer.MAX_VALUE);
        check(problems, "batchBytesMax", batchBytesMax, BatchDescriptor.HEADER_LENGTH, Integer.MAX_VALUE);
        check(problems, "extentBytes", extentBytes, EXTENT_BYTES_MIN, EXTENT_BYTES_MAX);
        check(problems, "timestampDifferenceMax", timestampDifferenceMax, Duration.ZERO);
        check(problems, "segmentAge", segmentAge, Duration.ofMillis(1));
        check(problems, "retentionAge", retentionAge, Duration.ZERO);
        check(problems, "retentionBytes", retentionBytes, 0, UNLIMITED);
        check(problems, "flushRecords", flushRecords, 1, UNLIMITED);
        check(problems, "flushInterval", flushInterval, Duration.ofMillis(1));
        Objects.requireNonNull(timestampType, "timestampType");
        Objects.requireNonNull(durability, "durability");
        Objects.requireNonNull(cleanupPolicy, "cleanupPolicy");
        Objects.requireNonNull(onCorruption, "onCorruption");
        check(problems, "tombstoneRetention", tombstoneRetention, Duration.ZERO);
        check(problems, "compactionLagMin", compactionLagMin, Duration.ZERO);
        check(problems, "compactionLagMax", compactionLagMax, Duration.ofMillis(1));
        if (Double.isNaN(dirtyRatioMin) || dirtyRatioMin < 0 || dirtyRatioMin > 1) {
            problems.add("dirtyRatioMin=" + dirtyRatioMin + " is outside 0 to 1");
        }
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
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException("invalid log configuration: " + String.join("; ", problems));
        }
    }

    /** Creates a configuration that sets everything explicitly. */
    public LogConfig(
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
            LogDurability durability,
            long flushRecords,
            Duration flushInterval,
            CleanupPolicy cleanupPolicy,
            Duration tombstoneRetention,
            double dirtyRatioMin,
            Duration compactionLagMin,
            Duration compactionLagMax) {
        this(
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
                durability,
                flushRecords,
                flushInterval,
                cleanupPolicy,
                tombstoneRetention,
                dirtyRatioMin,
                compactionLagMin,
                compactionLagMax,
                STORED);
    }

    /** Creates a configuration that does not set the cleanup policy or the compaction settings. */
    public LogConfig(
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
            LogDurability durability,
            long flushRecords,
            Duration flushInterval) {
        this(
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
                durability,
                flushRecords,
                flushInterval,
                CleanupPolicy.DELETE,
                TOMBSTONE_RETENTION_DEFAULT,
                DIRTY_RATIO_DEFAULT,
                Duration.ZERO,
                FOREVER,
                Set.of("retentionAge", "retentionBytes"));
    }

    /** Creates a configuration whose log fails on corruption. */
    public LogConfig(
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
            LogDurability durability,
            long flushRecords,
            Duration flushInterval,
            CleanupPolicy cleanupPolicy,
            Duration tombstoneRetention,
            double dirtyRatioMin,
            Duration compactionLagMin,
            Duration compactionLagMax,
            Set<String> explicitSettings) {
        this(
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
                durability,
                flushRecords,
                flushInterval,
                cleanupPolicy,
                tombstoneRetention,
                dirtyRatioMin,
                compactionLagMin,
                compactionLagMax,
                explicitSettings,
                OnCorruption.FAIL,
                RemoteConfig.OFF);
    }

    static void check(List<String> problems, String name, long value, long minimum, long maximum) {
        if (value < minimum || value > maximum) {
            problems.add(name + "=" + value + " is outside " + minimum + " to " + maximum);
        }
    }

    static void check(List<String> problems, String name, Duration value, Duration minimum) {
        if (value.compareTo(minimum) < 0 || value.compareTo(FOREVER) > 0) {
            problems.add(name + "=" + value + " is outside " + minimum + " to " + FOREVER);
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

    /** A configuration builder; not thread-safe. {@link LogConfig} gives the range and default of each setting. */
    public static final class Builder {
        private int segmentBytes = 1 << 30;
        private int indexIntervalBytes = 4096;
        private int indexBytes = 10 << 20;
        private int batchBytesMax = 1 << 20;
        private int extentBytes = 8 << 20;
        private TimestampType timestampType = TimestampType.CREATE_TIME;
        private Duration timestampDifferenceMax = FOREVER;
        private Duration segmentAge = Duration.ofDays(7);
        private Duration retentionAge = Duration.ofDays(7);
        private long retentionBytes = UNLIMITED;
        private LogDurability durability = LogDurability.PAGE_CACHE;
        private long flushRecords = UNLIMITED;
        private Duration flushInterval = FOREVER;
        private CleanupPolicy cleanupPolicy = CleanupPolicy.DELETE;
        private Duration tombstoneRetention = TOMBSTONE_RETENTION_DEFAULT;
        private double dirtyRatioMin = DIRTY_RATIO_DEFAULT;
        private Duration compactionLagMin = Duration.ZERO;
        private Duration compactionLagMax = FOREVER;

        private OnCorruption onCorruption = OnCorruption.FAIL;
        private String location = "";
        private @Nullable ObjectStore store;
        private Duration localRetentionAge = RemoteConfig.OFF.localRetentionAge();
        private long localRetentionBytes = RemoteConfig.OFF.localRetentionBytes();
        private Duration uploadInterval = RemoteConfig.OFF.uploadInterval();
        private long remoteCacheBytes = RemoteConfig.OFF.remoteCacheBytes();
        private Duration remoteTimeout = RemoteConfig.OFF.remoteTimeout();
        private Duration remoteGracePeriod = RemoteConfig.OFF.remoteGracePeriod();
        private boolean restoreIfEmpty;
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

        /** Sets how long records are kept. */
        public Builder retentionAge(Duration age) {
            this.retentionAge = age;
            return set("retentionAge");
        }

        /** Sets the size down to which retention may delete old segments. */
        public Builder retentionBytes(long bytes) {
            this.retentionBytes = bytes;
            return set("retentionBytes");
        }

        /** Sets how batches are written. */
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

        /** Sets {@link LogConfig#onCorruption()}. The default is to fail. It is not stored with the log. */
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

        /** Sets {@link RemoteConfig#localRetentionAge()}. */
        public Builder localRetentionAge(Duration age) {
            this.localRetentionAge = age;
            return set("localRetentionAge");
        }

        /** Sets {@link RemoteConfig#localRetentionBytes()}. */
        public Builder localRetentionBytes(long bytes) {
            this.localRetentionBytes = bytes;
            return set("localRetentionBytes");
        }

        /** Sets {@link RemoteConfig#uploadInterval()}. */
        public Builder uploadInterval(Duration interval) {
            this.uploadInterval = interval;
            return set("uploadInterval");
        }

        /** Sets {@link RemoteConfig#remoteCacheBytes()}. */
        public Builder remoteCacheBytes(long bytes) {
            this.remoteCacheBytes = bytes;
            return set("remoteCacheBytes");
        }

        /** Sets {@link RemoteConfig#remoteTimeout()}. */
        public Builder remoteTimeout(Duration timeout) {
            this.remoteTimeout = timeout;
            return set("remoteTimeout");
        }

        /** Sets {@link RemoteConfig#remoteGracePeriod()}. */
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
