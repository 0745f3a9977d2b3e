package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.LogConfig;
import io.tidemark.log.OnCorruption;
import io.tidemark.log.SalvageReport;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.AgesFile;
import io.tidemark.log.checkpoint.MissingMarker;
import io.tidemark.log.checkpoint.SegmentGaps;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.StoreState;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.integrity.Findings;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.recovery.LastStop;
import io.tidemark.log.recovery.LogEvidence;
import io.tidemark.log.recovery.LogRecovery;
import io.tidemark.log.recovery.RecoveredLog;
import io.tidemark.log.recovery.SuspectPages;
import io.tidemark.log.segment.MappingCache;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentDirectory;
import io.tidemark.log.state.DirectorySync;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.StoreContext;
import io.tidemark.log.write.FailureMarker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.function.LongSupplier;

/** Creates or recovers the logs of a store. Different logs may be loaded concurrently. */
public final class LogLoader {
    private static final int LISTED_MAX = 10;
    private static final String REPLICA_ADVICE =
            "; fetch the log from another replica, or if none is intact, run 'tidemark log salvage' on its directory";

    private final FileSystem fileSystem;
    private final LogDirectories directories;
    private final StoreMetadata storeMetadata;
    private final MappingCache cache;
    private final StoreContext host;
    private final OpenLog.Listener listener;
    private final DirectoryLayout layout;

    public LogLoader(StoreMetadata storeMetadata, MappingCache cache, StoreContext host, OpenLog.Listener listener) {
        this.directories = storeMetadata.directories();
        this.fileSystem = directories.fileSystem();
        this.storeMetadata = storeMetadata;
        this.cache = cache;
        this.host = host;
        this.listener = listener;
        this.layout = new DirectoryLayout(fileSystem, storeMetadata.state().equals(StoreState.NEW));
    }

    /** Returns a new id for a standalone log that has none. If the log has records, the id is stored at once. */
    public UUID assignTopicId(TopicPartition partition, LogUse use) throws IOException {
        if (use == LogUse.NAMED) {
            forgetIfRemoved(partition);
        }
        final UUID topicId = fileSystem.newId();
        if (layout.lacksTopicId(directories.directoryOf(partition))) {
            layout.assignTopicId(directories.directoryOf(partition), topicId);
        }
        return topicId;
    }

    /** Lets a named log whose directory was removed or moved away start again. */
    private void forgetIfRemoved(TopicPartition partition) throws IOException {
        final Path path = directories.directoryOf(partition);
        if (storeMetadata.isBrokers() || fileSystem.isDirectory(path) || fileSystem.isSymbolicLink(path)) {
            return;
        }
        if (storeMetadata.isOrphaned(partition)
                || storeMetadata.offsets().recoveryPoint(partition) > 0
                || directories.positionsOf(partition).highest() > 0) {
            Warnings.ofLog(
                    "the directory of the log was removed, so the log starts again at offset 0: directory=" + path
                            + ", logEndOffsetBefore=" + storeMetadata.offsets().recoveryPoint(partition)
                            + "; if that was a mistake, close the log and put its directory back");
            storeMetadata.beginRun();
            storeMetadata.forget(partition);
        }
        directories.deletePositionsInStore(partition);
    }

