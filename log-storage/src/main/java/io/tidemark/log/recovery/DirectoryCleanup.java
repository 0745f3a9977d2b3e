package io.tidemark.log.recovery;

import io.tidemark.log.io.FileInUseException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.SegmentDirectory;
import io.tidemark.log.segment.SegmentFileName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Removes deleted, temporary and orphaned segment files left by a crash. Unknown and leased files are kept. */
final class DirectoryCleanup {
    /** Suffixes of the files that belong to a segment beside the batches. */
    static final List<String> DERIVED = List.of(
            SegmentFileName.INDEX, SegmentFileName.TIME_INDEX, SegmentFileName.SUMMARY, SegmentFileName.TRUNCATED);

    private final SegmentDirectory logDir;
    private final DeferredFileCleanup cleanup;

    DirectoryCleanup(SegmentDirectory logDir, DeferredFileCleanup cleanup) {
        this.logDir = logDir;
        this.cleanup = cleanup;
    }

    List<Path> segmentFiles() throws IOException {
        final FileSystem fileSystem = logDir.fileSystem();
        final List<Path> logs = new ArrayList<>();
        final List<Path> entries = fileSystem.list(logDir.directory());
        for (final Path path : entries) {
            final String name = path.getFileName().toString();
            if (fileSystem.isDirectory(path)) {
                continue;
            }
            if (SegmentFileName.baseOffset(name, SegmentFileName.LOG) >= 0) {
                logs.add(path);
            } else if (isLeftOver(name) && !cleanup.isPending(path)) {
                deleteLeftOver(path);
            }
        }
        for (final Path path : entries) {
            final long merged = SegmentFileName.baseOffset(path.getFileName().toString(), SegmentFileName.MERGE);
            if (merged >= 0) {
                MergeMarker.recover(logDir, merged, logs);
            }
        }
        return logs;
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
