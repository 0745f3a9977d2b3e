package io.tidemark.pipeline.append;

import io.tidemark.log.Log;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TransactionMarker;
import io.tidemark.log.replica.shared.ProducerHandler;
import io.tidemark.partition.ProducerTable;
import io.tidemark.partition.TransactionTable;
import io.tidemark.pipeline.state.LanePartition;

/** Moves a partition's producers and transactions between its tables and its log. */
public final class ProducerReplay implements ProducerHandler {
    private final ProducerTable table;

    private ProducerReplay(ProducerTable table) {
        this.table = table;
    }

    /** Replaces the content of the table with that of the log. Throws if the log cannot be read. */
    public static void rebuild(ProducerTable table, Log log) {
        table.clear();
        log.replica().producers().replay(new ProducerReplay(table));
    }

    /** Records a batch that was just appended. */
    static void track(LanePartition partition, RecordBatch appended, long baseOffset, long timestamp) {
        // Before the batch, so that a segment's snapshot covers exactly the preceding segments.
        if (partition.log.replica().producers().isWantedAt(baseOffset)) {
            snapshot(partition, baseOffset);
        }
        ProducerTable table = partition.handle.producers();
        long id = appended.producerId();
        short epoch = appended.producerEpoch();
        if (appended.isControl()) {
            TransactionMarker marker = TransactionMarker.of(appended);
            if (marker != null) {
                table.transactions().onMarker(id, epoch, marker.number(), baseOffset);
            }
            return;
        }
        if (appended.isTransactional() && appended.recordCount() > 0) {
            table.transactions().onBatch(id, epoch, baseOffset, timestamp);
        }
        long nextOffset = baseOffset + appended.nextOffset() - appended.baseOffset();
        table.onBatch(id, epoch, appended.baseSequence(), baseOffset, nextOffset, timestamp);
    }

    static void snapshot(LanePartition partition, long offset) {
        ProducerTable table = partition.handle.producers();
        partition.log.replica().producers().scheduleSnapshot(offset, into -> {
            for (TransactionTable.Producer producer : table.transactions().producers()) {
                into.onMarker(producer.producerId(), producer.epoch(), producer.endedNumber());
                if (producer.openOffset() >= 0) {
                    into.onTransactionalBatch(
                            producer.producerId(), producer.epoch(), producer.openOffset(), producer.timestamp());
                }
            }
            table.forEach(into::onBatch);
        });
    }

    @Override
    public void onBatch(long id, short epoch, int baseSequence, long baseOffset, long nextOffset, long timestamp) {
        table.onBatch(id, epoch, baseSequence, baseOffset, nextOffset, timestamp);
    }

    @Override
    public void onTransactionalBatch(long producerId, short epoch, long baseOffset, long timestamp) {
        table.transactions().onBatch(producerId, epoch, baseOffset, timestamp);
    }

    @Override
    public void onMarker(long producerId, short epoch, int number) {
        table.transactions().onMarker(producerId, epoch, number, -1);
    }
}
