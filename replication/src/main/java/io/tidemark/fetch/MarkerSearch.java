package io.tidemark.fetch;

import io.tidemark.fetch.TransactionSpans.Outcome;
import io.tidemark.fetch.TransactionSpans.Span;
import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TransactionMarker;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Reads ahead to the markers of transactions that begin below the last stable offset, and end after a read. */
final class MarkerSearch extends Load {
    private static final int READ_BYTES = 256 << 10;

    /** Keeps a long search from holding a loader thread. The next one continues it. */
    private static final long SEARCH_BYTES_MAX = 64 << 20;

    private final ServedPartition partition;
    private final Object history;
    private final TransactionSpans cache;
    private final Consumer<ServedPartition> onDone;
    private final Map<Long, Span> unknown = new LinkedHashMap<>();
    private final List<Span> found = new ArrayList<>();

    MarkerSearch(
            ServedPartition partition, List<Span> wanted, TransactionSpans cache, Consumer<ServedPartition> onDone) {
        this.partition = partition;
        this.history = partition.history();
        this.cache = cache;
        this.onDone = onDone;
        wanted.forEach(span -> unknown.put(span.producerId(), span));
    }

    @Override
    protected void run() {
        Log log = partition.log;
        long offset = unknown.values().stream().mapToLong(Span::endOffset).min().orElseThrow();
        // No marker will follow: the log is from Kafka, or the marker was lost.
        Outcome rest = Outcome.ABORTED;
        try (LogSlice slice = new LogSlice()) {
            for (long bytes = 0; !unknown.isEmpty() && log.read(offset, READ_BYTES, Long.MAX_VALUE, slice); ) {
                log.forEachBatch(offset, slice.nextOffset(), this::onBatch);
                offset = slice.nextOffset();
                bytes += slice.length();
                if (bytes >= SEARCH_BYTES_MAX) {
                    rest = Outcome.UNKNOWN;
                    break;
                }
            }
        }
        for (Span span : unknown.values()) {
            found.add(new Span(span.producerId(), span.fromOffset(), Math.max(span.endOffset(), offset), rest));
        }
    }

    private void onBatch(RecordBatch batch) {
        TransactionMarker marker = TransactionMarker.of(batch);
        Span span = marker == null ? null : unknown.get(marker.producerId());
        if (marker == null || span == null || batch.baseOffset() < span.fromOffset()) {
            return;
        }
        long producerId = marker.producerId();
        unknown.remove(producerId);
        if (span.fromOffset() < marker.firstOffset()) {
            found.add(new Span(producerId, span.fromOffset(), marker.firstOffset(), Outcome.ABORTED));
        } else {
            long from = marker.firstOffset() < 0 ? span.fromOffset() : marker.firstOffset();
            found.add(new Span(
                    producerId, from, batch.nextOffset(), marker.commits() ? Outcome.COMMITTED : Outcome.ABORTED));
        }
    }

    @Override
    protected void onDone() {
        found.forEach(span -> cache.add(history, span));
        onDone.accept(partition);
    }

    @Override
    public String toString() {
        return "partition=" + partition.log.partition() + ", search=markers";
    }
}
