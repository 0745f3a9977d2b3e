package io.tidemark.pipeline.event;

import io.tidemark.log.TransactionMarker;
import io.tidemark.transport.Frame;
import io.tidemark.wire.KafkaAppend;
import io.tidemark.wire.sbe.ConditionalProduceRequestDecoder;
import io.tidemark.wire.sbe.ProduceRequestDecoder;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The input of a PRODUCE event: one batch or one transaction marker, and the conditions for appending it. The request
 * dispatcher fills it from a frame. The lane fills it for a batch of its own coordinator.
 */
public final class ProduceRequest {
    /** The value of a leader epoch or a condition that the sender has left open. */
    public static final int ANY = -1;

    /** Caps the timeout that a client requests. */
    private static final int WAIT_MAX_MS = 300_000;

    private static final int MARKER_WAIT_MS = 5_000;

    private AppendOrigin origin = AppendOrigin.CLIENT;
    private boolean isOldestBatch;
    private int leaderEpoch = ANY;
    private int acks = AcksCode.ALL;
    private long receivedNs;
    private long deadlineNs;
    private boolean isConditional;
    private long expectedOffset = ANY;
    private int requiredEpoch = ANY;
    private int transactionNumber = ANY;
    private @Nullable TransactionMarker marker;
    private @Nullable DirectBuffer buffer;
    private int index;
    private int length;

    public void fill(ProduceRequestDecoder request, Frame frame, long nowNs) {
        clear();
        decodeOrigin(request.leaderEpoch());
        acks = request.acks();
        transactionNumber = request.transactionNumber();
        receive(frame, nowNs, request.timeoutMs());
    }

    public void fill(ConditionalProduceRequestDecoder request, Frame frame, long nowNs) {
        clear();
        decodeOrigin(request.leaderEpoch());
        isConditional = true;
        expectedOffset = request.expectedOffset();
        requiredEpoch = request.requiredEpoch();
        receive(frame, nowNs, request.timeoutMs());
    }

    public void fill(TransactionMarker wanted, Frame frame, long nowNs) {
        clear();
        origin = AppendOrigin.COORDINATOR;
        marker = wanted;
        receive(frame, nowNs, MARKER_WAIT_MS);
    }

    /** Takes a batch of this lane's coordinator, which needs no reply. */
    public void fill(DirectBuffer batch, int batchLength, int currentEpoch) {
        clear();
        origin = AppendOrigin.COORDINATOR;
        leaderEpoch = currentEpoch;
        buffer = batch;
        length = batchLength;
    }

    /** A resuming client puts one of two constants in place of the leader epoch. */
    private void decodeOrigin(int epochField) {
        boolean resumes = KafkaAppend.isMarker(epochField);
        origin = resumes ? AppendOrigin.RESUMING_CLIENT : AppendOrigin.CLIENT;
        isOldestBatch = epochField == KafkaAppend.OLDEST_BATCH;
        leaderEpoch = resumes ? ANY : epochField;
    }

    private void receive(Frame frame, long nowNs, int timeoutMs) {
        receivedNs = nowNs;
        deadlineNs = nowNs + TimeUnit.MILLISECONDS.toNanos(Math.min(Math.max(0, timeoutMs), WAIT_MAX_MS));
        buffer = frame.buffer();
        index = frame.payloadIndex();
        length = frame.payloadLength();
    }

    void clear() {
        origin = AppendOrigin.CLIENT;
        isOldestBatch = false;
        leaderEpoch = ANY;
        acks = AcksCode.ALL;
        receivedNs = 0;
        deadlineNs = 0;
        isConditional = false;
        expectedOffset = ANY;
        requiredEpoch = ANY;
        transactionNumber = ANY;
        marker = null;
        buffer = null;
        index = 0;
        length = 0;
    }

    public AppendOrigin origin() {
        return origin;
    }

    /** Returns whether a resuming client has no earlier unacknowledged batch for the partition. */
    public boolean isOldestBatch() {
        return isOldestBatch;
    }

    /** Returns the leader epoch that the sender knows, or {@link #ANY}. */
    public int leaderEpoch() {
        return leaderEpoch;
    }

    public int acks() {
        return acks;
    }

    public long receivedNs() {
        return receivedNs;
    }

    public long deadlineNs() {
        return deadlineNs;
    }

    /** Returns whether the request has the next two conditions, each of which may be {@link #ANY}. */
    public boolean isConditional() {
        return isConditional;
    }

    public long expectedOffset() {
        return expectedOffset;
    }

    public int requiredEpoch() {
        return requiredEpoch;
    }

    /** Returns the transaction that the batch belongs to; negative for none. */
    public int transactionNumber() {
        return transactionNumber;
    }

    /** Returns the marker that the request has in place of a batch, or null. */
    public @Nullable TransactionMarker marker() {
        return marker;
    }

    /** Returns the buffer that holds the batch at {@link #index}. It is valid only during the event. */
    public DirectBuffer buffer() {
        return Objects.requireNonNull(buffer);
    }

    public int index() {
        return index;
    }

    public int length() {
        return length;
    }
}