    /** Opens or creates a log. Records at or above the limit must not be deleted; a negative one keeps all. */
    public OpenLog open(TopicPartition partition, UUID topicId, LogConfig config, LogUse use, LongSupplier limit)
            throws IOException {
        final boolean isOnlyCopy = use != LogUse.REPLICA && !storeMetadata.isBrokers();
        final SegmentDirectory logDir = new SegmentDirectory(
                fileSystem,
                directories.directoryOf(partition),
                cache,
                config.indexBytes(),
                config.indexIntervalBytes());
        layout.requireSupported(logDir.directory());
        ArchiveOpening.requireRestored(fileSystem, logDir.directory());
        final UUID stored = directories.topicIdOf(partition).orElse(null);
        if (isOnlyCopy && stored != null && !stored.equals(topicId)) {
            Warnings.ofLog("a log is opened with another topic id, so it starts empty and its directory is renamed with"
                    + " the suffix " + LogRemoval.STRAY + ": directory=" + logDir.directory() + ", stored=" + stored
                    + ", given=" + topicId);
        }
        final boolean isNew = (isOnlyCopy && stored == null) ? !hasExisted(partition) : !topicId.equals(stored);
        if (isNew || !isOnlyCopy) {
            storeMetadata.beginRun();
        }
        if (isNew) {
            if (storeMetadata.isBrokers()
                    && storeMetadata.offsets().recoveryPoint(partition) > 0
                    && !fileSystem.isDirectory(logDir.directory())) {
                // The directory was removed after the store had been opened.
                storeMetadata.recordMissing(List.of(partition));
            }
            // First discard the checkpoints of any earlier log with this name.
            storeMetadata.forget(partition);
            storeMetadata.offsets().beginAgain(partition);
            if (partition.equals(DirectoryLayout.STANDALONE) && fileSystem.isDirectory(logDir.directory())) {
                directories.deletePositionsInStore(partition);
            }
            directories.make(partition, topicId);
        } else if (!isOnlyCopy || storeMetadata.isFromKafka(partition)) {
            // A replica would let the bounds file become wrong, as Kafka has. Only a log without one counts as
            // imported.
            SmallFile.delete(fileSystem, LogFile.BOUNDS.in(logDir.directory()));
        }
        final boolean isImported = !isNew && layout.isImported(logDir.directory());
        final ClosedLog closed = new ClosedLog(partition, logDir, storeMetadata, isImported, isOnlyCopy, isNew);
        if (!isNew) {
            removeStaleFiles(closed, logDir.directory(), config);
        }
        if (isOnlyCopy && !isNew) {
            prepareOnlyCopy(partition, closed, config);
            if (stored == null) {
                layout.assignTopicId(logDir.directory(), topicId);
            }
        }
        LogEvidence evidence = isNew ? LogEvidence.NEW : closed.evidence();
        RecoveredLog recovered;
        try {
            recovered = recover(partition, logDir, evidence);
        } catch (final CorruptLogException e) {
            if (!isOnlyCopy) {
                storeMetadata.foundCorrupt(partition);
                throw new CorruptLogException(problemOf(e) + REPLICA_ADVICE, e);
            }
            repairOrReject(closed, e);
            evidence = closed.evidence();
            recovered = recover(partition, logDir, evidence);
        }
        final LogContext context =
                new LogContext(partition, logDir, host, limit, config.batchBytesMax(), use.isStandalone());
        return start(context, topicId, new Recovered(closed, evidence, recovered, isNew), config, use);
    }

    /** A log whose segments are ready to be used. */
    private record Recovered(ClosedLog closed, LogEvidence evidence, RecoveredLog log, boolean isNew) {}

    /** Whether a log whose id cannot be read has existed. Then it must not start over. */
    private boolean hasExisted(TopicPartition partition) throws IOException {
        final Path path = directories.directoryOf(partition);
        // The listing tells this name from one that differs in case only. It is too slow for each new log.
        final boolean isThere =
                fileSystem.isDirectory(path) && directories.existing().contains(partition);
        return isThere
                ? storeMetadata.offsets().recoveryPoint(partition) > 0 || !layout.isUnfinished(path)
                : storeMetadata.isOrphaned(partition)
                        || directories.positionsOf(partition).highest() > 0;
    }

