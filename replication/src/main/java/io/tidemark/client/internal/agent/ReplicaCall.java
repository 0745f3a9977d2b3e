package io.tidemark.client.internal.agent;

import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Asks one broker whether it has an open replica of a partition. Needs no metadata of the topic. */
public final class ReplicaCall extends Call<Boolean> {
    private final int brokerId;
    private final UUID topicId;
    private final int partition;

    public ReplicaCall(int brokerId, UUID topicId, int partition, long deadlineNs) {
        super("replica lookup on broker " + brokerId, deadlineNs);
        this.brokerId = brokerId;
        this.topicId = topicId;
        this.partition = partition;
    }

    @Override
    protected @Nullable BrokerConnection target(MetadataSnapshot view, BrokerConnections connections, long nowNs) {
        final HostPort address = view.address(brokerId);
        return address == null ? null : connections.connection(address, view.lane(brokerId, topicId, partition));
    }

    @Override
    protected void encode(MessageWriter writer, long correlationId) {
        writer.offsetsRequest()
                .correlationId(correlationId)
                .topicIdHigh(topicId.getMostSignificantBits())
                .topicIdLow(topicId.getLeastSignificantBits())
                .partition(partition)
                .leaderEpoch(-1)
                .findTimestamp(OffsetsCall.NO_TIMESTAMP)
                .findEpoch(OffsetsCall.NO_EPOCH);
    }

    @Override
    protected void decode(MessageReader messages, Frame frame) {
        final ErrorCode code =
                ErrorCode.of(messages.offsetsReply(frame.buffer(), frame.headerIndex(), frame.headerLength())
                        .code());
        complete(code != ErrorCode.UNKNOWN_TOPIC);
    }
}
