package io.tidemark.pipeline.request;

import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TransactionMarker;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Finds the records next to an offset, for monitoring. It reads the log, so it must not run on a lane.
 *
 * <p>Not every offset is a record. A transaction that wrote 0 to 9 puts its marker at 10, and one that wrote 11 to 14
 * and aborted puts its marker at 15. The log ends at 16, but its last record is 9, and a group at offset 10 has read
 * everything. Each search stops after {@link #SEARCH_BYTES}, so that an aborted transaction of 1 GiB costs no more.
 */
final class RecordSearch {
    static final long NONE = -1;
    static final int SEARCH_BYTES = 8 << 20;

    /** The offset after a log's last record, or {@link #NONE} if the search gave up, and that record's batch's time. */
    record Last(long recordEnd, long timestamp) {}

    private final Log log;
    private final long endOffset;
    private final RecordBatch batch = new RecordBatch();
    private long bytesLeft;

    /** Searches below {@code endOffset}, which must be committed. */
    RecordSearch(Log log, long endOffset) {
        this.log = log;
        this.endOffset = endOffset;
    }

    /** Returns the last record that was not aborted. Without one, the record end is the log start. */
    Last last() {
        bytesLeft = SEARCH_BYTES;
        long start = log.logStartOffset();
        // A log can only be read forwards, so each window begins further back, and ends at the end again.
        for (long window = 1; ; window *= 2) {
            long from = Math.max(start, endOffset - window);
            Last found = lastFrom(from);
            if (bytesLeft < 0) {
                return new Last(NONE, NONE);
            } else if (found.recordEnd != NONE) {
                return found;
            } else if (from == start) {
                return new Last(start, NONE);
            }
        }
    }

    private Last lastFrom(long from) {
        List<Last> counted = new ArrayList<>(List.of(new Last(NONE, NONE)));
        Map<Long, Last> undecided = new HashMap<>();
        scan(from, next -> {
            if (next.isControl()) {
                TransactionMarker marker = TransactionMarker.of(next);
                Last decided = marker == null ? null : undecided.remove(marker.producerId());
                if (marker != null && marker.commits() && decided != null) {
                    counted.add(decided);
                }
            } else if (next.recordCount() > 0 && next.isTransactional()) {
                undecided.put(next.producerId(), new Last(next.nextOffset(), next.maxTimestamp()));
            } else if (next.recordCount() > 0) {
                counted.add(new Last(next.nextOffset(), next.maxTimestamp()));
            }
            return true;
        });
        // The records of an open transaction count until it aborts.
        counted.addAll(undecided.values());
        return counted.stream().max(Comparator.comparingLong(Last::recordEnd)).orElseThrow();
    }

    /** Returns the timestamp of the first record at or after an offset, aborted or not, or {@link #NONE}. */
    long timestampFrom(long offset) {
        bytesLeft = SEARCH_BYTES;
        long from = Math.max(offset, log.logStartOffset());
        long[] found = {NONE};
        scan(from, next -> {
            boolean hasRecords = !next.isControl() && next.recordCount() > 0;
            if (hasRecords) {
                found[0] = timestampAt(next, from);
            }
            return !hasRecords;
        });
        return found[0];
    }

    private static long timestampAt(RecordBatch batch, long offset) {
        try {
            return batch.timestampAt(offset);
        } catch (MissingCodecException e) {
            return batch.maxTimestamp();
        }
    }

    /** Passes batches to the visitor while it returns true. A batch that exceeds the budget is the last one. */
    private void scan(long from, Predicate<RecordBatch> visitor) {
        try (LogSlice slice = new LogSlice()) {
            long offset = from;
            while (offset < endOffset && log.read(offset, 1, endOffset, slice)) {
                batch.wrap(slice.buffer(), slice.index(), slice.length());
                offset = batch.nextOffset();
                if (!visitor.test(batch) || offset >= endOffset) {
                    return;
                }
                bytesLeft -= batch.sizeInBytes();
                if (bytesLeft < 0) {
                    return;
                }
            }
        }
    }
}