    private void prepareOnlyCopy(TopicPartition partition, ClosedLog closed, LogConfig config) throws IOException {
        final Path path = directories.directoryOf(partition);
        if (config.onCorruption() == OnCorruption.SALVAGE) {
            if (!trySalvage(closed, ClosedLog.Repair.ALL, path, config)) {
                // Readers need their positions to free the space for the rest.
                trySalvage(closed, ClosedLog.Repair.POSITIONS, path, config);
            }
        }
        if (!fileSystem.isDirectory(path)) {
            final long start = storeMetadata.offsets().logStart(partition);
            throw new CorruptLogException(
                    "the directory of the log is missing: directory=" + path + ", fromOffset=" + start + ", nextOffset="
                            + Math.max(start, closed.evidence().flushedOffset()) + " or more" + advice(false));
        }
    }

    private static void removeStaleFiles(ClosedLog closed, Path path, LogConfig config) throws IOException {
        final Findings findings = new Findings();
        closed.removeStaleFiles(config.onCorruption() == OnCorruption.SALVAGE, findings);
        final List<Path> renamed = findings.report(false).originals();
        if (!renamed.isEmpty()) {
            Warnings.ofLog("the log was copied over another copy of it, whose stale files were renamed: directory="
                    + path + ", files=" + firstOf(renamed) + "; delete them, and copy into an empty directory");
        }
    }

    /** Returns false if the salvage cannot finish, in which case the log opens as it would without one. */
    private boolean trySalvage(ClosedLog closed, ClosedLog.Repair repair, Path path, LogConfig config) {
        final Findings findings = new Findings(host.reserve()::tryTake);
        try {
            if (closed.salvage(repair, findings, host.cleanup(), config.remote().store())) {
                final SalvageReport report = findings.report(false);
                Warnings.ofLog("the log was corrupt and has been salvaged: directory=" + path + ", lostOffsets="
                        + report.lostOffsets() + describe(report) + ", problems=" + firstOf(report.problems())
                        + ", originals=" + firstOf(report.originals()));
                if (!report.hiddenTransactions().isEmpty()) {
                    Warnings.ofLog("intact records count as aborted, because their transaction's marker is lost:"
                            + " directory=" + path + ", transactions=" + firstOf(report.hiddenTransactions())
                            + "; tails skip them and compaction deletes them, and 'tidemark log dump --records'"
                            + " shows them until then");
                }
            }
            return true;
        } catch (final IOException | StorageException e) {
            Warnings.ofLog("the salvage of the log has not finished, so corrupt records stay unreadable: directory="
                    + path + ", cause=" + e + ", problems="
                    + firstOf(findings.report(true).problems())
                    + "; remove the cause, then close and open the log again");
            return false;
        }
    }

    /** Corruption in deleted records, or beside the records, need not wait for an operator. */
    private void repairOrReject(ClosedLog closed, CorruptLogException cause) throws IOException {
        final Findings findings = new Findings();
        if (!closed.salvage(ClosedLog.Repair.HARMLESS, findings, host.cleanup(), null)) {
            throw new CorruptLogException(
                    problemOf(cause) + describe(findings.report(true)) + advice(closed.isCopy()), cause);
        }
        Warnings.ofLog("corrupt bytes that hold none of the log's records were removed: "
                + firstOf(findings.report(true).problems()));
    }

    private static String problemOf(CorruptLogException error) {
        return String.valueOf(error.getMessage()).replace(Segment.ADVICE, "");
    }

    private static String describe(SalvageReport report) {
        final List<String> ranges = report.lostRanges().stream()
                .map(range -> range.fromOffset() + " to " + (range.nextValidOffset() - 1))
                .toList();
        return ranges.isEmpty() ? "" : "; missing offsets: " + firstOf(ranges);
    }

    private static String firstOf(List<?> items) {
        return items.size() <= LISTED_MAX
                ? items.toString()
                : items.subList(0, LISTED_MAX) + " and " + (items.size() - LISTED_MAX) + " more";
    }

    private String advice(boolean isCopy) {
        return (isCopy
                        ? "; the log is an unchanged copy: repeat the copy into an empty directory (Log.backup or"
                                + " 'tidemark log backup' if the original is running), restore it from another backup,"
                        : "; the log is unchanged: restore it from a backup into an empty directory,")
                + " or keep its intact records with"
                + " 'tidemark log salvage "
                + storeMetadata.directory() + "' or Log.salvage";
    }

