package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.LogStore;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.core.LogStartChange;
import io.tidemark.log.core.StoreCallbacks;
import java.io.IOException;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/** How the logs of a store call back. Any thread. */
public final class StoreOwner implements StoreCallbacks {
    private final OpenLogs logs;
    private final StoreMetadata ledger;
    private final OpenWriters writers;
    private volatile Consumer<Log> ownerWorkListener = log -> {};
    private volatile BiPredicate<Log, CorruptLogException> damageListener = (log, corruption) -> true;

    /**
     * The callbacks of a store.
     *
     * @param logs that are open; a log that is closed goes from it
     * @param ledger of the store
     * @param writers bounds the open writers
     */
    public StoreOwner(OpenLogs logs, StoreMetadata ledger, OpenWriters writers) {
        this.logs = logs;
        this.ledger = ledger;
        this.writers = writers;
    }

    /**
     * Sets who is told that a log has something to do for its owner.
     *
     * @param listener see {@link LogStore#onOwnerWork}
     */
    public void onOwnerWork(Consumer<Log> listener) {
        ownerWorkListener = listener;
    }

    /**
     * Sets who decides about logs that are damaged.
     *
     * @param listener see {@link LogStore#onDamage}
     */
    public void onDamage(BiPredicate<Log, CorruptLogException> listener) {
        damageListener = listener;
    }

    @Override
    public void lowerRecoveryPoint(TopicPartition partition, long offset) throws IOException {
        ledger.offsets().lowerRecoveryPoint(partition, offset);
    }

    @Override
    public void lowerHighWatermark(TopicPartition partition, long offset) throws IOException {
        ledger.offsets().lowerHighWatermark(partition, offset);
    }

    @Override
    public void lowerLogStart(TopicPartition partition, long endOffset, long startOffset) throws IOException {
        ledger.offsets().lowerLogStart(partition, endOffset, startOffset);
    }

    @Override
    public void raiseLogStarts(List<LogStartChange> changes) throws IOException {
        ledger.offsets().raiseLogStarts(changes);
    }

    @Override
    public void ownerWork(Log log) {
        writers.due(log);
        ownerWorkListener.accept(log);
    }

    @Override
    public void writerOpens() {
        writers.doDueWork();
    }

    @Override
    public void failed() {
        ledger.noteLoss();
    }

    @Override
    public boolean mustFail(Log log, CorruptLogException corruption) {
        return damageListener.test(log, corruption);
    }

    @Override
    public void closed(Log log) {
        logs.remove(log);
        writers.closed(log);
        ledger.logClosed(log);
    }
}
