package io.tidemark.log.readonly;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.UnsupportedFormatException;
import io.tidemark.log.checkpoint.CleanShutdownMarker;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.MissingMarker;
import io.tidemark.log.checkpoint.PartitionMetadata;
import io.tidemark.log.checkpoint.SealedOffsets;
import io.tidemark.log.checkpoint.SegmentGaps;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.StoreFiles;
import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.layout.SegmentFileName;
import io.tidemark.log.origin.Checkpointed;
import io.tidemark.log.origin.LogOrigin;
import io.tidemark.log.origin.StaleFiles;
import io.tidemark.log.origin.StoreView;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Reads the current segment list and checkpoints of a log. Thread-safe. */
final class LogFiles {
    /**
     * The result of listing the directory.
     *
     * @param bases the base offsets of the segments; none while the log is being created or emptied
     * @param isFirstMissing whether a segment below the first one is missing that the writer did not delete
     */
    record Listing(NavigableSet<Long> bases, boolean isFirstMissing) {}

    /** An origin, and what the files that a writer changes said just before it was determined. */
    private record KnownOrigin(LogOrigin origin, List<Object> checkpoints) {}

    private final FileSystem fileSystem;
    private final Path dataDirectory;
    private final Path directory;
    private final TopicPartition partition;
    /** Null unless the caller reads many logs of the data directory, and has read its shared files once for all. */
    private final @Nullable StoreView shared;

    private Optional<UUID> topicId = Optional.empty();
    private volatile boolean mayHaveGaps;
    /** The listing in which the stale files were found. Null once the directory is known to have none. */
    private @Nullable List<Path> examined = List.of();

    private volatile StaleFiles stale = StaleFiles.NONE;
    /** Whether the data directory describes the log as it is. Only a copy or a move could change that. */
    private volatile boolean isSettled;

    private volatile long home;
    /** Determining it visits every segment, so it is kept until the next listing or change of a checkpoint. */
    private volatile @Nullable KnownOrigin known;

    LogFiles(FileSystem fileSystem, Path dataDirectory, TopicPartition partition, @Nullable StoreView shared) {
        this.fileSystem = fileSystem;
        this.dataDirectory = dataDirectory;
        this.partition = partition;
        directory = dataDirectory.resolve(partition.toString());
        this.shared = shared;
    }

    Path directory() {
        return directory;
    }

    Listing list() throws IOException {
        requireSameLog();
        known = null;
        final NavigableSet<Long> bases = new TreeSet<>();
        final NavigableSet<Long> summaries = new TreeSet<>();
        for (final Path file : withoutStale(fileSystem.list(directory))) {
            final String name = file.getFileName().toString();
            final long base = LogFile.SEGMENT.offsetOf(name);
            if (base >= 0) {
                bases.add(base);
            } else if (LogFile.SUMMARY.offsetOf(name) >= 0) {
                summaries.add(LogFile.SUMMARY.offsetOf(name));
            } else if (LogFile.RESTORING.matches(name)) {
                throw new StorageException("the restore or backup that writes this log has not finished: directory="
                        + directory + "; run it again");
            } else if (SegmentFileName.baseOffset(name, ".log.swap") >= 0) {
                throw new UnsupportedFormatException("Kafka has not finished a compaction: file=" + file
                        + "; start and stop Kafka once to complete it");
            }
        }
        // The checkpoint alone proves nothing: it lags on a full disk and after a restart at a higher offset.
        return new Listing(
                bases,
                !bases.isEmpty()
                        && checkpointedStart() < bases.first()
                        && (isOrphan(summaries.lower(bases.first())) || isSmallerThanAtClose(bases)));
    }

    /** Only copying adds stale files, and a writer removes them when it opens the log. */
    private synchronized List<Path> withoutStale(List<Path> entries) throws IOException {
        if (examined != null && !examined.equals(entries)) {
            final LogOrigin origin = origin();
            try {
                stale = StaleFiles.find(fileSystem, directory, origin);
            } catch (final NoSuchFileException deletedByWriter) {
                stale = StaleFiles.NONE;
            }
            if (stale.isUnconfirmed()) {
                throw new CorruptLogException(StaleFiles.problemIn(directory));
            }
            examined = origin.isCopy() || !stale.isEmpty() ? entries : null;
        }
        return stale.isEmpty()
                ? entries
                : entries.stream().filter(file -> !isStale(file)).toList();
    }

    boolean isStale(Path file) {
        return stale.contains(file);
    }

    /** The writer renames a segment, then deletes its summary, then the renamed file. */
    private boolean isOrphan(@Nullable Long summary) {
        return summary != null
                && !exists(summary, LogFile.SEGMENT.text())
                && !exists(summary, LogFile.SEGMENT.text() + LogFile.DELETED.text())
                && exists(summary, LogFile.SUMMARY.text());
    }

    boolean exists(long base, String suffix) {
        return fileSystem.exists(directory.resolve(SegmentFileName.of(base, suffix)));
    }

