package io.tidemark.client.internal.producer;

import io.tidemark.client.OffsetCallback;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ClientMetrics;
import io.tidemark.log.BatchBuilder;
import io.tidemark.wire.ErrorCode;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import org.agrona.BufferUtil;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A reusable record batch with its callbacks. It is filled under the lock of its {@link PartitionQueue}, and owned by
 * the client thread once dequeued, except that a {@link Compressors.Job} owns the bytes until it is done.
 */
final class ProducerBatch {
    /** The state of a dequeued batch. */
    enum State {
        /** Waiting for its first attempt or a retry. */
        TO_SEND,
        /** Waiting for a reply. */
        IN_FLIGHT,
        /** Succeeded or failed. */
        DONE
    }

    /** Bytes of a batch before its first record. */
    static final int HEADER_BYTES = 61;

    private static final Logger LOG = LoggerFactory.getLogger(ProducerBatch.class);
    private static final int CALLBACKS_MIN = 16;

    private final ByteBuffer memory;
    private final BatchBuilder builder;
    /** By record. Null repeats the previous callback, which saves the garbage collector's write barrier. */
    private @Nullable OffsetCallback[] callbacks = new OffsetCallback[CALLBACKS_MIN];

    /** The index of the latest callback. Storing the callback itself would cost a write barrier. */
    private int lastStored;

    /** Tiny records would otherwise keep far more heap in futures than they take in the buffer. */
    private final int distinctCallbacksMax;

    private int distinctCallbacks;
    private int recordsMax;
    private int callbackCount;
    private int fillBytes;
    private int failedAttempts;
    private long createdNs;
    private long deadlineNs;
    private State state = State.TO_SEND;
    private long attempt;
    private boolean sent;
    private boolean maybeStored;
    private boolean stamped;
    private boolean isReported;
    private int baseSequence;
    private long retryAtNs;
    private long tooLargeMark;
    private ErrorCode lastCode = ErrorCode.NONE;
    private String lastFailure = "";
    private long baseOffset;
    private @Nullable TidemarkException failure;
    private Compressors.@Nullable Job compression;

    ProducerBatch(int capacityBytes, int distinctCallbacksMax) {
        this.distinctCallbacksMax = distinctCallbacksMax;
        memory = ByteBuffer.allocateDirect(capacityBytes);
        builder = new BatchBuilder(memory);
    }

    /** Frees the memory. The batch must not be used afterwards. */
    void free() {
        BufferUtil.free(memory);
    }

    int capacity() {
        return memory.capacity();
    }