    private OpenLog start(LogContext context, UUID topicId, Recovered found, LogConfig config, LogUse use)
            throws IOException {
        final RecoveredLog recovered = found.log();
        final TopicPartition partition = context.partition();
        final SegmentDirectory logDir = context.files();
        final LastStop lastStop = found.evidence().lastStop();
        final long logStart = found.evidence().logStart();
        boolean isOpen = false;
        try {
            storeMetadata.beginRun();
            if (recovered.report().lostOffsets() > 0) {
                // Record the loss first, because lowering the recovery point erases the evidence.
                storeMetadata.recordMissing(List.of(partition));
            }
            storeMetadata.markRecovered(logDir.directory(), lastStop);
            if (FailureMarker.exists(logDir)) {
                SuspectPages.rewrite(fileSystem, recovered.view(), recovered.flushedOffset());
                FailureMarker.remove(logDir);
            }
            final LogOwners owners =
                    LogOwners.of(context, config, recovered, found.closed().bounds());
            final DirectorySync directorySync = owners.flushPoint().directorySync();
            if (found.isNew()) {
                directorySync.created();
            } else if (lastStop != LastStop.CLEAN) {
                directorySync.doubted(!use.isStandalone() && recovered.flushedOffset() == 0);
                // Sync now, because it needs disk space that may be gone by the first flush.
                directorySync.sync();
            }
            found.closed().resetCompactionOfCopy(recovered.view().endOffset());
            owners.progress().load();
            final OpenLog log = new OpenLog(owners, recovered, use.isShared(), listener);
            if (context.replicaLimits() != null) {
                if (!found.isNew()) {
                    log.retention().eviction().load(logStart);
                }
                log.retention()
                        .ages()
                        .load(new AgesFile(logDir, storeMetadata.identity().directoryId()));
            }
            if (logStart > log.view().endOffset()) {
                // All records were deleted, and their offsets must not be reused (ST-05).
                log.truncate(logStart, true, () -> {});
                log.ownership().releaseOwnership();
            }
            // Checkpoints beyond the end describe lost records, not the ones that will replace them.
            final long end = log.view().endOffset();
            storeMetadata.offsets().lowerToRecoveredEnd(partition, end);
            if (found.evidence().isImported()) {
                finishImport(log, logDir.directory(), topicId);
            }
            found.closed().opened(log, found.evidence(), found.isNew());
            // Spares the next recovery a scan, even if the log is not flushed again. No other thread has the log yet.
            owners.flushPoint().indexes().advance(log.view().active());
            isOpen = true;
            return log;
        } finally {
            if (!isOpen) {
                recovered.view().retire();
            }
        }
    }

    /** The usual recovery rules apply from now on, so the recovery point must lie above any gaps. */
    private void finishImport(OpenLog log, Path directory, UUID topicId) throws IOException {
        log.flusher().flush();
        storeMetadata.offsets().writeRecoveryPoint(log.partition(), log.view().endOffset());
        if (log.view().sizeBytes() > 0) {
            SegmentGaps.allowBelow(fileSystem, directory, log.view().endOffset());
        }
        layout.finishImport(directory, topicId);
    }

    private RecoveredLog recover(TopicPartition partition, SegmentDirectory logDir, LogEvidence evidence)
            throws IOException {
        try {
            final RecoveredLog recovered = new LogRecovery(logDir, host.cleanup(), evidence).open();
            if (evidence.closedSizeBytes() > 0) {
                MissingMarker.remove(fileSystem, logDir.directory());
            }
            return recovered;
        } catch (final CorruptLogException e) {
            if (MissingMarker.sizeBytes(fileSystem, logDir.directory()) > 0) {
                // From here on only the marker counts, so an operator can delete it to accept the loss.
                storeMetadata.forgetClosedSize(partition);
            }
            throw e;
        }
    }
}
