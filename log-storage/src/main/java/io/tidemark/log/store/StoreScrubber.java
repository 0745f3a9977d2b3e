package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.clean.ClosedSegments;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.segment.SegmentScrubber;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Rereads all closed segments once per interval, one chunk per cycle, to find corruption while other replicas still
 * have the data. Cached pages are read from memory. Maintenance thread only.
 */
public final class StoreScrubber {
    /** Avoids competing with startup. Capped at a tenth of the interval. */
    static final long START_DELAY_MS = TimeUnit.MINUTES.toMillis(10);

    private static final long MEASURE_INTERVAL_MS = TimeUnit.MINUTES.toMillis(1);
    private static final int SHORTEST_PART = 10;
    /** Limits catch-up reading after a pause. */
    private static final long BURST_MS = 1000;

    private final StoreBudgets budgets;
    private final long intervalMs;
    private final AtomicLong bytes = new AtomicLong();
    private @Nullable Reading reading;

    private int place;
    private @Nullable TopicPartition partition;
    private long nextOffset;
    private boolean isPlaced;
    private double bytesPerMs;
    private double creditBytes;
    private long measureAtMs;
    private long seenMs;

    private record Reading(ClosedSegments log, SegmentScrubber scrubber) {
        boolean isUnfinished() {
            return scrubber.nextBytes() > 0 && log.holds(scrubber.segment());
        }
    }

    /**
     * Creates an instance.
     *
     * @param interval in which everything is read once, 0 for never
     */
    public StoreScrubber(Duration interval, StoreBudgets budgets, long nowMs) {
        this.budgets = budgets;
        this.intervalMs = interval.toMillis();
        this.measureAtMs = nowMs + Math.min(START_DELAY_MS, intervalMs / SHORTEST_PART);
        this.seenMs = nowMs;
    }

    public long bytes() {
        return bytes.get();
    }

    /** Reads a piece, if it is time for one. Corruption is reported to the listener. */
    public int run(List<OpenLog> logs, long nowMs) {
        if (intervalMs == 0) {
            return 0;
        }
        earn(logs, nowMs);
        Reading current = reading;
        if (current == null || !current.isUnfinished()) {
            current = next(logs);
            reading = current;
        }
        if (current == null) {
            return 0;
        }
        final SegmentScrubber scrubber = current.scrubber;
        final int next = scrubber.nextBytes();
        if (next > creditBytes && !scrubber.isInDoubt()) {
            return 0;
        }
        creditBytes -= next;
        bytes.addAndGet(next);
        try {
            final byte[] piece = budgets.takeScrubBuffer();
            final CorruptLogException corruption = scrubber.next(piece);
            budgets.giveBack(piece);
            if (corruption != null) {
                if (!current.log.skipDeleted(scrubber)) {
                    current.log.fail(scrubber.segment(), corruption);
                    reading = null;
                }
            } else if (scrubber.nextBytes() == 0) {
                current.log.checkNoneMissing(scrubber.segment(), scrubber.nextOffset(), scrubber.endOffset());
            }
        } catch (final IOException e) {
            // Not corruption (for example, no file descriptors). The next pass retries.
            reading = null;
        }
        return 1;
    }

    private void earn(List<OpenLog> logs, long nowMs) {
        if (nowMs - measureAtMs >= 0) {
            measureAtMs = nowMs + Math.min(MEASURE_INTERVAL_MS, intervalMs / SHORTEST_PART);
            long closedBytes = 0;
            for (int i = 0; i < logs.size(); i++) {
                closedBytes += logs.get(i).closedSegments().sizeBytes();
            }
            bytesPerMs = (double) closedBytes / intervalMs;
            if (!isPlaced && closedBytes > 0) {
                isPlaced = true;
                place(logs, new SplittableRandom(nowMs).nextLong(closedBytes));
            }
        }
        final double most = Math.max(SegmentScrubber.PIECE_BYTES, bytesPerMs * BURST_MS);
        creditBytes = Math.min(creditBytes + bytesPerMs * (nowMs - seenMs), most);
        seenMs = nowMs;
    }

    /**
     * Begins anywhere, not at the first segment: processes that are restarted more often than once in an interval would
     * never get to the last ones.
     */
    private void place(List<OpenLog> logs, long position) {
        long left = position;
        for (place = 0; place < logs.size(); place++) {
            final ClosedSegments log = logs.get(place).closedSegments();
            final long size = log.sizeBytes();
            if (left < size) {
                partition = logs.get(place).partition();
                nextOffset = log.baseOffsetAt(left);
                return;
            }
            left -= size;
        }
    }

    /** The next closed segment of the same log or of one after it; null when there is none in all logs. */
    private @Nullable Reading next(List<OpenLog> logs) {

        // Visit the first log again at the end, for its earlier segments.
        final int most = logs.isEmpty() || bytesPerMs == 0 ? 0 : logs.size() + 1;
        for (int i = 0; i < most; i++) {
            place = place < logs.size() ? place : 0;
            final OpenLog log = logs.get(place);
            if (!log.partition().equals(partition)) {
                partition = log.partition();
                nextOffset = 0;
            }
            final ClosedSegments closed = log.closedSegments();
            final SegmentScrubber scrubber = closed.scrub(nextOffset);
            if (scrubber != null) {
                nextOffset = scrubber.segment().baseOffset() + 1;
                return new Reading(closed, scrubber);
            }
            place++;
            partition = null;
        }
        // Idle until there are closed segments.
        bytesPerMs = 0;
        return null;
    }

    /** Returns the longest pause between two runs that keeps the rate. */
    long pauseMaxMs() {
        return bytesPerMs > 0 ? (long) (SegmentScrubber.PIECE_BYTES / bytesPerMs) : Long.MAX_VALUE;
    }
}
