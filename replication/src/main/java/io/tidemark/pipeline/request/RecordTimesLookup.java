package io.tidemark.pipeline.request;

import io.tidemark.fetch.Load;
import io.tidemark.fetch.LoadScheduler;
import io.tidemark.log.Log;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Schema;
import io.tidemark.wire.sbe.RecordTimesReplyEncoder;
import io.tidemark.wire.sbe.RecordTimesRequestDecoder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Serves a RecordTimes request with a {@link RecordSearch} on a loader thread. A failure affects only its reply. */
final class RecordTimesLookup extends Load {
    private static final RecordSearch.Last UNKNOWN = new RecordSearch.Last(RecordSearch.NONE, RecordSearch.NONE);

    private final InboundConnection source;
    private final long correlationId;
    private final Log log;
    private final long endOffset;

    /** The requested offsets, which the loader replaces with their timestamps. */
    private final long[] values;

    private RecordSearch.Last last = UNKNOWN;

    private RecordTimesLookup(InboundConnection source, long correlationId, Log log, long endOffset, long[] offsets) {
        this.source = source;
        this.correlationId = correlationId;
        this.log = log;
        this.endOffset = endOffset;
        this.values = offsets;
    }

    static void submit(
            InboundConnection source,
            RecordTimesRequestDecoder request,
            @Nullable LanePartition partition,
            LoadScheduler loads) {
        long correlationId = request.correlationId();
        long endOffset = request.endOffset();
        RecordTimesRequestDecoder.OffsetsDecoder offsets = request.offsets();
        if (offsets.count() > Schema.RECORD_TIMES_MAX || endOffset < 0) {
            reject(source, correlationId, ErrorCode.INVALID_REQUEST);
        } else if (partition == null || partition.progress.leader() == null) {
            reject(source, correlationId, ErrorCode.NOT_LEADER);
        } else if (endOffset > partition.handle.gauge().highWatermark()) {
            reject(source, correlationId, ErrorCode.OFFSET_NOT_AVAILABLE);
        } else if (source.isOverfull() || loads.rejectLoad(source) != null) {
            reject(source, correlationId, ErrorCode.BACK_PRESSURE);
        } else {
            long[] values = new long[offsets.count()];
            Arrays.setAll(values, index -> offsets.next().fromOffset());
            RecordTimesLookup lookup = new RecordTimesLookup(source, correlationId, partition.log, endOffset, values);
            source.onParked(lookup.bytes());
            loads.submit(LoadScheduler.Kind.CLIENT, source.connection(), lookup, lookup);
        }
    }

    private long bytes() {
        return (long) Long.BYTES * values.length;
    }

    @Override
    protected void run() {
        RecordSearch search = new RecordSearch(log, endOffset);
        last = search.last();
        for (int i = 0; i < values.length; i++) {
            values[i] = search.timestampFrom(values[i]);
            advanced(i + 1L);
        }
    }

    @Override
    protected void onDone() {
        Throwable failure = failure();
        if (failure == null) {
            send(source, correlationId, ErrorCode.NONE, last, values);
            source.onUnparked(bytes());
        } else {
            // If retention has deleted the records meanwhile, the client retries.
            boolean isDeleted = failure instanceof OffsetOutOfRangeException;
            onAborted(isDeleted ? ErrorCode.OFFSET_NOT_AVAILABLE : ErrorCode.STORAGE_ERROR);
        }
    }

    @Override
    protected void onAborted(ErrorCode code) {
        reject(source, correlationId, code);
        source.onUnparked(bytes());
    }

    static void reject(InboundConnection source, long correlationId, ErrorCode code) {
        send(source, correlationId, code, UNKNOWN, new long[0]);
    }

    private static void send(
            InboundConnection source, long correlationId, ErrorCode code, RecordSearch.Last last, long[] timestamps) {
        MessageWriter writer = new MessageWriter();
        RecordTimesReplyEncoder.TimesEncoder times = writer.recordTimesReply()
                .correlationId(correlationId)
                .code(code.code())
                .recordEnd(last.recordEnd())
                .lastTimestamp(last.timestamp())
                .timesCount(timestamps.length);
        Arrays.stream(timestamps).forEach(timestamp -> times.next().timestamp(timestamp));
        source.send(writer.buffer(), 0, writer.length());
    }

    @Override
    public String toString() {
        return "partition=" + log.partition() + ", endOffset=" + endOffset;
    }
}
