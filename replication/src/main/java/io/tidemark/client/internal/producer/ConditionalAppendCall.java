package io.tidemark.client.internal.producer;

import io.tidemark.client.AuthorizationException;
import io.tidemark.client.DeliveryTimeoutException;
import io.tidemark.client.NotEnoughReplicasException;
import io.tidemark.client.OffsetMismatchException;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.agent.BrokerConnection;
import io.tidemark.client.internal.agent.BrokerConnections;
import io.tidemark.client.internal.agent.Call;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ConditionalRequests;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.client.internal.agent.LeaderRoute;
import io.tidemark.client.internal.agent.Metadata;
import io.tidemark.client.internal.agent.MetadataSnapshot;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.transport.Frame;
import io.tidemark.wire.BatchSizeLimit;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Schema;
import io.tidemark.wire.sbe.ProduceReplyDecoder;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Sends one conditional batch to its leader. Every attempt has the same identity, so a retry of a success succeeds. */
final class ConditionalAppendCall extends Call<RecordPosition> {
    /** About two seconds, because a new topic or partition may reach a broker late. */
    private static final int REFRESHES_MAX = 40;

    private final ConditionalBatch batch;
    private final ProducerIdentity identity;
    private final ClientAgent.Context context;
    private final long deadlineNs;
    private final int retries;
    private final LeaderRoute route = LeaderRoute.forWrites();
    private @Nullable UUID sentTopicId;
    private Compressors.@Nullable Job compression;
    private long metadataMark = -1;
    private int sequence;
    private int attempts;
    private boolean isBuilt;
    /** The attempts that are not known to have stored nothing. */
    private int openAttempts;

    ConditionalAppendCall(
            ConditionalBatch batch,
            ProducerIdentity identity,
            ClientAgent.Context context,
            long deadlineNs,
            int retries) {
        super("conditional append (" + batch + ")", deadlineNs);
        this.batch = batch;
        this.identity = identity;
        this.context = context;
        this.deadlineNs = deadlineNs;
        this.retries = retries;
    }

    void sequence(int baseSequence) {
        sequence = baseSequence;
    }

    /** Makes the call wait for the compression of its batch. */
    void compression(Compressors.Job job) {
        compression = job;
    }

    boolean hasCompression() {
        return compression != null;
    }

    /** Runs an action as soon as no other thread compresses the batch of the completed call. */
    void release(Runnable releaseMemory) {
        if (compression == null) {
            releaseMemory.run();
        } else {
            compression.cancel(releaseMemory);
        }
    }

    /** Marks a failure if an attempt may have been stored. */
    Throwable withOutcome(Throwable failure) {
        return openAttempts > 0 && failure instanceof TidemarkException known && !known.outcomeUnknown()
                ? known.withUnknownOutcome()
                : failure;
    }

    @Override
    protected @Nullable BrokerConnection target(MetadataSnapshot view, BrokerConnections connections, long nowNs) {
        if (attempts > retries) {
            giveUp("reached the retry limit: retries=" + retries);
            return null;
        }
        identity.tick(context.calls(), nowNs);
        final BrokerConnection leader = route.find(view, connections, batch.topic(), batch.partition());
        if (leader == null || !leader.isReady() || sentTopicId != null) {
            context.metadata().refresh();
        }
        return checkTopic(view) && identity.isReady() && leader != null && build(leader) ? leader : null;
    }

    /** Limited retries would all be spent before the client knows the new leader, if they came sooner. */
    @Override
    protected long nextPauseNs() {
        return retries == Integer.MAX_VALUE ? super.nextPauseNs() : PAUSE_MAX_NS;
    }

    private boolean checkTopic(MetadataSnapshot view) {
        final Metadata metadata = context.metadata();
        metadata.add(batch.topic());
        final UUID required =
                openAttempts > 0 ? sentTopicId : batch.condition().topicId().orElse(null);
        final int partitions = metadata.isGone(batch.topic()) || metadata.isDenied(batch.topic())
                ? 0
                : view.partitionCount(batch.topic());
        if (batch.partition() < partitions && (required == null || required.equals(route.topicId()))) {
            return true;
        }
        metadata.refresh();
        if (metadataMark < 0) {
            metadataMark = metadata.mark();
        } else if (metadata.refreshesSince(metadataMark) >= (metadata.isDenied(batch.topic()) ? 1 : REFRESHES_MAX)) {
            if (view.topic(batch.topic()) == null) {
                metadata.remove(batch.topic());
            }
            fail(
                    metadata.isDenied(batch.topic())
                            ? metadata.denial(Right.WRITE, ResourceType.TOPIC, batch.topic())
                            : new UnknownTopicException("unknown topic or partition, or the topic was re-created: "
                                    + batch + ", partitions=" + partitions));
        }
        return false;
    }

