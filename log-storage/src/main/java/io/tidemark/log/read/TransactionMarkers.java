package io.tidemark.log.read;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.StorageException;
import io.tidemark.log.replica.shared.TransactionSpans;
import io.tidemark.log.replica.shared.TransactionSpans.Outcome;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Mutex;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Finds the outcome of a transaction by reading ahead to its producer's next marker. Kafka's {@code .txnindex} is
 * not used, because it has no checksum and is not replicated. The transactions that a scan passes are cached, so one
 * sequential reader scans each batch header once. Thread-safe; never called for a log without transactional batches.
 */
public final class TransactionMarkers {
    /** About 1.3 MiB, which only a log with that many transactions between a batch and its marker needs. */
    private static final int SPANS_MAX = 32 * 1024;

    /** Spares short transactions a scan each. */
    private static final int SCAN_BYTES_MIN = 32 << 10;

    private final AtomicLong markersAppended = new AtomicLong();
    /** Guards the other fields. A scan may wait for the archive. */
    private final Mutex lock = new Mutex();

    private TransactionSpans spans = new TransactionSpans(SPANS_MAX);
    private long scannedGeneration = -1;
    private long scannedBytes;

    /** The size at which the spans that the reader has passed are dropped. */
    private int trimAt;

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

    /** A control batch, or one without records, counts as committed. Never returns {@code UNMARKED}. */
    @SuppressWarnings("try") // A Mutex is only entered and left.
    public Outcome outcome(Source log, long generation, RecordBatch batch) {
        if (batch.recordCount() == 0 || batch.isControl()) {
            return Outcome.COMMITTED;
        }
        Headroom.requireStack();
        try (Mutex unused = lock.enter()) {
            return find(log, generation, batch);
        }
    }

    private Outcome find(Source log, long generation, RecordBatch batch) {
        final long offset = batch.baseOffset();
        if (generation != scannedGeneration) {
            spans.clear(offset);
            scannedGeneration = generation;
        }
        int span = spans.find(batch.producerId(), offset);
        if (span == TransactionSpans.NONE) {
            spans = spans.restartAt(SPANS_MAX, offset);
            if (spans.size() == SPANS_MAX) {
                spans.clear(offset);
            }
            spans.add(batch);
            span = spans.size() - 1;
        } else if (spans.outcome(span) == Outcome.OPEN && spans.size() >= trimAt) {
            final TransactionSpans all = spans;
            spans = all.copy(SPANS_MAX, each -> all.end(each) > offset);
            span = spans.find(batch.producerId(), offset);
            trimAt = spans.size() + Math.max(1, Math.min(spans.size(), SPANS_MAX / 8));
        }
        if (spans.outcome(span) == Outcome.OPEN) {
            scanToMarker(log, span);
        }
        if (spans.outcome(span) != Outcome.UNMARKED) {
            return spans.outcome(span);
        }
        // If the missing marker's transaction ended before this batch, the batch belongs to the next one.
        return offset < spans.end(span) ? Outcome.ABORTED : find(log, generation, batch);
    }

    private void scanToMarker(Source log, int span) {
        scannedBytes = 0;
        try {
            log.scan(spans.scannedTo(), batch -> {
                if (batch.nextOffset() > spans.scannedTo()) {
                    spans.add(batch);
                }
                scannedBytes += batch.sizeInBytes();
                return scannedBytes >= SCAN_BYTES_MIN && spans.outcome(span) != Outcome.OPEN;
            });
        } catch (final StorageException e) {
            // The reader reports corruption after the marker when it gets there.
            if (spans.outcome(span) == Outcome.OPEN) {
                throw e;
            }
        }
    }
}
