package io.tidemark.client.internal;

import io.tidemark.client.OffsetCallback;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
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
 * One batch of records on its way to a partition, and who waits for them. Used again and again.
 *
 * <p><b>Threading:</b> filled under the lock of its {@link PartitionQueue}; from the moment that it is taken from
 * there it belongs to the client's thread.
 */
final class ProducerBatch {
    /** Where a batch stands after it was taken from its queue. */
    enum State {
        /** It must be sent, for the first time or again. */
        TO_SEND,
        /** It was sent and no reply has come. */
        IN_FLIGHT,
        /** Its outcome is settled. */
        DONE
    }

    private static final Logger LOG = LoggerFactory.getLogger(ProducerBatch.class);
    private static final int CALLBACKS_MIN = 16;

    private final ByteBuffer memory;
    private final BatchBuilder builder;
    /** By record. Null repeats the previous callback, which saves the garbage collector's write barrier. */
    private @Nullable OffsetCallback[] callbacks = new OffsetCallback[CALLBACKS_MIN];

    private @Nullable OffsetCallback lastCallback;
    private int callbackCount;
    private long createdNs;
    private long deadlineNs;
    private State state = State.TO_SEND;
    private long attempt;
    private boolean sent;
    private boolean maybeStored;
    private boolean built;
    private int baseSequence;
    private long retryAtNs;
    private ErrorCode lastCode = ErrorCode.NONE;
    private String lastFailure = "";
    private long baseOffset;
    private @Nullable TidemarkException failure;

    /**
     * An empty batch.
     *
     * @param capacityBytes largest size of it
     * @param codec whose compression it takes, and which the client's thread alone uses
     */
    ProducerBatch(int capacityBytes, BatchBuilder codec) {
        memory = ByteBuffer.allocateDirect(capacityBytes);
        builder = new BatchBuilder(memory).compressionOf(codec);
    }

    /** Gives the memory back to the system; the batch must not be touched any more. */
    void free() {
        BufferUtil.free(memory);
    }

    /**
     * Begins to be filled.
     *
     * @param nowNs now
     * @param deadline when its records fail
     */
    void begin(long nowNs, long deadline) {
        builder.reset();
        callbackCount = 0;
        createdNs = nowNs;
        deadlineNs = deadline;
        state = State.TO_SEND;
        sent = false;
        maybeStored = false;
        built = false;
        baseSequence = -1;
        retryAtNs = nowNs;
        lastCode = ErrorCode.NONE;
        lastFailure = "";
        baseOffset = RecordPosition.NO_OFFSET;
        failure = null;
    }

    /** Whether one more record fits whose key, value and headers have this size together. */
    boolean hasRoomFor(int contentBytes) {
        return builder.hasRoomFor(0, contentBytes);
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
        if (callback != lastCallback) {
            callbacks[callbackCount] = callback;
            lastCallback = callback;
        }
        callbackCount++;
        return true;
    }

    /**
     * Number of records.
     *
     * @return 0 or more
     */
    int recordCount() {
        return builder.recordCount();
    }

    /**
     * When its first record came.
     *
     * @return by the client's clock
     */
    long createdNs() {
        return createdNs;
    }

    /**
     * When its records fail.
     *
     * @return by the client's clock
     */
    long deadlineNs() {
        return deadlineNs;
    }

    /**
     * Where it stands.
     *
     * @return the state
     */
    State state() {
        return state;
    }

    /**
     * Whether it may be stored though no reply said so, or may still come to be. That stays so until it is settled:
     * what was written to a connection may arrive late, and who led before may lead again with all that it has. No
     * broker can say that neither will happen.
     *
     * @return true after a send whose outcome is open
     */
    boolean maybeStored() {
        return maybeStored;
    }

    /**
     * Whether it was ever sent.
     *
     * @return false if the broker cannot know of it
     */
    boolean wasSent() {
        return sent;
    }

    /**
     * When it may be sent (again).
     *
     * @return by the client's clock
     */
    long retryAtNs() {
        return retryAtNs;
    }

    /**
     * What the broker said last.
     *
     * @return NONE if it was never answered
     */
    ErrorCode lastCode() {
        return lastCode;
    }

    /**
     * Why it was not stored so far, for messages.
     *
     * @return maybe empty
     */
    String lastFailure() {
        return lastFailure;
    }

    /**
     * Sequence number of the first record.
     *
     * @return −1 before {@link #stamp}
     */
    int baseSequence() {
        return baseSequence;
    }

    /**
     * Gives it its place in the order of a producer.
     *
     * @param producerId id, −1 for none
     * @param producerEpoch epoch, −1 for none
     * @param sequence of the first record, −1 for none
     */
    void stamp(long producerId, short producerEpoch, int sequence) {
        baseSequence = sequence;
        if (built) {
            builder.restamp(producerId, producerEpoch, sequence);
        } else {
            builder.build(producerId, producerEpoch, sequence);
            built = true;
        }
    }

    /**
     * The bytes, from index 0.
     *
     * @return borrowed
     */
    DirectBuffer buffer() {
        return builder.buffer();
    }

    /**
     * Size of the bytes.
     *
     * @return bytes
     */
    int length() {
        return builder.length();
    }

    /**
     * Notes that it is on its way.
     *
     * @return number of the attempt, by which its reply is known
     */
    long markSent() {
        state = State.IN_FLIGHT;
        sent = true;
        return ++attempt;
    }

    /**
     * Whether a reply belongs to the attempt that is under way.
     *
     * @param number of the attempt that was answered
     * @return false if the batch was settled, or used again, meanwhile
     */
    boolean isAwaiting(long number) {
        return state == State.IN_FLIGHT && attempt == number;
    }

    /**
     * Wants to be sent again.
     *
     * @param code what the broker said
     * @param why for messages
     * @param stored whether this attempt may have stored it
     * @param atNs not before
     */
    void retry(ErrorCode code, String why, boolean stored, long atNs) {
        state = State.TO_SEND;
        lastCode = code;
        lastFailure = why;
        maybeStored |= stored;
        retryAtNs = atNs;
    }

    /**
     * Settles it: stored.
     *
     * @param offset of the first record, −1 if not known
     */
    void succeed(long offset) {
        state = State.DONE;
        baseOffset = offset;
    }

    /**
     * Settles it: failed.
     *
     * @param why what its senders hear
     */
    void fail(TidemarkException why) {
        state = State.DONE;
        failure = why;
    }

    /**
     * Tells everybody who waits for its records. Called with no lock held.
     *
     * @param topic name
     * @param partition from 0
     * @param agent whose thread this is
     */
    void complete(String topic, int partition, ClientAgent agent) {
        // A late reply must not match the batch after it is reused.
        attempt++;
        lastCallback = null;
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
                LOG.warn(
                        "a send callback threw; the client continues: topic={}, partition={}, offset={}",
                        topic,
                        partition,
                        offset,
                        thrown);
            }
            agent.clearInterrupt();
        }
    }
}
