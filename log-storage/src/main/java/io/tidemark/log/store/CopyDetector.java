package io.tidemark.log.store;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.CopyEvidence;
import io.tidemark.log.checkpoint.StoreState;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Detects that the files of a data directory were replaced since its last run. The content of a snapshot of a running
 * broker equals that of a killed one, but no copy can preserve a ctime.
 *
 * <p>A full copy gives the identity file a later ctime. A tool that restores only the changed files, such as rsync,
 * sets the mtime of a log's directory back, whereas the store's own changes keep it equal to the ctime. A change of
 * owner or mode also counts as a copy. A block-level snapshot does not, but it needs a new mount.
 */
final class CopyDetector {
    /** One tick of the kernel's coarse clock. */
    private static final long TICK_MS = 10;

    private final FileSystem fileSystem;
    private final Path identityFile;
    private final long placedMs;
    private final boolean areFilesReplaced;

    /** Must be created before the store changes the directory. */
    CopyDetector(FileSystem fileSystem, Path directory, StoreState state) throws IOException {
        this.fileSystem = fileSystem;
        this.identityFile = LogFile.META.in(directory);
        long latestMs = fileSystem.statusChangedMs(identityFile);
        if (latestMs > 0) {
            for (final TopicPartition partition : new LogDirectories(fileSystem, directory).existing()) {
                final Path logDir = directory.resolve(partition.toString());
                final long changedMs = fileSystem.statusChangedMs(logDir);
                if (changedMs > latestMs && changedMs > fileSystem.lastModifiedMs(logDir) + TICK_MS) {
                    latestMs = changedMs;
                }
            }
        }
        this.placedMs = latestMs;
        this.areFilesReplaced =
                state.copy().filesPlacedMs() > 0 && latestMs > state.copy().filesPlacedMs();
    }

    boolean areFilesReplaced() {
        return areFilesReplaced;
    }

    /** Returns what to store for the next run. The store itself rewrites the identity file when it is bound. */
    CopyEvidence evidence(long copiedAt) {
        return new CopyEvidence(Math.max(placedMs, fileSystem.statusChangedMs(identityFile)), copiedAt);
    }
}
