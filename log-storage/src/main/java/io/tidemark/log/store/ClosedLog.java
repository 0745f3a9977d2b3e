package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.MissingMarker;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.integrity.ArchiveFill;
import io.tidemark.log.integrity.Findings;
import io.tidemark.log.integrity.LogSalvage;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.LoggerNames;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.recovery.LogEvidence;
import io.tidemark.log.remote.RemoteFile;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.SegmentDirectory;
import io.tidemark.log.write.FailureMarker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A log that is not open: what its store and its small files say about it, and its salvage. Not thread-safe. */
final class ClosedLog {
    private final TopicPartition partition;
    private final SegmentDirectory logDir;
    private final FileSystem fileSystem;
    private final StoreMetadata store;
    private final boolean isImported;
    private final boolean isOnlyCopy;
    private final LowerBounds bounds;

    ClosedLog(
            TopicPartition partition,
            SegmentDirectory logDir,
            StoreMetadata store,
            boolean isImported,
            boolean isOnlyCopy)
            throws IOException {
        this.partition = partition;
        this.logDir = logDir;
        this.fileSystem = logDir.fileSystem();
        this.store = store;
        this.isImported = isImported;
        this.isOnlyCopy = isOnlyCopy;
        final boolean isMovedIn =
                store.isMovedIn(partition) && fileSystem.exists(LogFile.BOUNDS.in(logDir.directory()));
        this.bounds = isOnlyCopy && !isMovedIn
                ? LowerBounds.read(fileSystem, logDir.directory())
                : LowerBounds.none(fileSystem);
    }

    LowerBounds bounds() {
        return bounds;
    }

    LogEvidence evidence() throws IOException {
        final long missing = MissingMarker.sizeBytes(fileSystem, logDir.directory());
        return evidence(missing > 0 ? missing : store.closedSizeBytes(partition), 0);
    }

    private LogEvidence evidence(long closedSizeBytes, long endOffsetMin) throws IOException {
        final long recoveryPoint = store.offsets().recoveryPoint(partition);
        final long flushed = Math.max(recoveryPoint, Math.max(bounds.get(Bound.FLUSHED_OFFSET), highestPosition()));
        long start = store.offsets().logStart(partition);
        if (bounds.get(Bound.LOG_START) > start) {
            // A full disk and a truncation move the start without the checkpoint. The bound alone never hides a record.
            start = Math.max(start, Math.min(bounds.get(Bound.LOG_START), firstBase()));
        }
        return new LogEvidence(
                store.lastStopOf(partition, logDir.directory()),
                recoveryPoint,
                Math.max(flushed, endOffsetMin),
                start,
                bounds.wasFound(),
                closedSizeBytes,
                isImported,
                FailureMarker.exists(logDir),
                isOnlyCopy);
    }

    private long firstBase() throws IOException {
        return !fileSystem.isDirectory(logDir.directory())
                ? Long.MAX_VALUE
                : fileSystem.list(logDir.directory()).stream()
                        .mapToLong(file ->
                                LogFile.SEGMENT.offsetOf(file.getFileName().toString()))
                        .filter(base -> base >= 0)
                        .min()
                        .orElse(Long.MAX_VALUE);
    }

    /** A commit flushes first. A truncation clears the sum, because it lowers the positions only afterwards. */
    private long highestPosition() throws IOException {
        final boolean isCleared = bounds.wasFound() && bounds.get(Bound.POSITIONS_SUM) == 0;
        return isOnlyCopy && !isCleared ? highestPosition(fileSystem, store, partition) : 0;
    }

    static long highestPosition(FileSystem fileSystem, StoreMetadata store, TopicPartition partition)
            throws IOException {
        try {
            return positionsOf(fileSystem, store, partition).read().values().stream()
                    .max(Long::compare)
                    .orElse(0L);
        } catch (final CorruptLogException reportedByPositions) {
            return 0;
        }
    }

    private @Nullable PositionsFile positionsFile() {
        return isOnlyCopy ? positionsOf(fileSystem, store, partition) : null;
    }

    private static PositionsFile positionsOf(FileSystem fileSystem, StoreMetadata store, TopicPartition partition) {
        return new PositionsFile(
                fileSystem,
                DirectoryLayout.positionsOf(partition, store.directory().resolve(partition.toString())));
    }

    /** Makes the bounds describe the log as it was opened, and warns where they could not be checked. */
    void opened(OpenLog log, LogEvidence evidence) throws IOException {
        final long start = log.view().startOffset();
        if (bounds.get(Bound.LOG_START) > start) {
            warn("the log start checkpoint is older than the log, so deleted records may be visible again: directory="
                    + logDir.directory() + ", logStartOffset=" + start + ", before=" + bounds.get(Bound.LOG_START)
                    + "; delete them again");
            bounds.lower(Bound.LOG_START, start);
        } else if (isOnlyCopy && !isImported && Math.min(start, evidence.flushedOffset()) > evidence.logStart()) {
            warn("the first segment starts above the recorded log start: directory=" + logDir.directory()
                    + ", fromOffset=" + evidence.logStart() + ", nextOffset=" + start
                    + "; unless retention deleted these records on a full disk, restore their segment files");
        }
        bounds.raiseDurably(Bound.LOG_START, start);
        bounds.raise(Bound.FLUSHED_OFFSET, log.flushedOffset());
    }

