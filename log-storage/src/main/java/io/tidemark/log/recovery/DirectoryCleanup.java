package io.tidemark.log.recovery;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.io.FileInUseException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.SegmentDirectory;
import io.tidemark.log.segment.SegmentFileName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Removes deleted, temporary and orphaned segment files left by a crash. Unknown and leased files are kept. */
public final class DirectoryCleanup {
    /** Suffixes of the files that belong to a segment beside the batches. */
    public static final List<String> DERIVED = List.of(
            SegmentFileName.INDEX, SegmentFileName.TIME_INDEX, SegmentFileName.SUMMARY, SegmentFileName.TRUNCATED);

    /** Suffix of the copy of a segment that salvage is about to put in its place. */
    public static final String SALVAGED = ".salvaged";

    private final SegmentDirectory logDir;
    private final DeferredFileCleanup cleanup;
    private final List<Path> leftOvers = new ArrayList<>();

    public DirectoryCleanup(SegmentDirectory logDir, DeferredFileCleanup cleanup) {
        this.logDir = logDir;
        this.cleanup = cleanup;
    }

    /**
     * Completes interrupted work, and returns the segment files in order.
     *
     * @param corruptMerges receives the markers of merges that cannot be completed; if null, such a merge throws
     */
    public List<Path> segmentFiles(@Nullable List<Path> corruptMerges) throws IOException {
        final FileSystem fileSystem = logDir.fileSystem();
        final List<Path> logs = new ArrayList<>();
        List<Path> entries = fileSystem.list(logDir.directory());
        if (completeSalvage(entries)) {
            entries = fileSystem.list(logDir.directory());
        }
        for (final Path path : entries) {
            final String name = path.getFileName().toString();
            if (fileSystem.isDirectory(path)) {
                continue;
            }
            if (SegmentFileName.baseOffset(name, SegmentFileName.LOG) >= 0) {
                logs.add(path);
            } else if (isLeftOver(name)) {
                leftOvers.add(path);
            }
        }
        for (final Path path : entries) {
            final long merged = SegmentFileName.baseOffset(path.getFileName().toString(), SegmentFileName.MERGE);
            if (merged >= 0) {
                try {
                    MergeMarker.recover(logDir, merged, logs);
                } catch (final CorruptLogException e) {
                    if (corruptMerges == null) {
                        throw e;
                    }
                    corruptMerges.add(path);
                }
            }
        }
        return logs;
    }

    /** A salvaged copy is complete once the original has been renamed. */
    private boolean completeSalvage(List<Path> entries) throws IOException {
        boolean isFound = false;
        for (final Path copy : entries) {
            final long base = SegmentFileName.baseOffset(copy.getFileName().toString(), SALVAGED);
            if (base >= 0) {
                final Path segment = logDir.path(base, SegmentFileName.LOG);
                if (logDir.fileSystem().exists(segment)) {
                    logDir.fileSystem().delete(copy);
                } else {
                    logDir.fileSystem().rename(copy, segment);
                }
                logDir.fileSystem().syncDirectory(logDir.directory());
                isFound = true;
            }
        }
        return isFound;
    }

    /** Deletes what {@link #segmentFiles} found beside the segments. */
    void deleteLeftOvers() throws IOException {
        for (final Path path : leftOvers) {
            if (!cleanup.isPending(path)) {
                deleteLeftOver(path);
            }
        }
        leftOvers.clear();
    }

    private void deleteLeftOver(Path path) throws IOException {
        try {
            logDir.fileSystem().delete(path);
        } catch (final FileInUseException e) {
            if (!path.toString().endsWith(SegmentFileName.DELETED)) {
                throw e;
            }
            cleanup.add(path, List.of(), isLeased -> logDir.fileSystem().delete(path));
        }
    }

    private boolean isLeftOver(String name) {
        if (name.endsWith(SegmentFileName.DELETED) || name.endsWith(SegmentFileName.TEMPORARY)) {
            return true;
        }
        for (final String suffix : DERIVED) {
            final long baseOffset = SegmentFileName.baseOffset(name, suffix);
            if (baseOffset >= 0) {
                return !logDir.fileSystem().exists(logDir.path(baseOffset, SegmentFileName.LOG));
            }
        }
        return false;
    }
}
