package io.tidemark.client.internal.admin;

import io.tidemark.client.AuthorizationException;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.agent.BrokerConnection;
import io.tidemark.client.internal.agent.BrokerConnections;
import io.tidemark.client.internal.agent.Call;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.client.internal.agent.Metadata;
import io.tidemark.client.internal.agent.MetadataSnapshot;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.DeleteRecordsReplyDecoder;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Asks the leader to delete records, then polls it and every other ISR member until its log start has moved. With
 * offset 0, this only checks that they all support deletion. Below min ISR, a replica that has not deleted the
 * records can become the leader, so the call fails once the ISR members have deleted them.
 */
public final class DeleteRecordsCall extends Call<Long> {
    private final TopicDescription topic;
    private final int partition;
    private final long startBefore;
    private final Metadata metadata;
    private final Set<Integer> confirmed = new HashSet<>();
    private long beforeOffset;
    private long logStartOffset;
    private int broker = -1;
    private boolean isLeader;

    /** {@code startBefore} is the log start before any attempt, because the reply to one may get lost. */
    public DeleteRecordsCall(
            TopicDescription topic,
            int partition,
            long startBefore,
            long beforeOffset,
            Metadata metadata,
            long deadlineNs) {
        super("deleting records of " + topic.name() + "-" + partition, deadlineNs);
        this.topic = topic;
        this.partition = partition;
        this.startBefore = startBefore;
        this.beforeOffset = beforeOffset;
        this.metadata = metadata;
    }

    @Override
    protected @Nullable BrokerConnection target(MetadataSnapshot view, BrokerConnections connections, long nowNs) {
        metadata.poll();
        final PartitionDescription state = state();
        if (state == null) {
            fail(new UnknownTopicException("the topic was deleted: topic=" + topic.name()));
            return null;
        }
        final List<Integer> waiting =
                state.isr().stream().filter(id -> !confirmed.contains(id)).toList();
        isLeader = !confirmed.contains(state.leader());
        if (!isLeader && waiting.isEmpty()) {
            finish(state);
            return null;
        }
        broker = isLeader ? state.leader() : waiting.get(0);
        final HostPort address = view.address(broker);
        return address == null ? null : connections.connection(address, view.lane(broker, topic.topicId(), partition));
    }

    private void finish(PartitionDescription state) {
        if (beforeOffset <= startBefore || !state.isBelowMinIsr()) {
            complete(logStartOffset);
            return;
        }
        fail(new TidemarkException(
                ErrorCode.NOT_ENOUGH_REPLICAS,
                "the records are deleted on fewer replicas than min ISR, and can return if another replica becomes the"
                        + " leader: topic=" + topic.name() + ", partition=" + partition + ", logStartOffset="
                        + logStartOffset + ", isr=" + state.isr() + ", minIsr=" + state.minIsr()
                        + "; start the missing brokers, and repeat the deletion when they are in sync",
                null,
                true));
    }

    private @Nullable PartitionDescription state() {
        final TopicDescription current = metadata.view().topic(topic.name());
        return current == null || !current.topicId().equals(topic.topicId()) || metadata.isGone(topic.name())
                ? null
                : current.partitions().get(partition);
    }

    @Override
    protected String offlineClause() {
        return metadata.view().offlineClause(topic.name(), partition);
    }

    @Override
    protected void encode(MessageWriter writer, long correlationId) {
        writer.deleteRecordsRequest()
                .correlationId(correlationId)
                .topicIdHigh(topic.topicId().getMostSignificantBits())
                .topicIdLow(topic.topicId().getLeastSignificantBits())
                .partition(partition)
                .beforeOffset(isLeader ? beforeOffset : 0);
    }

    @Override
    protected void decode(MessageReader messages, Frame frame) {
        final DeleteRecordsReplyDecoder reply =
                messages.deleteRecordsReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        final ErrorCode code = ErrorCode.of(reply.code());
        if (code == ErrorCode.NONE) {
            if (isLeader) {
                // Resolves -1 once, so that later records are kept.
                beforeOffset = reply.beforeOffset();
                logStartOffset = reply.logStartOffset();
            }
            if (reply.logStartOffset() >= beforeOffset) {
                confirmed.add(broker);
            }
            retry(
                    ErrorCode.REQUEST_TIMED_OUT,
                    "waiting for replicas: broker=" + broker + ", logStartOffset=" + reply.logStartOffset());
        } else if (code == ErrorCode.AUTHORIZATION_FAILED) {
            fail(new AuthorizationException(reply.message()));
        } else if (code.retriable()) {
            retry(code, code + ": " + reply.message());
        } else {
            fail(new TidemarkException(
                    code,
                    "cannot delete records: topic=" + topic.name() + ", partition=" + partition + "; "
                            + reply.message(),
                    null));
        }
    }

    @Override
    public boolean hasMovedFrom(HostPort address) {
        final PartitionDescription state = state();
        return state == null || !state.isr().contains(broker);
    }
}
