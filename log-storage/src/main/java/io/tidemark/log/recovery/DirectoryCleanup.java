package io.tidemark.log.recovery;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.io.FileInUseException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Removes deleted, temporary and orphaned segment files left by a crash. Unknown and leased files are kept. */
public final class DirectoryCleanup {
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
            if (LogFile.SEGMENT.offsetOf(name) >= 0) {
                logs.add(path);
            } else if (isLeftOver(name)) {
                leftOvers.add(path);
            }
        }
        for (final Path path : entries) {
            final long merged = LogFile.MERGE.offsetOf(path.getFileName().toString());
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
            final long base = LogFile.SALVAGED.offsetOf(copy.getFileName().toString());
            if (base >= 0) {
                final Path segment = logDir.path(base, LogFile.SEGMENT);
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
            if (!path.toString().endsWith(LogFile.DELETED.text())) {
                throw e;
            }
            cleanup.add(path, List.of(), isLeased -> logDir.fileSystem().delete(path));
        }
    }

    private boolean isLeftOver(String name) {
        final LogFile file = LogFile.inLogDirectory(name);
        if (file != null && LogFile.OF_SEGMENT.contains(file)) {
            return !logDir.fileSystem().exists(logDir.path(file.offsetOf(name), LogFile.SEGMENT));
        }
        return file != null && file.kind() == LogFile.Kind.TEMPORARY;
    }
}