    /** Sets the size up to which records are added after the first. At most the capacity. */
    void fillTo(int bytes) {
        fillBytes = bytes;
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

    void begin(long nowNs, long deadline) {
        builder.reset();
        lastStored = 0;
        distinctCallbacks = 0;
        recordsMax = BatchBuilder.RECORDS_MAX;
        callbackCount = 0;
        failedAttempts = 0;
        createdNs = nowNs;
        deadlineNs = deadline;
        state = State.TO_SEND;
        sent = false;
        maybeStored = false;
        stamped = false;
        isReported = false;
        baseSequence = -1;
        retryAtNs = nowNs;
        tooLargeMark = -1;
        lastCode = ErrorCode.NONE;
        lastFailure = "";
        baseOffset = RecordPosition.NO_OFFSET;
        failure = null;
        compression = null;
    }

    /** Begins with the records, callbacks and times of a smaller open batch, which can then be recycled. */
    void continueFrom(ProducerBatch smaller) {
        if (callbacks.length < smaller.callbackCount) {
            callbacks = new OffsetCallback[2 * smaller.callbackCount];
        }
        begin(smaller.createdNs, smaller.deadlineNs);
        builder.resetTo(smaller.builder);
        callbackCount = smaller.callbackCount;
        lastStored = smaller.lastStored;
        distinctCallbacks = smaller.distinctCallbacks;
        System.arraycopy(smaller.callbacks, 0, callbacks, 0, callbackCount);
        Arrays.fill(smaller.callbacks, 0, callbackCount, null);
    }

    /** Returns the capacity that the batch needs for one more record, whose callback may be what does not fit. */
    int bytesNeededFor(int contentBytes) {
        if (callbackCount == BatchBuilder.RECORDS_MAX) {
            return Integer.MAX_VALUE;
        }
        final int bytes = builder.length() + (int) BatchBuilder.sizeBound(0, contentBytes);
        return callbackCount < recordsMax ? bytes : Math.max(bytes, capacity() + 1);
    }

    /** Whether one more record fits whose key, value and headers have this size together. */
    boolean hasRoomFor(int contentBytes) {
        return callbackCount < recordsMax && BatchBuilder.sizeBound(0, contentBytes) <= fillBytes - builder.length();
    }

    /** The builder to append one record to. Allocates here, so that {@link #endAppend} cannot fail. */
    BatchBuilder beginAppend() {
        if (callbackCount == callbacks.length) {
            callbacks = Arrays.copyOf(callbacks, 2 * callbackCount);
        }
        return builder;
    }

    /** Stores the callback of the record just appended. Returns false if the append threw and added no record. */
    boolean endAppend(OffsetCallback callback) {
        if (builder.recordCount() == callbackCount) {
            return false;
        }
        if (callback != callbacks[lastStored]) {
            callbacks[callbackCount] = callback;
            lastStored = callbackCount;
            if (++distinctCallbacks >= distinctCallbacksMax) {
                recordsMax = 0;
            }
        }
        callbackCount++;
        return true;
    }

    int recordCount() {
        return builder.recordCount();
    }

    long createdNs() {
        return createdNs;
    }

    long deadlineNs() {
        return deadlineNs;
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

    boolean wasSent() {
        return sent;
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
    void stamp(long producerId, short producerEpoch, int sequence) {
        baseSequence = sequence;
        if (stamped || compression != null) {
            builder.restamp(producerId, producerEpoch, sequence);
        } else {
            builder.build(producerId, producerEpoch, sequence);
        }
        stamped = true;
    }

    /** Whether {@link #stamp} was called. A failed allocation can leave a batch in the window without that. */
    boolean isStamped() {
        return stamped;
    }

    /** Starts to compress the records, unless that was done before. */
    Compressors.Job compress(Compressors.Source source) {
        if (compression == null) {
            compression = source.submit(builder);
        }
        return compression;
    }

    /** Returns the completed batch to the pool, as soon as no other thread compresses it. */
    void release(BatchPool pool) {
        if (compression == null || compression.isDone()) {
            pool.recycle(this);
        } else {
            compression.cancel(() -> pool.recycle(this));
        }
    }

    /** Returns the encoded batch, from index 0, without copying it. */
    DirectBuffer buffer() {
        return builder.buffer();
    }

    int length() {
        return builder.length();
    }

    /** Marks the batch as in flight and returns the attempt number that identifies its reply. */
    long markSent() {
        state = State.IN_FLIGHT;
        sent = true;
        return ++attempt;
    }

    /** Returns whether this attempt is still in flight; false if the batch was completed or reused. */
    boolean isAwaiting(long number) {
        return state == State.IN_FLIGHT && attempt == number;
    }

    /** Schedules a retry. {@code stored} is whether the failed attempt may have stored the batch. */
    void retry(ErrorCode code, String reason, boolean stored, long atNs) {
        state = State.TO_SEND;
        lastCode = code;
        lastFailure = reason;
        maybeStored |= stored;
        retryAtNs = atNs;
    }

    /** Marks the batch as stored at a base offset, which is -1 if unknown. */
    void succeed(long offset) {
        state = State.DONE;
        baseOffset = offset;
    }

    void fail(TidemarkException reason) {
        state = State.DONE;
        failure = reason;
    }

    void countIn(ClientMetrics metrics, long nowNs) {
        if (failure == null) {
            metrics.onSent(recordCount(), length(), nowNs - createdNs);
        } else {
            metrics.onSendFailed(recordCount());
        }
    }

    /** Returns the failure if the callbacks were invoked before it was known, and otherwise null. */
    @Nullable
    TidemarkException unreportedFailure() {
        return isReported ? failure : null;
    }

    /** Ends the batch's use, after invoking the callbacks. */
    void complete(String topic, int partition, ClientAgent agent) {
        // A late reply must not match the batch after it is reused.
        attempt++;
        report(topic, partition, agent);
    }

    /** Invokes the callbacks, unless that was done before. No lock may be held. */
    void report(String topic, int partition, ClientAgent agent) {
        if (isReported) {
            return;
        }
        isReported = true;
        OffsetCallback callback = null;
        for (int i = 0; i < callbackCount; i++) {
            if (callbacks[i] != null) {
                callback = callbacks[i];
                callbacks[i] = null;
            }
            final long offset = baseOffset < 0 ? baseOffset : baseOffset + i;
            try {
                Objects.requireNonNull(callback).onOffset(topic, partition, offset, failure);
            } catch (Throwable thrown) {
                logFailure(topic, partition, offset, thrown);
            }
            agent.clearInterrupt();
        }
    }

    private static void logFailure(String topic, int partition, long offset, Throwable thrown) {
        try {
            LOG.warn(
                    "a send callback threw; the client continues: topic={}, partition={}, offset={}",
                    topic,
                    partition,
                    offset,
                    thrown);
        } catch (OutOfMemoryError e) {
            // The remaining callbacks matter more than the message.
        }
    }
}
