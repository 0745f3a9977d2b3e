package io.tidemark.client.internal.agent;

import io.tidemark.client.AuthorizationException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TopicPartition;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.ProduceReplyDecoder;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Appends a complete batch if the log ends at the batch's base offset. The batch has no producer, so it may have
 * offsets without records.
 *
 * <p>The leader does not recognize a retry of such a batch. After a mismatch, the caller must therefore read the log to
 * learn whether an earlier attempt was stored.
 */
public final class PreparedAppendCall extends Call<PreparedAppendCall.Outcome> {

    /** {@code endOffset} is the committed end after the append, or the one that did not match. */
    public record Outcome(boolean isAppended, long endOffset) {}

    private final TopicPartition name;
    private final UUID topicId;
    private final RecordBatch batch;
    private final ClientAgent.Context context;
    private final LeaderRoute route = LeaderRoute.forWrites();
    private final long mark;

    /** The batch begins at index 0 of its buffer, and does not change until the call ends. Client thread only. */
    public PreparedAppendCall(
            TopicPartition name, UUID topicId, RecordBatch batch, ClientAgent.Context context, long deadlineNs) {
        super("an append to " + name, deadlineNs);
        this.name = name;
        this.topicId = topicId;
        this.batch = batch;
        this.context = context;
        this.mark = context.metadata().mark();
    }

    @Override
    protected @Nullable BrokerConnection target(MetadataSnapshot view, BrokerConnections connections, long nowNs) {
        final Metadata metadata = context.metadata();
        metadata.add(name.topic());
        if (metadata.refreshesSince(mark) > 0 && metadata.isGone(name.topic())) {
            fail(new UnknownTopicException("the topic was deleted: topic=" + name.topic()));
            return null;
        }
        final BrokerConnection leader = route.find(view, connections, name.topic(), name.partition());
        if (leader == null || !leader.isReady()) {
            metadata.refresh();
        }
        return leader;
    }

    @Override
    protected void encode(MessageWriter writer, long correlationId) {
        final long waitNs = ConditionalRequests.brokerWaitNs(context);
        ConditionalRequests.begin(writer, correlationId, topicId, name.partition(), route.leaderEpoch(), waitNs)
                .expectedOffset(batch.baseOffset())
                .requiredEpoch(-1);
    }

    @Override
    protected void send(BrokerConnection connection, long correlationId, MessageWriter writer, long untilNs) {
        final long replyByNs = Deadlines.after(context.clock().nanoTime(), context.requestTimeoutNs());
        connection.request(correlationId, writer, batch.buffer(), batch.sizeInBytes(), replyByNs, this);
    }

    @Override
    protected void decode(MessageReader messages, Frame frame) {
        final ProduceReplyDecoder reply =
                messages.produceReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        final ErrorCode code = ErrorCode.of(reply.code());
        final String text = reply.message();
        if (code == ErrorCode.NONE) {
            complete(new Outcome(true, batch.nextOffset()));
        } else if (code == ErrorCode.OFFSET_MISMATCH || code == ErrorCode.OFFSET_OUT_OF_RANGE) {
            complete(new Outcome(false, reply.nextOffset()));
        } else if (code == ErrorCode.AUTHORIZATION_FAILED) {
            fail(new AuthorizationException(text));
        } else if (code.retriable() || code == ErrorCode.INTERNAL || code == ErrorCode.STORAGE_ERROR) {
            context.metadata().refresh();
            retry(code, code + ": " + (text.isEmpty() ? code.text() : text));
        } else {
            fail(new TidemarkException(code, "append rejected: partition=" + name + "; " + text, null));
        }
    }

    @Override
    protected String offlineClause() {
        return context.metadata().view().offlineClause(name.topic(), name.partition());
    }

    @Override
    public boolean hasMovedFrom(HostPort address) {
        return context.metadata().isLedElsewhere(name.topic(), name.partition(), address);
    }
}
