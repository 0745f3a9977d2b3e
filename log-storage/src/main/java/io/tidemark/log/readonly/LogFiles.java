package io.tidemark.log.readonly;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.UnsupportedFormatException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.recovery.PartitionMetadata;
import io.tidemark.log.recovery.SealedOffsets;
import io.tidemark.log.recovery.SmallFile;
import io.tidemark.log.recovery.StoreFiles;
import io.tidemark.log.segment.SegmentFileName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;

/** Reads the current segment list and checkpoints of a log. Thread-safe. */
final class LogFiles {
    private final FileSystem fileSystem;
    private final Path dataDirectory;
    private final Path directory;
    private final TopicPartition partition;
    private final SealedOffsets starts;
    private final SealedOffsets recoveryPoints;
    private Optional<UUID> topicId = Optional.empty();

    LogFiles(FileSystem fileSystem, Path dataDirectory, TopicPartition partition) {
        this.fileSystem = fileSystem;
        this.dataDirectory = dataDirectory;
        this.partition = partition;
        directory = dataDirectory.resolve(partition.toString());
        starts = SealedOffsets.logStarts(fileSystem, dataDirectory);
        recoveryPoints = SealedOffsets.recoveryPoints(fileSystem, dataDirectory);
    }

    Path directory() {
        return directory;
    }

    /** Returns the base offsets of the segments. There are none while the log is being created or emptied. */
    NavigableSet<Long> segments() throws IOException {
        requireSameLog();
        final NavigableSet<Long> bases = new TreeSet<>();
        for (final Path file : fileSystem.list(directory)) {
            final String name = file.getFileName().toString();
            final long base = SegmentFileName.baseOffset(name, SegmentFileName.LOG);
            if (base >= 0) {
                bases.add(base);
            } else if (SegmentFileName.baseOffset(name, ".log.swap") >= 0) {
                throw new UnsupportedFormatException("Kafka has not finished a compaction: file=" + file
                        + "; start and stop Kafka once to complete it");
            }
        }
        return bases;
    }

    private synchronized void requireSameLog() throws IOException {
        if (!fileSystem.isDirectory(directory)) {
            throw new StorageException("log does not exist: directory=" + directory
                    + "; pass the directory that the writer has opened with Log.open");
        }
        final Path file = directory.resolve(PartitionMetadata.FILE_NAME);
        final String text = SmallFile.read(fileSystem, file);
        PartitionMetadata.laterVersion(text).ifPresent(version -> {
            throw SmallFile.unsupportedVersion(file, version);
        });
        final Optional<UUID> current = PartitionMetadata.parse(text);
        if (topicId.isPresent() && !topicId.equals(current)) {
            throw new StorageException("log was deleted or replaced: directory=" + directory + "; open it again");
        }
        topicId = current;
    }

    long startOffset(NavigableSet<Long> segments) throws IOException {
        Map<TopicPartition, Long> offsets = Map.of();
        if (fileSystem.exists(starts.path())) {
            offsets = starts.read();
        } else if (!fileSystem.exists(dataDirectory.resolve(StoreFiles.STATE))) {
            offsets = starts.readKafkas();
        }
        if (offsets == null) {
            throw new CorruptLogException("log start checkpoint is corrupt: directory=" + dataDirectory
                    + "; 'tidemark log verify' shows the file to restore");
        }
        return Math.max(offsets.getOrDefault(partition, 0L), segments.isEmpty() ? 0 : segments.first());
    }

    long recoveryPoint() throws IOException {
        final Map<TopicPartition, Long> offsets = recoveryPoints.read();
        return offsets == null ? 0 : offsets.getOrDefault(partition, 0L);
    }
}
