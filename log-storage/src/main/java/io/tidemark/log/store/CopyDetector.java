package io.tidemark.log.store;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.CopyEvidence;
import io.tidemark.log.checkpoint.FileIdentity;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Detects that the files of a data directory may have been replaced since its last run. The content of a snapshot of a
 * running broker equals that of a killed one, but no copy can preserve a ctime. A broker that misses this could lead
 * without records that it has acknowledged, so doubt counts as a copy here, unlike in {@code LogOrigin}.
 *
 * <p>A copy that does not keep times writes the identity file again. One that keeps them sets back the mtime of a
 * segment, and also that of the identity file or of the log's directory. One old mtime alone is therefore no copy. A
 * recursive change of owner or mode counts as one. A block-level snapshot does not, but it needs a new mount.
 * Another birth time of the identity file shows a copy even on a machine whose clock is behind.
 */
final class CopyDetector {
    private final FileSystem fileSystem;
    private final Path identityFile;
    private final CopyEvidence stored;
    private final boolean isTouched;
    private long placedMs;
    private boolean areFilesReplaced;

    /** Must be created before the store changes the directory. */
    CopyDetector(FileSystem fileSystem, Path directory, CopyEvidence stored) throws IOException {
        this.fileSystem = fileSystem;
        this.stored = stored;
        identityFile = LogFile.META.in(directory);
        placedMs = fileSystem.statusChangedMs(identityFile);
        areFilesReplaced = placedMs != stored.filesPlacedMs()
                && FileIdentity.hasOtherBirth(fileSystem, identityFile, stored.bornMs());
        isTouched = areFilesReplaced || stored.isLater(placedMs);
        if (placedMs == 0) {
            return;
        }
        final List<TopicPartition> logs = new LogDirectories(fileSystem, directory).existing();
        areFilesReplaced |= isTouched && (logs.isEmpty() || !isSetBack(identityFile));
        for (final TopicPartition log : logs) {
            final Path logDir = directory.resolve(log.toString());
            if (isTouched || isSetBack(logDir)) {
                areFilesReplaced = areFilesReplaced || hasSegmentSetBack(logDir);
            }
            placedMs = Math.max(
                    placedMs,
                    FileIdentity.isChangedAfterWrite(fileSystem, logDir) ? fileSystem.statusChangedMs(logDir) : 0);
        }
    }

    private boolean isSetBack(Path path) throws IOException {
        return stored.isLater(fileSystem.statusChangedMs(path)) && FileIdentity.isChangedAfterWrite(fileSystem, path);
    }

    private boolean hasSegmentSetBack(Path logDir) throws IOException {
        for (final Path file : fileSystem.list(logDir)) {
            if (LogFile.SEGMENT.matches(file.getFileName().toString()) && isSetBack(file)) {
                return true;
            }
        }
        return false;
    }

    /** Whether the identity file has changed in any way. */
    boolean isTouched() {
        return isTouched;
    }

    /** Whether the times of the files show that the directory is a copy (R7b). */
    boolean areFilesReplaced() {
        return areFilesReplaced;
    }

    /** Returns what to store for the next run. The store itself rewrites the identity file when it is bound. */
    CopyEvidence evidence(long copiedAt, long boundsSince) {
        final long latestMs = Math.max(placedMs, fileSystem.statusChangedMs(identityFile));
        return new CopyEvidence(latestMs, fileSystem.bornMs(identityFile), copiedAt, boundsSince);
    }
}
