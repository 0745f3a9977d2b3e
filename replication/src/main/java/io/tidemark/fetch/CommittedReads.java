package io.tidemark.fetch;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.LogSlice;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.replica.shared.TransactionSpans;
import io.tidemark.log.replica.shared.TransactionSpans.Outcome;
import io.tidemark.wire.AbortedRanges;
import java.util.Objects;
import java.util.function.Consumer;
import org.agrona.collections.IntArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Shortens a read to the batches whose outcome is known, and lists the aborted ones (R26). The outcomes come from the
 * markers in the log, most of them from the same read, so there is no index that could be lost or stale. Owned by the
 * progress stage.
 */
final class CommittedReads {
    /** Bounds the aborted ranges of a reply. A read of 1 MiB has fewer batches. */
    private static final int TRANSACTIONS_MAX = 16 * 1024;

    /** A read that would lose more than this part of its offsets waits for a search instead. */
    private static final int LOST_PART = 4;

    private static final int LANDMARK_BYTES = 4096;

    private final SearchResults searched = new SearchResults();
    private final TransactionSpans walked = new TransactionSpans(TRANSACTIONS_MAX);
    private final RecordBatch batch = new RecordBatch();
    private final AbortedRanges aborted = new AbortedRanges();

    /** The buffer indexes of some of the walked batches, from which to find the others. */
    private final IntArrayList landmarks = new IntArrayList();

    private SearchResults.@Nullable Result known;
    private MarkerSearch.@Nullable Read unresolved;
    private long endOffset;

    /**
     * Returns false if the read needs a {@link #search} first.
     *
     * @param slice starts below the last stable offset
     * @throws io.tidemark.log.CorruptLogException if the first batch is corrupt
     */
    boolean select(ServedPartition partition, LogSlice slice, long stableOffset, long nowNs) {
        aborted.clear();
        known = searched.find(partition, slice.baseOffset(), nowNs);
        unresolved = null;
        if (known != null
                && slice.nextOffset() <= stableOffset
                && known.spans.isCommitted(slice.baseOffset(), slice.nextOffset())) {
            searched.onRead(known, slice.baseOffset(), slice.nextOffset());
            return true;
        }
        try {
            walk(slice, stableOffset);
        } catch (InvalidBatchException e) {
            if (walked.scannedTo() == slice.baseOffset()) {
                throw CorruptionCheck.corrupt(partition, slice.baseOffset(), e.getMessage(), e);
            }
        }
        endOffset = Math.min(stableOffset, walked.scannedTo());
        for (int span = 0; span < walked.size() && walked.from(span) < endOffset; span++) {
            resolve(partition, slice, span, stableOffset);
        }
        if (unresolved != null) {
            return false;
        }
        if (endOffset < slice.nextOffset()) {
            int end = seek(slice, endOffset);
            slice.shorten(end - slice.index(), batch.nextOffset());
            aborted.truncate(slice.nextOffset());
        }
        if (known != null) {
            searched.onRead(known, slice.baseOffset(), slice.nextOffset());
        }
        return true;
    }

    /** Returns the aborted ranges of the last selection. */
    AbortedRanges aborted() {
        return aborted;
    }

    /** Returns the search that the last selection needs. */
    MarkerSearch search(ServedPartition partition, LoadScheduler loads, Consumer<ServedPartition> onDone) {
        SearchResults.Result previous = known;
        MarkerSearch.Read read = Objects.requireNonNull(unresolved);
        return new MarkerSearch(
                partition,
                read,
                previous == null ? null : previous.spans,
                searched.share(partition, read.fromOffset(), loads.nowNs()),
                result -> {
                    if (result != null) {
                        searched.add(partition, result, previous, loads.nowNs());
                    }
                    onDone.accept(partition);
                });
    }

    private void walk(LogSlice slice, long stableOffset) {
        walked.clear(slice.baseOffset());
        landmarks.clear();
        int end = slice.index() + slice.length();
        int at = slice.index();
        int nextLandmark = 0;
        while (at < end
                && walked.size() < TRANSACTIONS_MAX
                && (walked.scannedTo() < stableOffset || walked.endedBelow() < stableOffset)) {
            walked.add(batch.wrap(slice.buffer(), at, end - at));
            if (at - slice.index() >= nextLandmark) {
                landmarks.addInt(at);
                nextLandmark = at - slice.index() + LANDMARK_BYTES;
            }
            at += batch.sizeInBytes();
        }
    }

    private void resolve(ServedPartition partition, LogSlice slice, int span, long stableOffset) {
        long from = walked.from(span);
        Outcome outcome = walked.outcome(span);
        long end = walked.end(span);
        int found = TransactionSpans.NONE;
        if (outcome == Outcome.OPEN && known != null) {
            found = known.spans.find(walked.producerId(span), from);
            outcome = found == TransactionSpans.NONE ? outcome : known.spans.outcome(found);
            end = found == TransactionSpans.NONE ? end : known.spans.end(found);
        }
        if ((outcome == Outcome.OPEN || outcome == Outcome.UNMARKED) && !isIntact(partition, slice, from)) {
            endOffset = from;
        } else if (outcome == Outcome.OPEN) {
            stopAt(from, slice, stableOffset, found != TransactionSpans.NONE);
        } else if (outcome != Outcome.COMMITTED) {
            // Also without records, because some Kafka clients pair each abort with one entry.
            aborted.add(walked.producerId(span), from, end);
            if (outcome == Outcome.UNMARKED) {
                // A Kafka client would skip the producer's batches up to the next abort.
                endOffset = Math.min(endOffset, end);
            }
        }
    }

    /** Ends the read before a transaction whose outcome is unknown, or asks for a search if too little would remain. */
    private void stopAt(long offset, LogSlice slice, long stableOffset, boolean isOpenInResult) {
        long base = slice.baseOffset();
        boolean isSearched = known != null && known.fromOffset == base;
        if (offset == base || (!isSearched && endOffset - offset > (endOffset - base) / LOST_PART)) {
            long shortLength = (walked.scannedTo() - base) / (2 * LOST_PART);
            unresolved =
                    new MarkerSearch.Read(base, endOffset, stableOffset, shortLength, offset == base, isOpenInResult);
        }
        endOffset = offset;
    }

    /** A corrupt producer id has no marker, and the batch would be skipped as aborted. */
    private boolean isIntact(ServedPartition partition, LogSlice slice, long offset) {
        seek(slice, offset + 1);
        boolean isValid = batch.isValid();
        if (!isValid && offset == slice.baseOffset()) {
            throw CorruptionCheck.corrupt(partition, offset, "the checksum does not match", null);
        }
        return isValid;
    }

    /** Wraps the last batch that begins below an offset, up to which the walk has come. Returns the index after it. */
    private int seek(LogSlice slice, long offset) {
        int end = slice.index() + slice.length();
        int landmark = landmarks.size() - 1;
        while (landmark > 0 && wrap(slice, landmarks.getInt(landmark)).baseOffset() >= offset) {
            landmark--;
        }
        int at = landmarks.getInt(landmark);
        while (wrap(slice, at).nextOffset() < offset && at + batch.sizeInBytes() < end) {
            int next = at + batch.sizeInBytes();
            if (wrap(slice, next).baseOffset() >= offset) {
                break;
            }
            at = next;
        }
        return at + wrap(slice, at).sizeInBytes();
    }

    private RecordBatch wrap(LogSlice slice, int at) {
        return batch.wrap(slice.buffer(), at, slice.index() + slice.length() - at);
    }
}
