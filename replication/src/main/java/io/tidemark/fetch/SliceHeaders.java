package io.tidemark.fetch;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.RecordBatch;
import org.agrona.DirectBuffer;

/** Answers questions about a slice or a reply from the headers of its batches. Not thread-safe. */
final class SliceHeaders {
    private final RecordBatch batch = new RecordBatch();

    /** Reads the batch headers only of a compacted log, whose offsets have gaps. */
    long recordCount(Log log, LogSlice slice) {
        if (!log.config().cleanupPolicy().compacts()) {
            return slice.nextOffset() - slice.baseOffset();
        }
        long records = 0;
        int end = slice.index() + slice.length();
        try {
            for (int at = slice.index(); at < end; at += batch.sizeInBytes()) {
                batch.wrap(slice.buffer(), at, end - at);
                records += batch.recordCount();
            }
        } catch (InvalidBatchException corrupt) {
            // The consumer detects and reports it.
        }
        return records;
    }

    /**
     * Returns the end of received batches that continue the log's last epoch without a gap. Otherwise returns {@link
     * Log#NO_OFFSET}, because a follower may hold back some of them.
     */
    long continuedEnd(Log log, DirectBuffer buffer, int index, int length) {
        long offset = log.logEndOffset();
        int epoch = LogEpochs.lastBatchEpoch(log);
        int end = index + length;
        try {
            for (int at = index; at < end; at += batch.sizeInBytes()) {
                batch.wrap(buffer, at, end - at);
                if (batch.baseOffset() != offset || batch.leaderEpoch() != epoch) {
                    return Log.NO_OFFSET;
                }
                offset = batch.nextOffset();
            }
            return offset;
        } catch (InvalidBatchException corrupt) {
            // The append reports it.
            return Log.NO_OFFSET;
        }
    }

    /** Returns whether the slice has only intact batches without records. */
    boolean canSkip(LogSlice slice, boolean skipsLost) {
        int end = slice.index() + slice.length();
        try {
            for (int at = slice.index(); at < end; at += batch.sizeInBytes()) {
                batch.wrap(slice.buffer(), at, end - at);
                if (batch.recordCount() != 0 || (!skipsLost && batch.isLost())) {
                    return false;
                }
                batch.ensureValid();
            }
            return true;
        } catch (InvalidBatchException corrupt) {
            // Not skipped, so that the corruption is reported.
            return false;
        }
    }
}
