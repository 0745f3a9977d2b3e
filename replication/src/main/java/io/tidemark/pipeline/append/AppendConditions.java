package io.tidemark.pipeline.append;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.StorageException;
import io.tidemark.pipeline.event.ProduceRequest;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.wire.ErrorCode;

/**
 * Decides conditional appends. Every batch has its own sequence number and rejected ones leave gaps, so the number
 * identifies a retry but need not continue the previous one. Owned by the append stage.
 *
 * <p>A mismatch waits like an acknowledgement until the log end is committed. Until then the winning batch could be
 * truncated, and an earlier attempt of the rejected one could take its place. The outcome is OFFSET_MISMATCH if another
 * batch has the expected offset, so that no attempt can ever be stored. It is OFFSET_OUT_OF_RANGE if the log has no
 * batch at that offset.
 */
final class AppendConditions {
    private final LogSlice slice = new LogSlice();
    private final RecordBatch stored = new RecordBatch();

    /** Returns whether to append a batch that is no known duplicate (R11a). Otherwise sets the event's result. */
    boolean admit(ReplicationEvent event, LanePartition partition, RecordBatch batch, int leaderEpoch) {
        // A batch with a corrupt identity would not be recognized as a retry.
        batch.ensureValid();
        long end = partition.log.logEndOffset();
        long expectedOffset = event.produce.expectedOffset();
        int requiredEpoch = event.produce.requiredEpoch();
        boolean isMismatch = expectedOffset != ProduceRequest.ANY && expectedOffset != end;
        if (isMismatch) {
            event.appendResult.conditionFailed(ErrorCode.OFFSET_OUT_OF_RANGE, end);
            if (expectedOffset < end && findRetry(event, partition.log, batch, end)) {
                return false;
            }
        }
        if (requiredEpoch != ProduceRequest.ANY && requiredEpoch != leaderEpoch) {
            ErrorCode code = requiredEpoch < leaderEpoch ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.UNKNOWN_EPOCH;
            event.fail(code, code.text() + ": currentEpoch=" + leaderEpoch);
        } else if (expectedOffset == ProduceRequest.ANY
                && partition.handle.producers().hasReached(batch.producerId(), batch.baseSequence())) {
            // A delayed attempt of a batch that the producer has already completed.
            event.fail(ErrorCode.OUT_OF_ORDER_SEQUENCE, null);
        }
        return !isMismatch && !event.hasFailed();
    }

    /** Inspects the batch at the expected offset, because the producer table may have evicted its producer. */
    private boolean findRetry(ReplicationEvent event, Log log, RecordBatch batch, long end) {
        long expectedOffset = event.produce.expectedOffset();
        try {
            if (!log.read(expectedOffset, 1, end, slice)) {
                return false;
            }
            stored.wrap(slice.buffer(), slice.index(), slice.length());
            if (stored.baseOffset() > expectedOffset || !stored.isValid()) {
                return false;
            }
            boolean isRetry = batch.producerId() >= 0
                    && stored.producerId() == batch.producerId()
                    && stored.producerEpoch() == batch.producerEpoch()
                    && stored.baseSequence() == batch.baseSequence();
            if (isRetry) {
                event.appendResult.alreadyStored(stored.baseOffset(), stored.nextOffset(), -1);
            } else {
                event.appendResult.conditionFailed(ErrorCode.OFFSET_MISMATCH, end);
            }
            return isRetry;
        } catch (OffsetOutOfRangeException | StorageException | InvalidBatchException e) {
            // The batch is deleted or unreadable. The condition fails all the same.
            return false;
        } finally {
            slice.close();
        }
    }
}
