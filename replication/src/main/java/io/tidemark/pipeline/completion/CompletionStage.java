package io.tidemark.pipeline.completion;

import io.tidemark.fetch.ServedPartition;
import io.tidemark.log.memory.Buffers;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LaneCounters;
import io.tidemark.pipeline.context.LeaseRule;
import io.tidemark.pipeline.event.AcksCode;
import io.tidemark.pipeline.event.AppendResult;
import io.tidemark.pipeline.event.EventType;
import io.tidemark.pipeline.event.OffsetsResult;
import io.tidemark.pipeline.event.ProduceRequest;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.PendingReplies;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Schema;
import io.tidemark.wire.sbe.MessageHeaderEncoder;
import io.tidemark.wire.sbe.OffsetsReplyEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * The third stage. Holds produce requests until the high watermark passes them, acknowledges them in offset order, and
 * sends the other replies that are not parked. The lease is checked once per batch; acknowledgements that it does not
 * allow are retried after a short delay.
 */
public final class CompletionStage {
    private static final long NO_DEADLINE = Long.MAX_VALUE;
    private static final long LEASE_RETRY_NS = 50_000_000L;

    /** The slots that queues may keep after they have grown, about 0.9 MiB. */
    private static final int GROWN_SLOTS_KEPT_MAX = 16 * 1024;

    private final LongFunction<@Nullable InboundConnection> connections;
    private final LeaseRule lease;
    private final Confirmations confirmations;
    private final LaneCounters counters;
    private final NanoClock clock;
    private final int pendingMax;
    private final MessageWriter writer = new MessageWriter();
    private final ArrayList<LanePartition> withPending = new ArrayList<>();
    private int pendingCount;
    private int grownSlots;
    private long deadlineNs = NO_DEADLINE;
    private long leaseRetryNs = NO_DEADLINE;

    /** Asks the followers whether this broker still leads a partition. */
    @FunctionalInterface
    public interface Confirmations {
        void confirm(InboundConnection source, ServedPartition partition, long nowNs, Consumer<ErrorCode> then);
    }

    public CompletionStage(
            LongFunction<@Nullable InboundConnection> connections, LaneContext context, Confirmations confirmations) {
        this.confirmations = confirmations;
        this.connections = connections;
        this.lease = context.lease();
        this.counters = context.counters();
        this.clock = context.clock();
        this.pendingMax = context.config().limits().pendingMax();
    }

    public void onEvent(ReplicationEvent event) {
        LanePartition partition = event.partition();
        switch (event.type()) {
            case PRODUCE -> onProduce(event);
            case OFFSETS -> onOffsets(event);
            case DELETE_RECORDS -> onDeleteRecords(event);
            case REPLY -> onReply(event);
            case APPLY_STATE, ISR_RESULT -> {
                // Pending requests have no epoch. In a later one, other records could commit at their offsets.
                if (event.stateChange.isNewRole() && partition != null) {
                    failPending(partition, ErrorCode.NOT_LEADER);
                }
            }
            case PARTITION_FAILED -> {
                if (partition != null) {
                    failPending(partition, ErrorCode.STORAGE_ERROR);
                }
            }
            case FENCE -> failAll(ErrorCode.COORDINATION_LOST);
            case RELEASE -> onRelease(event);
            default -> {
                // Handled by an earlier stage, or needs no reply.
            }
        }
    }

    /** Returns whether another acks ALL request can be queued. */
    public boolean hasRoom() {
        return pendingCount < pendingMax;
    }

    /** Acknowledges committed requests. Partitions that the lease blocks remain in {@code advanced}. */
    public void onBatchEnd(List<LanePartition> advanced, long nowNs) {
        if (advanced.isEmpty()) {
            return;
        }
        // Roles normally share one incarnation. Any other partition is checked individually.
        long incarnation = advanced.get(0).append.self().incarnation();
        boolean isLeased = pendingCount == 0 || lease.isValid().test(incarnation);
        int kept = 0;
        for (int i = 0; i < advanced.size(); i++) {
            LanePartition partition = advanced.get(i);
            if ((isLeased && partition.append.self().incarnation() == incarnation) || isAllowed(partition)) {
                partition.pending.markChecked();
                complete(partition);
            } else {
                advanced.set(kept++, partition);
            }
        }
        while (advanced.size() > kept) {
            advanced.remove(advanced.size() - 1);
        }
        leaseRetryNs = kept == 0 ? NO_DEADLINE : nowNs + LEASE_RETRY_NS;
    }

