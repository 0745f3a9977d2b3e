package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.core.FailureMarker;
import io.tidemark.log.core.Internals;
import io.tidemark.log.core.LogState;
import io.tidemark.log.core.StoreContext;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.recovery.LastStop;
import io.tidemark.log.recovery.LogRecovery;
import io.tidemark.log.recovery.MissingMarker;
import io.tidemark.log.recovery.RecoveredLog;
import io.tidemark.log.recovery.StoreState;
import io.tidemark.log.recovery.SuspectPages;
import io.tidemark.log.segment.MappingCache;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.util.UUID;

/** Makes or recovers logs of a store. Any thread; one at a time for each log. */
public final class LogLoader {
    private final FileSystem fileSystem;
    private final LogDirectories directories;
    private final StoreMetadata ledger;
    private final MappingCache cache;
    private final StoreContext host;
    private final DirectoryLayout layout;

    /**
     * What opens the logs of a store.
     *
     * @param fileSystem that holds them
     * @param directories of the logs
     * @param ledger of the store
     * @param cache that bounds the mappings
     * @param host what the store has for its logs
     */
    public LogLoader(
            FileSystem fileSystem,
            LogDirectories directories,
            StoreMetadata ledger,
            MappingCache cache,
            StoreContext host) {
        this.fileSystem = fileSystem;
        this.directories = directories;
        this.ledger = ledger;
        this.cache = cache;
        this.host = host;
        this.layout = new DirectoryLayout(fileSystem, ledger.state().equals(StoreState.NEW));
    }

    public UUID assignTopicId(TopicPartition partition, UUID topicId) throws IOException {
        layout.assignMissingTopicId(directories.directoryOf(partition), topicId);
        return topicId;
    }

    /**
     * Opens a log, or makes it.
     *
     * @param partition names the log
     * @param topicId of its topic
     * @param config settings
     * @param use how it will be used
     * @return the log
     * @throws IOException when the disk fails
     */
    public Log open(TopicPartition partition, UUID topicId, LogConfig config, LogUse use) throws IOException {
        layout.requireSupported(directories.directoryOf(partition));
        ledger.beginRun();
        final boolean isNew = !directories.isPresent(partition, topicId);
        if (isNew) {
            // Before the folder is made: what was noted for another log of this name must not count for this one.
            ledger.forget(partition);
            ledger.offsets().beginAgain(partition);
            directories.make(partition, topicId);
        }
        final SegmentDirectory folder = new SegmentDirectory(
                fileSystem,
                directories.directoryOf(partition),
                cache,
                config.indexBytes(),
                config.indexIntervalBytes());
        final LastStop lastStop = isNew ? LastStop.PROCESS_ENDED : ledger.lastStopOf(partition, folder.directory());
        final long recoveryPoint = isNew ? 0 : ledger.offsets().recoveryPoint(partition);
        final long logStart = ledger.offsets().logStart(partition);
        final boolean isImported = !isNew && layout.isImported(folder.directory());
        final RecoveredLog recovered = recover(
                partition,
                folder,
                new LogRecovery(folder, host.dying(), lastStop, recoveryPoint, isImported),
                logStart);
        boolean isOpen = false;
        try {
            if (recovered.report().lostOffsets() > 0) {
                // Before the recovery point is lowered, by which the next start would know.
                ledger.noteMissing();
            }
            ledger.markRecovered(folder.directory(), lastStop);
            if (FailureMarker.exists(folder)) {
                SuspectPages.rewrite(fileSystem, recovered.view(), recovered.flushedOffset());
                FailureMarker.remove(folder);
            }
            final LogState state = new LogState(partition, config, folder, host, recovered, use.retentionLimit());
            if (isNew) {
                state.directorySync().created();
            } else if (lastStop != LastStop.CLEAN) {
                state.directorySync().doubted();
                // Now, since it takes space, which the disk may not have any more when something is to be forced.
                state.directorySync().sync();
            }
            final Log log = Internals.get().newLog(state, recovered.report(), use.isShared());
            if (logStart > log.logEndOffset()) {
                // Everything in it was deleted, and the offsets up to there were given away (ST-05).
                log.truncateFullyAndStartAt(logStart);
                log.releaseOwnership();
            }
            // What lay behind the end is lost. That it was forced or committed says nothing of what comes in its place.
            ledger.offsets().lowerRecoveryPoint(partition, log.logEndOffset());
            ledger.offsets().lowerHighWatermark(partition, log.logEndOffset());
            if (isImported) {
                // The usual recovery rules apply from now on, so the recovery point must lie above any gaps.
                log.flush();
                ledger.offsets().writeRecoveryPoint(partition, log.logEndOffset());
                layout.finishImport(folder.directory(), topicId);
            }
            isOpen = true;
            return log;
        } finally {
            if (!isOpen) {
                recovered.view().retire();
            }
        }
    }

    private RecoveredLog recover(TopicPartition partition, SegmentDirectory folder, LogRecovery recovery, long logStart)
            throws IOException {
        final long missing = MissingMarker.sizeBytes(fileSystem, folder.directory());
        try {
            final RecoveredLog recovered =
                    recovery.open(logStart, missing > 0 ? missing : ledger.closedSizeBytes(partition));
            if (missing > 0) {
                MissingMarker.remove(fileSystem, folder.directory());
            }
            return recovered;
        } catch (final CorruptLogException e) {
            if (MissingMarker.sizeBytes(fileSystem, folder.directory()) > 0) {
                // From now on the mark counts, also for somebody who deletes it.
                ledger.forgetClosedSize(partition);
            }
            throw e;
        }
    }
}
