package io.tidemark.client.internal.producer;

import io.tidemark.client.OffsetCallback;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ClientMetrics;
import io.tidemark.client.internal.agent.ReplyHandler;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.RecordError;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The attempts to send a {@link ProducerBatch}, and their outcome. It is reused with its batch. Client thread only,
 * except that the thread that begins the batch resets it, under the lock of the queue.
 */
final class BatchDelivery {
    /** The state of a dequeued batch. */
    enum State {
        /** Waiting for its first attempt or a retry. */
        TO_SEND,
        /** Waiting for a reply. */
        IN_FLIGHT,
        /** Succeeded or failed. */
        DONE
    }

    private static final Logger LOG = LoggerFactory.getLogger(BatchDelivery.class);

    final ProducerBatch records;

    private State state = State.TO_SEND;
    /** The handler of the latest attempt, or null before the first. */
    private @Nullable ReplyHandler attempt;

    private int failedAttempts;
    private boolean maybeStored;
    private long retryAtNs;
    private ErrorCode lastCode = ErrorCode.NONE;
    private String lastFailure = "";

    private InitProducerIdCall.@Nullable Granted producer;
    private int baseSequence;
    /** Whether the bytes are complete, with the producer fields and the checksum. */
    private boolean isSealed;

    private long tooLargeMark;
    private boolean goesAlone;
    private @Nullable BatchParts parts;

    private long baseOffset;
    private @Nullable TidemarkException failure;
    private boolean isReported;

    BatchDelivery(ProducerBatch records) {
        this.records = records;
    }

    void reset(long nowNs) {
        failedAttempts = 0;
        state = State.TO_SEND;
        attempt = null;
        maybeStored = false;
        producer = null;
        isSealed = false;
        goesAlone = false;
        parts = null;
        isReported = false;
        baseSequence = -1;
        retryAtNs = nowNs;
        tooLargeMark = -1;
        lastCode = ErrorCode.NONE;
        lastFailure = "";
        baseOffset = RecordPosition.NO_OFFSET;
        failure = null;
    }

    int recordCount() {
        return parts == null ? records.recordCount() : parts.recordCount();
    }

    /** Returns the number of records that are neither stored nor failed. */
    int openCount() {
        return parts == null ? recordCount() : parts.openCount();
    }

    /** Returns the metadata mark of the first call, at which the batch was found too large. */
    long tooLargeSince(long mark) {
        if (tooLargeMark < 0) {
            tooLargeMark = mark;
        }
        return tooLargeMark;
    }

    /** Counts a failed attempt and returns their number. */
    int countFailure() {
        return ++failedAttempts;
    }

    /** Whether the batch was or may be rejected, so that later ones would overtake its valid records. */
    boolean goesAlone() {
        return state != State.DONE && (goesAlone || parts != null);
    }

    void goesAlone(boolean value) {
        goesAlone = value;
    }

    State state() {
        return state;
    }

    /**
     * Returns whether an unacknowledged attempt may have stored the batch, or still may. No later error clears this: a
     * request can arrive late, and a former leader can be re-elected with its log intact.
     */
    boolean maybeStored() {
        return maybeStored;
    }

    /** Whether the batch is incomplete and may be stored. */
    boolean isOutcomeUnknown() {
        return state == State.IN_FLIGHT || (state == State.TO_SEND && maybeStored);
    }

    boolean wasSent() {
        return attempt != null;
    }

    long retryAtNs() {
        return retryAtNs;
    }

    /** Returns the last error code; NONE before the first reply. */
    ErrorCode lastCode() {
        return lastCode;
    }

    String lastFailure() {
        return lastFailure;
    }

    /** Returns the sequence number of the first record; -1 before {@link #stamp}. */
    int baseSequence() {
        return baseSequence;
    }

    /** Sets the producer id, epoch and base sequence, which are -1 without idempotence. */
    void stamp(InitProducerIdCall.Granted granted, int sequence) {
        producer = granted;
        baseSequence = sequence;
        isSealed = false;
    }

    boolean isStamped() {
        return producer != null;
    }

    /** Puts the next part of a rejected batch into the buffer, unless that was done before. */
    void writePart() {
        if (parts != null) {
            parts.writeNext(records.builder);
        }
    }

    /** Completes the bytes of a stamped batch. */
    void seal() {
        final InitProducerIdCall.Granted granted = Objects.requireNonNull(producer);
        records.builder.build(granted.producerId(), granted.producerEpoch(), baseSequence);
        isSealed = true;
    }

    /** Whether the bytes can be sent as they are. */
    boolean isSealed() {
        return isSealed;
    }

