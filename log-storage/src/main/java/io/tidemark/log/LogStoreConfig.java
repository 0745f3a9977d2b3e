package io.tidemark.log;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.setting.StoreSetting;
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
 * <p>The manual's page {@code docs/reference/log-settings.md} gives the meaning, default and range of each setting.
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

    private static final long RESERVE_MAX = 1L << 30;
    private static final int RESERVE_PART = 20;

    /**
     * Checks all settings.
     *
     * @throws IllegalArgumentException if any is out of its range; the message names all of them
     */
    public LogStoreConfig {
        final List<String> problems = new ArrayList<>();
        StoreSetting.MAPPINGS_MAX.check(mappingsMax, problems);
        StoreSetting.INDEX_MEMORY_BYTES.check(indexMemoryBytes, problems);
        StoreSetting.SEGMENT_MEMORY_BYTES.check(segmentMemoryBytes, problems);
        StoreSetting.WRITERS_MAX.check(writersMax, problems);
        if (activeWritersMax != writersMax) {
            StoreSetting.ACTIVE_WRITERS_MAX.between(writersMax, MAPPINGS_MAX).check(activeWritersMax, problems);
        }
        StoreSetting.CHECKPOINT_INTERVAL.check(checkpointInterval, problems);
        StoreSetting.RETENTION_INTERVAL.check(retentionInterval, problems);
        StoreSetting.BYTES_MAX.check(bytesMax, problems);
        StoreSetting.RESERVE_BYTES.check(reserveBytes, problems);
        StoreSetting.SCRUB_INTERVAL.check(scrubInterval, problems);
        StoreSetting.CLEANER_MEMORY_BYTES.check(cleanerMemoryBytes, problems);
        StoreSetting.FLUSH_BYTES.check(flushBytes, problems);
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException("invalid store configuration: " + String.join("; ", problems));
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

    /** A configuration builder; not thread-safe. */
    public static final class Builder {
        private int mappingsMax = StoreSetting.MAPPINGS_MAX.defaultValue();
        private long indexMemoryBytes = StoreSetting.INDEX_MEMORY_BYTES.defaultValue();
        private long segmentMemoryBytes = StoreSetting.SEGMENT_MEMORY_BYTES.defaultValue();
        private int writersMax = (int)
                Math.max(1, Math.min(StoreSetting.WRITERS_MAX.defaultValue(), SystemFileSystem.openFilesMax() / 8));
        private Duration checkpointInterval = StoreSetting.CHECKPOINT_INTERVAL.defaultValue();
        private Duration retentionInterval = StoreSetting.RETENTION_INTERVAL.defaultValue();
        private long bytesMax = StoreSetting.BYTES_MAX.defaultValue();
        private long reserveBytes = StoreSetting.RESERVE_BYTES.defaultValue();
        private Duration scrubInterval = StoreSetting.SCRUB_INTERVAL.defaultValue();
        private long cleanerMemoryBytes = StoreSetting.CLEANER_MEMORY_BYTES.defaultValue();
        private OptionalInt activeWritersMax = OptionalInt.empty();
        private long flushBytes = StoreSetting.FLUSH_BYTES.defaultValue();
        private int activeWritersDefault = StoreSetting.ACTIVE_WRITERS_MAX.defaultValue();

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