    /** Builds the batch once, and returns whether it is ready and the leader accepts its size. */
    private boolean build(BrokerConnection leader) {
        if (compression != null) {
            if (!compression.isDone()) {
                return false;
            }
            final TidemarkException failure = compression.failure(batch.topic(), batch.partition());
            if (failure != null) {
                fail(failure);
                return false;
            }
        }
        if (!isBuilt) {
            batch.builder()
                    .build(identity.granted().producerId(), identity.granted().producerEpoch(), sequence);
            isBuilt = true;
        }
        final int bytes = batch.builder().length();
        // The leader applies the topic's limit itself, because the client's metadata may be out of date.
        final BatchSizeLimit limit = new BatchSizeLimit(BatchSizeLimit.HIGHEST_BYTES, false);
        if (leader.isReady() && bytes > limit.bytes()) {
            reject(ErrorCode.BATCH_TOO_LARGE, "the batch is too large: sizeBytes=" + bytes + ", " + limit.advice());
        }
        return !result().isDone();
    }

    @Override
    protected String offlineClause() {
        return context.metadata().view().offlineClause(batch.topic(), batch.partition());
    }

    @Override
    protected void encode(MessageWriter writer, long correlationId) {
        final UUID topicId = Objects.requireNonNull(route.topicId());
        sentTopicId = topicId;
        final long waitNs = Math.min(
                ConditionalRequests.brokerWaitNs(context),
                Deadlines.left(context.clock().nanoTime(), deadlineNs));
        ConditionalRequests.begin(writer, correlationId, topicId, batch.partition(), route.leaderEpoch(), waitNs)
                .expectedOffset(batch.condition().expectedOffset().orElse(-1))
                .requiredEpoch(batch.condition().leaderEpoch().orElse(-1));
    }

    @Override
    protected void send(BrokerConnection connection, long correlationId, MessageWriter writer, long untilNs) {
        if (attempts > 0) {
            context.agent().metrics().onSendRetried();
        }
        attempts++;
        openAttempts++;
        final long replyByNs = Deadlines.after(context.clock().nanoTime(), context.requestTimeoutNs());
        connection.request(
                correlationId, writer, batch.builder().buffer(), batch.builder().length(), replyByNs, this);
    }

    @Override
    protected void decode(MessageReader messages, Frame frame) {
        final ProduceReplyDecoder reply =
                messages.produceReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        final ErrorCode code = ErrorCode.of(reply.code());
        final boolean isNotAppended = reply.baseOffset() == Schema.NOT_APPENDED;
        final String text = reply.message();
        switch (code) {
            case NONE -> complete(new RecordPosition(batch.topic(), batch.partition(), reply.baseOffset()));
            case OFFSET_MISMATCH, OFFSET_OUT_OF_RANGE -> {
                // Another committed batch at the offset settles the earlier attempts too.
                openAttempts = code == ErrorCode.OFFSET_MISMATCH ? 0 : openAttempts - 1;
                onMismatch(reply.nextOffset());
            }
            case NOT_LEADER, REQUEST_TIMED_OUT, STORAGE_ERROR, COORDINATION_LOST, BROKER_CLOSING, INTERNAL -> {
                openAttempts -= isNotAppended ? 1 : 0;
                retryAfterRefresh(code, text);
            }
            case AUTHORIZATION_FAILED -> {
                openAttempts--;
                fail(new AuthorizationException(text));
            }
            default -> {
                openAttempts--;
                if (code.retriable()) {
                    retryAfterRefresh(code, text);
                } else {
                    reject(code, text);
                }
            }
        }
    }

    private void onMismatch(long endOffset) {
        if (openAttempts == 0) {
            fail(new OffsetMismatchException(
                    batch.topic(),
                    batch.partition(),
                    batch.condition().expectedOffset().orElse(-1),
                    endOffset));
        } else {
            reject(
                    ErrorCode.OFFSET_OUT_OF_RANGE,
                    "the log has no batch at the expected offset: endOffset=" + endOffset);
        }
    }

    private void retryAfterRefresh(ErrorCode code, String text) {
        context.metadata().refresh();
        retry(code, code + ": " + text);
        // An attempt that is in flight at the deadline would make a known outcome unknown.
        final long leftNs = Deadlines.left(context.clock().nanoTime(), deadlineNs);
        if (openAttempts == 0 && Retries.lasts(code) && leftNs < 2 * PAUSE_MAX_NS) {
            giveUp("timed out");
        }
    }

    private void reject(ErrorCode code, String text) {
        fail(new TidemarkException(code, "conditional append rejected: " + batch + "; " + text, null));
    }

    @Override
    protected TidemarkException timedOut(ErrorCode code, String text) {
        if (openAttempts > 0) {
            return new DeliveryTimeoutException("outcome unknown, " + text);
        }
        return code == ErrorCode.NOT_ENOUGH_REPLICAS
                ? new NotEnoughReplicasException(text)
                : new DeliveryTimeoutException(ErrorCode.REQUEST_TIMED_OUT, text, false);
    }

    @Override
    public boolean hasMovedFrom(HostPort address) {
        return context.metadata().isLedElsewhere(batch.topic(), batch.partition(), address);
    }
}
