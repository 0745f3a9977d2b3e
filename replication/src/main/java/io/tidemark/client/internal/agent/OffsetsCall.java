package io.tidemark.client.internal.agent;

import io.tidemark.client.IsolationLevel;
import io.tidemark.client.OffsetAndTimestamp;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.OffsetsReplyDecoder;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Asks a partition's leader for the bounds of its log, and optionally for the first record at or after a time
 * or the end of an epoch.
 */
public final class OffsetsCall extends Call<OffsetsCall.Offsets> {
    public static final long NO_TIMESTAMP = -1;

    public static final int NO_EPOCH = -1;

    /** {@code found} is null if nothing was searched for, or all committed records are older than the time. */
    public record Offsets(
            UUID topicId,
            long start,
            long end,
            long stableEnd,
            @Nullable OffsetAndTimestamp found,
            int foundEpoch) {
        /** Returns what a consumer with this isolation level can read. */
        public Offsets seenWith(IsolationLevel level) {
            return level == IsolationLevel.READ_COMMITTED
                    ? new Offsets(
                            topicId,
                            start,
                            stableEnd,
                            stableEnd,
                            found != null && found.offset() < stableEnd ? found : null,
                            foundEpoch)
                    : this;
        }
    }

    private final TopicPartition name;
    private final long timestamp;
    private final int epoch;
    private final Metadata metadata;
    private final LeaderRoute route = LeaderRoute.forReads();

    public OffsetsCall(TopicPartition name, long timestamp, Metadata metadata, long deadlineNs) {
        this(name, timestamp, NO_EPOCH, metadata, deadlineNs);
    }

    public OffsetsCall(TopicPartition name, long timestamp, int epoch, Metadata metadata, long deadlineNs) {
        super("offset lookup for " + name, deadlineNs);
        this.name = name;
        this.timestamp = timestamp;
        this.epoch = epoch;
        this.metadata = metadata;
    }

    /** Starts a call for the bounds alone. Client thread only. */
    public static CompletableFuture<Offsets> bounds(ClientAgent.Context context, TopicPartition name, long deadlineNs) {
        return context.calls()
                .add(new OffsetsCall(name, NO_TIMESTAMP, context.metadata(), deadlineNs))
                .result();
    }

    @Override
    protected @Nullable BrokerConnection target(MetadataSnapshot view, BrokerConnections connections, long nowNs) {
        final BrokerConnection leader = route.find(view, connections, name.topic(), name.partition());
        if (leader == null || !leader.isReady()) {
            metadata.refresh();
        }
        return leader;
    }

    @Override
    public boolean hasMovedFrom(HostPort address) {
        return metadata.isLedElsewhere(name.topic(), name.partition(), address);
    }

    @Override
    protected String offlineClause() {
        return metadata.view().offlineClause(name.topic(), name.partition());
    }

    @Override
    protected void encode(MessageWriter writer, long correlationId) {
        final UUID topicId = Objects.requireNonNull(route.topicId());
        writer.offsetsRequest()
                .correlationId(correlationId)
                .topicIdHigh(topicId.getMostSignificantBits())
                .topicIdLow(topicId.getLeastSignificantBits())
                .partition(name.partition())
                .leaderEpoch(route.leaderEpoch())
                .findTimestamp(timestamp)
                .findEpoch(epoch);
    }

    @Override
    protected void decode(MessageReader messages, Frame frame) {
        final OffsetsReplyDecoder reply =
                messages.offsetsReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        final ErrorCode code = ErrorCode.of(reply.code());
        if (code == ErrorCode.NONE) {
            complete(new Offsets(
                    Objects.requireNonNull(route.topicId()),
                    reply.logStartOffset(),
                    reply.endOffset(),
                    reply.lastStableOffset(),
                    reply.foundOffset() < 0
                            ? null
                            : new OffsetAndTimestamp(reply.foundOffset(), reply.foundTimestamp()),
                    reply.foundEpoch()));
        } else if (code == ErrorCode.AUTHORIZATION_FAILED) {
            fail(metadata.denial(Right.DESCRIBE, ResourceType.TOPIC, name.topic()));
        } else if (code.retriable() || code == ErrorCode.INTERNAL) {
            metadata.refresh();
            retry(code, code + ": " + code.text());
        } else {
            fail(new TidemarkException(
                    code, "cannot look up offsets: partition=" + name + ", cause=" + code.text(), null));
        }
    }
}
