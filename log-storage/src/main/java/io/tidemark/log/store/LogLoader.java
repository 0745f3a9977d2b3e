package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.LogConfig;
import io.tidemark.log.OnCorruption;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.AgesFile;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.MissingMarker;
import io.tidemark.log.checkpoint.SegmentGaps;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.LogOrigin;
import io.tidemark.log.recovery.LastStop;
import io.tidemark.log.recovery.LogEvidence;
import io.tidemark.log.recovery.RecoveredLog;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.MappingCache;
import io.tidemark.log.segment.SegmentDirectory;
import io.tidemark.log.state.DirectorySync;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.StoreContext;
import io.tidemark.log.write.FailureMarker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Creates or recovers the logs of a store. Different logs may be loaded concurrently. */
public final class LogLoader {

    private static final String REPLICA_ADVICE =
            "; fetch the log from another replica, or if none is intact, run 'tidemark log salvage' on its directory";

    private final FileSystem fileSystem;
    private final LogDirectories directories;
    private final StoreMetadata storeMetadata;
    private final MappingCache cache;
    private final StoreContext host;
    private final OpenLog.Listener listener;
    private final DirectoryLayout layout;
    private final Map<TopicPartition, Kept> kept =
            new ConcurrentSkipListMap<>(Comparator.comparing(TopicPartition::toString));

    /** A replica that has been recovered and not opened since. */
    public record Kept(TopicPartition partition, UUID topicId, LogConfig config, Recovered found) {}

    public LogLoader(StoreMetadata storeMetadata, MappingCache cache, StoreContext host, OpenLog.Listener listener) {
        this.directories = storeMetadata.directories();
        this.fileSystem = directories.fileSystem();
        this.storeMetadata = storeMetadata;
        this.cache = cache;
        this.host = host;
        this.listener = listener;
        this.layout = storeMetadata.layout();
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

        final Recovered found = takeOrRecover(partition, topicId, config, use);
        final LogContext context = new LogContext(
                partition, found.closed().logDir, host, limit, config.batchBytesMax(), use.isStandalone());
        return start(context, topicId, found, config, use);
    }

    /**
     * Recovers a broker's replica, and keeps the result for its {@link #open}.
     *
     * @return null if the caller must open the log now, because that records what the log may have lost
     */
    public @Nullable RecoveredLog recoverAndKeep(TopicPartition partition, UUID topicId, LogConfig config)
            throws IOException {
        if (!storeMetadata.isBrokers()) {
            return null;
        }
        final Recovered found = takeOrRecover(partition, topicId, config, LogUse.REPLICA);
        kept.put(partition, new Kept(partition, topicId, config, found));
        return found.isWholeAfterKill() ? found.log() : null;
    }

    public boolean isRecovered(TopicPartition partition) {
        return kept.containsKey(partition);
    }

    /** Discards the kept replicas whose directories were removed, and returns the others. */
    public List<Kept> kept() {
        for (final Kept known : kept.values()) {
            if (!fileSystem.isDirectory(directories.directoryOf(known.partition()))) {
                discard(known.partition(), known.topicId());
            }
        }
        return List.copyOf(kept.values());
    }

    /** Releases the mappings of a kept replica. A later open recovers it again. */
    public void discard(TopicPartition partition, UUID topicId) {
        final Kept known = kept.get(partition);
        if (known != null && known.topicId().equals(topicId)) {
            kept.remove(partition);
            known.found().log().view().retire();
        }
    }

    private Recovered takeOrRecover(TopicPartition partition, UUID topicId, LogConfig config, LogUse use)
            throws IOException {
        final SegmentDirectory logDir = new SegmentDirectory(
                fileSystem,
                directories.directoryOf(partition),
                cache,
                config.indexBytes(),
                config.indexIntervalBytes());
        final Kept known = kept.remove(partition);
        if (known != null) {
            final LogView view = known.found().log().view();
            if (known.topicId().equals(topicId)
                    && known.found().closed().logDir.equals(logDir)
                    && fileSystem.exists(view.active().path())) {
                return known.found();
            }
            view.retire();
        }
        // A trim between the reads of a segment's size and of its marker would look like overlapping segments.
        // Recovery schedules it again.
        host.cleanup().cancelTrims(logDir.directory());
        layout.requireSupported(logDir.directory());
        ArchiveOpening.requireRestored(fileSystem, logDir.directory());
        return use == LogUse.REPLICA || storeMetadata.isBrokers()
                ? recoverReplica(partition, topicId, logDir)
                : recoverStandalone(partition, topicId, logDir, config);
    }

    private Recovered recoverReplica(TopicPartition partition, UUID topicId, SegmentDirectory logDir)
            throws IOException {
        final Path path = logDir.directory();
        final UUID stored = directories.topicIdOf(partition).orElse(null);
        storeMetadata.beginRun();
        if (!topicId.equals(stored)) {
            if (storeMetadata.isBrokers()
                    && storeMetadata.offsets().recoveryPoint(partition) > 0
                    && !fileSystem.isDirectory(path)) {
                // The directory was removed after the store had been opened.
                storeMetadata.recordMissing(List.of(partition));
            }
            create(partition, topicId);
            return openNew(new ClosedReplica(partition, logDir, storeMetadata, false));
        }
        // A replica would let the bounds file become wrong.
        SmallFile.delete(fileSystem, LogFile.BOUNDS.in(path));
        final ClosedLog closed = new ClosedReplica(partition, logDir, storeMetadata, isImported(partition));
        OpeningRepairs.removeStaleFiles(closed, OnCorruption.FAIL);
        try {
            return recover(closed);
        } catch (final CorruptLogException e) {
            storeMetadata.foundCorrupt(partition);
            throw new CorruptLogException(OpeningRepairs.problemOf(e) + REPLICA_ADVICE, e);
        }
    }

