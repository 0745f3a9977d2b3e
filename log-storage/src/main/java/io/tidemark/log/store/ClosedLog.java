package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.OnCorruption;
import io.tidemark.log.RecoveryReport;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.UnsupportedFormatException;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.MissingMarker;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.integrity.ArchiveFill;
import io.tidemark.log.integrity.Findings;
import io.tidemark.log.integrity.LogSalvage;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.LogOrigin;
import io.tidemark.log.origin.StaleFiles;
import io.tidemark.log.recovery.LastStop;
import io.tidemark.log.recovery.LogEvidence;
import io.tidemark.log.recovery.LogRecovery;
import io.tidemark.log.recovery.RecoveredLog;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.SegmentDirectory;
import io.tidemark.log.write.FailureMarker;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A log that is not open: the steps of an open and a salvage that both kinds of log share. Not thread-safe. */
abstract sealed class ClosedLog permits ClosedReplica, ClosedStandaloneLog {
    /** What {@link #salvage} may change. */
    enum Repair {
        /** Nothing. */
        NONE,
        /** The segments, if no record that the log still has is affected. */
        HARMLESS,
        ALL
    }

    final TopicPartition partition;
    final SegmentDirectory logDir;
    final FileSystem fileSystem;
    final StoreMetadata store;
    final boolean isImported;
    LogOrigin origin;

    ClosedLog(
            TopicPartition partition,
            SegmentDirectory logDir,
            StoreMetadata store,
            boolean isImported,
            LogOrigin origin) {
        this.partition = partition;
        this.logDir = logDir;
        this.fileSystem = logDir.fileSystem();
        this.store = store;
        this.isImported = isImported;
        this.origin = origin;
    }

    /** Reads a log for a tool, which knows only its data directory. */
    static ClosedLog in(StoreMetadata store, TopicPartition partition) throws IOException {
        final SegmentDirectory logDir = SegmentDirectory.unmapped(
                store.directories().fileSystem(), store.directories().directoryOf(partition));
        final boolean isImported = store.layout().isImported(logDir.directory());
        return store.isBrokers()
                ? new ClosedReplica(partition, logDir, store, isImported)
                : new ClosedStandaloneLog(partition, logDir, store, isImported, store.originOf(partition));
    }

    /** Returns the evidence for an open. */
    abstract LogEvidence evidence() throws IOException;

    /** Throws if the log must not open. Otherwise returns its recovery, which has not removed a batch yet. */
    abstract LogRecovery check(LogEvidence evidence, DeferredFileCleanup cleanup) throws IOException;

    /** Removes what an earlier copy into the same place has left. Must precede the recovery and the salvage. */
    abstract void removeStaleFiles(OnCorruption onDoubt, Findings findings) throws IOException;

    /** Returns the salvage of the segments, and reports the problems that it cannot see. */
    abstract LogSalvage newSalvage(Findings findings, DeferredFileCleanup cleanup, ArchiveFill archive)
            throws IOException;

    /** Durably records that a salvage is about to replace segments. */
    abstract void beginRepair(LogEvidence evidence, boolean isLoss) throws IOException;

    RecoveredLog recover(LogEvidence evidence, DeferredFileCleanup cleanup) throws IOException {
        return check(evidence, cleanup).open();
    }

    /** Returns the size that the segments must have at least. */
    final long expectedBytes() throws IOException {
        // A marker that a copy was written over is about the files before it.
        final long missing = origin.isCopy() ? 0 : MissingMarker.sizeBytes(fileSystem, logDir.directory());
        return missing > 0 ? missing : closedSizeBytes();
    }

    final long closedSizeBytes() {
        if (origin.isLive()) {
            return 0;
        }
        return origin.isForeign() ? origin.bounds().get(Bound.CLOSED_BYTES) : store.closedSizeBytes(partition);
    }

    /** Returns {@code Long.MAX_VALUE} if there is no segment. */
    final long firstBase() throws IOException {
        return !fileSystem.isDirectory(logDir.directory())
                ? Long.MAX_VALUE
                : fileSystem.list(logDir.directory()).stream()
                        .mapToLong(file ->
                                LogFile.SEGMENT.offsetOf(file.getFileName().toString()))
                        .filter(base -> base >= 0)
                        .min()
                        .orElse(Long.MAX_VALUE);
    }

    /** The marker is missing if the disk has rejected it too. */
    final boolean hasFailed() {
        return store.hasFailedInRun(partition)
                || store.state().failedLogs().contains(partition.toString())
                || FailureMarker.exists(logDir);
    }

    final boolean mayBeReplaced() {
        return origin.store().isTouched() || store.mayBeCopy();
    }

    final boolean mayHaveStaleFiles() {
        final Path directory = logDir.directory();
        return !isImported && fileSystem.isDirectory(directory) && !fileSystem.exists(LogFile.RESTORING.in(directory));
    }