    void markSent(ReplyHandler handler) {
        state = State.IN_FLIGHT;
        attempt = handler;
    }

    /** Returns whether this attempt is still in flight; false if the batch was completed or reused. */
    boolean isAwaiting(ReplyHandler handler) {
        return state == State.IN_FLIGHT && attempt == handler;
    }

    /** Schedules a retry. {@code stored} is whether the failed attempt may have stored the batch. */
    void retry(ErrorCode code, String reason, boolean stored, long atNs) {
        state = State.TO_SEND;
        lastCode = code;
        lastFailure = reason;
        maybeStored |= stored;
        if (stored && parts != null) {
            parts.isMaybeStored = true;
        }
        retryAtNs = atNs;
    }

    /** Marks the batch as stored at a base offset, which is -1 if unknown. */
    void succeed(long offset) {
        if (parts == null) {
            state = State.DONE;
            baseOffset = offset;
            return;
        }
        parts.onStored(offset);
        if (baseSequence >= 0) {
            baseSequence = (baseSequence + records.recordCount()) & Integer.MAX_VALUE;
        }
        nextPart(parts);
    }

    /**
     * Whether the records can be sent again in other parts. These reuse the batch's sequences, so if the whole batch is
     * stored after all, each counts as the duplicate that it is. An earlier part that is stored after all would make
     * other records count as duplicates.
     */
    boolean maySplit() {
        return parts == null ? recordCount() > 1 : !parts.isMaybeStored;
    }

    /** Fails the invalid records of a rejected attempt, and schedules the others. See {@link BatchParts#onRejected}. */
    void reject(
            ErrorCode code,
            String text,
            List<RecordError> invalid,
            BiFunction<ErrorCode, String, TidemarkException> reason) {
        if (!isSealed) {
            records.builder.build(-1, (short) -1, -1);
        }
        final BatchParts split = parts == null ? new BatchParts(records.builder) : parts;
        split.onRejected(code, text, invalid, reason);
        parts = split;
        nextPart(split);
    }

    private void nextPart(BatchParts split) {
        state = split.endPart() ? State.TO_SEND : State.DONE;
        isSealed = false;
        records.forgetCompression();
    }

    /** Returns the base offset if the whole batch is stored, and otherwise -1. */
    long storedOffset() {
        return state == State.DONE && failure == null && parts == null ? baseOffset : RecordPosition.NO_OFFSET;
    }

    /** Returns the number of failed records of a batch that is done. */
    int failedCount() {
        if (parts != null) {
            return parts.failedCount();
        }
        return failure == null ? 0 : recordCount();
    }

    void fail(TidemarkException reason) {
        state = State.DONE;
        failure = reason;
        if (parts != null) {
            parts.failOpen(reason);
        }
    }

    void countIn(ClientMetrics metrics, long nowNs) {
        final int failed = failedCount();
        if (failed < recordCount()) {
            metrics.onSent(
                    recordCount() - failed,
                    parts == null ? records.length() : parts.length(),
                    nowNs - records.createdNs());
        }
        if (failed > 0) {
            metrics.onSendFailed(failed);
        }
    }

    /** Returns the failure if the callbacks were invoked before it was known, and otherwise null. */
    @Nullable
    TidemarkException unreportedFailure() {
        return isReported ? firstFailure() : null;
    }

    @Nullable
    TidemarkException firstFailure() {
        return parts == null ? failure : parts.firstFailure();
    }

    /** Invokes the callbacks, unless that was done before. No lock may be held. */
    void report(String topic, int partition, ClientAgent agent) {
        if (isReported) {
            return;
        }
        isReported = true;
        OffsetCallback callback = null;
        for (int i = 0; i < recordCount(); i++) {
            callback = records.takeCallback(i, callback);
            final long offset = offsetOf(i);
            try {
                Objects.requireNonNull(callback)
                        .onOffset(topic, partition, offset, parts == null ? failure : parts.failure(i));
            } catch (Throwable thrown) {
                logFailure(topic, partition, offset, thrown);
            }
            agent.clearInterrupt();
        }
    }

    private long offsetOf(int record) {
        if (parts != null) {
            return parts.offset(record);
        }
        return baseOffset < 0 ? baseOffset : baseOffset + record;
    }

    private static void logFailure(String topic, int partition, long offset, Throwable thrown) {
        try {
            LOG.warn(
                    "a send callback threw; the client continues: topic={}, partition={}, offset={}",
                    topic,
                    partition,
                    offset,
                    thrown);
        } catch (Throwable e) {
            // The remaining callbacks matter more than the message.
        }
    }
}
