package io.tidemark.log.store;

import io.tidemark.log.OnCorruption;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.MissingMarker;
import io.tidemark.log.integrity.ArchiveFill;
import io.tidemark.log.integrity.Findings;
import io.tidemark.log.integrity.LogSalvage;
import io.tidemark.log.integrity.StoredOutcomes;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.origin.LogOrigin;
import io.tidemark.log.origin.StaleFiles;
import io.tidemark.log.recovery.LogEvidence;
import io.tidemark.log.recovery.LogRecovery;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.util.List;

/** A replica that is not open. Its data directory alone describes it, and a leader can replace what it lacks. */
final class ClosedReplica extends ClosedLog {
    ClosedReplica(TopicPartition partition, SegmentDirectory logDir, StoreMetadata store, boolean isImported) {
        super(
                partition,
                logDir,
                store,
                isImported,
                LogOrigin.original(LowerBounds.none(logDir.fileSystem()), store.about(partition)));
    }

    @Override
    LogEvidence evidence() throws IOException {
        return evidence(expectedBytes(), 0, false);
    }

    private LogEvidence evidence(long closedSizeBytes, long endOffsetMin, boolean isStartRecorded) throws IOException {
        final long recoveryPoint = store.offsets().recoveryPoint(partition);
        return new LogEvidence(
                store.lastStopOf(partition, logDir.directory()),
                recoveryPoint,
                Math.max(recoveryPoint, endOffsetMin),
                store.offsets().logStart(partition),
                isStartRecorded,
                closedSizeBytes,
                isImported,
                hasFailed(),
                -1,
                Long.MAX_VALUE,
                mayBeReplaced(),
                null);
    }

    @Override
    LogRecovery check(LogEvidence evidence, DeferredFileCleanup cleanup) throws IOException {
        final LogRecovery recovery = new LogRecovery(logDir, cleanup, evidence);
        final long sizeBytes = recovery.findSegments();
        if (sizeBytes < evidence.closedSizeBytes()) {
            throw MissingMarker.reject(fileSystem, logDir.directory(), sizeBytes, evidence.closedSizeBytes());
        }
        recovery.check();
        return recovery;
    }

    @Override
    void removeStaleFiles(OnCorruption onDoubt, Findings findings) throws IOException {
        if (mayHaveStaleFiles()) {
            remove(StaleFiles.inReplica(logDir, origin), findings);
        }
    }

    @Override
    LogSalvage newSalvage(Findings findings, DeferredFileCleanup cleanup, ArchiveFill archive) throws IOException {
        // The checkpoint of the start can lag, but not after a clean close.
        final boolean hasShrunk = fileSystem.exists(LogFile.MISSING.in(logDir.directory()))
                || MissingLogs.sizeOf(fileSystem, logDir.directory()) < closedSizeBytes();
        // Consumers have seen the offsets below the high watermark, flushed or not.
        final LogEvidence evidence = evidence(0, store.offsets().highWatermark(partition), hasShrunk);
        final StoredOutcomes outcomes =
                new StoredOutcomes(fileSystem, store.directory(), store.offsets()::highWatermark);
        return new LogSalvage(partition, logDir, evidence, findings, archive, outcomes);
    }

    @Override
    void beginRepair(LogEvidence evidence, boolean isLoss) throws IOException {
        store.beginRepair(partition, evidence.lastStop());
        if (isLoss) {
            store.recordMissing(List.of(partition));
        }
    }
}