    /** Expires requests, retries those blocked by the lease, and returns the work count. */
    public int onTime(List<LanePartition> advanced, long nowNs) {
        int work = 0;
        if (nowNs >= leaseRetryNs) {
            onBatchEnd(advanced, nowNs);
            work++;
        }
        if (nowNs >= deadlineNs) {
            expire(nowNs);
            work++;
        }
        return work;
    }

    /** Returns a time no later than the next work for {@link #onTime}, or {@link Long#MAX_VALUE}. */
    public long deadlineNs() {
        return Math.min(deadlineNs, leaseRetryNs);
    }

    public void failAll(ErrorCode code) {
        for (int i = 0; i < withPending.size(); i++) {
            LanePartition partition = withPending.get(i);
            failPending(partition, code);
            partition.pending.markUnlisted();
        }
        withPending.clear();
        deadlineNs = NO_DEADLINE;
    }

    /** Fails a produce or offsets request that has no reply yet. A null message selects the code's default. */
    void reject(ReplicationEvent event, ErrorCode code, @Nullable String message) {
        InboundConnection source = event.source();
        if (source == null || event.isReplied()) {
            return;
        }
        event.markReplied();
        byte[] recordErrors = event.appendResult.recordErrors();
        if (event.type() == EventType.PRODUCE && recordErrors != null) {
            encodeProduce(event.correlationId(), code, -1, -1, message);
            source.connection()
                    .send(writer.buffer(), 0, writer.length(), Buffers.wrap(recordErrors), 0, recordErrors.length);
            source.onSent();
        } else if (event.type() == EventType.PRODUCE) {
            long baseOffset = event.appendResult.isNotAppended() ? Schema.NOT_APPENDED : -1;
            encodeProduce(event.correlationId(), code, baseOffset, -1, message);
            source.send(writer.buffer(), 0, writer.length());
        } else if (event.type() == EventType.OFFSETS) {
            replyOffsets(source, event, code);
        }
    }

    private void onProduce(ReplicationEvent event) {
        InboundConnection source = event.source();
        if (source == null) {
            return;
        }
        if (event.hasFailed()) {
            reject(event, event.code(), event.message());
            return;
        }
        event.markReplied();
        LanePartition partition = event.partition();
        ProduceRequest request = event.produce;
        AppendResult result = event.appendResult;
        if (request.acks() == AcksCode.NONE || partition == null) {
            return;
        }
        if (request.acks() == AcksCode.LEADER || isCommitted(result, partition)) {
            if (request.acks() == AcksCode.ALL) {
                recordCommit(result.outcome(), request.receivedNs());
            }
            acknowledge(
                    source,
                    event.correlationId(),
                    result.outcome(),
                    result.baseOffset(),
                    result.nextOffset(),
                    result.appendTimeMs());
            return;
        }
        if (!partition.pending.isListed()) {
            withPending.add(partition);
            partition.pending.markListed();
        }
        grownSlots += partition.pending.add(
                source, event.correlationId(), request.receivedNs(), request.deadlineNs(), result);
        pendingCount++;
        source.onParked(0);
        deadlineNs = Math.min(deadlineNs, request.deadlineNs());
    }

    /** Returns whether the batch is committed and no earlier one is pending. The append stage checked the lease. */
    private static boolean isCommitted(AppendResult result, LanePartition partition) {
        return result.nextOffset() <= partition.progress.highWatermark()
                && (partition.pending.size() == 0 || partition.pending.firstNextOffset() > result.nextOffset());
    }

