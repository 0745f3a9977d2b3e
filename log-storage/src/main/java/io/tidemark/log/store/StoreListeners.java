package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.LogFeature;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.internal.LoggerNames;
import io.tidemark.log.state.LogStartChange;
import io.tidemark.log.state.SizeLimit;
import io.tidemark.log.state.StoreCallbacks;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Receives the calls from a store's logs. Thread-safe. */
public final class StoreListeners implements StoreCallbacks, OpenLog.Listener {
    private final OpenLogs logs;
    private final StoreMetadata storeMetadata;
    private final OpenWriters writers;
    private final SizeLimit sizeLimit;
    private final FailureListeners failureListeners = new FailureListeners();
    private final Set<TopicPartition> failed = ConcurrentHashMap.newKeySet();
    private volatile Consumer<OpenLog> ownerWorkListener = log -> {};
    private volatile @Nullable BiPredicate<OpenLog, CorruptLogException> corruptionListener;

    public StoreListeners(OpenLogs logs, StoreMetadata storeMetadata, OpenWriters writers, long bytesMax) {
        this.sizeLimit = new SizeLimit(bytesMax, logs::all);
        this.logs = logs;
        this.storeMetadata = storeMetadata;
        this.writers = writers;
    }

    /** Returns the logs that were closed after a failure, whose directories may be gone. */
    public Set<TopicPartition> failedLogs() {
        return failed;
    }

    public FailureListeners failureListeners() {
        return failureListeners;
    }

    public void onOwnerWork(Consumer<OpenLog> listener) {
        ownerWorkListener = listener;
    }

    public void onCorruption(BiPredicate<OpenLog, CorruptLogException> listener) {
        corruptionListener = listener;
    }

    private static void report(OpenLog log, CorruptLogException corruption) {
        System.getLogger(LoggerNames.LOG)
                .log(
                        System.Logger.Level.ERROR,
                        "log is corrupt but stays in use: log=" + log.partition()
                                + "; close it, and restore the file or keep the intact records with Log.salvage or"
                                + " 'tidemark log salvage'",
                        corruption);
    }

    @Override
    public String spaceAdvice() {
        return SpaceUsers.advice(logs.all());
    }

    @Override
    public void lowerEnd(TopicPartition partition, long recoveryPoint, long highWatermark) throws IOException {
        storeMetadata.offsets().lowerEnd(partition, recoveryPoint, highWatermark);
    }

    @Override
    public void lowerLogStart(TopicPartition partition, long endOffset, long startOffset) throws IOException {
        // A detach adds segments to a closed log. An open log has no such size.
        storeMetadata.forgetClosedSize(partition);
        storeMetadata.offsets().lowerLogStart(partition, endOffset, startOffset);
    }

    @Override
    public void raiseLogStart(LogStartChange change) throws IOException {
        storeMetadata.offsets().raiseLogStarts(List.of(change));
    }

    @Override
    public Set<LogFeature> features() {
        return storeMetadata.features();
    }

    @Override
    public void recordFeature(LogFeature feature) throws IOException {
        // The run has begun, so a listed feature is durable, and an append need not wait for the store's monitor.
        if (!features().contains(feature)) {
            storeMetadata.recordFeature(feature);
        }
    }

    @Override
    public void ownerWork(OpenLog log) {
        writers.due(log);
        ownerWorkListener.accept(log);
    }

    @Override
    public void writerOpens() {
        writers.doDueWork();
    }

    @Override
    public void failed(TopicPartition partition, boolean mayLackFlushed) {
        if (mayLackFlushed) {
            storeMetadata.recordLoss(partition);
        } else {
            storeMetadata.recordFailedWrite(partition);
        }
    }

    @Override
    public boolean mustFail(OpenLog log, CorruptLogException corruption) {
        final BiPredicate<OpenLog, CorruptLogException> listener = corruptionListener;
        final boolean isReplica = log.owners().context().isReplica();
        final boolean fails = listener == null
                ? isReplica || log.active().fileCheck().hasFoundLoss()
                : listener.test(log, corruption);
        if (!fails && !isReplica) {
            report(log, corruption);
        }
        return fails;
    }

    @Override
    public void closed(OpenLog log) {
        if (log.isFailed()) {
            failed.add(log.partition());
        }
        failureListeners.remove(log);
        writers.closed(log);
        storeMetadata.logClosed(log);
        // Last, because a close of the store waits only for the logs that it finds.
        logs.remove(log);
        sizeLimit.invalidate();
    }

    @Override
    public SizeLimit sizeLimit() {
        return sizeLimit;
    }
}
