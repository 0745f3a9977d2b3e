package io.tidemark.pipeline.progress;

import io.tidemark.fetch.Load;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.StorageException;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.event.EventType;
import io.tidemark.pipeline.event.OffsetsRequest;
import io.tidemark.pipeline.event.OffsetsResult.Found;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.Schema;

/**
 * Finds an offset by time on a loader thread, because the search may read any part of the log. The request then passes
 * the lane's stages again, which repeat its checks.
 */
final class TimeLookup extends Load implements OffsetsRequest.Search {
    /** The estimate for a lookup, on top of that for any load. */
    private static final int BYTES = 64;

    private final OffsetLookup.Requests requests;
    private final InboundConnection source;
    private final LanePartition partition;
    private final long correlationId;
    private final int requestedEpoch;
    private final long timestamp;
    private final int leaderEpoch;
    private final long highWatermark;
    private Found found = Found.NONE;

    TimeLookup(
            OffsetLookup.Requests requests,
            InboundConnection source,
            LanePartition partition,
            ReplicationEvent request) {
        this.requests = requests;
        this.source = source;
        this.partition = partition;
        correlationId = request.correlationId();
        requestedEpoch = request.offsets.leaderEpoch();
        timestamp = request.offsets.findTimestamp();
        leaderEpoch = partition.progress.leaderEpoch();
        highWatermark = request.offsetsResult.endOffset();
    }

    void park() {
        source.onParked(BYTES);
    }

    @Override
    protected void run() {
        Log log = partition.log;
        long offset = timestamp == Schema.FIND_MAX_TIMESTAMP
                ? log.offsetOfMaxTimestamp(highWatermark)
                : log.offsetForTimestamp(timestamp);
        try (LogSlice slice = new LogSlice()) {
            if (offset != Log.NO_OFFSET && offset < highWatermark && log.read(offset, 1, highWatermark, slice)) {
                RecordBatch batch = new RecordBatch().wrap(slice.buffer(), slice.index(), slice.length());
                found = new Found(offset, timestampAt(batch, offset), batch.leaderEpoch());
            }
        }
    }

    private static long timestampAt(RecordBatch batch, long offset) {
        try {
            return batch.timestampAt(offset);
        } catch (MissingCodecException e) {
            // The search has then returned the start of the batch, whose header is all that can be read.
            return batch.maxTimestamp();
        }
    }

    @Override
    protected void onDone() {
        source.onUnparked(BYTES);
        requests.resume(this::fillRequest);
    }

    @Override
    protected void onAborted(ErrorCode code) {
        ReplicationEvent request = new ReplicationEvent();
        fillRequest(request);
        request.fail(code, null);
        requests.reject(request);
        source.onUnparked(BYTES);
    }

    private void fillRequest(ReplicationEvent event) {
        event.beginRequest(EventType.OFFSETS, source, correlationId, partition);
        event.offsets.fillLookup(requestedEpoch, timestamp, -1, this);
    }

    @Override
    public boolean isCurrent() {
        return leaderEpoch == partition.progress.leaderEpoch();
    }

    @Override
    public void complete(ReplicationEvent event) {
        Throwable failure = failure();
        boolean isDeleted = found.offset() >= 0 && found.offset() < partition.served.logStartForClients();
        if (isDeleted || failure instanceof OffsetOutOfRangeException) {
            // Retention deleted the record meanwhile; the client retries.
            event.fail(ErrorCode.OFFSET_NOT_AVAILABLE, null);
        } else if (failure instanceof InvalidBatchException) {
            event.fail(ErrorCode.CORRUPT_BATCH, null);
        } else if (failure instanceof StorageException || failure instanceof InternalError) {
            event.fail(ErrorCode.STORAGE_ERROR, null);
        } else if (failure != null) {
            throw new IllegalStateException("a lookup by time failed: " + this, failure);
        } else {
            event.offsetsResult.searched(found, highWatermark);
        }
    }

    @Override
    public String toString() {
        return "partition=" + partition.log.partition() + ", timestamp=" + timestamp;
    }
}