    /** A partition without a state was fenced and has no pending requests. */
    private boolean isAllowed(LanePartition partition) {
        PartitionState state = partition.progress.state();
        return state == null || lease.allows(AcksCode.ALL, state);
    }

    private void complete(LanePartition partition) {
        PendingReplies pending = partition.pending;
        while (pending.size() > 0 && pending.firstNextOffset() <= partition.progress.highWatermark()) {
            InboundConnection source = pending.source(0);
            long correlationId = pending.correlationId(0);
            ErrorCode outcome = pending.outcome(0);
            long baseOffset = pending.baseOffset(0);
            long nextOffset = pending.nextOffset(0);
            long appendTimeMs = pending.appendTimeMs(0);
            recordCommit(outcome, pending.receivedNs(0));
            pending.removeFirst();
            pendingCount--;
            source.onUnparked(0);
            acknowledge(source, correlationId, outcome, baseOffset, nextOffset, appendTimeMs);
        }
        if (grownSlots > GROWN_SLOTS_KEPT_MAX) {
            grownSlots -= pending.shrinkIfEmpty();
        }
    }

    /** Reads the clock, because the lane's cached time would leave out the append. */
    private void recordCommit(ErrorCode outcome, long receivedNs) {
        if (outcome == ErrorCode.NONE) {
            counters.metrics().onCommitted(clock.nanoTime() - receivedNs);
        }
    }

    private void acknowledge(
            InboundConnection source,
            long correlationId,
            ErrorCode code,
            long baseOffset,
            long nextOffset,
            long appendTimeMs) {
        LaneCounters.add(counters.acksSent(), code == ErrorCode.NONE ? 1 : 0);
        encodeProduce(correlationId, code, baseOffset, nextOffset, "");
        int length = writer.length();
        if (appendTimeMs >= 0 && source.connection().isInProcess()) {
            // The Kafka listener reports the append time, which is the payload.
            writer.buffer().putLong(length, appendTimeMs, FrameDescriptor.BYTE_ORDER);
            source.connection().send(writer.buffer(), 0, length, writer.buffer(), length, Long.BYTES);
            source.onSent();
        } else {
            source.send(writer.buffer(), 0, length);
        }
    }

    private void failPending(LanePartition partition, ErrorCode code) {
        PendingReplies pending = partition.pending;
        while (pending.size() > 0) {
            InboundConnection source = pending.source(0);
            long correlationId = pending.correlationId(0);
            pending.removeFirst();
            pendingCount--;
            source.onUnparked(0);
            failProduce(source, correlationId, code);
        }
        grownSlots -= pending.shrinkIfEmpty();
    }

    private void expire(long nowNs) {
        deadlineNs = NO_DEADLINE;
        int kept = 0;
        for (int i = 0; i < withPending.size(); i++) {
            LanePartition partition = withPending.get(i);
            PendingReplies pending = partition.pending;
            for (int index = 0; index < pending.size(); ) {
                if (nowNs >= pending.deadlineNs(index)) {
                    InboundConnection source = pending.source(index);
                    long correlationId = pending.correlationId(index);
                    pending.remove(index);
                    pendingCount--;
                    source.onUnparked(0);
                    failProduce(source, correlationId, ErrorCode.REQUEST_TIMED_OUT);
                } else {
                    deadlineNs = Math.min(deadlineNs, pending.deadlineNs(index));
                    index++;
                }
            }
            if (pending.size() == 0) {
                grownSlots -= pending.shrinkIfEmpty();
                partition.pending.markUnlisted();
            } else {
                withPending.set(kept++, partition);
            }
        }
        withPending.subList(kept, withPending.size()).clear();
    }

    /** This is the last stage that uses the log, so ownership is released here. */
    private void onRelease(ReplicationEvent event) {
        LanePartition partition = event.partition();
        if (partition != null) {
            // These batches were appended; UNKNOWN_TOPIC would tell the producer that they were not.
            failPending(partition, ErrorCode.NOT_LEADER);
            partition.log.releaseOwnership();
        }
        event.command.released().run();
    }