    /** Renames what may hold records, and deletes the rest. After a crash, the next run finds the files that remain. */
    final void remove(StaleFiles stale, Findings findings) throws IOException {
        for (final Path file : stale.segments()) {
            findings.setAside(fileSystem, file);
        }
        for (final Path file : stale.others()) {
            delete(file);
        }
        if (!stale.isEmpty()) {
            fileSystem.syncDirectory(logDir.directory());
        }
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

    /** Brings the log's small files up to date after its recovery. */
    void opened(OpenLog log, LogEvidence evidence, boolean isNew) throws IOException {
        final RecoveryReport report = log.recoveryReport();
        if (log.owners().context().isStandalone()
                && (report.scanned() || report.lostOffsets() > 0 || origin.isForeign())) {
            recordRecoveredEnd(log.view().endOffset());
        }
    }

    /** A reader or a backup may have records that a crash or a restore has lost, so each counts as a truncation. */
    private void recordRecoveredEnd(long endOffset) throws IOException {
        final Path directory = logDir.directory();
        try {
            TruncationHistory.read(fileSystem, directory)
                    .withRecovery(endOffset)
                    .prepare(fileSystem, directory);
            SmallFile.commit(fileSystem, LogFile.TRUNCATIONS.in(directory));
        } catch (final NoSpaceException e) {
            // The log must open on a full disk, so that records can be deleted.
            Warnings.ofLog("no space to record the log end after a crash: directory=" + directory + ", logEndOffset="
                    + endOffset + "; restart read-only readers that are above this offset from it");
        }
    }

    /** The checkpoint may claim a pass that the segments have not had. A tombstone would then go before its value. */
    void resetCompactionOfCopy(long endOffset) throws IOException {
        final CleanerCheckpoint cleaner = origin.isLive() ? CleanerCheckpoint.read(logDir, 0) : CleanerCheckpoint.EMPTY;
        if (cleaner.cleanedOffset() > 0) {
            CleanerCheckpoint.EMPTY
                    .withRemovedBelow(Math.min(cleaner.removedBelow(), endOffset))
                    .write(logDir);
        }
    }

    /**
     * Checks every batch, and returns whether it repaired anything.
     *
     * @param remote the application's store for the log's archive, if it has passed one
     */
    boolean salvage(Repair repair, Findings findings, DeferredFileCleanup cleanup, @Nullable ObjectStore remote)
            throws IOException {
        final long harms = findings.harms();
        final long losses = findings.losses();
        checkSize(findings);
        final RemoteFile file = repair == Repair.HARMLESS ? null : RemoteFile.read(fileSystem, logDir.directory());
        try (ArchiveFill archive = new ArchiveFill(logDir, file, remote)) {
            final LogSalvage segments = newSalvage(findings, cleanup, archive);
            final boolean hasRepairs = segments.check(cleanup, endAfterPowerFailure(segments.evidence()));
            final boolean isHarmed = findings.harms() > harms;
            final boolean isRepaired = isHarmed ? repair == Repair.ALL : hasRepairs && repair != Repair.NONE;
            if (isRepaired) {
                try {
                    beginRepair(segments.evidence(), findings.losses() > losses);
                    segments.repair(repair == Repair.ALL);
                } catch (final NoSpaceException | RemoteStoreException e) {
                    store.cancelRepair(partition, segments.evidence().lastStop());
                    throw e;
                }
                endRepair(segments);
            }
            return isRepaired;
        }
    }

    /** Returns where an open ends the log, if it cuts off only unflushed records. Otherwise {@code Long.MAX_VALUE}. */
    private long endAfterPowerFailure(LogEvidence evidence) throws IOException {
        final boolean isFlushKnown =
                !origin.isForeign() && !isImported && !store.offsets().areRecoveryPointsLost();
        if (evidence.lastStop() != LastStop.MACHINE_ENDED || !isFlushKnown || firstBase() == Long.MAX_VALUE) {
            return Long.MAX_VALUE;
        }
        try {
            final long end = check(evidence, new DeferredFileCleanup()).endOffset();
            return end >= evidence.flushedOffset() ? end : Long.MAX_VALUE;
        } catch (final CorruptLogException | UnsupportedFormatException e) {
            // The salvage reports it, and keeps every intact batch.
            return Long.MAX_VALUE;
        }
    }

    void endRepair(LogSalvage segments) throws IOException {
        MissingMarker.remove(fileSystem, logDir.directory());
    }

    private void checkSize(Findings findings) {
        final Path directory = logDir.directory();
        long closedSize = closedSizeBytes();
        try {
            closedSize = expectedBytes();
        } catch (final IOException corruptMarker) {
            findings.problem("missing-files marker is corrupt: file=" + LogFile.MISSING.in(directory));
        }
        final long size = MissingLogs.sizeOf(fileSystem, directory);
        if (size < closedSize) {
            findings.problem(MissingMarker.describe(directory, size, closedSize));
        }
        if (store.isOrphaned(partition) && !fileSystem.isDirectory(directory)) {
            findings.problem("the directory of the log is missing: directory=" + directory
                    + "; if it was moved or deleted on purpose, call LogStore.delete instead of a salvage");
        }
    }
}
