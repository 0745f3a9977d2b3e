package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.OnCorruption;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.MissingMarker;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.UnadvisedCorruption;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.integrity.ArchiveFill;
import io.tidemark.log.integrity.Findings;
import io.tidemark.log.integrity.LogSalvage;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.HardLinks;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.Checkpointed;
import io.tidemark.log.origin.LastSegment;
import io.tidemark.log.origin.LogOrigin;
import io.tidemark.log.origin.StaleFiles;
import io.tidemark.log.recovery.LastStop;
import io.tidemark.log.recovery.LogEvidence;
import io.tidemark.log.recovery.LogRecovery;
import io.tidemark.log.recovery.RecoveredLog;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A log that is not open and has no leader. Its bounds file describes it too, and is all that describes a copied or
 * moved one. Only a salvage, or the open of a live copy, accepts that it lacks flushed records.
 */
final class ClosedStandaloneLog extends ClosedLog {
    private final LowerBounds bounds;
    /** The offsets that the recovery has missed before the first segment of a live copy. */
    private long lostAtStart;

    ClosedStandaloneLog(
            TopicPartition partition,
            SegmentDirectory logDir,
            StoreMetadata store,
            boolean isImported,
            LogOrigin origin) {
        super(partition, logDir, store, isImported, origin);
        this.bounds = origin.bounds();
        store.takeStartFrom(origin, partition);
    }

    ClosedPositions positions() {
        return new ClosedPositions(this);
    }

    @Override
    void removeStaleFiles(OnCorruption onDoubt, Findings findings) throws IOException {
        if (!mayHaveStaleFiles()) {
            return;
        }
        final Checkpointed stored = origin.store();
        if (!origin.isForeign() && origin.logStart() < stored.logStart()) {
            store.offsets().adopt(partition, stored.recoveryPoint(), origin.logStart());
        }
        final StaleFiles stale = StaleFiles.inStandaloneLog(logDir, origin);
        if (stale.isUnconfirmed()) {
            if (onDoubt != OnCorruption.SALVAGE) {
                throw new CorruptLogException(StaleFiles.problemIn(logDir.directory()));
            }
            findings.problem(StaleFiles.problemIn(logDir.directory()));
        }
        remove(stale, findings);
        positions().removeStale(findings);
        if (origin.isBackup()) {
            detachFromOtherBackups();
        }
        // The stale segments may have made the copy of a closed log look like that of a running one.
        if (origin.isLive()
                && !stale.isEmpty()
                && !LogOrigin.read(fileSystem, logDir.directory(), stored).isLive()) {
            origin = new LogOrigin(LogOrigin.Kind.CLOSED_COPY, bounds, stored, origin.logStart());
        }
    }

    /** The log changes these files in place, and {@code cp -al} shares them between the generations of a backup. */
    private void detachFromOtherBackups() throws IOException {
        final long last = LastSegment.in(fileSystem, logDir.directory()).baseOffset();
        for (final Path file :
                List.of(LogFile.BOUNDS.in(logDir.directory()), logDir.path(Math.max(0, last), LogFile.SEGMENT))) {
            HardLinks.detach(fileSystem, file, SmallFile.temporaryOf(file));
        }
    }

    @Override
    LogEvidence evidence() throws IOException {
        return evidence(expectedBytes());
    }

    private LogEvidence evidence(long closedSizeBytes) throws IOException {
        final long recoveryPoint = origin.isForeign()
                ? bounds.get(Bound.FLUSHED_OFFSET)
                : store.offsets().recoveryPoint(partition);
        final long flushed = Math.max(
                recoveryPoint,
                Math.max(bounds.get(Bound.FLUSHED_OFFSET), positions().highest()));
        // The log appends without gaps, and compaction leaves its unflushed records alone.
        return new LogEvidence(
                lastStop(),
                recoveryPoint,
                flushed,
                logStart(),
                bounds.wasFound(),
                closedSizeBytes,
                isImported,
                hasFailed(),
                flushed,
                flushed,
                mayBeReplaced(),
                origin.isLive() ? bounds.segmentsHash() : null);
    }

