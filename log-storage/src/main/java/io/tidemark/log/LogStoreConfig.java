package io.tidemark.log;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/**
 * The configuration of a data directory. Validation reports all invalid settings together. Intervals, {@code
 * writersMax} and {@code bytesMax} are applied by {@link LogStore#maintain()}.
 *
 * @param mappingsMax maximum cached mappings of closed segments, 1 to {@value #MAPPINGS_MAX}; default 1024. Linux
 *     allows a process 65,530 by default.
 * @param indexMemoryBytes maximum heap for indexes of closed segments, 0 or more; default an eighth of the maximum
 *     heap. A 1 GiB segment needs 2 MiB, plus 4 MiB if searched by time. Reloading an evicted index takes about a
 *     millisecond. The indexes of active segments may take as much again: they get fewer entries above half of that,
 *     and the segments with the largest ones are rolled at the limit.
 * @param writersMax maximum logs that keep an idle active segment mapped and open, 1 to {@value #MAPPINGS_MAX}; default
 *     1024, or an eighth of the limit on open files if that is less.
 *     Each uses a mapping and a file descriptor; reopening adds tens of microseconds to an append.
 * @param checkpointInterval minimum time between checkpoints that advance recovery points, 0 or more; default 5 s. A
 *     stale recovery point lengthens recovery but loses no data.
 * @param retentionInterval maximum time between retention checks, 0 or more; default 30 s. A check runs earlier when a
 *     log with records is opened or outgrows its {@code retentionBytes}, after a check that has rolled or deleted a
 *     segment, or when the logs have grown by a sixteenth of {@code bytesMax}.
 * @param bytesMax maximum total size of all open logs; default {@link LogConfig#UNLIMITED}. Above it, compacted
 *     logs are compacted, and then the oldest closed segments of logs with limited retention are deleted, with a
 *     warning. If the other logs alone exceed it, the largest topic with unlimited retention loses segments, down to
 *     an equal share of it, and logs with {@link CleanupPolicy#NONE} reject appends.
 *     Large active segments are rolled early if active segments use
 *     more than half. Failed and unopened logs do not count, so that no record is deleted to make room for them.
 * @param reserveBytes disk space to keep free, 0 or more; default {@link #RESERVE_BY_DISK}: 5% of the disk, at most 1
 *     GiB. Appends that would use it throw {@link DiskFullException}. Compaction, salvage, tombstones and transaction
 *     markers may use it, and it grows if the copy of a segment needs more.
 * @param scrubInterval period in which all closed segments, and the active segments of replicas, are checked for
 *     corruption, 0 (never) to 365 days; default 7 days, or 1.7 MB/s per TB. Unless it is 0, a replica's active segment
 *     is also checked right after its open. See {@link LogStore#onCorruption} for what happens to a corrupt log.
 * @param cleanerMemoryBytes maximum heap for the key map and the buffers of compaction, which exist only during a pass,
 *     1 KiB to 1 GiB; default a sixteenth of the maximum heap, at most 128 MiB. A key needs its length plus about 30
 *     bytes. More keys than fit take several passes. The map gets at least half, whatever the batches need.
 * @param activeWritersMax maximum logs that keep their active segment open if they were written in the last 5 minutes,
 *     {@code writersMax} to {@value #MAPPINGS_MAX}; default 16,384, or {@code writersMax} if that was set. The part
 *     above {@code writersMax} is used only on Linux, while the process has descriptors and mappings to spare.
 * @param segmentMemoryBytes heap for closed segments at 256 bytes each, 0 or more; default an eighth of the maximum
 *     heap. Above it, a log's new segments hold at least an eighth of the log, even if that exceeds its segment size.
 * @param flushBytes unflushed bytes at which maintenance flushes a log, once the oldest of them is 250 ms old; 1 or
 *     more, or {@link LogConfig#UNLIMITED} to flush only rolled segments; default 16 MiB. If the logs below this limit
 *     have 16 times as much together, the largest are flushed. Appends never wait for these flushes. While the store
 *     is written at 64 MiB/s or more, a log that was not flushed in the 5 s before may wait for up to 5 s.
 */