    private void onOffsets(ReplicationEvent event) {
        InboundConnection source = event.source();
        if (source != null && !event.isReplied()) {
            event.markReplied();
            replyOffsets(source, event, event.code());
        }
    }

    private void onDeleteRecords(ReplicationEvent event) {
        InboundConnection source = event.source();
        if (source != null) {
            event.markReplied();
            OffsetsResult result = event.offsetsResult;
            writer.deleteRecordsReply()
                    .correlationId(event.correlationId())
                    .code(event.code().code())
                    .beforeOffset(result.deletingBefore() < 0 ? event.offsets.deleteBefore() : result.deletingBefore())
                    .logStartOffset(event.hasFailed() ? -1 : result.logStartOffset())
                    .message(Objects.requireNonNullElse(
                            event.message(), event.code().text()));
            source.send(writer.buffer(), 0, writer.length());
        }
    }

    private void onReply(ReplicationEvent event) {
        InboundConnection target = connections.apply(event.command.connectionId());
        byte[] bytes = event.command.reply();
        if (target == null) {
            return;
        }
        target.forwarded().onReply();
        if (bytes.length == 0) {
            target.closeAfterReply();
        } else {
            target.send(Buffers.wrap(bytes), 0, bytes.length);
        }
    }

    private void replyOffsets(InboundConnection source, ReplicationEvent event, ErrorCode code) {
        boolean ok = code == ErrorCode.NONE;
        LanePartition partition = event.partition();
        OffsetsResult result = event.offsetsResult;
        writer.offsetsReply()
                .correlationId(event.correlationId())
                .code(code.code())
                .logStartOffset(ok ? result.logStartOffset() : -1)
                .endOffset(ok ? result.endOffset() : -1)
                .lastStableOffset(ok && partition != null ? partition.served.stableOffset(result.endOffset()) : -1)
                .foundOffset(ok ? result.found().offset() : -1)
                .foundTimestamp(ok ? result.found().timestamp() : -1)
                .foundEpoch(ok ? result.found().epoch() : -1)
                .leaderEpoch(result.leaderEpoch() < 0 ? event.offsets.leaderEpoch() : result.leaderEpoch());
        if (ok
                && partition != null
                && !lease.isValid().test(partition.append.self().incarnation())) {
            holdOffsets(source, partition);
        } else {
            source.send(writer.buffer(), 0, writer.length());
        }
    }

    /** Holds the encoded reply until the followers confirm that no newer leader has reported higher offsets (R10a). */
    private void holdOffsets(InboundConnection source, LanePartition partition) {
        MutableDirectBuffer reply = Buffers.wrap(writer.copy());
        confirmations.confirm(source, partition.served, clock.nanoTime(), outcome -> {
            if (outcome != ErrorCode.NONE) {
                new OffsetsReplyEncoder()
                        .wrap(reply, MessageHeaderEncoder.ENCODED_LENGTH)
                        .code(ErrorCode.OFFSET_NOT_AVAILABLE.code());
            }
            source.send(reply, 0, reply.capacity());
        });
    }

    private void failProduce(InboundConnection source, long correlationId, ErrorCode code) {
        encodeProduce(correlationId, code, -1, -1, null);
        source.send(writer.buffer(), 0, writer.length());
    }

    private void encodeProduce(
            long correlationId, ErrorCode code, long baseOffset, long nextOffset, @Nullable String message) {
        if (code != ErrorCode.NONE && !isUnmetCondition(code)) {
            counters.metrics().onProduceError();
        }
        writer.produceReply()
                .correlationId(correlationId)
                .code(code.code())
                .baseOffset(baseOffset)
                .nextOffset(nextOffset)
                .message(message == null ? code.text() : message);
    }

    private static boolean isUnmetCondition(ErrorCode code) {
        return code == ErrorCode.OFFSET_MISMATCH
                || code == ErrorCode.OFFSET_OUT_OF_RANGE
                || code == ErrorCode.FENCED_LEADER_EPOCH;
    }
}
