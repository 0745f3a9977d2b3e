package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.integrity.Findings;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.Checkpointed;
import io.tidemark.log.origin.LogOrigin;
import io.tidemark.log.origin.StaleFiles;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;

/**
 * Takes {@link StaleFiles} out of a log that is not open. What may hold records or positions is renamed, and the rest
 * is deleted. After a crash, the next run finds the files that remain. Single use, one thread.
 */
final class StaleRemoval {
    private final TopicPartition partition;
    private final SegmentDirectory logDir;
    private final FileSystem fileSystem;
    private final StoreMetadata store;
    private final LogOrigin origin;

    StaleRemoval(TopicPartition partition, SegmentDirectory logDir, StoreMetadata store, LogOrigin origin) {
        this.partition = partition;
        this.logDir = logDir;
        this.fileSystem = logDir.fileSystem();
        this.store = store;
        this.origin = origin;
    }

    /** Returns the origin of the files that remain. */
    LogOrigin run(boolean isOnlyCopy, boolean isSalvage, Findings findings) throws IOException {
        final Checkpointed stored = origin.store();
        if (!origin.isForeign() && origin.logStart() < stored.logStart()) {
            store.offsets().adopt(partition, stored.recoveryPoint(), origin.logStart());
        }
        final StaleFiles stale = StaleFiles.find(logDir, origin, !isOnlyCopy);
        if (stale.isUnconfirmed()) {
            if (!isSalvage) {
                throw new CorruptLogException(StaleFiles.problemIn(logDir.directory()));
            }
            findings.problem(StaleFiles.problemIn(logDir.directory()));
        }
        final Set<Path> kept = new TreeSet<>(stale.segments());
        addPositions(logDir.directory(), kept);
        addPositions(DirectoryLayout.positionsOf(partition, logDir.directory()), kept);
        if (kept.isEmpty() && stale.isEmpty()) {
            return origin;
        }
        for (final Path file : kept) {
            findings.setAside(fileSystem, file);
        }
        for (final Path file : stale.others()) {
            delete(file);
        }
        fileSystem.syncDirectory(logDir.directory());
        // The stale segments may have made the copy of a closed log look like that of a running one.
        final boolean wasClosed = origin.isLive()
                && !LogOrigin.read(fileSystem, logDir.directory(), stored).isLive();
        return wasClosed
                ? new LogOrigin(LogOrigin.Kind.CLOSED_COPY, origin.bounds(), stored, origin.logStart())
                : origin;
    }

    /** A dry run ignores a deletion, but hides a file that it has renamed. */
    private void delete(Path file) throws IOException {
        final LogFile kind = LogFile.inLogDirectory(file.getFileName().toString());
        if (kind != null && (kind.kind() == LogFile.Kind.DATA || kind.kind() == LogFile.Kind.MARKER)) {
            fileSystem.rename(file, LogFile.DELETED.beside(file));
            fileSystem.delete(LogFile.DELETED.beside(file));
        } else {
            fileSystem.delete(file);
        }
    }

    private void addPositions(Path directory, Set<Path> stale) throws IOException {
        final PositionsFile file = new PositionsFile(fileSystem, directory);
        if (StaleFiles.hasLeftPositions(fileSystem, logDir.directory(), origin, file.path())
                && !file.isCorrupt()
                && !file.read().isEmpty()) {
            stale.add(file.path());
        }
    }
}
