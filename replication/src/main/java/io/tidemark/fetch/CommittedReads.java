package io.tidemark.fetch;

import io.tidemark.fetch.TransactionSpans.Outcome;
import io.tidemark.fetch.TransactionSpans.Span;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.LogSlice;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TransactionMarker;
import io.tidemark.wire.AbortedRange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Shortens a read to the batches whose outcome is known, and lists the aborted ones (R26). The outcomes come from the
 * markers in the log, most of them from the same read, so there is no index that could be lost or stale. Owned by the
 * progress stage.
 */
final class CommittedReads {
    private static final int RANGES_MAX = 1024;
    private static final int UNENDED_MAX = 1024;
    private static final int SEARCHED_MAX = 128;

    /** A transaction's first batch in the read. */
    private record First(int index, long offset) {}

    private final TransactionSpans spans = new TransactionSpans();
    private final RecordBatch batch = new RecordBatch();
    private final Map<Long, First> unended = new LinkedHashMap<>();
    private final List<AbortedRange> aborted = new ArrayList<>();
    private final List<Span> unknown = new ArrayList<>();
    private long endOffset;
    private long walkedTo;

    /**
     * Returns false if the outcome of the first batch needs a {@link #search}.
     *
     * @param slice starts below the last stable offset
     * @throws io.tidemark.log.CorruptLogException if the first batch is corrupt
     */
    boolean select(ServedPartition partition, LogSlice slice, long stableOffset) {
        unended.clear();
        aborted.clear();
        unknown.clear();
        endOffset = Math.min(stableOffset, slice.nextOffset());
        walkedTo = slice.baseOffset();
        try {
            walk(slice);
        } catch (InvalidBatchException e) {
            if (walkedTo == slice.baseOffset()) {
                throw CorruptionCheck.corrupt(partition, walkedTo, e.getMessage(), e);
            }
        }
        endOffset = Math.min(endOffset, walkedTo);
        if (!unended.isEmpty()) {
            unended.forEach((producerId, first) -> resolve(partition, slice, producerId, first));
        }
        if (endOffset <= slice.baseOffset()) {
            return false;
        }
        if (endOffset < slice.nextOffset()) {
            shorten(slice);
            aborted.removeIf(range -> range.firstOffset() >= slice.nextOffset());
        }
        return true;
    }

    /** Returns the aborted ranges of the last selection. */
    List<AbortedRange> aborted() {
        return aborted;
    }

    MarkerSearch search(ServedPartition partition, Consumer<ServedPartition> onDone) {
        return new MarkerSearch(partition, unknown, spans, onDone);
    }

    private void walk(LogSlice slice) {
        int end = slice.index() + slice.length();
        int at = slice.index();
        while (at < end
                && (walkedTo < endOffset || !unended.isEmpty())
                && aborted.size() < RANGES_MAX
                && unended.size() < UNENDED_MAX) {
            batch.wrap(slice.buffer(), at, end - at);
            if (batch.isTransactional() || batch.isControl()) {
                TransactionMarker marker = TransactionMarker.of(batch);
                if (marker != null) {
                    onMarker(marker);
                } else if (!batch.isControl()
                        && batch.recordCount() > 0
                        && batch.baseOffset() < endOffset
                        && !unended.containsKey(batch.producerId())) {
                    unended.put(batch.producerId(), new First(at, batch.baseOffset()));
                }
            }
            if (batch.nextOffset() <= walkedTo) {
                throw new InvalidBatchException("the offsets decrease: baseOffset=" + batch.baseOffset());
            }
            walkedTo = batch.nextOffset();
            at += batch.sizeInBytes();
        }
    }

    private void onMarker(TransactionMarker marker) {
        First first = unended.remove(marker.producerId());
        long from = first == null ? batch.baseOffset() : first.offset;
        if (from < marker.firstOffset()) {
            // Its own marker was lost. A Kafka client would skip the producer's batches up to the next abort.
            aborted.add(new AbortedRange(marker.producerId(), from, marker.firstOffset()));
            endOffset = Math.min(endOffset, marker.firstOffset());
        } else if (!marker.commits() && from < endOffset) {
            // Also without records, because some Kafka clients pair each abort with one entry.
            aborted.add(new AbortedRange(marker.producerId(), from, batch.nextOffset()));
        }
    }

    private void resolve(ServedPartition partition, LogSlice slice, long producerId, First first) {
        if (first.offset >= endOffset && unknown.isEmpty()) {
            return;
        }
        Span span = spans.find(partition.history(), producerId, first.offset);
        if (span != null && span.outcome() != Outcome.UNKNOWN) {
            endOffset = Math.min(endOffset, span.endOffset());
            if (span.outcome() == Outcome.ABORTED) {
                aborted.add(new AbortedRange(producerId, first.offset, span.endOffset()));
            }
            return;
        }
        endOffset = Math.min(endOffset, first.offset);
        // Only a read that can return nothing starts a search.
        if (endOffset <= slice.baseOffset() && unknown.size() < SEARCHED_MAX && isIntact(partition, slice, first)) {
            unknown.add(span != null ? span : new Span(producerId, first.offset, walkedTo, Outcome.UNKNOWN));
        }
    }

    /** A corrupt producer id has no marker, and the batch would be skipped as aborted. */
    private boolean isIntact(ServedPartition partition, LogSlice slice, First first) {
        batch.wrap(slice.buffer(), first.index, slice.index() + slice.length() - first.index);
        boolean isValid = batch.isValid();
        if (!isValid && first.index == slice.index()) {
            throw CorruptionCheck.corrupt(partition, first.offset, "the checksum does not match", null);
        }
        return isValid;
    }

    private void shorten(LogSlice slice) {
        int end = slice.index() + slice.length();
        int at = slice.index();
        long nextOffset = slice.baseOffset();
        while (nextOffset < endOffset
                && batch.wrap(slice.buffer(), at, end - at).baseOffset() < endOffset) {
            nextOffset = batch.nextOffset();
            at += batch.sizeInBytes();
        }
        slice.shorten(at - slice.index(), nextOffset);
    }
}
