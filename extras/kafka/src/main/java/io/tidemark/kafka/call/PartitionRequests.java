package io.tidemark.kafka.call;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.message.KafkaErrors;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.transport.ConnectionProblem;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.ConsumeReplyDecoder;
import io.tidemark.wire.sbe.OffsetsReplyDecoder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;

/** Sends a client's native read requests to the lane that serves a partition. */
public final class PartitionRequests {
    /** For an epoch or a timestamp that a request does not set. */
    public static final int UNSET = -1;

    /** Where a read starts, and the epochs that the leader checks first. */
    public record Position(long offset, int leaderEpoch, int lastFetchedEpoch) {}

    private final BrokerView broker;
    private final ClientSession session;
    private boolean allowsFollower;
    private boolean readsCommitted;

    public PartitionRequests(BrokerView broker, ClientSession session) {
        this.broker = broker;
        this.session = session;
    }

    /** Maps an error for a partition that exists. If the lane does not know it, its replicas are elsewhere. */
    public static Errors error(ErrorCode code) {
        return code == ErrorCode.UNKNOWN_TOPIC ? Errors.NOT_LEADER_OR_FOLLOWER : KafkaErrors.ofPartition(code);
    }

    public static MessageWriter encodeOffsets(
            MessageWriter writer, PartitionId id, int leaderEpoch, long findTimestamp, int findEpoch) {
        writer.offsetsRequest()
                .topicIdHigh(id.topicId().getMostSignificantBits())
                .topicIdLow(id.topicId().getLeastSignificantBits())
                .partition(id.partition())
                .leaderEpoch(leaderEpoch)
                .findTimestamp(findTimestamp)
                .findEpoch(findEpoch);
        return writer;
    }

    public void offsets(
            PartitionId id, int leaderEpoch, long findTimestamp, int findEpoch, Consumer<OffsetsReplyDecoder> onReply) {
        encodeOffsets(broker.writer(), id, leaderEpoch, findTimestamp, findEpoch);
        send(id, frame -> {
            OffsetsReplyDecoder reply =
                    broker.reader().offsetsReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
            warnIfWaiting(id, reply.code());
            onReply.accept(reply);
        });
    }

    /** Sets whether later reads may be served by this broker as a follower. */
    public void allowFollower(boolean allows) {
        allowsFollower = allows;
    }

    /** Sets whether later reads end at the last stable offset. */
    public void readCommitted(boolean value) {
        readsCommitted = value;
    }

    public boolean readsCommitted() {
        return readsCommitted;
    }

    public boolean allowsFollower() {
        return allowsFollower;
    }

    public void consume(
            PartitionId id,
            Position from,
            int maxBytes,
            int maxWaitMs,
            BiConsumer<ConsumeReplyDecoder, Frame> onReply) {
        broker.writer()
                .consumeRequest()
                .topicIdHigh(id.topicId().getMostSignificantBits())
                .topicIdLow(id.topicId().getLeastSignificantBits())
                .partition(id.partition())
                .leaderEpoch(from.leaderEpoch())
                .fetchOffset(from.offset())
                .lastFetchedEpoch(from.lastFetchedEpoch())
                .allowFollower((short) (allowsFollower ? 1 : 0))
                .readsCommitted((short) (readsCommitted ? 1 : 0))
                .maxBytes(maxBytes)
                .maxWaitMs(maxWaitMs);
        send(id, frame -> {
            ConsumeReplyDecoder reply =
                    broker.reader().consumeReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
            warnIfWaiting(id, reply.code());
            onReply.accept(reply, frame);
        });
    }

    /** Kafka's replies have no text for this. A new leader's short wait for its followers needs no warning. */
    private void warnIfWaiting(PartitionId id, short code) {
        if (code != ErrorCode.NOT_ENOUGH_REPLICAS.code() && code != ErrorCode.OFFSET_NOT_AVAILABLE.code()) {
            return;
        }
        ClusterImage image = broker.image();
        if (image.partition(id).filter(known -> !known.state().hasMinIsr()).isPresent()) {
            String topic = image.topic(id.topicId()).map(TopicState::name).orElse("");
            broker.report(ConnectionProblem.READER_AWAITS_MIN_ISR, "topic=" + topic + ", partition=" + id.partition());
        }
    }

    private void send(PartitionId id, Consumer<Frame> onReply) {
        session.send(broker.laneOf(id.topicId(), id.partition()), broker.writer(), onReply);
    }
}
