package io.tidemark.fetch;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.StorageException;
import io.tidemark.log.replica.shared.TransactionSpans;
import io.tidemark.log.replica.shared.TransactionSpans.Outcome;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads ahead to the markers of a read's transactions. It also keeps the other long transactions that it passes, and
 * the reader's next search continues from there. A sequential reader thus has each batch header scanned about once.
 */
final class MarkerSearch extends Load {
    private static final int READ_BYTES = 256 << 10;

    /** A reader that has needed a search before will need the next, so it scans this much for the following reads. */
    private static final long AHEAD_BYTES = 16 << 20;

    /** Keeps a long search from holding a loader thread. The next one continues it. */
    private static final long SEARCH_BYTES_MAX = 64 << 20;

    /**
     * The read that starts a search.
     *
     * @param endOffset the end of the read, at most the stable offset
     * @param shortLength transactions of up to this many offsets are cheaper to find in a read than to keep
     * @param isBlocked whether the read can return nothing without the search
     * @param continues whether the transaction that stops the read is open in the previous result
     */
    record Read(
            long fromOffset,
            long endOffset,
            long stableOffset,
            long shortLength,
            boolean isBlocked,
            boolean continues) {}

    private final Log log;
    private final Object history;
    private final Read read;
    private final @Nullable TransactionSpans previous;
    private final int spansMax;
    private final Consumer<SearchResults.@Nullable Result> onDone;
    private TransactionSpans spans;
    private boolean isFull;
    private long bytes;
    private SearchResults.@Nullable Result result;

    /** {@code onDone} gets null if the search has failed. */
    MarkerSearch(
            ServedPartition partition,
            Read read,
            @Nullable TransactionSpans previous,
            int spansMax,
            Consumer<SearchResults.@Nullable Result> onDone) {
        this.log = partition.log;
        this.history = partition.history();
        this.read = read;
        this.previous = previous;
        this.spansMax = spansMax;
        this.onDone = onDone;
        this.spans = new TransactionSpans(spansMax);
        spans.clear(read.fromOffset);
    }

    @Override
    protected void run() {
        TransactionSpans known = previous;
        if (known != null) {
            // A restart leaves room for the read's other transactions.
            spans = read.continues
                    ? known.copy(spansMax, span -> known.end(span) > read.fromOffset)
                    : known.restartAt(spansMax - spansMax / 4, read.fromOffset).copy(spansMax, span -> true);
        }
        long startOffset = spans.scannedTo();
        try {
            scan();
        } catch (StorageException | InvalidBatchException e) {
            // Only a read that needs a marker beyond the corruption fails.
            if (read.isBlocked && spans.scannedTo() == startOffset) {
                throw e;
            }
        }
        dropShortSpans();
        result = new SearchResults.Result(history, read.fromOffset, spans);
    }

    private void scan() {
        try (LogSlice slice = new LogSlice()) {
            while (bytes < SEARCH_BYTES_MAX
                    && (spans.endedBelow() < read.endOffset || (previous != null && bytes < AHEAD_BYTES && !isFull))) {
                long offset = spans.scannedTo();
                if (log.read(offset, READ_BYTES, Long.MAX_VALUE, slice)) {
                    log.forEachBatch(offset, slice.nextOffset(), this::onBatch);
                    bytes += slice.length();
                    advanced(bytes);
                } else {
                    // No marker will follow: the log is from Kafka, or the marker was lost.
                    spans.abandonBelow(read.stableOffset);
                    return;
                }
            }
        }
    }

    private void onBatch(RecordBatch batch) {
        if (spans.size() > spansMax - spansMax / 4 && !isFull) {
            // Scanning ahead ends while there is room, because an omitted transaction needs a scan of its own.
            dropShortSpans();
            isFull = spans.size() > spansMax / 2;
        }
        spans.add(batch);
    }

    /** Keeps the span of the read's first batch however short it is, because the read may end with that batch. */
    private void dropShortSpans() {
        TransactionSpans all = spans;
        spans = all.copy(
                spansMax,
                span -> all.outcome(span) == Outcome.OPEN
                        || all.from(span) <= read.fromOffset
                        || all.end(span) - all.from(span) > read.shortLength);
    }

    /** Valid once the search is done. */
    long scannedBytes() {
        return bytes;
    }

    @Override
    protected void onDone() {
        onDone.accept(result);
    }

    @Override
    public String toString() {
        return "partition=" + log.partition() + ", search=markers";
    }
}
