package io.tidemark.fetch;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.RecordBatch;

/** Answers questions about a slice from the headers of its batches. Not thread-safe. */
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
