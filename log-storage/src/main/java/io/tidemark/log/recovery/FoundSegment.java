package io.tidemark.log.recovery;

import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.IndexBuilder;
import io.tidemark.log.segment.OffsetIndex;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentDirectory;
import io.tidemark.log.segment.TimeIndex;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A segment file found during recovery. Not thread-safe. */
final class FoundSegment {
    /** First offset that it may hold. */
    final long baseOffset;
    /** The file. */
    final Path path;
    /** Bytes of it that belong to the log, as far as known. */
    int size;
    /** Bytes of it that passed the checks of a scan. */
    int validSize;
    /** Where the part begins that is not known to be durable, as far as the batches were checked. */
    int doubtFrom;
    /** Its index; null when it was not loaded and not built. */
    @Nullable
    OffsetIndex index;
    /** Its time index; null when it was not built. */
    @Nullable
    TimeIndex times;

    private final SegmentDirectory directory;

    FoundSegment(SegmentDirectory directory, Path path) {
        this.directory = directory;
        this.path = path;
        this.baseOffset = LogFile.SEGMENT.offsetOf(path.getFileName().toString());
    }

    Path markPath() {
        return directory.path(baseOffset, LogFile.TRUNCATED);
    }

    boolean isScanned() {
        return index != null;
    }

    /** Loads the index. If its file is invalid, builds both, so that they have their entries at the same batches. */
    void load() {
        final Segment segment = new Segment(directory, baseOffset, size, null, null, false);
        index = segment.index();
        times = segment.timesInMemory();
    }

    /** Builds the indexes from the batches, ignoring their files. */
    void rebuild() {
        final IndexBuilder built = directory.buildIndexes(new Segment(directory, baseOffset, size, null, null, false));
        index = built.index();
        times = built.times();
    }

    /**
     * Returns the last entry of the loaded index.
     *
     * @return an entry or {@link OffsetIndex#NO_ENTRY}
     */
    long lastEntry() {
        return index == null ? OffsetIndex.NO_ENTRY : index.floorByPosition(Integer.MAX_VALUE);
    }

    /** Durably truncates the segment, or writes a truncation marker if it is still leased in this JVM. */
    void cut(DeferredFileCleanup cleanup, int bytes, long endOffset) throws IOException {
        final FileSystem fileSystem = directory.fileSystem();
        if (cleanup.isPending(path)) {
            new TruncationMarker(endOffset, bytes).write(fileSystem, markPath());
            cleanup.add(path, List.of(), isLeased -> directory.cutTail(baseOffset, bytes, isLeased));
        } else {
            directory.cutTail(baseOffset, bytes, false);
        }
    }

    void delete() throws IOException {
        directory.fileSystem().delete(path);
        for (final LogFile file : LogFile.OF_SEGMENT) {
            directory.fileSystem().delete(directory.path(baseOffset, file));
        }
    }
}
