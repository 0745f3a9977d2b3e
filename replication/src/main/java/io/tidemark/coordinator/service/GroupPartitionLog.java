package io.tidemark.coordinator.service;

import io.tidemark.coordination.Entry;
import io.tidemark.coordinator.group.GroupCoordinator;
import io.tidemark.coordinator.transaction.IdLog;
import io.tidemark.coordinator.transaction.TransactionCoordinator;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.StorageException;
import io.tidemark.log.TransactionMarker;
import io.tidemark.log.memory.Buffers;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LedReplica;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.TransactionRef;
import java.nio.ByteOrder;
import java.util.List;
import java.util.function.ObjLongConsumer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.EpochClock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads and appends a coordinator's records. Used by the lane only while no event is between the stages. */
final class GroupPartitionLog implements IdLog {
    private static final Logger LOG = LoggerFactory.getLogger(GroupPartitionLog.class);

    /** Bounds the time for which loading delays the lane's other work. */
    private static final int LOAD_SLICE_BYTES = 128 * 1024;

    private static final int BATCH_HEADER_BYTES = 61;
    private static final int BASE_OFFSET_INDEX = 0;
    private static final int LEADER_EPOCH_INDEX = 12;

    /** A lower batch.bytes.max is meant for producers, and must not keep a group from storing its members. */
    private static final int BATCH_LIMIT_MIN = 1 << 20;

    private final LedReplica replica;
    private final EpochClock clock;
    private final int batchBytesMax;
    private final GroupBatchMemory memory;
    private long loadedTo;
    private int skipped;

    GroupPartitionLog(LedReplica replica, LaneContext context, GroupBatchMemory memory) {
        this.replica = replica;
        this.memory = memory;
        this.clock = context.wallClock();
        this.batchBytesMax = Math.max(BATCH_LIMIT_MIN, context.config().batchBytesMax());
    }

    /** Returns whether the next slice is in memory, and otherwise has it loaded. Throws as {@link #loadSlice} does. */
    boolean prepareSlice() {
        return prepareRead(loadedTo);
    }

    @Override
    public boolean prepareRead(long offset) {
        return replica.prepareRead(offset, LOAD_SLICE_BYTES);
    }

    @Override
    public long endOffset() {
        return replica.logEndOffset();
    }

    @Override
    public long read(long offset, int maxBytes, ObjLongConsumer<Entry> handler) {
        return replica.read(offset, replica.logEndOffset(), maxBytes, batch -> {
            batch.ensureValid();
            RecordCursor records = batch.records();
            while (!batch.isTransactional() && records.next()) {
                if (records.offset() >= offset) {
                    handler.accept(entryOf(records), records.offset());
                }
            }
        });
    }

    private static Entry entryOf(RecordCursor record) {
        return new Entry(record.key(), record.valueLength() < 0 ? null : record.value());
    }

    /**
     * Replays the next slice and returns whether the log end is reached. Records above the high watermark count too,
     * because the previous leader may have acknowledged them.
     *
     * @throws StorageException if the slice is unreadable; the call can be repeated
     */
    boolean loadSlice(GroupCoordinator groups, TransactionCoordinator transactions, long nowMs) {
        long endOffset = replica.logEndOffset();
        loadedTo = replica.read(
                loadedTo, endOffset, LOAD_SLICE_BYTES, batch -> replay(batch, groups, transactions, nowMs));
        return loadedTo >= endOffset;
    }

    /** Makes the next slice the first. */
    void rewind() {
        loadedTo = 0;
    }

    private void replay(RecordBatch batch, GroupCoordinator groups, TransactionCoordinator transactions, long nowMs) {
        batch.ensureValid();
        TransactionMarker marker = TransactionMarker.of(batch);
        if (marker != null) {
            groups.onMarker(marker.producerId(), marker.commits(), nowMs);
            return;
        }
        RecordCursor records = batch.records();
        while (records.next()) {
            Entry entry = entryOf(records);
            boolean isKnown = batch.isTransactional()
                    ? groups.replayPending(entry, batch.producerId())
                    : groups.replay(entry) || transactions.replay(entry, records.offset());
            if (!isKnown && Integer.bitCount(++skipped) == 1) {
                LOG.warn(
                        "Skipping a group record of unknown format: partition={}, offset={}, skipped={}",
                        replica.name(),
                        records.offset(),
                        skipped);
            }
        }
    }

    @Override
    public Result append(List<Entry> entries, TransactionRef transaction) {
        ErrorCode admitted = transaction.isNone() ? ErrorCode.NONE : replica.admit(transaction);
        if (admitted != ErrorCode.NONE) {
            return new Result(0, GroupReply.of(admitted, admitted.text() + ": producerId=" + transaction.producerId()));
        }
        long bytes = 0;
        for (Entry entry : entries) {
            long bound = BATCH_HEADER_BYTES + BatchBuilder.sizeBound(entry.key().length, valueLength(entry));
            if (bound > batchBytesMax) {
                return new Result(
                        0,
                        GroupReply.of(
                                ErrorCode.GROUP_MAX_SIZE_REACHED,
                                "a group's record does not fit in a batch: bytes=" + bound + ", limit=" + batchBytesMax
                                        + "; raise batch.bytes.max on the brokers above that size"));
            }
            bytes += bound;
        }
        int appended = 0;
        while (appended < entries.size()) {
            BatchBuilder batch = memory.take(bytes, batchBytesMax);
            long timestamp = Math.max(0, clock.time());
            for (Entry entry : entries.subList(appended, entries.size())) {
                if (!batch.hasRoomFor(entry.key().length, valueLength(entry))) {
                    break;
                }
                batch.append(timestamp, entry.key(), entry.value());
            }
            batch.transactional(!transaction.isNone()).build(transaction.producerId(), transaction.epoch(), -1);
            // The checksum covers neither field.
            MutableDirectBuffer placed = Buffers.wrap(batch.buffer(), 0, batch.length());
            placed.putLong(BASE_OFFSET_INDEX, replica.logEndOffset(), ByteOrder.BIG_ENDIAN);
            placed.putInt(LEADER_EPOCH_INDEX, replica.leaderEpoch(), ByteOrder.BIG_ENDIAN);
            String failure = replica.append(batch.buffer(), batch.length());
            if (failure != null) {
                return new Result(
                        appended,
                        GroupReply.of(
                                ErrorCode.COORDINATOR_NOT_AVAILABLE,
                                "cannot append to " + replica.name() + ": " + failure));
            }
            appended += batch.recordCount();
        }
        return new Result(appended, GroupReply.OK);
    }

    private static int valueLength(Entry entry) {
        return entry.value() == null ? -1 : entry.value().length;
    }
}
