package io.tidemark.pipeline;

import io.tidemark.log.EpochEnd;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.StorageException;
import io.tidemark.partition.PartitionState;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.Schema;
import java.util.stream.Stream;

/** Finds an offset by time or by leader epoch, or the replica lag. Owned by the progress stage. */
final class OffsetLookup {
    /** The result; each part is -1 if there is none. */
    record Found(long offset, long timestamp, int epoch) {
        static final Found NONE = new Found(-1, -1, -1);
    }

    private final LogSlice slice = new LogSlice();
    private final RecordBatch batch = new RecordBatch();

    /** Sets the event's result or error. */
    void find(ReplicationEvent event, LanePartition partition, PartitionState state, long highWatermark) {
        Log log = partition.log;
        event.found = Found.NONE;
        if (event.findTimestamp >= 0 && event.findEpoch >= 0) {
            event.fail(ErrorCode.INVALID_REQUEST, null);
        } else if (event.findEpoch >= 0) {
            EpochEnd end = log.endOffsetForEpoch(event.findEpoch);
            event.found = new Found(end.endOffset(), -1, end.epoch());
        } else if (event.findTimestamp == Schema.FIND_REPLICA_LAG) {
            event.found = new Found(replicaLag(partition, state), -1, -1);
        } else if (event.findTimestamp >= 0) {
            try {
                event.found = byTime(log, event.findTimestamp, highWatermark);
            } catch (OffsetOutOfRangeException e) {
                // Retention deleted the record meanwhile; the client retries.
                event.fail(ErrorCode.OFFSET_NOT_AVAILABLE, null);
            } catch (InvalidBatchException e) {
                event.fail(ErrorCode.CORRUPT_BATCH, null);
            } catch (StorageException | InternalError e) {
                event.fail(ErrorCode.STORAGE_ERROR, null);
            }
        }
    }

    private static long replicaLag(LanePartition partition, PartitionState state) {
        return Stream.concat(state.assignment().stream(), state.adding().stream())
                .filter(broker -> broker != state.leader().broker())
                .mapToLong(broker -> partition.log.logEndOffset()
                        - partition.served.followers().offsetOf(broker))
                .reduce(0, Math::max);
    }

    private Found byTime(Log log, long timestamp, long highWatermark) {
        long offset = log.offsetForTimestamp(timestamp);
        if (offset == Log.NO_OFFSET || offset >= highWatermark || !log.read(offset, 1, highWatermark, slice)) {
            return Found.NONE;
        }
        try {
            batch.wrap(slice.buffer(), slice.index(), slice.length());
            return new Found(offset, timestampAt(offset), batch.leaderEpoch());
        } finally {
            slice.close();
        }
    }

    private long timestampAt(long offset) {
        try {
            return batch.timestampAt(offset);
        } catch (MissingCodecException e) {
            // The search has then returned the start of the batch, whose header is all that can be read.
            return batch.maxTimestamp();
        }
    }
}
