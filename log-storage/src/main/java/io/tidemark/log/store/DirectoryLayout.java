package io.tidemark.log.store;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.UnsupportedFormatException;
import io.tidemark.log.checkpoint.PartitionMetadata;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.layout.SegmentFileName;
import io.tidemark.log.recovery.UnfinishedDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;

/** Recognizes directories that Kafka or a later release wrote, so that none is mistaken for an empty log. */
public final class DirectoryLayout {
    /** The name of a standalone log in its data directory. */
    public static final TopicPartition STANDALONE = new TopicPartition("log", 0);

    private final FileSystem fileSystem;
    private final boolean isFirstUse;

    /** {@code isFirstUse} says that no store has written to the data directory before. */
    DirectoryLayout(FileSystem fileSystem, boolean isFirstUse) {
        this.fileSystem = fileSystem;
        this.isFirstUse = isFirstUse;
    }

    /** Rejects a partition directory that was given as a data directory. */
    static void requireDataDirectory(FileSystem fileSystem, Path directory) throws IOException {
        if (!fileSystem.exists(LogFile.META.in(directory)) && has(fileSystem, directory, LogFile.SEGMENT.text())) {
            throw new UnsupportedFormatException(
                    "this is a partition directory, not a data directory: directory=" + directory
                            + "; open its parent with LogStore.open, or copy it to DIR/log-0 and call Log.open(DIR)");
        }
    }

    /** Rejects a data directory that has logs, but not the one that {@code Log.open} uses. */
    public static void requireStandalone(FileSystem fileSystem, Path directory, TopicPartition standalone) {
        final LogDirectories directories = new LogDirectories(fileSystem, directory);
        if (!fileSystem.isDirectory(directory) || fileSystem.isDirectory(directories.directoryOf(standalone))) {
            return;
        }
        try {
            for (final TopicPartition other : directories.existing()) {
                if (has(fileSystem, directories.directoryOf(other), LogFile.SEGMENT.text())) {
                    throw new UnsupportedFormatException(
                            "data directory holds other partitions and no standalone log: directory=" + directory
                                    + ", found=" + other + ", expected=" + standalone + "; open it with LogStore.open");
                }
            }
        } catch (final IOException e) {
            throw LogDirectories.failed("data directory cannot be listed", directory, e);
        }
    }

    /** Rejects a partition directory whose records would be hidden or deleted by opening it. */
    void requireSupported(Path log) throws IOException {
        requireNoSwap(log);
        // Our own logs can lose their id in a power failure before the first flush, and are then quarantined.
        if (lacksTopicId(log) && isForeign(log)) {
            throw new UnsupportedFormatException(
                    "log has records but no topic id: file=" + LogFile.PARTITION_METADATA.in(log)
                            + "; write the lines 'version: 0' and 'topic_id: <id>' to that file,"
                            + " or copy the directory to DIR/log-0 and call Log.open(DIR)");
        }
    }

    void requireNoSwap(Path log) throws IOException {
        if (has(fileSystem, log, ".log.swap")) {
            throw new UnsupportedFormatException("Kafka stopped during compaction and left a .log.swap file: directory="
                    + log + "; start and stop Kafka once to complete the compaction");
        }
    }

    void assignTopicId(Path log, UUID topicId) throws IOException {
        final String text = PartitionMetadata.encode(topicId);
        final boolean isForeign = isForeign(log);
        // Kafka's form keeps the log recognizable as imported if this open fails.
        SmallFile.replace(fileSystem, LogFile.PARTITION_METADATA.in(log), isForeign ? text.strip() : text);
        if (!isForeign) {
            Warnings.ofLog("the topic id of the log was missing or corrupt, and was written again: directory=" + log);
        }
    }

    private boolean isForeign(Path log) throws IOException {
        return (isFirstUse || hasKafkaIndexes(log)) && !fileSystem.exists(LogFile.BOUNDS.in(log));
    }

    boolean isUnfinished(Path log) throws IOException {
        return fileSystem.isDirectory(log) && UnfinishedDirectory.is(fileSystem, log);
    }

    /** Whether a log was written elsewhere and has not been opened successfully here. */
    boolean isImported(Path log) throws IOException {
        if (fileSystem.exists(LogFile.RECOVERED.in(log))
                || fileSystem.exists(LogFile.BOUNDS.in(log))
                || has(fileSystem, log, LogFile.SUMMARY.text())) {
            return false;
        }
        // Kafka ends this file without a line feed; logs created here never do.
        final String metadata = SmallFile.read(fileSystem, LogFile.PARTITION_METADATA.in(log));
        return isFirstUse || (metadata != null && !metadata.endsWith("\n"));
    }

    /** Rewrites the topic id in Tidemark's format, after which the log no longer counts as imported. */
    void finishImport(Path log, UUID topicId) throws IOException {
        SmallFile.replace(fileSystem, LogFile.PARTITION_METADATA.in(log), PartitionMetadata.encode(topicId));
    }

    /** We write a summary with each index; Kafka writes none. */
    private boolean hasKafkaIndexes(Path log) throws IOException {
        return has(fileSystem, log, LogFile.INDEX.text()) && !has(fileSystem, log, LogFile.SUMMARY.text());
    }

    /** Whether a log has records but no id. */
    boolean lacksTopicId(Path log) throws IOException {
        final Path file = LogFile.PARTITION_METADATA.in(log);
        final String text = SmallFile.read(fileSystem, file);
        PartitionMetadata.laterVersion(text).ifPresent(version -> {
            throw SmallFile.unsupportedVersion(file, version);
        });
        return PartitionMetadata.parse(text).isEmpty()
                && has(fileSystem, log, LogFile.SEGMENT.text())
                && !UnfinishedDirectory.is(fileSystem, log);
    }

    private static boolean has(FileSystem fileSystem, Path directory, String suffix) throws IOException {
        return fileSystem.isDirectory(directory)
                && fileSystem.list(directory).stream()
                        .anyMatch(file ->
                                SegmentFileName.baseOffset(file.getFileName().toString(), suffix) >= 0);
    }

    /** Returns the directory that holds the reader positions of a log. */
    public static Path positionsOf(TopicPartition partition, Path logDirectory) {
        return partition.equals(STANDALONE) ? logDirectory.resolveSibling("") : logDirectory;
    }
}
