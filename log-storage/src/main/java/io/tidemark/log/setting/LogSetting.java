package io.tidemark.log.setting;

import static io.tidemark.log.LogConfig.FOREVER;
import static io.tidemark.log.LogConfig.UNLIMITED;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogDurability;
import io.tidemark.log.OnCorruption;
import io.tidemark.log.TimestampType;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.setting.Setting.Section;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The settings of {@link LogConfig}: one for each method of its builder. */
public final class LogSetting {
    private static final Section LOG = new Section("Log");
    private static final Section ARCHIVE = new Section("Archive");

    /** Filled in declaration order during class initialization, and never changed afterwards. */
    private static final List<Setting<?>> ALL = new ArrayList<>();

    public static final Setting<Integer> SEGMENT_BYTES = add(LOG.define("segmentBytes", 1 << 30)
            .between(LogConfig.SEGMENT_BYTES_MIN, LogConfig.SEGMENT_BYTES_MAX)
            .describedAs("Maximum size of new segments. Smaller segments give finer retention and shorter"
                    + " recovery, but more files. A segment rolls earlier if it is large compared with the"
                    + " disk or `retentionBytes`, or is mostly deleted"));
    public static final Setting<Integer> INDEX_INTERVAL_BYTES = add(LOG.define("indexIntervalBytes", 4096)
            .between(1, Integer.MAX_VALUE)
            .describedAs("Log bytes between entries of the offset index. A value above 128 KiB counts as that"));
    public static final Setting<Integer> INDEX_BYTES = add(LOG.define("indexBytes", 10 << 20)
            .between(LogConfig.INDEX_BYTES_MIN, Integer.MAX_VALUE)
            .describedAs("Maximum size of an index file. A full index rolls the segment"));
    public static final Setting<Integer> BATCH_BYTES_MAX = add(LOG.define("batchBytesMax", 1 << 20)
            .between(BatchDescriptor.HEADER_LENGTH, Integer.MAX_VALUE)
            .describedAs("Largest batch, including its header. Must not exceed `segmentBytes`"));
    public static final Setting<Integer> EXTENT_BYTES = add(LOG.define("extentBytes", 8 << 20)
            .between(LogConfig.EXTENT_BYTES_MIN, LogConfig.EXTENT_BYTES_MAX)
            .describedAs("Maximum bytes that are preallocated at once; a multiple of 64 KiB. A segment's extents"
                    + " start at 64 KiB, or at the size of a smaller log, and double"));
    public static final Setting<TimestampType> TIMESTAMP_TYPE =
            add(LOG.define("timestampType", TimestampType.CREATE_TIME)
                    .describedAs("The source of timestamps in leader appends. With `APPEND_TIME`, the log stamps each"
                            + " batch and recomputes its checksum"));
    public static final Setting<Duration> TIMESTAMP_DIFFERENCE_MAX = add(LOG.define("timestampDifferenceMax", FOREVER)
            .between(Duration.ZERO, FOREVER)
            .describedAs("Maximum difference, in either direction, between a batch's largest timestamp and the"
                    + " leader's clock. A batch outside the limit, or without timestamps, gets the append"
                    + " time. This protects searches by time from wrong client clocks; retention does not need"
                    + " it"));
    public static final Setting<Duration> SEGMENT_AGE = add(LOG.define("segmentAge", Duration.ofDays(7))
            .between(Duration.ofMillis(1), FOREVER)
            .describedAs("Age at which maintenance rolls a segment that is not empty. Only whole segments are"
                    + " deleted, so a lower value makes retention finer in a log with few appends"));
    public static final Setting<Duration> RETENTION_AGE = add(LOG.define("retentionAge", FOREVER)
            .between(Duration.ZERO, FOREVER)
            .describedAs("How long records are kept after this node stored them. Record timestamps are ignored,"
                    + " and so is the time during which the machine was off. If you set `FOREVER` yourself, the"
                    + " store's `bytesMax` also deletes from this log last"));
    public static final Setting<Long> RETENTION_BYTES = add(LOG.define("retentionBytes", UNLIMITED)
            .between(0L, UNLIMITED)
            .describedAs("Size down to which maintenance may delete old segments"));
    public static final Setting<Duration> RETENTION_CONSUMED = add(LOG.define("retentionConsumed", FOREVER)
            .between(Duration.ZERO, FOREVER)
            .describedAs("Age from which records are deleted once every named reader has committed them, also with"
                    + " `CleanupPolicy.NONE`. `retentionAge` and `retentionBytes` still delete unread records. A"
                    + " compacted log cannot have a limit"));
    public static final Setting<LogDurability> DURABILITY = add(LOG.define("durability", LogDurability.FSYNCED)
            .describedAs("With `FSYNCED`, an append returns when its records are on disk. With `PAGE_CACHE`, it"
                    + " returns at once, and a power failure loses the records that are not flushed yet"));
    public static final Setting<Long> FLUSH_RECORDS = add(LOG.define("flushRecords", UNLIMITED)
            .between(1L, UNLIMITED)
            .describedAs("Number of records after which maintenance flushes. Without a limit, that is left to"
                    + " `flushBytes` and the operating system"));
    public static final Setting<Duration> FLUSH_INTERVAL = add(LOG.define("flushInterval", Duration.ofMillis(500))
            .between(Duration.ofMillis(1), FOREVER)
            .describedAs("Time after which maintenance flushes the records of a `PAGE_CACHE` log. With `FOREVER`,"
                    + " that is left to `flushBytes` and the operating system"));
    public static final Setting<CleanupPolicy> CLEANUP_POLICY = add(LOG.define("cleanupPolicy", CleanupPolicy.DELETE)
            .describedAs("Whether the log is subject to retention, compacted, both or neither, like a topic's"
                    + " `cleanup.policy`. A compacted log rejects new records without a key"));
    public static final Setting<Duration> TOMBSTONE_RETENTION = add(LOG.define("tombstoneRetention", Duration.ofDays(1))
            .between(Duration.ZERO, FOREVER)
            .describedAs("How long a record with a null value is kept after its first compaction, like a topic's"
                    + " `delete.retention.ms`. A reader that takes longer to read the log can miss a deletion"));
    public static final Setting<Double> DIRTY_RATIO_MIN = add(LOG.define("dirtyRatioMin", 0.5)
            .between(0.0, 1.0)
            .describedAs("The share of uncompacted bytes in the closed segments at which compaction starts, like"
                    + " a topic's `min.cleanable.dirty.ratio`"));
    public static final Setting<Duration> COMPACTION_LAG_MIN = add(LOG.define("compactionLagMin", Duration.ZERO)
            .between(Duration.ZERO, FOREVER)
            .describedAs("How long a record is exempt from compaction after this node stored it, like a topic's"
                    + " `min.compaction.lag.ms`"));
    public static final Setting<Duration> COMPACTION_LAG_MAX = add(LOG.define("compactionLagMax", FOREVER)
            .between(Duration.ofMillis(1), FOREVER)
            .describedAs("Time after which a record's segment is rolled and compacted regardless of the ratio,"
                    + " like a topic's `max.compaction.lag.ms`. Must not be below `compactionLagMin`"));
    public static final Setting<OnCorruption> ON_CORRUPTION = add(LOG.define("onCorruption", OnCorruption.FAIL)
            .describedAs("What an open does about corruption. `SALVAGE` reads the whole log at every open,"
                    + " keeps its intact batches, and logs what was lost. A broker's replica ignores this setting"));
    public static final Setting<String> REMOTE = add(ARCHIVE.define("remote", "")
            .describedAs("The archive to which the log uploads its records: a directory, a URI such as"
                    + " `s3://bucket/prefix`, or your own `ObjectStore`. An archive cannot be turned off again"));
    public static final Setting<Duration> LOCAL_RETENTION_AGE = add(ARCHIVE.define("localRetentionAge", FOREVER)
            .between(Duration.ZERO, FOREVER)
            .describedAs("How long uploaded records also stay on the local disk. Without a limit, `retentionAge`"
                    + " decides. A compacted log cannot have a limit"));
    public static final Setting<Long> LOCAL_RETENTION_BYTES = add(ARCHIVE.define("localRetentionBytes", UNLIMITED)
            .between(0L, UNLIMITED)
            .describedAs("Size down to which uploaded segments are deleted from the local disk. Without a limit,"
                    + " `retentionBytes` decides. A compacted log cannot have a limit"));
    public static final Setting<Duration> UPLOAD_INTERVAL = add(ARCHIVE.define("uploadInterval", Duration.ofMinutes(1))
            .between(Duration.ofMillis(1), FOREVER)
            .describedAs("Time within which an upload of new records and positions starts. A restore loses about"
                    + " this much"));
    public static final Setting<Long> REMOTE_CACHE_BYTES = add(ARCHIVE.define("remoteCacheBytes", 256L << 20)
            .between(0L, UNLIMITED)
            .describedAs("Disk space for downloaded records"));
    public static final Setting<Duration> REMOTE_TIMEOUT = add(ARCHIVE.define("remoteTimeout", Duration.ofSeconds(30))
            .between(Duration.ofMillis(1), FOREVER)
            .describedAs("How long a request to the object store may make no progress"));
    public static final Setting<Duration> REMOTE_GRACE_PERIOD =
            add(ARCHIVE.define("remoteGracePeriod", Duration.ofDays(1))
                    .between(Duration.ZERO, FOREVER)
                    .describedAs("How long the archive keeps what retention, a deletion or compaction has dropped, so"
                            + " that a copy up to an earlier time has it. A full object store ends the period early"));
    public static final Setting<Boolean> RESTORE_IF_EMPTY = add(ARCHIVE.define("restoreIfEmpty", false)
            .describedAs("Whether an open restores the log from its archive if the directory has no log. That"
                    + " fences the log that wrote the archive"));

    private LogSetting() {}

    public static List<Setting<?>> all() {
        return List.copyOf(ALL);
    }

    private static <T> Setting<T> add(Setting<T> setting) {
        ALL.add(setting);
        return setting;
    }
}
