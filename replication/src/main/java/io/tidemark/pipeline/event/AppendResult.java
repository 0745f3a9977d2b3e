package io.tidemark.pipeline.event;

import io.tidemark.log.TransactionMarker;
import io.tidemark.pipeline.state.Acknowledgement;
import io.tidemark.wire.ErrorCode;
import org.jspecify.annotations.Nullable;

/** What the append stage did with the batches of an event, or with a follower's truncation. */
public final class AppendResult implements Acknowledgement {
    private boolean hasGrown;
    private boolean isNotAppended;
    private ErrorCode outcome = ErrorCode.NONE;
    private long baseOffset = -1;
    private long nextOffset = -1;
    private long appendTimeMs = -1;
    private boolean hasEndedTruncation;
    private @Nullable TransactionMarker marker;
    private byte @Nullable [] recordErrors;

    /** The leader has appended the batch. */
    public void appended(long base, long next, long timeMs) {
        alreadyStored(base, next, timeMs);
        hasGrown = true;
    }

    /** The leader has appended a marker, which it completed from its own table. */
    public void appendedMarker(TransactionMarker completed, long base, long next) {
        appended(base, next, -1);
        marker = completed;
    }

    /** The follower has appended some or all of the batches. */
    public void copied() {
        hasGrown = true;
    }

    /** A truncation has ended with this outcome, and has left a log with these bounds. */
    public void endedTruncation(ErrorCode code, long logStartOffset, long logEndOffset) {
        alreadyStored(logStartOffset, logEndOffset, -1);
        outcome = code;
        hasEndedTruncation = true;
    }

    public boolean hasEndedTruncation() {
        return hasEndedTruncation;
    }

    /** The log already holds the batch or the marker. {@code base} is -1 for a marker. */
    public void alreadyStored(long base, long next, long timeMs) {
        outcome = ErrorCode.NONE;
        baseOffset = base;
        nextOffset = next;
        appendTimeMs = timeMs;
    }

    /** The log does not end at the expected offset. The reply waits until that log end is committed. */
    public void conditionFailed(ErrorCode code, long logEndOffset) {
        alreadyStored(-1, logEndOffset, -1);
        outcome = code;
    }

    /** The leader has rejected the batch because of these encoded errors in its records. */
    public void rejectedRecords(byte[] errors) {
        recordErrors = errors;
    }

    /** The leader has rejected the batch without storing it, with a code that can also follow an append. */
    public void notAppended() {
        isNotAppended = true;
    }

    public boolean isNotAppended() {
        return isNotAppended;
    }

    void clear() {
        isNotAppended = false;
        alreadyStored(-1, -1, -1);
        hasGrown = false;
        hasEndedTruncation = false;
        marker = null;
        recordErrors = null;
    }

    /** Returns whether the log grew. */
    public boolean hasGrown() {
        return hasGrown;
    }

    @Override
    public ErrorCode outcome() {
        return outcome;
    }

    @Override
    public long baseOffset() {
        return baseOffset;
    }

    @Override
    public long nextOffset() {
        return nextOffset;
    }

    @Override
    public long appendTimeMs() {
        return appendTimeMs;
    }

    /** Returns the marker that the leader has appended, or null. */
    public @Nullable TransactionMarker marker() {
        return marker;
    }

    public byte @Nullable [] recordErrors() {
        return recordErrors;
    }
}
