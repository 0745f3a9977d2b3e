package io.tidemark.client.internal.producer;

import io.tidemark.client.OffsetCallback;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ClientMetrics;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.memory.NativeMemory;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.RecordError;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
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

    private final NativeMemory memory;
    private final BatchBuilder builder;
    /** By record. Null repeats the previous callback, which saves the garbage collector's write barrier. */
    private @Nullable OffsetCallback[] callbacks = new OffsetCallback[CALLBACKS_MIN];

    /** The index of the latest callback. Storing the callback itself would cost a write barrier. */
    private int lastStored;

    /** Tiny records would otherwise keep far more heap in futures than they take in the buffer. */
    private final int distinctCallbacksMax;

    private int distinctCallbacks;
    private int recordsMax;
    private int fillBytes;
    private int failedAttempts;
    private long createdNs;
    private long deadlineNs;
    private State state = State.TO_SEND;
    private long attempt;
    private boolean sent;
    private boolean maybeStored;
    private boolean stamped;
    /** Whether the bytes are complete, with the producer fields and the checksum. */
    private boolean isSealed;

    private boolean lacksKey;
    private long earliestTimestamp;
    private long latestTimestamp;
    private boolean goesAlone;
    private @Nullable BatchParts parts;
    private boolean needsNextPart;
    private boolean isPartMaybeStored;
    private long producerId;
    private short producerEpoch;
    private boolean isReported;
    private int baseSequence;
    private long retryAtNs;
    private long tooLargeMark;
    private ErrorCode lastCode = ErrorCode.NONE;
    private String lastFailure = "";
    private long baseOffset;
    private @Nullable TidemarkException failure;
    private Compressors.@Nullable Job compression;
    private @Nullable BatchPool owner;
    /** Created in advance, so that a release needs no memory. */
    private final Runnable recycle = this::recycle;

    ProducerBatch(int capacityBytes, int distinctCallbacksMax) {
        this.distinctCallbacksMax = distinctCallbacksMax;
        memory = NativeMemory.allocate(capacityBytes);
        builder = new BatchBuilder(memory.bytes());
    }

    /** Frees the memory. The batch must not be used afterwards. */
    void free() {
        try {
            memory.close();
        } catch (VirtualMachineError e) {
            // The garbage collector frees it.
        }
    }

    int capacity() {
        return memory.bytes().capacity();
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
        callbacks[lastStored] = null;
        lastStored = 0;
        distinctCallbacks = 0;
        recordsMax = BatchBuilder.RECORDS_MAX;
        failedAttempts = 0;
        createdNs = nowNs;
        deadlineNs = deadline;
        state = State.TO_SEND;
        sent = false;
        maybeStored = false;
        stamped = false;
        isSealed = false;
        lacksKey = false;
        earliestTimestamp = Long.MAX_VALUE;
        latestTimestamp = -1;
        goesAlone = false;
        parts = null;
        needsNextPart = false;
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
        final int stored = smaller.lastStored + 1;
        if (callbacks.length <= smaller.recordCount()) {
            callbacks = new OffsetCallback[2 * smaller.recordCount()];
        }
        begin(smaller.createdNs, smaller.deadlineNs);
        builder.resetTo(smaller.builder);
        lastStored = smaller.lastStored;
        lacksKey = smaller.lacksKey;
        earliestTimestamp = smaller.earliestTimestamp;
        latestTimestamp = smaller.latestTimestamp;
        distinctCallbacks = smaller.distinctCallbacks;
        System.arraycopy(smaller.callbacks, 0, callbacks, 0, stored);
        Arrays.fill(smaller.callbacks, 0, stored, null);
    }

    /** Returns the capacity that the batch needs for one more record, whose callback may be what does not fit. */
    int bytesNeededFor(int contentBytes) {
        if (recordCount() == BatchBuilder.RECORDS_MAX) {
            return Integer.MAX_VALUE;
        }
        final int bytes = builder.length() + (int) BatchBuilder.sizeBound(0, contentBytes);
        return recordCount() < recordsMax ? bytes : Math.max(bytes, capacity() + 1);
    }

    /** Whether one more record fits whose key, value and headers have this size together. */
    boolean hasRoomFor(int contentBytes) {
        return builder.recordCount() < recordsMax
                && BatchBuilder.sizeBound(0, contentBytes) <= fillBytes - builder.length();
    }

    /**
     * Returns the builder to append one record to. The callback is stored first, so that the batch is consistent
     * wherever the append ends. If it adds no record, the next one takes the same place.
     */
    BatchBuilder beginAppend(OffsetCallback callback, boolean hasKey) {
        final int count = builder.recordCount();
        if (count == callbacks.length) {
            callbacks = Arrays.copyOf(callbacks, 2 * count);
        }
        if (callback != callbacks[lastStored]) {
            callbacks[count] = callback;
            lastStored = count;
            if (++distinctCallbacks >= distinctCallbacksMax) {
                recordsMax = 0;
            }
        }
        lacksKey |= !hasKey;
        return builder;
    }

    /** Notes a timestamp that the application chose. */
    void onOwnTimestamp(long timestamp) {
        if (timestamp >= 0) {
            earliestTimestamp = Math.min(earliestTimestamp, timestamp);
            latestTimestamp = Math.max(latestTimestamp, timestamp);
        }
    }

    boolean hasOwnTimestamps() {
        return latestTimestamp >= 0;
    }

    long earliestTimestamp() {
        return earliestTimestamp;
    }

    long latestTimestamp() {
        return latestTimestamp;
    }

    boolean lacksKey() {
        return lacksKey;
    }

    int recordCount() {
        return parts == null ? builder.recordCount() : parts.recordCount();
    }

    /** Returns the number of records in {@link #buffer}, which after a rejection holds only a part of them. */
    int sentCount() {
        return builder.recordCount();
    }

    /** Returns the number of records that are neither stored nor failed. */
    int openCount() {
        return parts == null ? recordCount() : parts.openCount();
    }

    /** Whether the batch was or may be rejected, so that later ones would overtake its valid records. */
    boolean goesAlone() {
        return state != State.DONE && (goesAlone || parts != null);
    }

    void goesAlone(boolean value) {
        goesAlone = value;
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

    /** Whether the batch is incomplete and may be stored. */
    boolean isOutcomeUnknown() {
        return state == State.IN_FLIGHT || (state == State.TO_SEND && maybeStored);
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
    void stamp(long id, short epoch, int sequence) {
        producerId = id;
        producerEpoch = epoch;
        baseSequence = sequence;
        stamped = true;
        isSealed = false;
    }

    /** Call before the batch is compressed or sealed. */
    void markTransactional() {
        builder.transactional(true);
    }

    boolean isStamped() {
        return stamped;
    }

    /** Puts the next part of a rejected batch into the buffer, unless that was done before. */
    void writePart() {
        if (needsNextPart && parts != null) {
            parts.writeNext(builder);
            needsNextPart = false;
        }
    }

    /** Completes the bytes of a stamped batch. */
    void seal() {
        builder.build(producerId, producerEpoch, baseSequence);
        isSealed = true;
    }

    /** Whether the bytes can be sent as they are. */
    boolean isSealed() {
        return isSealed;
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
            owner = pool;
            compression.cancel(recycle);
        }
    }

    private void recycle() {
        Objects.requireNonNull(owner).recycle(this);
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
        isPartMaybeStored |= stored;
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
            baseSequence = (baseSequence + sentCount()) & Integer.MAX_VALUE;
        }
        nextPart(parts);
    }

    /**
     * Whether the records can be sent again in other parts. These reuse the batch's sequences, so if the whole batch is
     * stored after all, each counts as the duplicate that it is. An earlier part that is stored after all would make
     * other records count as duplicates.
     */
    boolean maySplit() {
        return parts == null ? recordCount() > 1 : !isPartMaybeStored;
    }

    /** Fails the invalid records of a rejected attempt, and schedules the others. See {@link BatchParts#onRejected}. */
    void reject(
            ErrorCode code,
            String text,
            List<RecordError> invalid,
            BiFunction<ErrorCode, String, TidemarkException> reason) {
        if (!isSealed) {
            builder.build(-1, (short) -1, -1);
        }
        final BatchParts split = parts == null ? new BatchParts(builder) : parts;
        split.onRejected(code, text, invalid, reason);
        parts = split;
        nextPart(split);
    }

    private void nextPart(BatchParts split) {
        needsNextPart = split.openCount() > 0;
        state = needsNextPart ? State.TO_SEND : State.DONE;
        isSealed = false;
        isPartMaybeStored = false;
        compression = null;
    }

    /** Returns the base offset if the whole batch is stored, and otherwise -1. */
    long storedOffset() {
        return state == State.DONE && failure == null && parts == null ? baseOffset : RecordPosition.NO_OFFSET;
    }

    /** Returns the callback of a batch with one record, and otherwise null. */
    @Nullable
    OffsetCallback onlyCallback() {
        return recordCount() == 1 ? callbacks[0] : null;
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
            metrics.onSent(recordCount() - failed, parts == null ? length() : parts.length(), nowNs - createdNs);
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
        for (int i = 0; i < recordCount(); i++) {
            if (callbacks[i] != null) {
                callback = callbacks[i];
                callbacks[i] = null;
            }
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