    private Recovered recoverStandalone(
            TopicPartition partition, UUID topicId, SegmentDirectory logDir, LogConfig config) throws IOException {
        final Path path = logDir.directory();
        final UUID stored = directories.topicIdOf(partition).orElse(null);
        final boolean isReplaced = stored != null && !stored.equals(topicId);
        if (isReplaced) {
            Warnings.ofLog("a log is opened with another topic id, so it starts empty and its directory is renamed with"
                    + " the suffix " + LogRemoval.STRAY + ": directory=" + path + ", stored=" + stored + ", given="
                    + topicId);
        }
        if (isReplaced || (stored == null && !hasExisted(partition))) {
            storeMetadata.beginRun();
            create(partition, topicId);
            final LogOrigin origin =
                    LogOrigin.original(LowerBounds.empty(fileSystem, path), storeMetadata.about(partition));
            return openNew(new ClosedStandaloneLog(partition, logDir, storeMetadata, false, origin));
        }
        if (storeMetadata.isFromKafka(partition)) {
            // Kafka has let the bounds file become wrong. Only a log without one counts as imported.
            SmallFile.delete(fileSystem, LogFile.BOUNDS.in(path));
        }
        final ClosedStandaloneLog closed = new ClosedStandaloneLog(
                partition, logDir, storeMetadata, isImported(partition), storeMetadata.originOf(partition));
        OpeningRepairs.prepare(closed, config, host);
        if (stored == null) {
            layout.assignTopicId(path, topicId);
        }
        try {
            return recover(closed);
        } catch (final CorruptLogException e) {
            OpeningRepairs.repairOrReject(closed, e, host);
            return recover(closed);
        }
    }

    /** A log that fails in the first run of its data directory may have no file yet that tells it from Kafka's. */
    private boolean isImported(TopicPartition partition) throws IOException {
        return !storeMetadata.hasFailedInRun(partition) && layout.isImported(directories.directoryOf(partition));
    }

    private void create(TopicPartition partition, UUID topicId) throws IOException {
        // First discard the checkpoints of any earlier log with this name.
        storeMetadata.forget(partition);
        storeMetadata.offsets().beginAgain(partition);
        if (partition.equals(DirectoryLayout.STANDALONE)
                && fileSystem.isDirectory(directories.directoryOf(partition))) {
            directories.deletePositionsInStore(partition);
        }
        directories.make(partition, topicId);
    }

    private Recovered openNew(ClosedLog closed) throws IOException {
        return new Recovered(closed, LogEvidence.NEW, closed.recover(LogEvidence.NEW, host.cleanup()), true);
    }

    /** A log whose segments are ready to be used. */
    record Recovered(ClosedLog closed, LogEvidence evidence, RecoveredLog log, boolean isNew) {
        /** Whether it is a replica that has all that the killed process wrote. The scan has synced its entries. */
        boolean isWholeAfterKill() {
            return closed instanceof ClosedReplica
                    && evidence.wasOnlyKilled()
                    && log.report().scanned()
                    && log.report().lostOffsets() == 0;
        }
    }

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
            storeMetadata.markRecovered(logDir.directory(), found.evidence());
            if (found.evidence().hasFailed()) {
                // Only the page cache has the unflushed batches, and may drop them at any time. A segment writes them
                // again before its first fsync. If the disk still fails, so does the open.
                for (int i = 0; i < recovered.view().segmentCount(); i++) {
                    recovered.view().segment(i).force();
                }
                FailureMarker.remove(logDir);
            }
            final LogOwners owners = LogOwners.of(
                    context, config, recovered, found.closed().origin.bounds());
            final DirectorySync directorySync = owners.flushPoint().directorySync();
            if (found.isNew()) {
                directorySync.created();
            } else if (found.isWholeAfterKill()) {
                if (recovered.flushedOffset() == 0) {
                    // As for a new replica, the first flush makes the directory durable.
                    directorySync.doubted(true);
                }
            } else if (lastStop != LastStop.CLEAN) {
                directorySync.doubted(!use.isStandalone() && recovered.flushedOffset() == 0);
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
        CopiedFiles.forceLog(fileSystem, directory);
        storeMetadata.offsets().writeRecoveryPoint(log.partition(), log.view().endOffset());
        if (log.view().sizeBytes() > 0) {
            SegmentGaps.allowBelow(fileSystem, directory, log.view().endOffset());
        }
        layout.finishImport(directory, topicId);
    }

    private Recovered recover(ClosedLog closed) throws IOException {
        final Path path = closed.logDir.directory();
        final LogEvidence evidence = closed.evidence();
        try {
            final RecoveredLog recovered = closed.recover(evidence, host.cleanup());
            if (evidence.closedSizeBytes() > 0) {
                MissingMarker.remove(fileSystem, path);
            }
            return new Recovered(closed, evidence, recovered, false);
        } catch (final CorruptLogException e) {
            if (MissingMarker.sizeBytes(fileSystem, path) > 0) {
                // From here on only the marker counts, so an operator can delete it to accept the loss.
                storeMetadata.forgetClosedSize(closed.partition);
            }
            throw e;
        }
    }
}
