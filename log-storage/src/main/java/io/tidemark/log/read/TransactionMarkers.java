package io.tidemark.log.read;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.codec.SharedRecordStreams;
import io.tidemark.log.compaction.RecordFilter.Outcome;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Finds the outcome of a Kafka transaction by reading ahead to its producer's next marker. Kafka's {@code .txnindex} is
 * not used, because it has no checksum and is not replicated. The markers of one offset range are cached, so sequential
 * reads scan each batch header once. Thread-safe; never called for a log without transactional batches.
 */
public final class TransactionMarkers {
    private static final int KEY_BYTES = 2 * Short.BYTES;
    private static final int ABORT = 0;
    private static final int COMMIT = 1;

    /** By producer id and marker offset: whether the marker aborts. Only the last of a run of equals is kept. */
    private final Map<Long, NavigableMap<Long, Boolean>> markers = new HashMap<>();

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
        if (generation != scannedGeneration || offset < scannedFrom || offset > scannedTo) {
            markers.clear();
            scannedGeneration = generation;
            scannedFrom = offset;
            scannedTo = offset;
        }
        final NavigableMap<Long, Boolean> outcomes = outcomesOf(batch.producerId());
        while (outcomes.ceilingKey(offset) == null) {
            if (!scanToMarker(log, batch.producerId())) {
                return Outcome.OPEN;
            }
        }
        return outcomes.ceilingEntry(offset).getValue() ? Outcome.ABORTED : Outcome.COMMITTED;
    }

    private NavigableMap<Long, Boolean> outcomesOf(long producerId) {
        return markers.computeIfAbsent(producerId, id -> new TreeMap<>());
    }

    /** Scans past the producer's next control batch; returns false if the log ends first. */
    private boolean scanToMarker(Source log, long producerId) {
        return log.scan(scannedTo, batch -> {
            addMarker(batch);
            scannedTo = Math.max(scannedTo + 1, batch.nextOffset());
            return batch.isControl() && batch.producerId() == producerId;
        });
    }

    private void addMarker(RecordBatch batch) {
        if (!batch.isControl()) {
            return;
        }
        batch.ensureValid();
        // Compaction leaves empty control batches. The key is a version and a type, two bytes each.
        final byte[] key = SharedRecordStreams.firstKey(batch.buffer(), batch.index(), batch.sizeInBytes(), KEY_BYTES);
        if (key.length < KEY_BYTES) {
            return;
        }
        final int type = ByteBuffer.wrap(key).getShort(Short.BYTES);
        if (type == ABORT || type == COMMIT) {
            final NavigableMap<Long, Boolean> outcomes = outcomesOf(batch.producerId());
            if (!outcomes.isEmpty()) {
                outcomes.remove(outcomes.lastKey(), type == ABORT);
            }
            outcomes.put(batch.baseOffset(), type == ABORT);
        }
    }
}