    long logStart() throws IOException {
        final long bound = bounds.get(Bound.LOG_START);
        final long start = origin.isForeign() ? bound : store.offsets().logStart(partition);
        // A full disk and a truncation move the start without the checkpoint. The bound alone never hides a record.
        return bound > start ? Math.max(start, Math.min(bound, firstBase())) : start;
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

    @Override
    LogRecovery check(LogEvidence evidence, DeferredFileCleanup cleanup) throws IOException {
        final LogRecovery recovery = new LogRecovery(logDir, cleanup, evidence);
        final long sizeBytes = recovery.findSegments();
        if (sizeBytes < evidence.closedSizeBytes()) {
            throw new UnadvisedCorruption(
                    MissingMarker.describe(logDir.directory(), sizeBytes, evidence.closedSizeBytes()));
        }
        recovery.check();
        recovery.requireFlushedRecords();
        return recovery;
    }

    @Override
    RecoveredLog recover(LogEvidence evidence, DeferredFileCleanup cleanup) throws IOException {
        final LogRecovery recovery = check(evidence, cleanup);
        recovery.keepCutBytes();
        final long firstBase = evidence.isLiveCopy() ? firstBase() : 0;
        lostAtStart = lacksFirstSegments(evidence, firstBase) ? Math.max(0, firstBase - lostFrom(evidence)) : 0;
        return recovery.open().withLoss(lostAtStart);
    }

    private static boolean lacksFirstSegments(LogEvidence evidence, long firstBase) {
        return evidence.isLiveCopy()
                && firstBase != Long.MAX_VALUE
                && Math.min(firstBase, evidence.flushedOffset()) > evidence.logStart();
    }

    /** Returns the first offset of the log that its archive does not have. */
    private long lostFrom(LogEvidence evidence) throws IOException {
        final RemoteFile remote = RemoteFile.read(fileSystem, logDir.directory());
        return Math.max(
                evidence.logStart(), remote == null ? 0 : remote.manifest().endOffset());
    }

    private String describeFirstSegments(LogEvidence evidence, long firstBase) {
        return "the log is a copy of a running log, and lacks its first segments: directory=" + logDir.directory()
                + ", fromOffset=" + evidence.logStart() + ", nextOffset=" + firstBase
                + "; unless the original deleted them during the copy, repeat the copy";
    }

    /** Makes the bounds file describe the log as it was opened, and warns where it could not be checked. */
    @Override
    void opened(OpenLog log, LogEvidence evidence, boolean isNew) throws IOException {
        final long start = log.view().startOffset();
        if (log.recoveryReport().lostOffsets() > lostAtStart && origin.isLive()) {
            Warnings.ofLog(evidence.describeLack(logDir.directory(), log.view().endOffset()));
        }
        if (origin.isLive()) {
            bounds.forgetSegments();
        }
        super.opened(log, evidence, isNew);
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
        } else if (lacksFirstSegments(evidence, start)) {
            Warnings.ofLog(describeFirstSegments(evidence, start));
        } else if (!isImported && Math.min(start, evidence.flushedOffset()) > evidence.logStart()) {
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
        if (!isNew && partition.equals(DirectoryLayout.STANDALONE)) {
            positions().mirror();
        }
    }

    /**
     * Makes a copied or moved log an original of this data directory. The bounds file is claimed last, so that a crash
     * leaves a log that is adopted again.
     *
     * @param endOffset the log is durable up to here
     */
    private void adopt(long startOffset, long endOffset) throws IOException {
        CopiedFiles.forceLog(fileSystem, logDir.directory());
        final long storedStart = store.offsets().logStart(partition);
        final boolean isFromOneCopy = origin.isLive() && origin.store().isTouched();
        if (storedStart > startOffset && !isFromOneCopy && bounds.isAt(store.homeOf(partition))) {
            Warnings.ofLog("the log was restored from an earlier copy, so records that were deleted since are visible"
                    + " again: directory=" + logDir.directory() + ", logStartOffset=" + startOffset + ", before="
                    + storedStart);
        }
        positions().adopt();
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

        bounds.lower(Bound.FLUSHED_OFFSET, endOffset);
        final Map<String, String> settings = SettingsFile.read(fileSystem, logDir.directory());
        if (settings != null) {
            bounds.lower(Bound.SETTINGS_GENERATION, Math.max(0, SettingsFile.takeGeneration(settings)));
        }
    }

    @Override
    boolean salvage(Repair repair, Findings findings, DeferredFileCleanup cleanup, @Nullable ObjectStore remote)
            throws IOException {
        final boolean isRepaired = super.salvage(repair, findings, cleanup, remote);

        return (repair != Repair.HARMLESS && positions().salvage(repair, findings, logStart())) || isRepaired;
    }

    @Override
    LogSalvage newSalvage(Findings findings, DeferredFileCleanup cleanup, ArchiveFill archive) throws IOException {
        final LogEvidence evidence = evidence(0);
        if (origin.isLive()) {
            checkCopy(evidence, findings, cleanup);
        }
        return new LogSalvage(partition, logDir, evidence, findings, archive, null);
    }

    /** Reports what the copying has left out. Where the open would cut the copy does not limit the salvage. */
    private void checkCopy(LogEvidence evidence, Findings findings, DeferredFileCleanup cleanup) throws IOException {
        try {
            check(evidence, cleanup);
        } catch (final CorruptLogException e) {
            findings.problem(e.getMessage() + "; repeat the copy, or use Log.backup");
        }
        final long firstBase = firstBase();
        if (lacksFirstSegments(evidence, firstBase)) {
            findings.problem(describeFirstSegments(evidence, firstBase));
            final long from = lostFrom(evidence);
            if (from < firstBase) {
                findings.lost(partition, from, firstBase);
            }
        }
    }

    /** A live copy is adopted only now, so that it still opens if the repair finds no space. */
    @Override
    void endRepair(LogSalvage segments) throws IOException {
        super.endRepair(segments);
        if (origin.isLive()) {
            final long start = Math.max(logStart(), firstBase() == Long.MAX_VALUE ? 0 : firstBase());
            bounds.forgetSegments();
            bounds.raiseDurably(Bound.LOG_START, start);
            resetCompactionOfCopy(segments.flushedEnd());
            adopt(start, segments.flushedEnd());
        }
    }

    /** The sizes in the bounds file will be wrong, and the repair makes the evidence permanent. */
    @Override
    void beginRepair(LogEvidence evidence, boolean isLoss) throws IOException {
        store.beginRepair(partition, evidence.lastStop());
        if (origin.isLive()) {
            return;
        }
        bounds.forgetSegments();
        if (origin.isForeign()) {
            adopt(evidence.logStart(), evidence.flushedOffset());
        } else if (bounds.isTied()) {
            bounds.claim(store.homeOf(partition), store.state().run());
            bounds.storeDurably();
        }
    }
}