    static void warn(String text) {
        System.getLogger(LoggerNames.LOG).log(System.Logger.Level.WARNING, text);
    }

    /** What {@link #salvage} may change. */
    enum Repair {
        /** Nothing. */
        NONE,
        /** The segments, if no record that the log still has is affected. */
        HARMLESS,
        ALL
    }

    /**
     * Checks every batch, and returns whether it repaired anything.
     *
     * @param remote the application's store for the log's archive, if it has passed one
     */
    boolean salvage(Repair repair, Findings findings, DeferredFileCleanup cleanup, @Nullable ObjectStore remote)
            throws IOException {
        if (fileSystem.exists(LogFile.RESTORING.in(logDir.directory()))) {
            findings.problem("the restore of the log has not finished: directory=" + logDir.directory()
                    + "; salvage changes nothing, run the restore again");
            return false;
        }
        final RemoteFile file = repair == Repair.HARMLESS ? null : RemoteFile.read(fileSystem, logDir.directory());
        try (ArchiveFill archive = new ArchiveFill(logDir, file, remote)) {
            return salvageWith(archive, file, repair, findings, cleanup);
        }
    }

    private boolean salvageWith(
            ArchiveFill archive,
            @Nullable RemoteFile remote,
            Repair repair,
            Findings findings,
            DeferredFileCleanup cleanup)
            throws IOException {
        final long harms = findings.harms();
        final Path directory = logDir.directory();
        long closedSize = store.closedSizeBytes(partition);
        final boolean isMarked = fileSystem.exists(LogFile.MISSING.in(directory));
        try {
            closedSize = isMarked ? MissingMarker.sizeBytes(fileSystem, directory) : closedSize;
        } catch (final IOException corruptMarker) {
            findings.problem("missing-files marker is corrupt: file=" + LogFile.MISSING.in(directory));
        }
        final long size = StoreMetadata.sizeOf(fileSystem, directory);
        if (size < closedSize) {
            findings.problem(MissingMarker.describe(directory, size, closedSize));
        }
        if (store.isOrphaned(partition) && !fileSystem.isDirectory(directory)) {
            findings.problem("the directory of the log is missing: directory=" + directory);
        }
        // Consumers have seen the offsets below a broker's high watermark, flushed or not.
        final LogEvidence evidence =
                evidence(0, isOnlyCopy ? 0 : store.offsets().highWatermark(partition));
        final LogSalvage segments = new LogSalvage(partition, logDir, evidence, findings, archive);
        final boolean isCorrupt = segments.check(cleanup) || findings.harms() > harms;
        final boolean isRepaired =
                isCorrupt && (repair == Repair.ALL || (repair == Repair.HARMLESS && findings.harms() == harms));
        if (isRepaired) {
            store.beginRepair(partition, evidence.lastStop(), findings.harms() > harms && !isOnlyCopy);
            segments.repair(repair == Repair.ALL);
            MissingMarker.remove(fileSystem, directory);
        }
        return (repair != Repair.HARMLESS && salvagePositions(repair, findings, evidence.logStart(), remote))
                || isRepaired;
    }

    /** A position that cannot be verified goes back to its last upload or the log start, so no record is missed. */
    private boolean salvagePositions(Repair repair, Findings findings, long localStart, @Nullable RemoteFile remote)
            throws IOException {
        final PositionsFile file = positionsFile();
        if (file == null) {
            return false;
        }
        final long logStart = remote == null || remote.manifest().compacts()
                ? localStart
                : Math.min(localStart, remote.startOffset());
        final Map<String, Long> uploaded =
                remote == null ? Map.of() : remote.manifest().positions();
        Map<String, Long> positions;
        boolean isVerified = true;
        try {
            file.read(bounds.get(Bound.POSITIONS_SUM));
            return false;
        } catch (final CorruptLogException e) {
            try {
                positions = file.read();
            } catch (final CorruptLogException unverified) {
                isVerified = false;
                positions = new TreeMap<>();
                for (final String name : file.readNames()) {
                    positions.put(name, uploaded.getOrDefault(name, logStart));
                }
            }
            uploaded.forEach(positions::putIfAbsent);
            findings.problem(file.problem() + "; after salvage the positions are " + positions
                    + ", and other readers start again at the log start");
        }
        if (repair == Repair.NONE) {
            return false;
        }
        if (!isVerified) {
            file.replace(positions, findings.originalOf(fileSystem, file.path()));
        } else if (!uploaded.isEmpty()) {
            file.write(positions);
        }
        bounds.lower(Bound.POSITIONS_SUM, PositionsFile.sumOf(positions));
        return true;
    }
}
