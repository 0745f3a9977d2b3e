package io.tidemark.log.readonly;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.StaleFiles;
import io.tidemark.log.origin.StoreView;
import io.tidemark.log.readonly.LogFiles.Listing;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The files of a log as they were at one moment, although its writer continues. The segments are held open, so later
 * retention and compaction do not affect them. The last one may grow, and only {@link #requireNotTruncated} tells
 * whether what was read is still the log's. Single use, one thread.
 *
 * <p>Compaction removes a record because of a later one, and a tombstone after the records that it deletes. Segments
 * from before and after a pass therefore do not fit together. So each closed segment is checked again after all have
 * been opened. A log may roll too often for two listings to be equal, so the newer segments are added afterwards, and
 * count only if they were not compacted.
 */
public final class LogCapture implements Closeable {
    /** Further segments are opened when they are read, and must be unchanged then. */
    private static final int HANDLES_MAX = 128;
    /** The small files that are taken as they are. The positions come before the readers, which are written first. */
    private static final List<LogFile> TEXTS = List.of(
            LogFile.PARTITION_METADATA,
            LogFile.LEADER_EPOCHS,
            LogFile.CLEANER,
            LogFile.READERS,
            LogFile.SETTINGS,
            LogFile.TRUNCATIONS,
            LogFile.GAPS,
            LogFile.IMPORTED);

    /** The writer has changed a file, so the caller must capture the log again. */
    public static final class ChangedException extends IOException {
        private static final long serialVersionUID = 1L;

        public ChangedException(Path path) {
            super("the log changed while it was read: path=" + path);
        }
    }

    private final FileSystem fileSystem;
    private final LogFiles files;
    private final Path directory;
    private final List<SegmentFile> segments = new ArrayList<>();
    private final Map<LogFile, String> texts = new EnumMap<>(LogFile.class);
    private TruncationHistory truncations = TruncationHistory.EMPTY;
    private Map<String, Long> positions = Map.of();
    private @Nullable RemoteFile remote;
    private long settingsGeneration;
    private long startOffset;
    private long flushedOffset;

    public LogCapture(FileSystem fileSystem, Path dataDirectory, TopicPartition partition, StoreView store) {
        this.fileSystem = fileSystem;
        files = new LogFiles(fileSystem, dataDirectory, partition, store);
        directory = files.directory();
    }

    /**
     * Captures the log. A concurrent change can also look like corruption, which counts only if the next capture
     * confirms it.
     *
     * @throws ChangedException if the writer has interfered
     */
    public void take(PositionsFile positionsFile) throws IOException {
        try {
            truncations = files.truncations();
            final String cleaner = SmallFile.read(fileSystem, LogFile.CLEANER.in(directory));
            final Listing listing = files.list();
            for (final long base : listing.bases()) {
                segments.add(new SegmentFile(base));
            }
            requireClosedUnchanged();
            // A position, and the end of the archive, are at least the earlier start and at most the later flush.
            startOffset = files.startOffset(listing);
            readSmallFiles(positionsFile);
            flushedOffset = files.recoveryPoint();
            addNewerSegments();
            if (!Objects.equals(cleaner, texts.get(LogFile.CLEANER))) {
                throw new ChangedException(LogFile.CLEANER.in(directory));
            }
        } catch (final NoSuchFileException e) {
            throw new ChangedException(Path.of(e.getFile()));
        }
    }

    /** Retention deletes the oldest segments, whereas a merge changes a segment before it deletes the next ones. */
    private void requireClosedUnchanged() throws IOException {
        boolean isPrefix = true;
        for (final SegmentFile segment : segments.subList(0, Math.max(0, segments.size() - 1))) {
            isPrefix = isPrefix && !fileSystem.exists(segment.path);
            if (!isPrefix) {
                segment.requireUnchanged();
            }
            segment.isChecked = true;
        }
    }

    private void readSmallFiles(PositionsFile positionsFile) throws IOException {
        final LowerBounds bounds = LowerBounds.read(fileSystem, directory);
        positions = positionsFile.read(bounds.get(Bound.POSITIONS_SUM));
        if (!positions.isEmpty()
                && StaleFiles.hasLeftPositions(fileSystem, directory, files.origin(), positionsFile.path())) {
            Warnings.ofStore("the backup leaves out the positions of a deleted log: file=" + positionsFile.path()
                    + "; copy a log only into an empty directory");
            positions = Map.of();
        }
        for (final LogFile file : TEXTS) {
            final String text = SmallFile.read(fileSystem, file.in(directory));
            if (text != null) {
                texts.put(file, text);
            }
        }
        final Map<String, String> settings = SettingsFile.read(fileSystem, directory);
        settingsGeneration = settings == null ? 0 : SettingsFile.takeGeneration(settings);
        if ((settings == null && texts.containsKey(LogFile.SETTINGS))
                || settingsGeneration < bounds.get(Bound.SETTINGS_GENERATION)) {
            throw new CorruptLogException("the stored settings of the log are corrupt, missing or an older copy: file="
                    + LogFile.SETTINGS.in(directory) + "; open the log once with its settings");
        }
        remote = RemoteFile.read(fileSystem, directory);
        if (remote == null && fileSystem.exists(LogFile.REMOTE.in(directory))) {
            throw new CorruptLogException("what the log has stored about its archive is corrupt: file="
                    + LogFile.REMOTE.in(directory) + "; open the log once while the archive can be reached");
        }
        if (!Objects.equals(texts.get(LogFile.SETTINGS), SmallFile.read(fileSystem, LogFile.SETTINGS.in(directory)))) {
            throw new ChangedException(LogFile.SETTINGS.in(directory));
        }
    }

    private void addNewerSegments() throws IOException {
        final SegmentFile last = segments.isEmpty() ? null : segments.get(segments.size() - 1);
        if (last != null) {
            last.file();
        }
        for (final long base : files.list().bases().tailSet(last == null ? -1 : last.baseOffset, false)) {
            segments.add(new SegmentFile(base));
        }
        if (last != null && last == segments.get(segments.size() - 1)) {
            // It was the active segment when it was opened.
            last.isChecked = true;
        }
    }

    /** Requires that the offsets below this one have not been reused since the capture. */
    public void requireNotTruncated(long endOffset) throws IOException {
        try {
            if (files.truncations().lowestEndSince(truncations.generation()) < endOffset) {
                throw new ChangedException(LogFile.TRUNCATIONS.in(directory));
            }
        } catch (final NoSuchFileException e) {
            throw new ChangedException(directory);
        }
    }

    /** Returns the lowest end that a call has truncated the log to since a generation, as of now. */
    public long lowestRequestedEndSince(long generation) throws IOException {
        return TruncationHistory.readPrepared(fileSystem, directory).lowestRequestedEndSince(generation);
    }

    public Path directory() {
        return directory;
    }

    /** Returns the segments in order. Some may lie below the log start, or within a merged one. */
    public List<SegmentFile> segments() {
        return segments;
    }

    /** Returns the content of those small files of the log's directory that exist and need no change in a copy. */
    public Map<LogFile, String> texts() {
        return texts;
    }

    public TruncationHistory truncations() {
        return truncations;
    }

    public long settingsGeneration() {
        return settingsGeneration;
    }

    public Map<String, Long> positions() {
        return positions;
    }

    public @Nullable RemoteFile remote() {
        return remote;
    }

    /** Returns the first offset on the disk. */
    public long startOffset() {
        return startOffset;
    }

    /** Returns an offset that the segments must reach. */
    public long flushedOffset() {
        return flushedOffset;
    }

    public boolean mayHaveGaps() throws IOException {
        return files.mayHaveGaps();
    }

    public boolean isLegalGap(long base, long nextBase) throws IOException {
        return files.isLegalGap(base, nextBase);
    }

    @Override
    public void close() throws IOException {
        for (final SegmentFile segment : segments) {
            segment.close();
        }
    }

    /** One segment of the capture. Closing it early lets the disk free its space if the log has deleted it. */
    public final class SegmentFile implements Closeable {
        private final long baseOffset;
        private final Path path;
        private final long sizeBytes;
        private final long modifiedMs;
        private final int bytesMax;
        private final boolean isMerged;
        private @Nullable FileHandle handle;
        private boolean isChecked;

        private SegmentFile(long baseOffset) throws IOException {
            this.baseOffset = baseOffset;
            path = directory.resolve(LogFile.SEGMENT.nameAt(baseOffset));
            // Read first, because the marker is removed after the file is trimmed.
            final TruncationMarker marker =
                    TruncationMarker.read(fileSystem, directory.resolve(LogFile.TRUNCATED.nameAt(baseOffset)));
            bytesMax = marker == null ? Integer.MAX_VALUE : marker.sizeBytes();
            sizeBytes = fileSystem.sizeOf(path);
            modifiedMs = fileSystem.lastModifiedMs(path);
            isMerged = files.exists(baseOffset, LogFile.MERGE.text());
            handle = segments.size() < HANDLES_MAX ? fileSystem.open(path, FileSystem.OpenMode.READ) : null;
        }

        private void requireUnchanged() throws IOException {
            if (fileSystem.sizeOf(path) != sizeBytes || fileSystem.lastModifiedMs(path) != modifiedMs) {
                throw new ChangedException(path);
            }
        }

        /** Returns the open file, which belongs to this object. */
        public FileHandle file() throws IOException {
            FileHandle file = handle;
            if (file == null) {
                try {
                    file = fileSystem.open(path, FileSystem.OpenMode.READ);
                    handle = file;
                    if (isChecked) {
                        requireUnchanged();
                    }
                } catch (final NoSuchFileException e) {
                    throw new ChangedException(path);
                }
            }
            return file;
        }

        public long baseOffset() {
            return baseOffset;
        }

        public Path path() {
            return path;
        }

        /** Returns the size at the time of the capture, without a truncated tail. */
        public long sizeBytes() {
            return Math.min(sizeBytes, bytesMax);
        }

        /** Returns the position up to which the file may be read now. */
        public int limit() throws IOException {
            return (int) Math.min(file().size(), bytesMax);
        }

        public long modifiedMs() {
            return modifiedMs;
        }

        /** Whether it may reach into the segments that a merge has yet to delete. */
        public boolean isMerged() {
            return isMerged;
        }

        /** Whether it fits the others whatever it holds. If not, the caller must reject it if it was compacted. */
        public boolean isChecked() {
            return isChecked;
        }

        @Override
        public void close() throws IOException {
            final FileHandle file = handle;
            handle = null;
            if (file != null) {
                file.close();
            }
        }
    }
}