    private boolean isSmallerThanAtClose(NavigableSet<Long> bases) throws IOException {
        final long expected = closedSizeBytes();
        long bytes = 0;
        for (final long base : bases) {
            if (bytes < expected) {
                bytes += fileSystem.sizeOf(directory.resolve(LogFile.SEGMENT.nameAt(base)));
            }
        }
        // A writer may have started meanwhile.
        return bytes < expected && closedSizeBytes() == expected;
    }

    private long closedSizeBytes() throws IOException {
        final StoreFiles store = new StoreFiles(fileSystem, dataDirectory);
        final CleanShutdownMarker stop = store.readCleanStop(store.readState());
        return Math.max(
                isStale(LogFile.MISSING.in(directory)) ? 0 : MissingMarker.sizeBytes(fileSystem, directory),
                stop == null ? 0 : stop.sizes().getOrDefault(partition.toString(), 0L));
    }

    boolean isLegalGap(long base, long nextBase) throws IOException {
        return SegmentGaps.isLegal(fileSystem, directory, base, nextBase);
    }

    /** A marker precedes the first legal gap within a segment, so only a positive answer is kept. */
    boolean mayHaveGaps() throws IOException {
        if (!mayHaveGaps && SegmentGaps.mayBeInsideSegments(fileSystem, directory)) {
            mayHaveGaps = true;
        }
        return mayHaveGaps;
    }

    TruncationHistory truncations() throws IOException {
        final TruncationHistory history = TruncationHistory.read(fileSystem, directory);
        requireSameLog();
        return history;
    }

    TruncationHistory preparedTruncations() throws IOException {
        final TruncationHistory history = TruncationHistory.readPrepared(fileSystem, directory);
        requireSameLog();
        return history;
    }

    /** Returns a value that changes when the log is truncated or replaced, or its start is checkpointed. */
    List<Object> stamp() throws IOException {
        final Path history = LogFile.TRUNCATIONS.in(directory);
        return Arrays.asList(
                fileSystem.exists(history) ? fileSystem.fileKey(history) : null,
                fileSystem.fileKey(LogFile.LOG_STARTS.in(dataDirectory)),
                fileSystem.lastModifiedMs(LogFile.PARTITION_METADATA.in(directory)));
    }

    CleanerCheckpoint compaction() throws IOException {
        return CleanerCheckpoint.read(fileSystem, directory, 0);
    }

    synchronized Optional<UUID> topicId() {
        return topicId;
    }

    private synchronized void requireSameLog() throws IOException {
        if (!fileSystem.isDirectory(directory)) {
            throw new StorageException("log does not exist: directory=" + directory
                    + "; pass the directory that the writer has opened with Log.open");
        }
        final Path file = LogFile.PARTITION_METADATA.in(directory);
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

    long startOffset(Listing listing) throws IOException {
        final boolean isImplied = !listing.bases().isEmpty() && !listing.isFirstMissing();
        return Math.max(checkpointedStart(), isImplied ? listing.bases().first() : 0);
    }

    private long checkpointedStart() throws IOException {
        final LogOrigin origin = isSettled ? null : origin();
        if (origin != null
                && (origin.isForeign() || origin.logStart() < origin.store().logStart())) {
            return origin.logStart();
        }
        final LowerBounds bounds = origin != null ? origin.bounds() : LowerBounds.read(fileSystem, directory);
        // The log may have deleted records or started again since the shared files were read.
        if (origin != null
                && shared != null
                && !shared.areStartsCorrupt()
                && origin.logStart() == bounds.get(Bound.LOG_START)) {
            return origin.logStart();
        }
        return Math.max(StoreView.logStart(fileSystem, dataDirectory, partition), bounds.startOwnedAt(home));
    }

    long recoveryPoint() throws IOException {
        if (!isSettled) {
            return origin().flushedOffset();
        }
        final Map<TopicPartition, Long> points =
                SealedOffsets.recoveryPoints(fileSystem, dataDirectory).read();
        final long bound = LowerBounds.read(fileSystem, directory).get(Bound.FLUSHED_OFFSET);
        return Math.max(bound, points == null ? 0 : points.getOrDefault(partition, 0L));
    }

    LogOrigin origin() throws IOException {
        final StoreView store = shared != null ? shared : new StoreView(fileSystem, dataDirectory);
        final Checkpointed stored = store.about(partition);
        final String bounds = String.valueOf(SmallFile.read(fileSystem, LogFile.BOUNDS.in(directory)));
        final List<Object> checkpoints =
                List.of(bounds, stored.state().run(), stored.logStart(), stored.recoveryPoint());
        final KnownOrigin last = known;
        if (last != null && last.checkpoints.equals(checkpoints)) {
            return last.origin;
        }
        final LogOrigin origin = LogOrigin.read(fileSystem, directory, stored);
        known = new KnownOrigin(origin, checkpoints);
        home = origin.store().home();
        isSettled = shared == null
                && origin.kind() == LogOrigin.Kind.ORIGINAL
                && origin.logStart() >= origin.store().logStart();
        return origin;
    }
}
