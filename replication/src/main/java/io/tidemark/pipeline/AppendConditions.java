package io.tidemark.pipeline;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.StorageException;
import io.tidemark.wire.ErrorCode;

/**
 * Decides conditional appends. Every batch has its own sequence number and rejected ones leave gaps, so the number
 * identifies a retry but need not continue the previous one. Owned by the append stage.
 *
 * <p>A mismatch waits like an acknowledgement until the log end is committed, with a marker as its base offset. Until
 * then the winning batch could be truncated, and an earlier attempt of the rejected one could take its place.
 */
final class AppendConditions {
    static final int NONE = -1;

    /** Marks a mismatch where another batch has the expected offset, so that no attempt can ever be stored. */
    private static final long TAKEN = -2;
    /** Marks a mismatch where the log has no batch at the expected offset. */
    private static final long ABSENT = -3;

    private final LogSlice slice = new LogSlice();
    private final RecordBatch stored = new RecordBatch();

    /** Returns the code for a produce request whose wait for the high watermark has ended. */
    static ErrorCode outcome(long baseOffset) {
        if (baseOffset == TAKEN) {
            return ErrorCode.OFFSET_MISMATCH;
        }
        return baseOffset == ABSENT ? ErrorCode.OFFSET_OUT_OF_RANGE : ErrorCode.NONE;
    }

    /** Returns whether the code of a produce reply only says that the request's condition did not hold. */
    static boolean isUnmet(ErrorCode code) {
        return code == ErrorCode.OFFSET_MISMATCH
                || code == ErrorCode.OFFSET_OUT_OF_RANGE
                || code == ErrorCode.FENCED_LEADER_EPOCH;
    }

    /** Replaces the codes that can also follow an append, so that the client knows that nothing was stored. */
    static void markNotStored(ReplicationEvent event) {
        if (event.isConditional && (event.code == ErrorCode.NOT_LEADER || event.code == ErrorCode.COORDINATION_LOST)) {
            event.message = event.code.text();
            event.code = ErrorCode.STALE_EPOCH;
        }
    }

    /** Returns whether to append a batch that is no known duplicate. Otherwise sets the event's result. */
    boolean admit(ReplicationEvent event, LanePartition partition, RecordBatch batch, int leaderEpoch) {
        // A batch with a corrupt identity would not be recognized as a retry.
        batch.ensureValid();
        long end = partition.log.logEndOffset();
        boolean isMismatch = event.expectedOffset != NONE && event.expectedOffset != end;
        if (isMismatch) {
            event.baseOffset = ABSENT;
            event.nextOffset = end;
            if (event.expectedOffset < end && findRetry(event, partition.log, batch)) {
                return false;
            }
        }
        if (event.requiredEpoch != NONE && event.requiredEpoch != leaderEpoch) {
            ErrorCode code =
                    event.requiredEpoch < leaderEpoch ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.UNKNOWN_EPOCH;
            event.fail(code, code.text() + ": currentEpoch=" + leaderEpoch);
        } else if (event.expectedOffset == NONE
                && partition.handle.producers().hasReached(batch.producerId(), batch.baseSequence())) {
            // A delayed attempt of a batch that the producer has already completed.
            event.fail(ErrorCode.OUT_OF_ORDER_SEQUENCE, null);
        }
        return !isMismatch && event.code == ErrorCode.NONE;
    }

    /** Inspects the batch at the expected offset, because the producer table may have evicted its producer. */
    private boolean findRetry(ReplicationEvent event, Log log, RecordBatch batch) {
        try {
            if (!log.read(event.expectedOffset, 1, event.nextOffset, slice)) {
                return false;
            }
            stored.wrap(slice.buffer(), slice.index(), slice.length());
            if (stored.baseOffset() > event.expectedOffset || !stored.isValid()) {
                return false;
            }
            boolean isRetry = batch.producerId() >= 0
                    && stored.producerId() == batch.producerId()
                    && stored.producerEpoch() == batch.producerEpoch()
                    && stored.baseSequence() == batch.baseSequence();
            event.baseOffset = isRetry ? stored.baseOffset() : TAKEN;
            event.nextOffset = isRetry ? stored.nextOffset() : event.nextOffset;
            return isRetry;
        } catch (OffsetOutOfRangeException | StorageException | InvalidBatchException e) {
            // The batch is deleted or unreadable. The condition fails all the same.
            return false;
        } finally {
            slice.close();
        }
    }
}
