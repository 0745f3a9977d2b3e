package io.tidemark.log.read;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.TransactionMarker;
import io.tidemark.log.compaction.RecordFilter.Outcome;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Finds the outcome of a transaction by reading ahead to its producer's next marker. Kafka's {@code .txnindex} is
 * not used, because it has no checksum and is not replicated. The markers of one offset range are cached, so sequential
 * reads scan each batch header once. Thread-safe; never called for a log without transactional batches.
 */
public final class TransactionMarkers {
    private static final int MARKERS_MAX = 8192;
    private static final long ALL_PRODUCERS = Long.MIN_VALUE;

    /** By producer id and marker offset: whether the marker aborts. Only the last of a run of equals is kept. */
    private final Map<Long, NavigableMap<Long, Boolean>> markers = new HashMap<>();

    /** By producer id: the first scanned offset that has no marker yet. */
    private final Map<Long, Long> unended = new HashMap<>();

    private int markerCount;
    /** The producer whose markers are complete. */
    private long onlyProducer = ALL_PRODUCERS;

    private long scannedGeneration = -1;
    private long scannedFrom;
    private long scannedTo;
    private final AtomicLong markersAppended = new AtomicLong();

    /** The batches of a log. */
    public interface Source {
        /** Passes on batches from an offset, at least until one matches. Returns false if the log ends first. */
        boolean scan(long fromOffset, Predicate<RecordBatch> isLast);
    }

    public boolean isAborted(Source log, long generation, RecordBatch batch) {
        return outcome(log, generation, batch) == Outcome.ABORTED;
    }

    public void onMarkerAppended() {
        markersAppended.incrementAndGet();
    }

    /** Changes whenever an open transaction may have ended. */
    public long markersAppended() {
        return markersAppended.get();
    }

    public synchronized Outcome outcome(Source log, long generation, RecordBatch batch) {
        final long offset = batch.nextOffset();
        if (generation != scannedGeneration
                || offset < scannedFrom
                || offset > scannedTo
                || (onlyProducer != ALL_PRODUCERS && onlyProducer != batch.producerId())) {
            markers.clear();
            unended.clear();
            unended.put(batch.producerId(), batch.baseOffset());
            markerCount = 0;
            onlyProducer = ALL_PRODUCERS;
            scannedGeneration = generation;
            scannedFrom = offset;
            scannedTo = offset;
        }
        final NavigableMap<Long, Boolean> outcomes = outcomesOf(batch.producerId());
        while (outcomes.ceilingKey(offset) == null) {
            if (!scanToMarker(log, batch.producerId(), offset)) {
                return Outcome.OPEN;
            }
        }
        return outcomes.ceilingEntry(offset).getValue() ? Outcome.ABORTED : Outcome.COMMITTED;
    }

    private NavigableMap<Long, Boolean> outcomesOf(long producerId) {
        return markers.computeIfAbsent(producerId, id -> new TreeMap<>());
    }

    /** Scans past the producer's next control batch; returns false if the log ends first. */
    private boolean scanToMarker(Source log, long producerId, long offset) {
        return log.scan(scannedTo, batch -> {
            if (markerCount + unended.size() >= MARKERS_MAX) {
                forget(offset, producerId);
            }
            addBatch(batch);
            scannedTo = Math.max(scannedTo + 1, batch.nextOffset());
            return batch.isControl() && batch.producerId() == producerId;
        });
    }

    private void addBatch(RecordBatch batch) {
        final TransactionMarker marker = TransactionMarker.of(batch);
        if (marker == null) {
            if (batch.isTransactional() && !batch.isControl()) {
                unended.putIfAbsent(batch.producerId(), batch.baseOffset());
            }
            return;
        }
        final Long first = unended.remove(marker.producerId());
        if (first != null && first < marker.firstOffset()) {
            add(marker.producerId(), marker.firstOffset(), true);
        }
        add(marker.producerId(), batch.baseOffset(), !marker.commits());
    }

    private void add(long producerId, long offset, boolean isAborted) {
        final NavigableMap<Long, Boolean> outcomes = outcomesOf(producerId);
        if (outcomes.isEmpty() || !outcomes.remove(outcomes.lastKey(), isAborted)) {
            markerCount++;
        }
        outcomes.put(offset, isAborted);
    }

    /** Drops the markers below an offset, and if too many remain, those of other producers. */
    private void forget(long belowOffset, long producerId) {
        markers.values().forEach(outcomes -> outcomes.headMap(belowOffset).clear());
        markers.entrySet().removeIf(known -> known.getValue().isEmpty() && known.getKey() != producerId);
        scannedFrom = belowOffset;
        markerCount = markers.values().stream().mapToInt(Map::size).sum();
        if (markerCount + unended.size() > MARKERS_MAX / 2) {
            markers.keySet().retainAll(Set.of(producerId));
            unended.keySet().retainAll(Set.of(producerId));
            markerCount = outcomesOf(producerId).size();
            onlyProducer = producerId;
        }
    }
}