public record LogStoreConfig(
        int mappingsMax,
        long indexMemoryBytes,
        int writersMax,
        Duration checkpointInterval,
        Duration retentionInterval,
        long bytesMax,
        long reserveBytes,
        Duration scrubInterval,
        long cleanerMemoryBytes,
        int activeWritersMax,
        long segmentMemoryBytes,
        long flushBytes) {
    /** The value of {@code reserveBytes} that selects 5% of the disk, at most 1 GiB. */
    public static final long RESERVE_BY_DISK = -1;
    /** The upper limit of {@code mappingsMax}, {@code writersMax} and {@code activeWritersMax}. */
    public static final int MAPPINGS_MAX = 60_000;

    private static final long FLUSH_BYTES_DEFAULT = 16 << 20;
    private static final long RESERVE_MAX = 1L << 30;
    private static final int RESERVE_PART = 20;
    private static final int HEAP_PART = 8;
    private static final long MEMORY_DEFAULT = Runtime.getRuntime().maxMemory() / HEAP_PART;
    private static final long CLEANER_MEMORY_DEFAULT =
            Math.min(128 << 20, Runtime.getRuntime().maxMemory() / 16);
    private static final Duration INTERVAL_MAX = Duration.ofDays(1);
    private static final Duration SCRUB_INTERVAL_MAX = Duration.ofDays(365);

    /**
     * Checks all settings.
     *
     * @throws IllegalArgumentException if any is out of its range; the message names all of them
     */
    public LogStoreConfig {
        final List<String> problems = new ArrayList<>();
        check(problems, "mappingsMax", mappingsMax, 1, MAPPINGS_MAX);
        check(problems, "indexMemoryBytes", indexMemoryBytes, 0, Long.MAX_VALUE);
        check(problems, "segmentMemoryBytes", segmentMemoryBytes, 0, Long.MAX_VALUE);
        check(problems, "writersMax", writersMax, 1, MAPPINGS_MAX);
        if (activeWritersMax != writersMax) {
            check(problems, "activeWritersMax", activeWritersMax, writersMax, MAPPINGS_MAX);
        }
        check(problems, "checkpointInterval", checkpointInterval, INTERVAL_MAX);
        check(problems, "retentionInterval", retentionInterval, INTERVAL_MAX);
        check(problems, "bytesMax", bytesMax, 0, Long.MAX_VALUE);
        check(problems, "reserveBytes", reserveBytes, RESERVE_BY_DISK, Long.MAX_VALUE);
        check(problems, "scrubInterval", scrubInterval, SCRUB_INTERVAL_MAX);
        check(problems, "cleanerMemoryBytes", cleanerMemoryBytes, 1 << 10, 1 << 30);
        check(problems, "flushBytes", flushBytes, 1, LogConfig.UNLIMITED);
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException("invalid store configuration: " + String.join("; ", problems));
        }
    }

    /** Creates a configuration with the default {@code flushBytes}. */
    public LogStoreConfig(
            int mappingsMax,
            long indexMemoryBytes,
            int writersMax,
            Duration checkpointInterval,
            Duration retentionInterval,
            long bytesMax,
            long reserveBytes,
            Duration scrubInterval,
            long cleanerMemoryBytes,
            int activeWritersMax,
            long segmentMemoryBytes) {
        this(
                mappingsMax,
                indexMemoryBytes,
                writersMax,
                checkpointInterval,
                retentionInterval,
                bytesMax,
                reserveBytes,
                scrubInterval,
                cleanerMemoryBytes,
                activeWritersMax,
                segmentMemoryBytes,
                FLUSH_BYTES_DEFAULT);
    }

    /** Creates a configuration with the default {@code segmentMemoryBytes}. */
    public LogStoreConfig(
            int mappingsMax,
            long indexMemoryBytes,
            int writersMax,
            Duration checkpointInterval,
            Duration retentionInterval,
            long bytesMax,
            long reserveBytes,
            Duration scrubInterval,
            long cleanerMemoryBytes,
            int activeWritersMax) {
        this(
                mappingsMax,
                indexMemoryBytes,
                writersMax,
                checkpointInterval,
                retentionInterval,
                bytesMax,
                reserveBytes,
                scrubInterval,
                cleanerMemoryBytes,
                activeWritersMax,
                MEMORY_DEFAULT);
    }

    /** Creates a configuration with the default {@code cleanerMemoryBytes} and no writers above {@code writersMax}. */
    public LogStoreConfig(
            int mappingsMax,
            long indexMemoryBytes,
            int writersMax,
            Duration checkpointInterval,
            Duration retentionInterval,
            long bytesMax,
            long reserveBytes,
            Duration scrubInterval) {
        this(
                mappingsMax,
                indexMemoryBytes,
                writersMax,
                checkpointInterval,
                retentionInterval,
                bytesMax,
                reserveBytes,
                scrubInterval,
                CLEANER_MEMORY_DEFAULT,
                writersMax);
    }

    private static void check(List<String> problems, String name, long value, long minimum, long maximum) {
        if (value < minimum || value > maximum) {
            problems.add(name + "=" + value + " is outside " + minimum + " to " + maximum);
        }
    }

    private static void check(List<String> problems, String name, Duration value, Duration maximum) {
        if (value.isNegative() || value.compareTo(maximum) > 0) {
            problems.add(name + "=" + value + " is outside PT0S to " + maximum);
        }
    }

    long reserveOn(FileSystem fileSystem, Path directory) throws IOException {
        return reserveBytes == RESERVE_BY_DISK
                ? Math.min(RESERVE_MAX, fileSystem.totalBytes(directory) / RESERVE_PART)
                : reserveBytes;
    }

    /** Returns the defaults. */
    public static LogStoreConfig defaults() {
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

    /** A configuration builder; not thread-safe. {@link LogStoreConfig} gives the range and default of each setting. */
    public static final class Builder {
        private int mappingsMax = 1024;
        private long indexMemoryBytes = MEMORY_DEFAULT;
        private long segmentMemoryBytes = MEMORY_DEFAULT;
        private int writersMax = (int) Math.max(1, Math.min(1024, SystemFileSystem.openFilesMax() / 8));
        private Duration checkpointInterval = Duration.ofSeconds(5);
        private Duration retentionInterval = Duration.ofSeconds(30);
        private long bytesMax = LogConfig.UNLIMITED;
        private long reserveBytes = RESERVE_BY_DISK;
        private Duration scrubInterval = Duration.ofDays(7);
        private long cleanerMemoryBytes = CLEANER_MEMORY_DEFAULT;
        private OptionalInt activeWritersMax = OptionalInt.empty();
        private long flushBytes = FLUSH_BYTES_DEFAULT;
        private int activeWritersDefault = 16_384;

        private Builder() {}

        /** Sets the maximum number of mappings of closed segments. */
        public Builder mappingsMax(int count) {
            this.mappingsMax = count;
            return this;
        }

        /** Sets the maximum memory for the indexes of closed segments. */
        public Builder indexMemoryBytes(long bytes) {
            this.indexMemoryBytes = bytes;
            return this;
        }

        /** Sets the memory for closed segments, above which new segments are larger. */
        public Builder segmentMemoryBytes(long bytes) {
            this.segmentMemoryBytes = bytes;
            return this;
        }

        /** Sets the minimum time between checkpoints of the recovery points. */
        public Builder checkpointInterval(Duration interval) {
            this.checkpointInterval = interval;
            return this;
        }

        /** Sets the maximum number of logs that keep their active segment open while idle. */
        public Builder writersMax(int count) {
            this.writersMax = count;
            this.activeWritersDefault = count;
            return this;
        }

        /** Sets the maximum number of recently written logs that keep their active segment open. */
        public Builder activeWritersMax(int count) {
            this.activeWritersMax = OptionalInt.of(count);
            return this;
        }

        /** Sets the maximum time between retention checks. */
        public Builder retentionInterval(Duration interval) {
            this.retentionInterval = interval;
            return this;
        }

        /** Sets the maximum total size of all open logs. */
        public Builder bytesMax(long bytes) {
            this.bytesMax = bytes;
            return this;
        }

        /** Sets the unflushed bytes at which a log is flushed in the background. */
        public Builder flushBytes(long bytes) {
            this.flushBytes = bytes;
            return this;
        }

        /** Sets the disk space to keep free. */
        public Builder reserveBytes(long bytes) {
            this.reserveBytes = bytes;
            return this;
        }

        /** Sets the period in which all closed segments are checked for corruption. */
        public Builder scrubInterval(Duration interval) {
            this.scrubInterval = interval;
            return this;
        }

        /** Sets the maximum memory for the key map of compaction. */
        public Builder cleanerMemoryBytes(long bytes) {
            this.cleanerMemoryBytes = bytes;
            return this;
        }

        /**
         * Validates the settings and builds the configuration.
         *
         * @return the configuration
         * @throws IllegalArgumentException if any setting is out of its range; the message names all of them
         */
        public LogStoreConfig build() {
            return new LogStoreConfig(
                    mappingsMax,
                    indexMemoryBytes,
                    writersMax,
                    checkpointInterval,
                    retentionInterval,
                    bytesMax,
                    reserveBytes,
                    scrubInterval,
                    cleanerMemoryBytes,
                    activeWritersMax.orElse(activeWritersDefault),
                    segmentMemoryBytes,
                    flushBytes);
        }
    }
}
