package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.RecoveryReport;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.MissingMarker;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.integrity.ArchiveFill;
import io.tidemark.log.integrity.Findings;
import io.tidemark.log.integrity.ForgottenReaders;
import io.tidemark.log.integrity.LogSalvage;
import io.tidemark.log.integrity.StoredOutcomes;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.Checkpointed;
import io.tidemark.log.origin.LastSegment;
import io.tidemark.log.origin.LogOrigin;
import io.tidemark.log.recovery.LastStop;
import io.tidemark.log.recovery.LogEvidence;
import io.tidemark.log.recovery.LogRecovery;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.SegmentDirectory;
import io.tidemark.log.write.FailureMarker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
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
    private final PositionsFile positionsFile;

    /** The file in the log's own directory. It is another one than {@code positionsFile} only for {@code log-0}. */
    private final PositionsFile ownPositions;

    private LogOrigin origin;

    ClosedLog(
            TopicPartition partition,
            SegmentDirectory logDir,
            StoreMetadata store,
            boolean isImported,
            boolean isOnlyCopy,
            boolean isNew)
            throws IOException {
        this.partition = partition;
        this.logDir = logDir;
        this.fileSystem = logDir.fileSystem();
        this.store = store;
        this.isImported = isImported;
        this.isOnlyCopy = isOnlyCopy;
        this.positionsFile = store.directories().positionsOf(partition);
        this.ownPositions = new PositionsFile(fileSystem, logDir.directory());
        final Checkpointed stored = store.about(partition);
        if (!isOnlyCopy) {
            this.origin = LogOrigin.original(LowerBounds.none(fileSystem), stored);
        } else if (isNew) {
            this.origin = LogOrigin.original(LowerBounds.empty(fileSystem, logDir.directory()), stored);
        } else {
            this.origin = LogOrigin.read(fileSystem, logDir.directory(), stored);
        }
        this.bounds = origin.bounds();
        store.takeStartFrom(origin, partition);
    }

    /** Whether the files are a copy that has not been opened yet. */
    boolean isCopy() {
        return origin.isCopy();
    }

    LowerBounds bounds() {
        return bounds;
    }

    /** Removes what an earlier copy into the same place has left. Must precede the recovery and the salvage. */
    void removeStaleFiles(boolean isSalvage, Findings findings) throws IOException {
        final Path directory = logDir.directory();
        if (!isImported && fileSystem.isDirectory(directory) && !fileSystem.exists(LogFile.RESTORING.in(directory))) {
            origin = new StaleRemoval(partition, logDir, store, origin).run(isOnlyCopy, isSalvage, findings);
        }
    }

    LogEvidence evidence() throws IOException {
        final long missing = isMarked() ? MissingMarker.sizeBytes(fileSystem, logDir.directory()) : 0;
        return evidence(missing > 0 ? missing : closedSizeBytes(), 0);
    }

    /** A marker that a copy was written over is about the files before it. */
    private boolean isMarked() {
        return !origin.isCopy() && fileSystem.exists(LogFile.MISSING.in(logDir.directory()));
    }

    private long closedSizeBytes() {
        if (origin.isLive()) {
            return 0;
        }
        return origin.isForeign() ? bounds.get(Bound.CLOSED_BYTES) : store.closedSizeBytes(partition);
    }

    private LastStop lastStop() throws IOException {
        if (!origin.isForeign()) {
            return store.lastStopOf(partition, logDir.directory());
        }
        // A power failure can keep the bounds file of a closed log although the log was opened again.
        final LastSegment last = LastSegment.in(fileSystem, logDir.directory());
        return last.logBytes() <= closedSizeBytes()
                        && last.baseOffset() <= bounds.get(Bound.LAST_SEGMENT)
                        && closedSizeBytes() > 0
                ? LastStop.CLEAN
                : LastStop.MACHINE_ENDED;
    }

    private LogEvidence evidence(long closedSizeBytes, long endOffsetMin) throws IOException {
        final long recoveryPoint = origin.isForeign()
                ? bounds.get(Bound.FLUSHED_OFFSET)
                : store.offsets().recoveryPoint(partition);
        final long flushed = Math.max(recoveryPoint, Math.max(bounds.get(Bound.FLUSHED_OFFSET), highestPosition()));
        long start = origin.isForeign()
                ? bounds.get(Bound.LOG_START)
                : store.offsets().logStart(partition);
        if (bounds.get(Bound.LOG_START) > start) {
            // A full disk and a truncation move the start without the checkpoint. The bound alone never hides a record.
            start = Math.max(start, Math.min(bounds.get(Bound.LOG_START), firstBase()));
        }
        return new LogEvidence(
                lastStop(),
                recoveryPoint,
                Math.max(flushed, endOffsetMin),
                start,
                bounds.wasFound(),
                closedSizeBytes,
                isImported,
                FailureMarker.exists(logDir),
                isOnlyCopy,
                origin.store().isTouched() || store.mayBeCopy(),
                origin.isLive() ? bounds.segmentsHash() : null);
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
        return isOnlyCopy && !isCleared ? currentPositions().highest() : 0;
    }

    private PositionsFile currentPositions() throws IOException {
        return hasBroughtPositions() ? ownPositions : positionsFile;
    }

    /** Whether the positions that {@code log-0} has in its own directory replace those in the data directory. */
    private boolean hasBroughtPositions() throws IOException {
        if (!origin.isForeign() || !bounds.isTied() || !partition.equals(DirectoryLayout.STANDALONE)) {
            return false;
        }
        if (bounds.get(Bound.CLOSED_BYTES) == 0
                && origin.isCopy()
                && origin.store().isTouched()) {
            // Only the file in the data directory is fsynced.
            return false;
        }
        try {
            ownPositions.read(
                    fileSystem.exists(ownPositions.path()) ? positionsSumMin() : bounds.get(Bound.POSITIONS_SUM));
            return true;
        } catch (final CorruptLogException e) {
            return false;
        }
    }

    private long positionsSumMin() {
        return origin.isLive() ? 0 : bounds.get(Bound.POSITIONS_SUM);
    }

    /** Makes the bounds file describe the log as it was opened, and warns where it could not be checked. */
    void opened(OpenLog log, LogEvidence evidence, boolean isNew) throws IOException {
        final long start = log.view().startOffset();
        if (log.recoveryReport().lostOffsets() > 0 && origin.isLive()) {
            Warnings.ofLog(lackAtEnd(log.view().endOffset(), evidence.flushedOffset()));
        }
        if (origin.isLive()) {
            bounds.forgetSegments();
        }
        final RecoveryReport report = log.recoveryReport();
        if (log.owners().context().isStandalone()
                && (report.scanned() || report.lostOffsets() > 0 || origin.isForeign())) {
            recordRecoveredEnd(log.view().endOffset());
        }
        bounds.describe(log.view());
        if (origin.isForeign()) {
            log.flusher().flush();
            adopt(start, log.view().endOffset());
        } else {
            bounds.claim(store.homeOf(partition), store.state().run());
        }
        if (bounds.get(Bound.LOG_START) > start) {
            Warnings.ofLog("the log start checkpoint is older than the log, so deleted records may be visible again:"
                    + " directory=" + logDir.directory() + ", logStartOffset=" + start + ", before="
                    + bounds.get(Bound.LOG_START) + "; delete them again");
            bounds.lower(Bound.LOG_START, start);
        } else if (isOnlyCopy && !isImported && Math.min(start, evidence.flushedOffset()) > evidence.logStart()) {
            Warnings.ofLog("the first segment starts above the recorded log start: directory=" + logDir.directory()
                    + ", fromOffset=" + evidence.logStart() + ", nextOffset=" + start
                    + "; unless retention deleted these records on a full disk, restore their segment files");
        }
        bounds.raiseDurably(Bound.LOG_START, start);
        if (log.flushedOffset() > bounds.get(Bound.FLUSHED_OFFSET)) {
            bounds.raise(Bound.FLUSHED_OFFSET, log.flushedOffset());
        } else if (!isNew && (log.view().endOffset() > 0 || fileSystem.exists(LogFile.BOUNDS.in(logDir.directory())))) {
            bounds.store();
        }
        if (isOnlyCopy && !isNew && partition.equals(DirectoryLayout.STANDALONE)) {
            mirrorPositions();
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

    private void mirrorPositions() throws IOException {
        try {
            positionsFile.mirror(positionsFile.read(bounds.get(Bound.POSITIONS_SUM)));
        } catch (final CorruptLogException e) {
            // Every call that needs a position reports it.
        }
    }

    private String lackAtEnd(long endOffset, long flushedOffset) {
        return "the log is a copy of a running log, and lacks records that the original flushed during the copy:"
                + " directory=" + logDir.directory() + ", fromOffset=" + endOffset + ", nextOffset=" + flushedOffset
                + "; the copy continues at fromOffset. Log.backup makes a copy of one moment";
    }

    /**
     * Makes a copied or moved log an original of this data directory. The bounds file is claimed last, so that a crash
     * leaves a log that is adopted again.
     *
     * @param endOffset the log is durable up to here
     */
    private void adopt(long startOffset, long endOffset) throws IOException {
        final long storedStart = store.offsets().logStart(partition);
        final boolean isFromOneCopy = origin.isLive() && origin.store().isTouched();
        if (storedStart > startOffset && !isFromOneCopy && bounds.isAt(store.homeOf(partition))) {
            Warnings.ofLog("the log was restored from an earlier copy, so records that were deleted since are visible"
                    + " again: directory=" + logDir.directory() + ", logStartOffset=" + startOffset + ", before="
                    + storedStart);
        }
        if (hasBroughtPositions()) {
            final Map<String, Long> brought = ownPositions.read();
            if (!Objects.equals(
                    SmallFile.read(fileSystem, positionsFile.path()),
                    SmallFile.read(fileSystem, ownPositions.path()))) {
                positionsFile.write(brought);
            }
        }
        if (origin.isLive()) {
            acceptOtherMoments(endOffset);
        }
        store.offsets().adopt(partition, endOffset, startOffset);
        MissingMarker.remove(fileSystem, logDir.directory());
        bounds.claim(store.homeOf(partition), store.state().run());
        bounds.storeDurably();
        origin = LogOrigin.original(bounds, store.about(partition));
    }

    /** Each small file of a live copy may be older or newer than the segments and the bounds file. */
    private void acceptOtherMoments(long endOffset) throws IOException {
        if (bounds.get(Bound.POSITIONS_SUM) > 0 && !fileSystem.exists(positionsFile.path())) {
            Warnings.ofLog("the copy of the log has no positions, although the original had some by the end of the"
                    + " copy: directory=" + logDir.directory() + "; its readers start at the log start");
        }
        // As after a truncation, the positions are lowered to the log end when they are opened.
        bounds.lower(Bound.POSITIONS_SUM, 0);
        bounds.lower(Bound.FLUSHED_OFFSET, endOffset);
        final Map<String, String> settings = SettingsFile.read(fileSystem, logDir.directory());
        if (settings != null) {
            bounds.lower(Bound.SETTINGS_GENERATION, Math.max(0, SettingsFile.takeGeneration(settings)));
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

    /** Returns the evidence for what a live copy has, and reports what it lacks. */
    private LogEvidence checkCopy(LogEvidence evidence, Findings findings, DeferredFileCleanup cleanup)
            throws IOException {
        try {
            final LogRecovery.Range range = new LogRecovery(logDir, cleanup, evidence).checkCopy();
            if (Math.min(range.startOffset(), evidence.flushedOffset()) > evidence.logStart()) {
                findings.harmless("the log is a copy of a running log, and lacks its first segments: directory="
                        + logDir.directory() + ", fromOffset=" + evidence.logStart() + ", nextOffset="
                        + range.startOffset()
                        + "; unless the original deleted them during the copy, repeat the copy");
            }
            if (range.endOffset() < evidence.flushedOffset()) {
                findings.harmless(lackAtEnd(range.endOffset(), evidence.flushedOffset()));
            }
            return evidence.endingAt(range.endOffset());
        } catch (final CorruptLogException e) {
            findings.problem(e.getMessage() + "; repeat the copy, or use Log.backup");
            return evidence;
        }
    }

    /** What {@link #salvage} may change. */
    enum Repair {
        /** Nothing. */
        NONE,
        /** The segments, if no record that the log still has is affected. */
        HARMLESS,
        /** Only the positions. The segments are not checked. */
        POSITIONS,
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
            findings.problem("the restore or backup that writes this log has not finished: directory="
                    + logDir.directory() + "; salvage changes nothing, run the restore again, or the backup");
            return false;
        }
        final RemoteFile file = repair == Repair.HARMLESS ? null : RemoteFile.read(fileSystem, logDir.directory());
        if (repair == Repair.POSITIONS) {
            return salvagePositions(repair, findings, evidence(0, 0).logStart(), file);
        }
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
        final long losses = findings.losses();
        final Path directory = logDir.directory();
        long closedSize = closedSizeBytes();
        try {
            closedSize = isMarked() ? MissingMarker.sizeBytes(fileSystem, directory) : closedSize;
        } catch (final IOException corruptMarker) {
            findings.problem("missing-files marker is corrupt: file=" + LogFile.MISSING.in(directory));
        }
        final long size = StoreMetadata.sizeOf(fileSystem, directory);
        if (size < closedSize) {
            findings.problem(MissingMarker.describe(directory, size, closedSize));
        }
        if (store.isOrphaned(partition) && !fileSystem.isDirectory(directory)) {
            findings.problem("the directory of the log is missing: directory=" + directory
                    + "; if it was moved or deleted on purpose, call LogStore.delete instead of a salvage");
        }
        // Consumers have seen the offsets below a broker's high watermark, flushed or not.
        final LogEvidence found = evidence(0, isOnlyCopy ? 0 : store.offsets().highWatermark(partition));
        final LogEvidence evidence = found.isLiveCopy() ? checkCopy(found, findings, cleanup) : found;
        final StoredOutcomes outcomes =
                isOnlyCopy ? null : new StoredOutcomes(fileSystem, store.directory(), store.offsets()::highWatermark);
        final LogSalvage segments = new LogSalvage(partition, logDir, evidence, findings, archive, outcomes);
        final boolean isCorrupt = segments.check(cleanup) || findings.harms() > harms;
        final boolean isRepaired =
                isCorrupt && (repair == Repair.ALL || (repair == Repair.HARMLESS && findings.harms() == harms));
        final boolean isAccepted =
                repair == Repair.ALL && origin.isLive() && found.flushedOffset() > evidence.flushedOffset();
        if (isRepaired || isAccepted) {
            store.beginRepair(partition, evidence.lastStop(), findings.losses() > losses && !isOnlyCopy);
            try {
                beginRepair(evidence);
                segments.repair(repair == Repair.ALL);
            } catch (final NoSpaceException | RemoteStoreException e) {
                store.cancelRepair(partition, evidence.lastStop());
                throw e;
            }
            MissingMarker.remove(fileSystem, directory);
        }
        return (repair != Repair.HARMLESS && salvagePositions(repair, findings, evidence.logStart(), remote))
                || isRepaired;
    }

    /** The sizes in the bounds file will be wrong, and the repair makes the evidence permanent. */
    private void beginRepair(LogEvidence evidence) throws IOException {
        bounds.forgetSegments();
        if (origin.isForeign()) {
            final long firstBase = firstBase();
            final long start = origin.isLive() && firstBase != Long.MAX_VALUE
                    ? Math.max(firstBase, evidence.logStart())
                    : evidence.logStart();
            bounds.raiseDurably(Bound.LOG_START, start);
            resetCompactionOfCopy(evidence.flushedOffset());
            adopt(start, evidence.flushedOffset());
        } else if (bounds.isTied()) {
            bounds.claim(store.homeOf(partition), store.state().run());
            bounds.storeDurably();
        }
    }

    /** A position that cannot be verified goes back to its last upload or the log start, so no record is missed. */
    private boolean salvagePositions(Repair repair, Findings findings, long localStart, @Nullable RemoteFile remote)
            throws IOException {
        if (!isOnlyCopy) {
            return false;
        }
        final PositionsFile file = currentPositions();
        final long logStart = remote == null || remote.manifest().compacts()
                ? localStart
                : Math.min(localStart, remote.startOffset());
        final Map<String, Long> uploaded =
                remote == null ? Map.of() : remote.manifest().positions();
        Map<String, Long> positions;
        boolean isVerified = true;
        try {
            file.read(positionsSumMin());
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
            positions.put(ForgottenReaders.NAME, logStart);
            findings.problem(file.problem() + "; after salvage the positions are " + positions
                    + ", and other readers start again at the log start; "
                    + ForgottenReaders.describe(logDir.directory()));
        }
        if (repair == Repair.NONE) {
            return false;
        }
        if (!isVerified) {
            // A crash during the replacement leaves no file, which must count as a loss.
            bounds.raiseDurably(Bound.POSITIONS_SUM, 1);
            file.replace(positions, findings.originalOf(fileSystem, file.path()));
        } else {
            file.write(positions);
        }
        bounds.lower(Bound.POSITIONS_SUM, PositionsFile.sumOf(positions));
        return true;
    }
}
