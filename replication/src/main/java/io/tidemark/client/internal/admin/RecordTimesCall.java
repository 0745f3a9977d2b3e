package io.tidemark.client.internal.admin;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.BrokerConnection;
import io.tidemark.client.internal.agent.BrokerConnections;
import io.tidemark.client.internal.agent.Call;
import io.tidemark.client.internal.agent.LeaderRoute;
import io.tidemark.client.internal.agent.Metadata;
import io.tidemark.client.internal.agent.MetadataSnapshot;
import io.tidemark.log.TopicPartition;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.RecordTimesReplyDecoder;
import io.tidemark.wire.sbe.RecordTimesRequestEncoder;
import java.util.Arrays;
import java.util.Objects;
import java.util.UUID;
import org.agrona.collections.Long2LongHashMap;
import org.jspecify.annotations.Nullable;

/** Asks a partition's leader for its last record, and for the timestamps of the records at some offsets. */
final class RecordTimesCall extends Call<RecordTimesCall.Reply> {
    /** {@code recordEnd} is -1 if the leader gave up its search. Absent timestamps are -1. */
    record Reply(long recordEnd, long lastTimestamp, Long2LongHashMap timestamps) {}

    private final TopicPartition name;
    private final long endOffset;
    private final long[] offsets;
    private final Metadata metadata;
    private final LeaderRoute route = LeaderRoute.forReads();

    RecordTimesCall(TopicPartition name, long endOffset, long[] offsets, Metadata metadata, long deadlineNs) {
        super("timestamp lookup for " + name, deadlineNs);
        this.name = name;
        this.endOffset = endOffset;
        this.offsets = offsets;
        this.metadata = metadata;
    }

    @Override
    protected @Nullable BrokerConnection target(MetadataSnapshot view, BrokerConnections connections, long nowNs) {
        return route.find(view, connections, name.topic(), name.partition());
    }

    @Override
    protected void encode(MessageWriter writer, long correlationId) {
        final UUID topicId = Objects.requireNonNull(route.topicId());
        final RecordTimesRequestEncoder.OffsetsEncoder group = writer.recordTimesRequest()
                .correlationId(correlationId)
                .topicIdHigh(topicId.getMostSignificantBits())
                .topicIdLow(topicId.getLeastSignificantBits())
                .partition(name.partition())
                .endOffset(endOffset)
                .offsetsCount(offsets.length);
        Arrays.stream(offsets).forEach(offset -> group.next().fromOffset(offset));
    }

    @Override
    protected void decode(MessageReader messages, Frame frame) {
        final RecordTimesReplyDecoder reply =
                messages.recordTimesReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        final ErrorCode code = ErrorCode.of(reply.code());
        if (code == ErrorCode.NONE) {
            final Long2LongHashMap timestamps = new Long2LongHashMap(RecordTimes.NONE);
            final RecordTimesReplyDecoder.TimesDecoder times = reply.times();
            for (int i = 0; i < offsets.length && times.hasNext(); i++) {
                final long timestamp = times.next().timestamp();
                if (timestamp >= 0) {
                    timestamps.put(offsets[i], timestamp);
                }
            }
            complete(new Reply(reply.recordEnd(), reply.lastTimestamp(), timestamps));
        } else if (code.retriable() && code != ErrorCode.STORAGE_ERROR) {
            metadata.refresh();
            retry(code, code + ": " + code.text());
        } else {
            fail(new TidemarkException(code, code.text() + ": partition=" + name, null));
        }
    }
}
