package io.tidemark.pipeline.append;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TransactionMarker;
import io.tidemark.log.memory.Buffers;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.TransactionTable;
import io.tidemark.partition.TransactionTable.Admission;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.wire.ErrorCode;
import java.nio.ByteOrder;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.EpochClock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides whether a leader appends a transaction's batch or marker (R25, R34). Owned by the append stage. */
public final class TransactionAppends {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionAppends.class);
    private static final int BASE_OFFSET_INDEX = 0;
    private static final int LEADER_EPOCH_INDEX = 12;

    private final EpochClock wallClock;
    private @Nullable BatchBuilder builder;

    TransactionAppends(EpochClock wallClock) {
        this.wallClock = wallClock;
    }

    /** Returns whether a client's batch opens a transaction. Fails the event if the batch must not be appended. */
    static boolean admit(ReplicationEvent event, LanePartition partition, RecordBatch batch) {
        if (partition.handle.gauge().isPinnedOverLimit()) {
            event.appendResult.notAppended();
            event.fail(
                    ErrorCode.STORAGE_ERROR,
                    "an open transaction keeps the broker above data.bytes.max: partition=" + partition.log.partition()
                            + "; nothing was appended, retry when the broker has aborted that transaction");
            return false;
        }
        return batch.isTransactional() && admitTransactional(event, partition, batch);
    }

    private static boolean admitTransactional(ReplicationEvent event, LanePartition partition, RecordBatch batch) {
        long producerId = batch.producerId();
        if (event.produce.transactionNumber() < 1 || !TransactionTable.isTransactional(producerId)) {
            batch.ensureValid();
            event.fail(
                    ErrorCode.INVALID_REQUEST,
                    "a transactional batch needs a producer with a transactional id: producerId=" + producerId);
            return false;
        }
        Admission admission = admission(
                partition,
                partition.append.state(),
                producerId,
                batch.producerEpoch(),
                event.produce.transactionNumber());
        ErrorCode code = codeOf(admission);
        if (code != ErrorCode.NONE) {
            batch.ensureValid();
            event.fail(
                    code,
                    "the batch was not stored: partition=" + partition.log.partition() + ", producerId=" + producerId
                            + ", cause=" + causeOf(admission));
        }
        return admission == Admission.OPENS;
    }

    /** A transaction that was open at a declared loss may lack records or its marker, and cannot continue (R35). */
    public static Admission admission(
            LanePartition partition, @Nullable PartitionState state, long producerId, short epoch, int number) {
        TransactionTable table = partition.handle.producers().transactions();
        Admission admission = table.admit(producerId, epoch, number);
        if (admission != Admission.CONTINUES || state == null || state.loss().isNone()) {
            return admission;
        }
        RecordLoss loss = state.loss();
        long lossOffset = loss.fromOffset() >= 0
                ? loss.fromOffset()
                : partition
                        .log
                        .replica()
                        .endOffsetForEpoch(loss.leaderEpoch() - 1)
                        .endOffset();
        return table.opensBelow(producerId, lossOffset) ? Admission.INCOMPLETE : admission;
    }

    public static ErrorCode codeOf(Admission admission) {
        return switch (admission) {
            case OPENS, CONTINUES -> ErrorCode.NONE;
            case ENDED, INCOMPLETE -> ErrorCode.TRANSACTION_ABORTED;
            case FENCED -> ErrorCode.STALE_PRODUCER_EPOCH;
            case BLOCKED, FULL -> ErrorCode.CONCURRENT_TRANSACTIONS;
        };
    }

    private static String causeOf(Admission admission) {
        return switch (admission) {
            case FULL -> "too many transactions are open; retry, or raise memory.bytes";
            case ENDED, FENCED ->
                "a timeout, a lack of space, an operator or a newer producer has aborted the transaction";
            case INCOMPLETE -> "the partition may have lost records of the transaction; abort it";
            default -> codeOf(admission).text();
        };
    }

    /** Completes a requested marker from the partition's table. Returns null if the partition needs none. */
    static @Nullable TransactionMarker markerToAppend(TransactionMarker wanted, LanePartition partition) {
        long endOffset = partition.log.logEndOffset();
        TransactionMarker marker = toAppend(wanted, partition.handle.producers().transactions(), endOffset);
        if (marker != null && wanted.firstOffset() >= 0) {
            LOG.warn(
                    "Aborting a transaction that its coordinator does not know:"
                            + " partition={}, producerId={}, firstOffset={}, logEndOffset={}; if this partition has"
                            + " lost records, the transaction may have committed. Committed reads now skip the"
                            + " producer's records between these offsets, and compaction deletes them."
                            + " A consumer with read_uncommitted gets them until then",
                    partition.log.partition(),
                    wanted.producerId(),
                    wanted.firstOffset(),
                    endOffset);
        }
        return marker;
    }

    /** Returns the marker's batch, which is valid until the next call. */
    DirectBuffer encode(TransactionMarker marker, long offset, int leaderEpoch) {
        if (builder == null) {
            builder = new BatchBuilder(TransactionMarker.BATCH_BYTES_MAX);
        }
        marker.build(builder, Math.max(0, wallClock.time()));

        // The checksum covers neither field.
        MutableDirectBuffer placed = Buffers.wrap(builder.buffer(), 0, builder.length());
        placed.putLong(BASE_OFFSET_INDEX, offset, ByteOrder.BIG_ENDIAN);
        placed.putInt(LEADER_EPOCH_INDEX, leaderEpoch, ByteOrder.BIG_ENDIAN);
        return placed;
    }

    /** A request with a first offset aborts exactly the transaction that starts there, and uses up no number. */
    private static @Nullable TransactionMarker toAppend(
            TransactionMarker wanted, TransactionTable table, long endOffset) {
        TransactionTable.Producer known = table.find(wanted.producerId());
        long openOffset = known == null ? -1 : known.openOffset();
        if (wanted.firstOffset() >= 0) {
            return known == null || openOffset != wanted.firstOffset()
                    ? null
                    : new TransactionMarker(known.producerId(), known.epoch(), false, known.endedNumber(), openOffset);
        }
        if (!table.needsMarker(wanted.producerId(), wanted.number())) {
            return null;
        }
        return new TransactionMarker(
                wanted.producerId(),
                wanted.producerEpoch(),
                wanted.commits(),
                wanted.number(),
                openOffset < 0 ? endOffset : openOffset);
    }
}
