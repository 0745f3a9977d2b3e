package io.tidemark.client.internal.agent;

import io.tidemark.client.AuthorizationException;
import io.tidemark.client.NotEnoughReplicasException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.BarrierReplyDecoder;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Asks a partition's leader for a read barrier. Callers with different deadlines share the call, so it has none itself
 * and runs until its result is cancelled.
 */
public final class BarrierCall extends Call<Long> {

    /** Well above the time for which a leader holds a request, because a later reply closes the connection. */
    private static final long REPLY_WAIT_MIN_NS = 5_000_000_000L;

    private final TopicPartition name;
    private final ClientAgent.Context context;
    private final Runnable onAttempt;
    private final LeaderRoute route = LeaderRoute.forReads();
    private final long mark;

    /** {@code onAttempt} runs before each request. The result covers what happened before its last run. */
    public BarrierCall(TopicPartition name, ClientAgent.Context context, long nowNs, Runnable onAttempt) {
        super("read barrier for " + name, Deadlines.after(nowNs, Deadlines.FOREVER_NS));
        this.name = name;
        this.context = context;
        this.onAttempt = onAttempt;
        this.mark = context.metadata().mark();
    }

    @Override
    protected @Nullable BrokerConnection target(MetadataSnapshot view, BrokerConnections connections, long nowNs) {
        // Older metadata may predate a new topic of that name.
        if (context.metadata().refreshesSince(mark) > 0 && context.metadata().isGone(name.topic())) {
            fail(new UnknownTopicException("the topic was deleted: topic=" + name.topic()));
            return null;
        }
        final BrokerConnection leader = route.find(view, connections, name.topic(), name.partition());
        if (leader == null || !leader.isReady()) {
            context.metadata().refresh();
        }
        if (leader == null) {
            retry(ErrorCode.REQUEST_TIMED_OUT, "the partition has no leader");
        }
        return leader;
    }

    @Override
    public boolean hasMovedFrom(HostPort address) {
        return context.metadata().isLedElsewhere(name.topic(), name.partition(), address);
    }

    @Override
    protected String offlineClause() {
        return context.metadata().view().offlineClause(name.topic(), name.partition());
    }

    @Override
    protected void encode(MessageWriter writer, long correlationId) {
        onAttempt.run();
        final UUID topicId = Objects.requireNonNull(route.topicId());
        writer.barrierRequest()
                .correlationId(correlationId)
                .topicIdHigh(topicId.getMostSignificantBits())
                .topicIdLow(topicId.getLeastSignificantBits())
                .partition(name.partition());
    }

    @Override
    protected void send(BrokerConnection connection, long correlationId, MessageWriter writer, long untilNs) {
        final long waitNs = Math.max(context.requestTimeoutNs(), REPLY_WAIT_MIN_NS);
        super.send(
                connection,
                correlationId,
                writer,
                Deadlines.after(context.clock().nanoTime(), waitNs));
    }

    @Override
    protected void decode(MessageReader messages, Frame frame) {
        final BarrierReplyDecoder reply =
                messages.barrierReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        final ErrorCode code = ErrorCode.of(reply.code());
        if (code == ErrorCode.NONE) {
            complete(reply.endOffset());
            return;
        }
        final String message = reply.message();
        final String cause = message.isEmpty() ? code.text() : message;
        if (code == ErrorCode.AUTHORIZATION_FAILED) {
            fail(new AuthorizationException(cause));
        } else if (code.retriable() || code == ErrorCode.INTERNAL) {
            context.metadata().refresh();
            retry(code, code + ": " + cause);
        } else {
            fail(new TidemarkException(code, "read barrier for " + name + " failed: " + cause, null));
        }
    }

    @Override
    protected TidemarkException timedOut(ErrorCode code, String text) {
        return code == ErrorCode.NOT_ENOUGH_REPLICAS
                ? new NotEnoughReplicasException(text)
                : super.timedOut(ErrorCode.REQUEST_TIMED_OUT, text);
    }
}
